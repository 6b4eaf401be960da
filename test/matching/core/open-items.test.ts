import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { balanceProofs } from '../../../src/matching/core/balance-proof.js';
import { matchRows } from '../../../src/matching/core/matcher/match-rows.js';
import { type Approvals, actionRows, OpenItems } from '../../../src/matching/core/open-items.js';
import { canonicalRows } from '../../../src/matching/core/rows.js';
import type { BookRow, PairInput, PairOutcome } from '../../../src/matching/core/types.js';
import { facing, rules, rulesWithoutId, TODAY } from './open-items-fixture.js';

const MEMBERS = ['north', 'south'];
const atNorth = facing('south');
const atSouth = facing('north');

/** A bank that restarts from what it has stored whenever it is used. */
class Stored {
  state: readonly string[];
  readonly segments: string[] = [];

  constructor(
    readonly name: string,
    readonly ownRules = rules,
  ) {
    this.state = new OpenItems(ownRules, name).save().state;
  }

  use<T>(work: (items: OpenItems) => T): T {
    const items = OpenItems.restore(this.ownRules, this.name, this.state, (index) => this.segments[index]!);
    const result = work(items);
    const { state, segment } = items.save();
    if (segment) this.segments[segment.index] = segment.text;
    this.state = state;
    return result;
  }

  offer(period: number, rows: readonly BookRow[], approvals?: Approvals, onlyNew = false): PairInput {
    return this.use((items) => {
      items.add(period, rows, { onlyNew });
      return [...items.offer(MEMBERS, approvals).values()][0]!;
    });
  }

  apply(outcome: PairOutcome): void {
    this.use((items) => items.apply(outcome));
  }

  breaks(): string[] {
    return this.use((items) => items.breaks(MEMBERS)).map(
      ({ kind, ours, theirs, since }) =>
        `${kind} ${ours.map(({ id }) => id)}/${theirs.length} since ${since}`,
    );
  }
}

/** Returns both banks' results for their inputs. North's manual actions count as agreed. */
function outcomesOf(period: number, north: PairInput, south: PairInput): [PairOutcome, PairOutcome] {
  const first = canonicalRows(rules, north.rows, 'first');
  const second = canonicalRows(rules, south.rows, 'second');
  const rows = { first: first.shared, second: second.shared };
  const { takesEffect, ...matches } = matchRows(rules, rows, north.manual);
  const manual = [...takesEffect, ...north.manual.filter(({ type }) => type === 'reversal')];
  return [
    { period, counterparty: 'south', side: 'first', rows, ownRows: first.own, matches, manual },
    { period, counterparty: 'north', side: 'second', rows, ownRows: second.own, matches, manual },
  ];
}

function pair(ownRules = rules) {
  const north = new Stored('north', ownRules);
  const south = new Stored('south', ownRules);
  let period = 0;
  const run = (ours: readonly BookRow[], theirs: readonly BookRow[], approvals?: Approvals) => {
    period++;
    const outcomes = outcomesOf(period, north.offer(period, ours, approvals), south.offer(period, theirs));
    north.apply(outcomes[0]);
    south.apply(outcomes[1]);
    return outcomes[0];
  };
  return { north, south, run };
}

const offered = ({ ownRows }: PairOutcome): string[] => ownRows.map(({ id }) => id).sort();
const writeOff = (id: string, ...rows: BookRow[]): Approvals => ({ manual: [], writeOffs: [{ id, rows }] });

describe('open items', () => {
  it('match each row exactly once, whether exports are cumulative or not and pairs are confirmed or not', () => {
    const day = fc.integer({ min: 1, max: 4 });
    const payments = fc.array(fc.tuple(day, day, fc.nat(2)), { maxLength: 8 });
    const flags = fc.array(fc.boolean(), { minLength: 12, maxLength: 12 });
    fc.assert(
      fc.property(payments, flags, (all, flags) => {
        const banks = [new Stored('north'), new Stored('south')] as const;
        const matched: string[] = [];
        for (let period = 1; period <= 5; period++) {
          const inputOf = (side: 0 | 1) => {
            const isCumulative = flags[period + 5 * side];
            const rows = all.flatMap((days, i) =>
              days[side] === period || (isCumulative && days[side] < period)
                ? [(side ? atSouth : atNorth)(`${side}-${i}`, `R${days[2]}`, side ? 500 : -500)]
                : [],
            );
            return banks[side].offer(period, rows);
          };
          const outcomes = outcomesOf(period, inputOf(0), inputOf(1));
          if (period < 5 && flags[(7 * period) % 12]) continue;
          for (const [i, outcome] of outcomes.entries()) {
            banks[i]!.apply(outcome);
            banks[i]!.apply(outcome);
            for (const match of outcome.matches.matches)
              matched.push(outcome.ownRows[match[outcome.side][0]!]!.id);
          }
        }
        expect(matched.sort()).toEqual(all.flatMap((_, i) => [`0-${i}`, `1-${i}`]).sort());
        expect(banks.flatMap((bank) => bank.breaks())).toEqual([]);
        const [proof] = banks[0].use((items) => items.balances(TODAY)).get('south')!;
        expect(proof?.ours ?? 0n).toBe(BigInt(-500 * all.length));
      }),
      { numRuns: 40, seed: 1 },
    );
  });

  it('list every open row of both banks once, with the period in which it first appeared', () => {
    const { north, run } = pair();
    run([atNorth('a', 'A', -100), atNorth('b', 'B', -900)], [atSouth('x', 'X', 700)]);
    run([facing('elsewhere')('c', 'C', -1)], [atSouth('y', 'B', 200), atSouth('z', 'X', 700)]);
    north.offer(3, [atNorth('d', 'D', -5)]);
    expect(north.breaks()).toEqual([
      'with-differences b/1 since 1',
      'unpaired a/0 since 1',
      'unpaired /1 since 1',
      'unpaired /1 since 2',
      'outside c/0 since 2',
      'unconfirmed d/0 since 3',
    ]);
  });

  it('take a correction of an open row, but make a break of a change to a matched one', () => {
    const { north, run } = pair();
    run([atNorth('a', 'A', -900)], [atSouth('x', 'A', 100)]);
    expect(run([atNorth('a', 'A', -100)], []).matches.matches).toMatchObject([{ kind: 'exact' }]);
    run([atNorth('a', 'A', -100, { note: 'a local field' })], []);
    expect(north.breaks()).toEqual([]);
    const changed = atNorth('a', 'A', -300);
    expect(offered(run([changed], []))).toEqual([]);
    run([], []);
    expect(north.breaks()).toEqual(['changed a/0 since 4']);
    run([atNorth('a', 'A', -100)], []);
    expect(north.breaks()).toEqual([]);
    // A write-off accepts the change, and the row still counts as matched.
    run([changed], [], writeOff('w', changed));
    expect(north.breaks()).toEqual([]);
    expect(offered(run([atNorth('a', 'A', -400)], []))).toEqual([]);
  });

  it('notice a row that changed while its period was running', () => {
    const { north, south } = pair();
    const inputs = [north.offer(1, [atNorth('a', 'A', -1)]), south.offer(1, [atSouth('x', 'A', 1)])] as const;
    north.use((items) => items.add(1, [atNorth('a', 'A', -2)]));
    north.apply(outcomesOf(1, ...inputs)[0]);
    expect(north.breaks()).toEqual(['changed a/0 since 1']);
  });

  it('write off only the values that were approved, and only once', () => {
    const { north, run } = pair();
    const row = atNorth('a', 'A', -100);
    expect(offered(run([atNorth('a', 'A', -200)], [], writeOff('w', row)))).toEqual(['a']);
    expect(offered(run([row], [], writeOff('w', row)))).toEqual([]);
    expect(offered(run([row], []))).toEqual([]);
    expect(offered(run([atNorth('a', 'A', -300)], []))).toEqual(['a']);
    expect(offered(run([row], [], writeOff('w', row)))).toEqual(['a']);
    expect(north.breaks()).toEqual(['unpaired a/0 since 4']);
  });

  it('use an approval once, and reverse only a manual match that is in force', () => {
    const { north, south, run } = pair();
    const ours = [atNorth('a', 'A', -100), atNorth('b', 'A', -100)];
    const theirs = [atSouth('x', 'X', 90), atSouth('y', 'X', 90)];
    const rows = actionRows(rules, 'first', { ours: [ours[0]!], theirs: [atNorth('', 'X', -90).values] });
    const approve = (...list: (readonly [id: string, type: 'match' | 'reversal'])[]): Approvals => ({
      manual: list.map(([id, type]) => ({ id, counterparty: 'south', action: { type, ...rows } })),
      writeOffs: [],
    });
    const balance = () => north.use((items) => items.balances(TODAY)).get('south')![0]!;
    expect(run(ours, theirs, approve(['early', 'reversal'], ['m', 'match'])).manual).toHaveLength(1);
    expect(run(ours, theirs, approve(['m', 'match'])).manual).toEqual([]);
    expect(balance()).toMatchObject({ ours: -200n, theirs: -180n, accepted: -10n });
    expect(run(ours, theirs, approve(['r', 'reversal'], ['again', 'reversal'])).manual).toHaveLength(1);
    expect(balance()).toMatchObject({ ours: -200n, theirs: -180n, accepted: 0n });
    const last = run([], [], approve(['m', 'match'], ['again', 'reversal']));
    expect([last.manual, offered(last)]).toEqual([[], ['a', 'b']]);
    expect(south.breaks()).toHaveLength(4);
  });

  it('tell equal rows apart without ids, as cumulative exports or as new rows', () => {
    const row = atNorth('', 'A', -100);
    const cumulative = new Stored('north', rulesWithoutId);
    expect(cumulative.offer(1, [row, row]).rows).toHaveLength(2);
    expect(cumulative.offer(2, [row, row, row]).rows).toHaveLength(3);
    const daily = new Stored('north', rulesWithoutId);
    expect(daily.offer(1, [row, row], undefined, true).rows).toHaveLength(2);
    expect(daily.offer(2, [row, row], undefined, true).rows).toHaveLength(2);
    expect(daily.offer(3, [row], undefined, true).rows).toHaveLength(3);
  });

  it('store the ids of matched rows once, outside the state', () => {
    const { north, run } = pair();
    const sizes = [1, 2, 3].map((period) => {
      const ids = Array.from({ length: 20 }, (_, i) => `${period}-${i}`);
      run(
        ids.map((id) => atNorth(id, id, 0)),
        ids.map((id) => atSouth(id, id, 0)),
      );
      return [north.state.join().length, north.segments.at(-1)!.length];
    });
    expect(sizes).toEqual(Array(3).fill(sizes[0]));
    expect(north.segments).toHaveLength(3);
  });

  it('keep no stored id in memory, and refuse an export if the stored ids are damaged', () => {
    const { north, run } = pair();
    const row = atNorth('a', 'A', -1);
    run([row], [atSouth('x', 'A', 1)]);
    north.use((items) => {
      north.segments[0] = '[["a"';
      expect(() => items.add(2, [row])).toThrow('segment 0 of the closed ids is missing or damaged');
      expect(items.breaks(MEMBERS)).toEqual([]);
    });
    expect(() => north.breaks()).toThrow('segment 0');
  });

  it('refuse a repeated id, a row that is matched twice, and a state that is truncated or not its own', () => {
    const { north, run } = pair();
    const row = atNorth('a', 'A', -1);
    const outcome = run([row], [atSouth('x', 'A', 1)]);
    for (const refused of [
      () => north.offer(2, [row, row]),
      () => north.apply({ ...outcome, period: 2 }),
      () => OpenItems.restore(rules, 'north', north.state.slice(0, -1), () => '[]'),
      () => OpenItems.restore(rules, 'south', north.state, () => '[]'),
      () => OpenItems.restore(rulesWithoutId, 'north', north.state, () => '[]'),
    ])
      expect(refused).toThrow(expect.objectContaining({ code: 'OPEN_ITEMS_INVALID' }));
  });
});

describe('the balance proof', () => {
  const ours = [
    atNorth('a', 'A', -10_000),
    atNorth('b', 'B', -2050),
    atNorth('c', 'C', -700, { date: TODAY - 7n }),
    atNorth('d', 'D', 300, { date: TODAY - 91n }),
    atNorth('e', 'E', 5, { currency: 'USD' }),
  ];
  const theirs = [
    atSouth('w', 'A', 10_000),
    atSouth('x', 'B', 2000),
    atSouth('y', 'C', 70, { date: TODAY - 8n }),
  ];
  const total = (rows: number, amount: bigint) => ({ rows, amount });
  const none = total(0, 0n);

  it('explains the difference of the balances for each currency, with ages', () => {
    expect(balanceProofs(rules, pair().run(ours, theirs), TODAY)).toMatchObject([
      {
        currency: 'EUR',
        ours: -12_450n,
        theirs: -12_070n,
        accepted: -50n,
        open: { ours: total(2, -400n), theirs: total(1, -70n) },
        ages: [
          { ours: total(1, -700n), theirs: none },
          { ours: none, theirs: total(1, -70n) },
          { ours: none, theirs: none },
          { ours: total(1, 300n), theirs: none },
        ],
      },
      { currency: 'USD', ours: 5n, theirs: 0n },
    ]);
  });

  it('is the same over several periods as in one, and the mirror image at the counterparty', () => {
    const { north, south, run } = pair();
    run(ours.slice(0, 3), theirs.slice(1));
    run(ours, theirs.slice(0, 1));
    const proofs = north.use((items) => items.balances(TODAY)).get('south')!;
    expect(proofs).toEqual(balanceProofs(rules, pair().run(ours, theirs), TODAY));
    expect(south.use((items) => items.balances(TODAY)).get('north')).toMatchObject(
      proofs.map((proof) => ({ ours: -proof.theirs, theirs: -proof.ours, accepted: proof.accepted })),
    );
  });
});

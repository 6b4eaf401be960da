import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { Value } from '../../../src/data/schema/value.js';
import { sortedRows } from '../../../src/protocol/model/outcome/result.js';
import type { TrueKey } from '../../../src/sim/invariants/ground-truth.js';
import { checkRows } from '../../../src/sim/invariants/result.js';
import { run } from '../simulate/disputed-fixture.js';

const RECORDS = 14;
const schema = defineSchema({
  name: 'contacts',
  version: 1,
  absence: 'abstain',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    phone: { type: 'string', optional: true, empty: 'abstain' },
    amount: { type: 'decimal', scale: 2, optional: true, empty: 'abstain', resolve: 'median' },
    city: { type: 'string' },
  },
});
const truthOf = (i: number): Value[] => [BigInt(i), `+49 ${i}`, BigInt(i) * 100n, `City ${i}`];

/** Datasets of banks that each know some fields of each record, as `knows` says. */
const datasetsKnowing = (banks: number, knows: (i: number, bank: number, f: number) => boolean): Dataset[] =>
  Array.from({ length: banks }, (_, bank) =>
    Dataset.fromRecords(
      schema,
      Array.from({ length: RECORDS }, (__, i) =>
        truthOf(i).map((value, f) => (f === 1 || f === 2 ? (knows(i, bank, f) ? value : null) : value)),
      ),
    ),
  );
/** Three of seven know each phone and three each amount: never a majority, always more than 2f. */
const some = datasetsKnowing(7, (i, bank, f) => (bank + i * f) % 7 < 3);
const resultOf = ({ record, honest }: ReturnType<typeof run>) => record.sealed[honest[0]!]!.outcome!;
const byKey = (rows: readonly { readonly values: readonly (Value | undefined)[] }[]) =>
  new Map(rows.map(({ values }) => [values[0], values]));

describe('sources that each know a part', () => {
  it('are put together, and nobody differs', () => {
    const ran = run(some, { faults: 1 });
    const outcome = resultOf(ran);
    expect(ran.simulation.checker.violations).toEqual([]);
    expect(ran.record.complete).toBe(true);
    for (let i = 0; i < RECORDS; i++) expect(byKey(sortedRows(outcome)).get(BigInt(i))).toEqual(truthOf(i));
    expect(outcome.breaks).toEqual([]);
    expect(
      ran.record.sealed.map((sealed) => (sealed?.outcome ? sortedRows(sealed.outcome) : undefined)?.length),
    ).toEqual(Array(7).fill(RECORDS));
  });

  it.each(['falsify', 'withhold-slices', 'silent', 'equivocate'])(
    'are not moved by one that plays %s beyond what it may open',
    (attacker) => {
      const ran = run(some, { faults: 1, byzantine: { 2: attacker } });
      expect(ran.simulation.checker.violations).toEqual([]);
      const rows = byKey(sortedRows(resultOf(ran)));
      let decided = 0;
      for (let i = 0; i < RECORDS; i++)
        for (const f of [1, 3]) {
          const value = rows.get(BigInt(i))?.[f];
          if (value !== undefined) expect([i, f, value]).toEqual([i, f, truthOf(i)[f]]);
          if (value !== undefined) decided++;
        }
      expect(decided).toBeGreaterThan(RECORDS);
    },
  );

  it('give a break and no value if only f of them know a field, because those could be Byzantine', () => {
    const alone = datasetsKnowing(7, (i, bank) => bank === i % 7);
    const ran = run(alone, { faults: 1 });
    expect(ran.simulation.checker.violations).toEqual([]);
    const outcome = resultOf(ran);
    for (const { values } of sortedRows(outcome)) expect([undefined, null]).toContain(values[1]);
    for (const sealed of ran.record.sealed)
      expect(new Set(sealed!.outcome!.breaks.map(({ id }) => id.join())).size).toBe(RECORDS);
  });
});

describe('the invariant checker', () => {
  const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
  const facts = {
    ids,
    faults: 1,
    schema,
    rateLimit: 100,
    honest: [0, 1, 2, 3, 4, 5],
    timely: true,
  };
  /**
   * Returns the violations for a decided phone number, given the numbers of six honest banks. The Byzantine
   * bank's number is unknown.
   */
  const judged = (phones: readonly (string | null)[], phone: Value | undefined): string[] => {
    const entries = Dataset.fromRecords(
      schema,
      [...new Set(phones)].map((each, i) => [BigInt(i), each, null, 'x']),
    ).entries;
    const digestOf = (each: string | null) => `v${each}`;
    const truth: TrueKey = {
      class: 'disputed',
      winner: null,
      support: 0,
      exists: true,
      held: [...phones.map(digestOf), 'liars/1'],
      entries: new Map(
        [...new Set(phones)].map((each) => [
          digestOf(each),
          { ...entries[0]!, values: [7n, each, null, 'x'] },
        ]),
      ),
      row: null,
      closed: false,
    };
    const keyDigest = entries[0]!.keyDigest;
    const row = { keyDigest, values: [7n, phone, null, 'x'] };
    const keys = new Map([[toHex(keyDigest), truth]]);
    return checkRows(facts, keys, [0, 1, 2, 3, 4, 5, 6], [row], true);
  };

  it('judges a field in which absence abstains only by the banks that have a value', () => {
    expect(judged(['x', 'x', 'x', null, null, null], 'x')).toEqual([]);
    expect(judged([null, null, null, null, null, null], null)).toEqual([]);
    expect(judged(['x', null, null, null, null, null], null)).toEqual([]);
    expect(judged(['x', 'y', null, null, null, null], undefined)).toEqual([]);
  });

  it.each<[string, (string | null)[], Value | undefined]>([
    ['empty though more than f honest banks claim a value', ['x', 'x', 'x', null, null, null], null],
    ['the value of a minority of the banks that do not abstain', ['x', 'x', 'x', 'y', null, null], 'y'],
    ['a value that at most f claim', [null, null, null, null, null, null], 'z'],
    ['unresolved although all banks agree or abstain', ['x', 'x', 'x', null, null, null], undefined],
  ])('raises an alarm if the field comes out %s', (_, phones, phone) => {
    expect(judged(phones, phone)).not.toEqual([]);
  });
});

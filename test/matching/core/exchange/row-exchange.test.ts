import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../../src/crypto/encoding/bytes.js';
import { compress } from '../../../../src/crypto/encoding/compression.js';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../../src/data/matching-rules/compile.js';
import { commitRows } from '../../../../src/matching/core/exchange/row-codec.js';
import {
  type ExchangeStep,
  maxExchangeMessageBytes,
  RowExchange,
} from '../../../../src/matching/core/exchange/row-exchange.js';
import { compareRows, otherSide, SIDES, type Side } from '../../../../src/matching/core/rows.js';
import type { BothSides, SharedRow } from '../../../../src/matching/core/types.js';
import { Random } from '../../../../src/protocol/local/random.js';

const rules = matchingRules(
  parseSchema({
    name: 'payments',
    version: 1,
    fields: {
      reference: { type: 'string' },
      date: { type: 'date' },
      amount: { type: 'integer' },
      note: { type: 'string', optional: true },
    },
    matching: {
      amount: 'amount',
      mirror: { amount: 'negate' },
      passes: [{ key: ['reference'], tolerance: { date: { days: 2 } } }],
    },
  }),
);

function payments(count: number, seed = 1): SharedRow[] {
  const random = new Random(seed);
  const word = () => random.int(2 ** 30).toString(36);
  return Array.from({ length: count }, () => [
    word() + word(),
    BigInt(20_000 + random.int(20)),
    BigInt(random.int(1e8)),
    word() + word(),
  ]);
}
const late = (row: SharedRow): SharedRow => row.with(1, (row[1] as bigint) + 1n);

interface RunOptions {
  /** The rows to which the banks commit, if not those that they exchange. */
  readonly committed?: BothSides<SharedRow[]>;
  readonly tamper?: (message: Uint8Array, index: number) => Uint8Array;
  readonly seed?: number;
}

function setUp(given: BothSides<SharedRow[]>, { committed = given, seed = 1 }: RunOptions = {}) {
  const random = new Random(seed);
  const seeds = { first: random.bytes(32), second: random.bytes(32) };
  const commit = (side: Side) => commitRows(rules, committed[side].toSorted(compareRows), seeds[side]);
  const commitments = { first: commit('first'), second: commit('second') };
  const bank = (side: Side) =>
    new RowExchange({ rules, side, rows: given[side].toSorted(compareRows), commitments, seeds });
  return { first: bank('first'), second: bank('second'), commitments };
}

/** Runs an exchange until nobody sends, and returns each bank's last step and all messages. */
function run(rows: BothSides<SharedRow[]>, options: RunOptions = {}) {
  const banks = setUp(rows, options);
  const steps: Record<Side, ExchangeStep> = { first: banks.first.start(), second: banks.second.start() };
  const sendOf = (side: Side) => (steps[side].type === 'failed' ? null : steps[side].send);
  const messages: Uint8Array[] = [];
  let from: Side = sendOf('first') ? 'first' : 'second';
  for (let send = sendOf(from); send; send = sendOf(from)) {
    expect(send.length).toBeLessThanOrEqual(maxExchangeMessageBytes(banks.commitments));
    from = otherSide(from);
    if (steps[from].type !== 'waiting') break;
    steps[from] = banks[from].receive(options.tamper?.(send, messages.length) ?? send);
    messages.push(send);
  }
  return { steps, messages: messages.length, bytes: concatBytes(...messages).length };
}

function expectExchanged(rows: BothSides<SharedRow[]>, options?: RunOptions) {
  const result = run(rows, options);
  for (const side of SIDES)
    expect(result.steps[side]).toMatchObject({
      type: 'done',
      rows: rows[otherSide(side)].toSorted(compareRows),
    });
  expect(result.messages).toBeLessThanOrEqual(3);
  return result;
}

const base = payments(400);
const repeated = (count: number) => [...base, ...Array<SharedRow>(count).fill(base[0]!)];
const CASES = {
  similar: { first: [...base.slice(4), ...payments(2, 2)], second: base },
  disjoint: { first: payments(100, 2), second: base.slice(0, 90) },
  unequal: { first: base, second: [base[7]!, late(base[8]!)] },
  repeated: { first: repeated(12), second: repeated(10).slice(1) },
};

describe('the row exchange between honest banks', () => {
  it('needs no message for equal rows', () => {
    expect(expectExchanged({ first: base, second: base }).messages).toBe(0);
    expect(expectExchanged({ first: [], second: [] }).messages).toBe(0);
  });

  it.each(Object.entries({ ...CASES, empty: { first: base, second: [] } }))(
    'sends the ids of the smaller book, and no row that both banks have: %s',
    (_, { first, second }) => {
      const onlySecond = [...second];
      const onlyFirst = first.filter((row) => {
        const at = onlySecond.indexOf(row);
        return at < 0 || onlySecond.splice(at, 1).length === 0;
      });
      const differing = commitRows(rules, [...onlyFirst, ...onlySecond], new Uint8Array(32)).bytes;
      const idsAndBitmap = (8 + 1 / 8) * Math.min(first.length, second.length);
      expect(expectExchanged({ first, second }).bytes).toBeLessThan(idsAndBitmap + differing + 16);
    },
  );

  it('gives each bank the rows of the other, for any two multisets', () => {
    const share = fc.constantFrom(0, 0.02, 0.3, 1);
    const shape = fc.record({ size: fc.nat(120), kinds: fc.integer({ min: 1, max: 200 }), seed: fc.nat() });
    fc.assert(
      fc.property(shape, share, share, share, ({ size, kinds, seed }, dropped, delayed, blanked) => {
        const random = new Random(seed);
        const rows = Array.from({ length: size }, () => base[random.int(kinds)]!);
        const side = () =>
          rows
            .filter(() => !random.chance(dropped / 2))
            .map((row) => (random.chance(delayed / 2) ? late(row) : row))
            .map((row) => (random.chance(blanked / 2) ? row.with(3, null) : row));
        expectExchanged({ first: side(), second: side() }, { seed });
      }),
      { numRuns: 40 },
    );
  });
});

describe('the row exchange with a Byzantine bank', () => {
  it.each(Object.entries(CASES))('refuses rows that changed after the commitment: %s', (_, committed) => {
    for (const side of SIDES) {
      const changed = committed[side].with(1, committed[side][1]!.with(2, 77_777_777n));
      const { steps } = run({ ...committed, [side]: changed }, { committed });
      expect(steps[otherSide(side)]).toEqual({ type: 'failed', reason: 'wrong-rows' });
    }
  });

  it('refuses a copy of its own commitment and seed', () => {
    const seed = new Uint8Array(32);
    const rows = base.toSorted(compareRows);
    const commitment = commitRows(rules, rows, seed);
    const commitments = { first: commitment, second: commitment };
    const bank = new RowExchange({
      rules,
      side: 'first',
      rows,
      commitments,
      seeds: { first: seed, second: seed },
    });
    expect(bank.start().type).toBe('failed');
  });

  it.each(Object.entries(CASES))(
    'never throws or accepts other rows after a damaged message: %s',
    (_, rows) => {
      const random = new Random(1);
      const length = run(rows).messages;
      for (let trial = 0; trial < 10; trial++) {
        const damage = (message: Uint8Array) =>
          trial < length
            ? message.subarray(0, -1)
            : message.with(random.int(message.length), random.int(256));
        const { steps } = run(rows, {
          tamper: (message, i) => (i === trial % length ? damage(message) : message),
        });
        for (const side of SIDES)
          if (steps[side].type === 'done')
            expect(steps[side].rows).toEqual(rows[otherSide(side)].toSorted(compareRows));
      }
    },
  );

  const malformed = { type: 'failed', reason: 'malformed' };

  it('refuses more or fewer ids than the committed rows', () => {
    for (const extra of [-8, 1, 8]) {
      const tamper = (ids: Uint8Array) => new Uint8Array(ids.length + extra);
      expect(run(CASES.similar, { tamper }).steps.second).toEqual(malformed);
    }
  });

  it('refuses rows that inflate beyond the commitment, or are too few for it', () => {
    for (const plain of [new Uint8Array(2 ** 20), new Uint8Array(50)])
      for (const [index, side] of [
        [1, 'first'],
        [2, 'second'],
      ] as const) {
        const tamper = (message: Uint8Array, at: number) => (at === index ? compress(plain) : message);
        expect(run(CASES.similar, { tamper }).steps[side].type).toBe('failed');
      }
  });

  it('gives an opener that lies about its ids no more than all rows', () => {
    const { second, commitments } = setUp(CASES.similar);
    second.start();
    const step = second.receive(new Uint8Array(8 * commitments.first.count));
    expect(step.type === 'waiting' && step.send!.length).toBeLessThan(commitments.second.bytes);
  });

  it('refuses committed rows that the schema does not allow', () => {
    const invalid = [base[0]!.with(0, '')];
    expect(run({ first: invalid, second: base }).steps.second).toEqual(malformed);
  });
});

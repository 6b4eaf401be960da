import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { concatBytes } from '../../../../src/crypto/encoding/bytes.js';
import { compress } from '../../../../src/crypto/encoding/compression.js';
import { decode, encode, varint } from '../../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../../src/data/definition/schema-json.js';
import { matchingRules } from '../../../../src/data/matching-rules/compile.js';
import { commitRows } from '../../../../src/matching/core/exchange/row-codec.js';
import {
  type ExchangeStep,
  exchangeMessageCodec,
  MAX_EXCHANGE_MESSAGES,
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
const codec = exchangeMessageCodec(rules, 2 ** 30);
type Message = ReturnType<typeof codec.read>;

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
  const types = messages.map((message) => decode(codec, message).type);
  return { steps, types, bytes: concatBytes(...messages).length };
}

function expectExchanged(rows: BothSides<SharedRow[]>, options?: RunOptions) {
  const result = run(rows, options);
  for (const side of SIDES)
    expect(result.steps[side]).toMatchObject({
      type: 'done',
      rows: rows[otherSide(side)].toSorted(compareRows),
    });
  expect(result.types.length).toBeLessThan(2 * MAX_EXCHANGE_MESSAGES);
  return result;
}

const base = payments(400);
const CASES = {
  sketch: { first: [...base.slice(4), ...payments(2, 2)], second: base },
  ids: { first: [...base.slice(0, 50), ...payments(30, 2)], second: base.slice(0, 100) },
  rows: { first: Array<SharedRow>(80).fill(base[0]!), second: base.slice(0, 120) },
  columns: { first: base.slice(2).map((row, i) => (i % 2 ? late(row) : row)), second: base.slice(0, -1) },
};

describe('the row exchange between honest banks', () => {
  it('needs no message for equal rows, and one if a bank has none', () => {
    expect(expectExchanged({ first: base, second: base }).types).toEqual([]);
    expect(expectExchanged({ first: [], second: [] }).types).toEqual([]);
    expect(expectExchanged({ first: base, second: [] }).types).toEqual(['difference']);
  });

  it('sends bytes in proportion to a small difference', () => {
    const { types, bytes } = expectExchanged(CASES.sketch);
    expect(types).toEqual(['symbols', 'difference', 'rest']);
    expect(bytes).toBeLessThan(750);
  });

  it('lists the ids if many rows differ, or sends the rows if they compress well', () => {
    expect(expectExchanged(CASES.ids).types.slice(-3)).toEqual(['ids', 'difference', 'rest']);
    expect(expectExchanged(CASES.rows).types.slice(-2)).toEqual(['rows', 'difference']);
  });

  it('sends a field that often differs as a column', () => {
    expect(expectExchanged(CASES.columns).bytes).toBeLessThan(2200);
  });

  it('counts repeated rows', () => {
    const repeated = (count: number) => [...base, ...Array<SharedRow>(count).fill(base[0]!)];
    expect(expectExchanged({ first: repeated(1002), second: repeated(1000) }).bytes).toBeLessThan(3000);
  });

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
      const { length } = run(rows).types;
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
  const sentIn = (step: ExchangeStep) => decode(codec, (step as { send: Uint8Array }).send);

  it('stops a responder that always asks for more', () => {
    const { first } = setUp(CASES.sketch);
    const more = encode(codec, { type: 'more', differences: 0, sample: [] });
    const sent: Message['type'][] = [];
    for (let step = first.start(); step.type !== 'failed'; step = first.receive(more))
      sent.push(sentIn(step).type);
    expect(sent.length).toBeLessThan(MAX_EXCHANGE_MESSAGES);
    expect(sent.at(-1)).toBe('ids');
  });

  it('stops an opener that sends too many symbols, or too few too often', () => {
    const symbols = (body: Uint8Array) => encode(codec, { type: 'symbols', columns: [], body });
    const head = concatBytes(encode(varint, CASES.sketch.first.length), new Uint8Array(12));
    const started = () => {
      const { second } = setUp(CASES.sketch);
      second.start();
      expect(second.receive(symbols(head)).type).toBe('waiting');
      return second;
    };
    expect(started().receive(symbols(new Uint8Array(13 * CASES.sketch.first.length)))).toEqual(malformed);
    const second = started();
    const steps = Array.from({ length: MAX_EXCHANGE_MESSAGES - 2 }, () =>
      second.receive(symbols(new Uint8Array(13))),
    );
    expect(steps.at(-1)).toEqual(malformed);
  });

  it('refuses a message out of turn', () => {
    const body = compress(new Uint8Array(0));
    for (const [side, message] of [
      ['first', { type: 'rows', columns: [], body }],
      ['first', { type: 'rest', body }],
      ['second', { type: 'rest', body }],
      ['second', { type: 'difference', body }],
    ] as const) {
      const bank = setUp(CASES.sketch)[side];
      bank.start();
      expect(bank.receive(encode(codec, message as Message))).toEqual(malformed);
    }
  });

  it('refuses committed rows that the schema does not allow', () => {
    const invalid = [base[0]!.with(0, 'e\u0301')];
    expect(run({ first: invalid, second: base }).steps.second).toEqual(malformed);
  });
});

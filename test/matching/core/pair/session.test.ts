import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '../../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { matchingRules } from '../../../../src/data/schema/matching/compile.js';
import {
  pairMessageCodec,
  pairRecordCodec,
  revealCodec,
  signedOfferCodec,
} from '../../../../src/matching/core/pair/messages.js';
import { isCoSigned } from '../../../../src/matching/core/pair/result.js';
import type { PairSessionOptions } from '../../../../src/matching/core/pair/session.js';
import type { ManualAction, PairOutcome } from '../../../../src/matching/core/types.js';
import { pairAttacks } from '../../../mutation/attacks/pairs.js';
import { deliver, four, input, Party, schema, settle, suite, two, values } from './harness.js';

const WEST = input('east', { a: 100, b: 200, c: 300, 'only-west': 7 });
const EAST = input('west', { a: -100, b: -201, c: -350, 'only-east': 9 });

type Options = Partial<PairSessionOptions>;
const started = (west: Options = {}, east: Options = west): [Party, Party] => [
  new Party(0, west).start(WEST),
  new Party(1, east).start(EAST),
];

function completed(options: Options = {}): [Party, Party] {
  const parties = started(options);
  deliver(...parties);
  return parties;
}

const numbered = (index: number, payload: Uint8Array) =>
  encode(pairMessageCodec, { type: 'numbered', index, payload });
const request = (index: number) => encode(pairMessageCodec, { type: 'request', index });
const payloadOf = (message: Uint8Array) =>
  (decode(pairMessageCodec, message) as { payload: Uint8Array }).payload;
const flipLast = (bytes: Uint8Array) => bytes.with(-1, bytes.at(-1)! ^ 1);
const NOTHING = { persist: [], send: [] };

const reconciledIds = ({ matches, ownRows, side }: PairOutcome): string[] =>
  matches.matches
    .filter(({ kind }) => kind !== 'with-differences')
    .flatMap((match) => match[side].map((row) => ownRows[row]!.id))
    .sort();

/** Returns the distinct numbered messages that a bank has sent. */
const numberedBy = ({ sent }: Party): string[] => [
  ...new Set(sent.filter((each) => decode(pairMessageCodec, each).type === 'numbered').map(toHex)),
];

const [honestWest, honestEast] = completed();
const honest = honestWest.session.coSigned!;

describe('an honest pair', () => {
  it('co-signs one result, whose first bank is the one whose name sorts first', () => {
    expect(honest.result).toMatchObject({ period: 1, first: 1, second: 0, previous: null });
    expect(honestEast.session.coSigned).toMatchObject({
      result: honest.result,
      signatures: honest.signatures,
    });
    expect(isCoSigned({ manifest: two.manifest, suite }, honest)).toBe(true);
    expect(reconciledIds(honest.outcome)).toEqual(['id-a', 'id-b']);
  });

  it('sends neither ids nor local fields', () => {
    const sent = [...honestWest.sent, ...honestEast.sent].map(toHex).join();
    for (const text of ['id-a', 'local-note']) expect(sent).not.toContain(toHex(utf8(text)));
  });

  it('needs six messages and less than 450 bytes without business', () => {
    const [west, east] = [new Party(0).start(input('east', {})), new Party(1).start(input('west', {}))];
    expect(deliver(west, east)).toBe(6);
    expect(west.session.coSigned).not.toBeNull();
    expect([...west.sent, ...east.sent].reduce((sum, { length }) => sum + length, 0)).toBeLessThan(450);
  });

  it('keeps an offer that arrives before its own turn, and reveals nothing until then', () => {
    const [west, east] = [new Party(0).start(WEST), new Party(1)];
    deliver(west, east);
    expect(east.sent).toEqual([]);
    deliver(west, east.start(EAST));
    expect(east.session.coSigned?.result).toEqual(honest.result);
  });

  it('has another seed for other rows, another period, another counterparty and another bank', () => {
    const seedOf = (index: number, counterparty: number, period: number, rows = WEST): string => {
      const bank = new Party(index, { counterparty, period }, four).start(rows);
      new Party(counterparty, { counterparty: index, period }, four).start(EAST).deliverTo(bank);
      return toHex(decode(revealCodec, payloadOf(bank.sent[1]!)).seed);
    };
    const seeds = [seedOf(0, 1, 1), seedOf(0, 1, 1, EAST), seedOf(0, 1, 2), seedOf(0, 2, 1), seedOf(3, 1, 1)];
    expect(new Set(seeds).size).toBe(seeds.length);
  });
});

describe('manual actions', () => {
  const row = (reference: string, amount: bigint) => values({ reference, amount });
  const byHand: ManualAction = {
    type: 'match',
    first: [row('only-east', 9n)],
    second: [row('only-west', -7n)],
  };
  const absent: ManualAction = { ...byHand, first: [row('gone', 1n)] };
  const reversal: ManualAction = {
    type: 'reversal',
    first: [row('x', 1n), row('y', 2n)],
    second: [row('z', 3n)],
  };

  function run(ofWest: ManualAction[], ofEast: ManualAction[]) {
    const west = new Party(0).start({ ...WEST, manual: ofWest });
    deliver(west, new Party(1).start({ ...EAST, manual: ofEast }));
    return west.session.coSigned!.outcome;
  }

  it('take effect if both banks list them, in any order', () => {
    const outcome = run([byHand, reversal], [{ ...reversal, first: reversal.first.toReversed() }, byHand]);
    expect(outcome.manual).toHaveLength(2);
    expect(reconciledIds(outcome)).toContain('id-only-west');
  });

  it('have no effect if one bank lists them, or if a row is not open', () => {
    const outcome = run([byHand, absent], [reversal, absent]);
    expect(outcome.manual).toEqual([]);
    expect(reconciledIds(outcome)).toEqual(['id-a', 'id-b']);
  });

  it('take effect only as often as both banks list them', () => {
    expect(run([reversal, reversal], [reversal]).manual).toEqual([reversal]);
  });
});

describe('crashes and losses', () => {
  const total = honestWest.sent.length + honestEast.sent.length;

  it.each(['west', 'east', 'both'])('a crash of %s after any message changes nothing that is sent', (who) => {
    for (let count = 0; count <= total; count++) {
      const [west, east] = started();
      deliver(west, east, count);
      if (who !== 'east') west.crash();
      if (who !== 'west') east.crash();
      settle(west, east);
      expect(west.session.coSigned).toEqual(honest);
      expect(east.session.coSigned?.result).toEqual(honest.result);
      expect(numberedBy(west)).toEqual(numberedBy(honestWest));
      expect(west.records).toEqual(honestWest.records);
    }
  });

  it('completes after any mix of losses, repetitions, reordering and crashes', () => {
    const event = fc.tuple(
      fc.boolean(),
      fc.constantFrom('deliver', 'repeat', 'lose', 'retry', 'crash'),
      fc.nat(),
    );
    const property = fc.property(fc.array(event, { minLength: 20, maxLength: 40 }), (events) => {
      const [west, east] = started();
      for (const [isWest, what, pick] of events) {
        const [from, to] = isWest ? [west, east] : [east, west];
        if (what === 'deliver') from.deliverTo(to);
        else if (what === 'repeat') to.receive(from.sent[pick % from.sent.length]!);
        else if (what === 'lose') from.inFlight.shift();
        else from[what]();
      }
      settle(west, east);
      for (const { session } of [west, east]) expect(session.coSigned?.result).toEqual(honest.result);
    });
    fc.assert(property, { numRuns: 15, seed: 1 });
  });

  it('asks again only after a whole interval without a message, and not after the end', () => {
    const [west] = started();
    expect(west.retry()).toEqual(NOTHING);
    expect(west.retry().send).toEqual([request(0)]);
    const [done] = completed();
    expect([done.retry(), done.retry()]).toEqual([NOTHING, NOTHING]);
  });

  it('keeps a signed result if the limits are lower after the restart', () => {
    const { session } = new Party(0, { limits: { rows: 1, bytes: 1 } });
    session.restore(honestWest.records);
    expect(session.coSigned).toEqual(honest);
  });

  it('signs no second result if its records give another', () => {
    const [west] = completed();
    const codec = pairRecordCodec(matchingRules(schema), 'east');
    const signed = west.records.findIndex((record) => decode(codec, record).type === 'signed');
    west.records[signed] = flipLast(west.records[signed]!);
    west.crash();
    expect([west.session.signed, west.session.failure?.code]).toEqual([null, 'PAIR_RECORDS_DIFFER']);
    expect(west.receive(request(0)).send).not.toContainEqual(honestWest.sent.at(-1));
  });
});

describe('a Byzantine counterparty', () => {
  const offer = honestEast.sent[0]!;
  const otherRows = new Party(1).start(input('west', { a: -100 }));

  it.each<[string, () => Uint8Array, string]>([
    ['a changed signature', () => flipLast(offer), 'PAIR_SIGNATURE_INVALID'],
    ['a changed root', () => offer.with(5, offer[5]! ^ 1), 'PAIR_SIGNATURE_INVALID'],
    ['another period', () => new Party(1, { period: 2 }).start(EAST).sent[0]!, 'PAIR_SIGNATURE_INVALID'],
    [
      'another consortium',
      () => new Party(1, { manifest: four.manifest }).start(EAST).sent[0]!,
      'PAIR_SIGNATURE_INVALID',
    ],
    ['the bank’s own offer', () => honestWest.sent[0]!, 'PAIR_SIGNATURE_INVALID'],
    ['a truncated offer', () => numbered(0, payloadOf(offer).subarray(1)), 'PAIR_MALFORMED'],
  ])('gets no seed for %s', (_, message, code) => {
    const west = new Party(0).start(WEST);
    expect(west.receive(message()).send).toEqual([]);
    expect(west.session.failure?.code).toBe(code);
  });

  it('gets no seed for an offer to a third bank', () => {
    const west = new Party(0, {}, four).start(WEST);
    new Party(1, { counterparty: 2 }, four).start(EAST).deliverTo(west);
    expect(west.session.failure?.code).toBe('PAIR_SIGNATURE_INVALID');
  });

  it('cannot offer more rows or bytes than the limits, which bind this bank too', () => {
    const { count, bytes } = decode(signedOfferCodec, payloadOf(offer)).offer.commitment;
    for (const limits of [
      { rows: count - 1, bytes },
      { rows: count, bytes: bytes - 1 },
    ]) {
      const west = new Party(0, { limits }).start(input('east', {}));
      expect(west.receive(offer).send).toEqual([]);
      expect(west.session.failure?.code).toBe('PAIR_OFFER_TOO_LARGE');
      const east = new Party(1, { limits }).start(EAST);
      expect([east.sent, east.session.failure?.code]).toEqual([[], 'PAIR_OWN_ROWS_TOO_LARGE']);
    }
    expect(new Party(1, { limits: { rows: count, bytes } }).start(EAST).sent).toEqual([offer]);
  });

  it('cannot offer far more rows or bytes than this bank has', () => {
    const failure = (surplus: number, theirs: Parameters<typeof input>[1]) => {
      const limits = { rows: 100, bytes: 10_000, surplus };
      const west = new Party(0, { limits }).start(input('east', { a: 1 }));
      new Party(1).start(input('west', theirs)).deliverTo(west);
      return west.session.failure?.code;
    };
    expect(failure(1, { a: 1, b: 2 })).toBeUndefined();
    expect(failure(1, { a: 1, b: 2, c: 3 })).toBe('PAIR_SURPLUS_TOO_LARGE');
    expect(failure(1, { ['a'.repeat(200)]: 1 })).toBe('PAIR_SURPLUS_TOO_LARGE');
  });

  it('cannot replace its offer once it has seen the seed, even across a crash', () => {
    const west = new Party(0).start(WEST);
    west.receive(offer);
    expect(west.receive(otherRows.sent[0]!)).toEqual(NOTHING);
    west.crash();
    expect(west.receive(otherRows.sent[0]!)).toEqual(NOTHING);
    expect(west.session.start(EAST)).toEqual(NOTHING);
  });

  it('gets no signature for rows other than those it committed to, and no second attempt', () => {
    const [west, east] = [
      new Party(0).start(WEST),
      new Party(1).start(input('west', { a: -100, b: -202, c: -350, 'only-east': 9 })),
    ];
    east.inFlight = [offer];
    settle(west, east);
    expect(west.session.signed).toBeNull();
    west.crash();
    for (const message of honestEast.sent) west.receive(message);
    expect(west.session.signed).toBeNull();
  });

  it('gets no signature for a seed that it chose after the commitments, even without rows', () => {
    const [west, east] = [new Party(0).start(input('east', {})), new Party(1).start(input('west', {}))];
    east.deliverTo(west);
    west.receive(numbered(1, encode(revealCodec, { seed: new Uint8Array(32), manual: [] })));
    expect([west.session.signed, west.session.failure?.code]).toEqual([null, 'PAIR_ROWS_CHANGED']);
  });

  it('cannot pass off another signature for that of the result', () => {
    const west = new Party(0).start(WEST);
    for (const message of honestEast.sent.slice(0, -1)) west.receive(message);
    west.receive(numbered(honestEast.sent.length - 1, honest.signatures.second));
    expect([west.session.coSigned, west.session.failure?.code]).toEqual([null, 'PAIR_RESULT_DIFFERS']);
  });

  it('causes no record and no message by replaying, and one answer to any number of requests', () => {
    const [west, east] = completed();
    for (const message of east.sent) expect(west.receive(message)).toEqual(NOTHING);
    expect(west.receive(request(0)).send).toEqual(honestWest.sent);
    expect([0, 1, 2].map((index) => west.receive(request(index)))).toEqual([NOTHING, NOTHING, NOTHING]);
    west.retry();
    expect(west.receive(request(1)).send).toEqual(honestWest.sent.slice(1));
  });

  it('cannot make the bank store an oversized message, or throw', () => {
    const west = new Party(0).start(WEST);
    expect(west.receive(numbered(0, new Uint8Array(100_000)))).toEqual(NOTHING);
    const property = fc.property(
      fc.nat(honestEast.sent.length - 1),
      fc.uint8Array({ maxLength: 80 }),
      (count, noise) => {
        const bank = new Party(0).start(WEST);
        for (const message of honestEast.sent.slice(0, count)) bank.receive(message);
        for (const message of [noise, numbered(count, noise)]) bank.receive(message);
        expect(bank.session.coSigned).toBeNull();
      },
    );
    fc.assert(property, { numRuns: 25, seed: 1 });
  });
});

describe('banks that disagree on the last confirmed result', () => {
  it.each([null, 1])('reveal no seed if one names %s and the other period 2', (previous) => {
    const [west, east] = started({ period: 3, previous: 2 }, { period: 3, previous });
    settle(west, east);
    expect(west.session.failure?.code).toBe('PAIR_COUNTERPARTY_BEHIND');
    expect(east.session.failure?.code).toBe('PAIR_BEHIND_COUNTERPARTY');
    expect([numberedBy(west).length, numberedBy(east).length]).toEqual([1, 1]);
  });

  it('sign the period on which they agree', () => {
    expect(completed({ period: 4, previous: 2 })[0].session.coSigned?.result.previous).toBe(2);
  });
});

it.each(Object.entries(pairAttacks()))('%s', (_, attack) => expect(attack()).toEqual([]));

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  REPEATABLE,
  STATEMENT_TYPES,
  type Statement,
  statementCodec,
  statementDigest,
} from '../../../src/consortium/signing/statement.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';

const consortium = new Uint8Array(32).fill(1);
const statements = fc.record({
  type: fc.constantFrom(...STATEMENT_TYPES),
  epoch: fc.nat(),
  slot: fc.option(fc.record({ view: fc.nat(2 ** 32 - 1), index: fc.nat(2 ** 16 - 1) })),
  body: fc.uint8Array({ maxLength: 64 }),
});
const base: Statement = {
  type: 'prepare',
  epoch: 3,
  slot: { view: 2, index: 1 },
  body: new Uint8Array(32).fill(9),
};
const digest = (statement: Statement, id = consortium): string => toHex(statementDigest(id, statement));

describe('the signed digest of a statement', () => {
  it('changes with consortium, type, epoch, view, index, and every byte of the body', () => {
    const altered = (at: number): Uint8Array => base.body.map((byte, i) => (i === at ? byte ^ 1 : byte));
    const variants = [
      digest(base),
      digest(
        base,
        consortium.map((byte, i) => (i === 31 ? byte ^ 1 : byte)),
      ),
      ...STATEMENT_TYPES.filter((type) => type !== base.type).map((type) => digest({ ...base, type })),
      digest({ ...base, epoch: 4 }),
      digest({ ...base, epoch: 2 ** 40 }),
      digest({ ...base, slot: { view: 3, index: 1 } }),
      digest({ ...base, slot: { view: 2, index: 2 } }),
      digest({ ...base, slot: { view: 1, index: 2 } }),
      digest({ ...base, slot: null }),
      ...Array.from(base.body, (_, i) => digest({ ...base, body: altered(i) })),
      digest({ ...base, body: base.body.subarray(1) }),
      digest({ ...base, body: new Uint8Array(0) }),
      digest({ ...base, body: Uint8Array.of(...base.body, 0) }),
    ];
    expect(new Set(variants).size).toBe(variants.length);
  });

  it('is the same for the same statement only', () => {
    fc.assert(
      fc.property(statements, statements, (a, b) => {
        const same = toHex(encode(statementCodec, a)) === toHex(encode(statementCodec, b));
        expect(digest(a) === digest(b)).toBe(same);
      }),
    );
  });

  it('is these bytes', () => {
    expect(digest(base)).toMatchInlineSnapshot(
      `"b1a59a3517514b2a49a166c9efae2b5778337312b7d1b151dc763d98e477552a"`,
    );
    expect(
      digest({ type: 'commitment', epoch: 0, slot: null, body: new Uint8Array(0) }),
    ).toMatchInlineSnapshot(`"679788bb439d61e028fd6909c93930cd41fa02310902ed2a3c53deca6888f721"`);
  });

  it('changes if bytes move from the slot into the body', () => {
    // A body that begins with what the slot's bytes would have been.
    const slot = Uint8Array.of(1, 0, 0, 0, 2, 0, 1);
    expect(digest({ ...base, slot: null, body: Uint8Array.of(...slot, ...base.body) })).not.toBe(
      digest(base),
    );
  });
});

describe('a statement', () => {
  it('round-trips through its encoding, and is refused if truncated or extended', () => {
    fc.assert(
      fc.property(statements, (statement) => {
        const encoded = encode(statementCodec, statement);
        expect(decode(statementCodec, encoded)).toEqual(statement);
        for (let cut = 0; cut < encoded.length; cut++)
          expect(() => decode(statementCodec, encoded.subarray(0, cut))).toThrow(/truncated/);
        expect(() => decode(statementCodec, Uint8Array.of(...encoded, 0))).toThrow(/trailing/);
      }),
    );
  });

  it('is bounded, and of a known type', () => {
    const long = { ...base, body: new Uint8Array(4097) };
    expect(() => encode(statementCodec, long)).toThrow(/too large/);
    const encoded = encode(statementCodec, base);
    encoded[0] = STATEMENT_TYPES.length;
    expect(() => decode(statementCodec, encoded)).toThrow(/not canonical/);
    expect(() => encode(statementCodec, { ...base, type: 'order' as 'open' })).toThrow(/out of range/);
  });

  it('may be signed in several versions only when it is a request, an envelope or a claim', () => {
    expect([...REPEATABLE].sort()).toEqual(['claim', 'compare', 'envelope', 'fetch', 'symbols', 'want']);
  });
});

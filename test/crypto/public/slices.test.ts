import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { hash } from '../../../src/crypto/hashes/hash.js';
import { check, disperse, reconstruct } from '../../../src/crypto/public/slices.js';
import { Dispersal, headerCodec, sliceCodec } from '../../../src/crypto/slices/dispersal.js';
import { codeOf } from '../../code-of.js';
import { randomness, subsets } from '../fixtures/sharing-fixture.js';
import { commitTo } from '../fixtures/slices-fixture.js';

const terms = { domain: 'example.org/bids/1', context: utf8('round 7'), receivers: 4 };
const payload = randomness('payload', 100);
const { header, slices } = disperse(terms, payload);
const [a, b] = slices as [Uint8Array, Uint8Array];
const other = disperse(terms, payload);

describe('slices', () => {
  it('are valid for their own receiver only, and any two of four give the payload', () => {
    for (const [index, slice] of slices.entries())
      for (const receiver of [0, 1, 2, 3, 4])
        expect(check(terms, header, receiver, slice)).toBe(receiver === index);
    for (const held of subsets(2, 4))
      expect(
        reconstruct(
          terms,
          header,
          held.map((i) => slices[i]!),
        ),
      ).toEqual(payload);
  });

  it('hold an empty payload, under a higher threshold', () => {
    const wide = { ...terms, receivers: 7, threshold: 5 };
    const dealt = disperse(wide, new Uint8Array(0));
    expect(reconstruct(wide, dealt.header, dealt.slices.slice(2))).toHaveLength(0);
    expect(codeOf(() => reconstruct(wide, dealt.header, dealt.slices.slice(3)))).toBe('SLICES_TOO_FEW');
  });

  it.each([
    ['a slice of another dispersal of the same payload', other.slices[1]!],
    ['the slice of another receiver', a],
    ['a changed fragment', b.with(10, b[10]! ^ 1)],
    ['a changed key share', b.with(-1, b.at(-1)! ^ 1)],
    ['a truncated slice', b.subarray(0, -1)],
    ['a missing slice', undefined as never],
  ])('neither count %s nor let it displace a valid one', (_, bad) => {
    expect(check(terms, header, 1, bad)).toBe(false);
    expect(codeOf(() => reconstruct(terms, header, [a, bad]))).toBe('SLICES_TOO_FEW');
    expect(reconstruct(terms, header, [bad, a, b, bad])).toEqual(payload);
  });

  it.each([
    [{ domain: 'other' }, 'SLICES_TOO_FEW'],
    [{ context: utf8('round 8') }, 'SLICES_TOO_FEW'],
    [{ receivers: 5 }, 'SLICES_HEADER_INVALID'],
    [{ threshold: 3 }, 'SLICES_HEADER_INVALID'],
    [{ faults: 0, threshold: 2 }, 'SLICES_TOO_FEW'],
    [{ maxLength: 99 }, 'SLICES_HEADER_INVALID'],
  ])('are refused under other terms: %o', (changed, code) => {
    expect(check({ ...terms, ...changed }, header, 0, a)).toBe(false);
    expect(codeOf(() => reconstruct({ ...terms, ...changed }, header, slices))).toBe(code);
  });

  it('expose a dealer that shares the wrong key, to every set of receivers', () => {
    const context = hash('application-slices', utf8(terms.domain), terms.context);
    const dispersal = Dispersal.accept(
      decode(headerCodec, header),
      context,
      { n: 4, k: 2, f: 1 },
      payload.length,
    );
    const parts = slices.map((slice, i) => ({
      ...decode(sliceCodec, slice),
      share: decode(sliceCodec, other.slices[i]!).share,
    }));
    const forged = commitTo(dispersal, parts);
    const mixedHeader = encode(headerCodec, forged.header);
    const mixed = forged.slices.map((slice) => encode(sliceCodec, slice));
    expect(mixed.every((slice, i) => check(terms, mixedHeader, i, slice))).toBe(true);
    for (const held of subsets(2, 4))
      expect(
        codeOf(() =>
          reconstruct(
            terms,
            mixedHeader,
            held.map((i) => mixed[i]!),
          ),
        ),
      ).toBe('SLICES_DEALER_FAULTY');
  });

  it.each([{ receivers: 257 }, { faults: 4 }, { threshold: 1 }, { maxLength: 99 }])(
    'are not dealt with %o',
    (changed) => {
      expect(codeOf(() => disperse({ ...terms, ...changed }, payload))).toBe('ARGUMENT_OUT_OF_RANGE');
    },
  );

  it('are not dealt under a default that the caller may not mean', () => {
    expect(codeOf(() => disperse({ ...terms, receivers: 3 }, payload))).toBe('SLICES_FAULTS_REQUIRED');
    expect(codeOf(() => disperse({ ...terms, fault: 2 } as never, payload))).toBe('ARGUMENT_UNKNOWN_OPTION');
  });
});

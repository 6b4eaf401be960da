import { describe, expect, it } from 'vitest';
import { decode, encode } from '../../../src/crypto/public/erasure.js';
import { readPieces, writePiece } from '../../../src/crypto/public/pieces.js';
import { split } from '../../../src/crypto/public/shamir.js';
import { codeOf } from '../../code-of.js';
import { randomness, subsets } from '../fixtures/sharing-fixture.js';

const data = randomness('data', 100);
const options = { fragments: 5, threshold: 2 };
const fragments = encode(data, options);
const a = fragments[0]!;
const { split: facts, pieces } = readPieces(fragments, 'fragment');

describe('erasure', () => {
  it.each([0, 1, 99, 100])('restores %i bytes from any two of five fragments', (length) => {
    const made = encode(data.subarray(0, length), options);
    expect(made[0]).toHaveLength(Math.ceil(length / 2) + 46);
    for (const kept of subsets(2, 5))
      expect(decode(kept.map((i) => made[i]!))).toEqual(data.slice(0, length));
  });

  it('makes from 1 to 256 fragments', () => {
    expect(decode(encode(data, { fragments: 1, threshold: 1 }))).toEqual(data);
    expect(decode(encode(data, { fragments: 256, threshold: 3 }).slice(-3))).toEqual(data);
    expect(codeOf(() => encode(data, { fragments: 257, threshold: 3 }))).toBe('ARGUMENT_OUT_OF_RANGE');
    expect(codeOf(() => encode(data, { fragments: 2, threshold: 3 }))).toBe('ARGUMENT_OUT_OF_RANGE');
  });

  it.each([
    ['too few fragments', [a], 'PIECES_TOO_FEW'],
    ['a repeated fragment', [a, a], 'PIECE_REPEATED'],
    ['a fragment of other data', [a, encode(randomness('other', 100), options)[1]!], 'PIECES_MIXED'],
    ['a fragment of another code', [a, encode(data, { ...options, fragments: 4 })[1]!], 'PIECES_MIXED'],
    ['a damaged fragment', [a, fragments[1]!.with(60, fragments[1]![60]! ^ 1)], 'PIECE_DAMAGED'],
    ['Shamir shares', split(data, { shares: 2, threshold: 2 }), 'PIECE_DAMAGED'],
    ['a forged fragment', [a, writePiece(facts, { index: 3, body: pieces[4]!.body })], 'PIECES_FORGED'],
    [
      'a forged length',
      pieces.map((piece) => writePiece({ ...facts, length: 2 ** 31 }, piece)),
      'PIECES_FORGED',
    ],
    ['a threshold of zero', [writePiece({ ...facts, threshold: 0 }, pieces[0]!)], 'PIECES_FORGED'],
  ])('refuses %s', (_, given, code) => {
    expect(codeOf(() => decode(given))).toBe(code);
  });
});

import { bytesToNumberBE, numberToBytesBE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { ORDER } from '../../../src/crypto/groups/scalars.js';
import { readPieces, writePiece } from '../../../src/crypto/public/pieces.js';
import { combine, split } from '../../../src/crypto/public/shamir.js';
import { codeOf } from '../../code-of.js';
import { randomness, subsets } from '../fixtures/sharing-fixture.js';

const secret = randomness('secret', 32);
const options = { shares: 5, threshold: 3 };
const shares = split(secret, options);
const [a, b, c, d] = shares as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];
const { split: facts, pieces } = readPieces(shares, 'share');

/** Returns a share with `delta` added to one block, and with a valid checksum. */
function shifted(index: number, block: number, delta: bigint, modulus = ORDER): Uint8Array {
  const body = pieces[index]!.body.slice();
  const y = bytesToNumberBE(body.subarray(32 * block, 32 * block + 32));
  body.set(numberToBytesBE((y + delta) % modulus, 32), 32 * block);
  return writePiece(facts, { index, body });
}

describe('shamir.split', () => {
  it.each([0, 1, 29, 30, 31, 32, 60, 61, 1000])(
    'shares %i bytes among every set of enough holders',
    (length) => {
      for (const given of [
        new Uint8Array(length),
        new Uint8Array(length).fill(255),
        randomness(length, length),
      ]) {
        const made = split(given, options);
        for (const holders of [...subsets(3, 5), ...subsets(4, 5), [4, 2, 0, 3, 1]])
          expect(toHex(combine(holders.map((i) => made[i]!)))).toBe(toHex(given));
        expect(made[0]!.length).toBeLessThanOrEqual(Math.ceil((length * 32) / 31) + 145);
      }
    },
  );

  it('shares a megabyte', () => {
    const large = randomness('large', 2 ** 20);
    expect(equalBytes(combine(split(large, { shares: 3, threshold: 2 }).slice(1)), large)).toBe(true);
  });

  it('makes 256 shares, and takes Buffers without changing them', () => {
    const given = Buffer.from(secret);
    const made = split(given, { shares: 256, threshold: 256 }).map((share) => Buffer.from(share));
    expect([combine(made), combine(made), new Uint8Array(given)]).toEqual([secret, secret, secret]);
  });

  it('repeats no block in any share, even for a secret of zeros', () => {
    const made = [0, 1].flatMap(() => readPieces(split(new Uint8Array(310), options), 'share').pieces);
    const blocks = made.flatMap(({ body }) => toHex(body).match(/.{64}/g)!);
    expect(new Set(blocks).size).toBe(blocks.length);
  });

  it.each([
    [5, 1],
    [5, 0],
    [5, 6],
    [257, 2],
    [5, 2.5],
    [5, undefined as never],
  ])('refuses %s shares with the threshold %s', (count, threshold) => {
    expect(codeOf(() => split(secret, { shares: count, threshold }))).toBe('ARGUMENT_OUT_OF_RANGE');
  });

  it('takes no randomness from the caller', () => {
    const withZeros = { ...options, coefficients: new Uint8Array(96) };
    expect(codeOf(() => split(secret, withZeros))).toBe('ARGUMENT_UNKNOWN_OPTION');
  });

  it('refuses text, and shares that would exceed 256 MiB', () => {
    expect(codeOf(() => split('secret' as never, options))).toBe('BYTES_NOT_BYTES');
    const long = new Uint8Array(2 ** 20 + 1);
    expect(codeOf(() => split(long, { shares: 256, threshold: 2 }))).toBe('ARGUMENT_OUT_OF_RANGE');
  });
});

describe('shamir.combine', () => {
  it('reads shares of the first format', () => {
    const stored = [
      'AAxWL+gKeN5vZ6s77irg/nwPYwKhYB3JYSJWOpsNOcTKAAIAAwAAAAYBAdxv19mWRQseWqxSOR6glN62FOYrVmUWkIS3qBD4jTYFuV1fkSV+Q7bonXKQqMDSVati1sGuJ7X4rNiP11Tn9QPaQu7aflXOPOKMxkEH+CUVKi5f9v8CDK+HERpebnX/A3cRKw==',
      'AAxWL+gKeN5vZ6s77irg/nwPYwKhYB3JYSJWOpsNOcTKAAIAAwAAAAYCBaNyvx5iXJL6ZdNW7AKV3trZQ9a3o3A0GA86qsNtLvkCbbEM9qjS66UQMiAOraXdpDOLIUd1XPI2ezBOBneHigJ1qkVfcq2ADc7Ozflz3rHKH86z1e4MDdORTblxFR2Ghh+g+w==',
    ];
    expect(Buffer.from(combine(stored.map((share) => Buffer.from(share, 'base64')))).toString()).toBe(
      'stored',
    );
  });

  it.each([
    ['no shares', [], 'PIECES_TOO_FEW'],
    ['too few shares', [a, b], 'PIECES_TOO_FEW'],
    ['a repeated share', [a, b, a], 'PIECE_REPEATED'],
    ['a share of another split of the same secret', [a, b, split(secret, options)[2]!], 'PIECES_MIXED'],
    ['a truncated share', [a, b, c.subarray(0, -1)], 'PIECE_DAMAGED'],
    ['an empty share', [a, b, new Uint8Array(0)], 'PIECE_DAMAGED'],
    [
      'a share that lowers the threshold',
      [writePiece({ ...facts, threshold: 2 }, pieces[0]!), b],
      'PIECES_MIXED',
    ],
    ['a share under another number', [a, b, writePiece(facts, { ...pieces[2]!, index: 3 })], 'PIECES_FORGED'],
    [
      'a number that was never dealt',
      [a, b, writePiece(facts, { ...pieces[2]!, index: 5 })],
      'PIECE_DAMAGED',
    ],
    ['a forged share beyond the threshold', [a, b, c, d, shifted(4, 2, 1n)], 'PIECES_FORGED'],
    ['an unreduced scalar', [a, b, shifted(2, 0, ORDER, 2n ** 256n)], 'PIECES_FORGED'],
  ])('refuses %s', (_, given, code) => {
    expect(codeOf(() => combine(given))).toBe(code);
  });

  it('names a share in which any byte is damaged', () => {
    for (const [at, byte] of c.entries())
      expect(() => combine([a, b, c.with(at, byte ^ 1)])).toThrow(
        expect.objectContaining({ detail: { code: 'PIECE_DAMAGED', position: 2 } }),
      );
  });

  // Share 3 has the weight 1 among shares 1 to 3, so each shift reaches the payload unchanged.
  it('refuses a shift of any byte of the salt, the tag, the secret or the padding, or beyond a block', () => {
    for (let block = 0; block < 4; block++)
      for (let bit = 0n; bit <= 248n; bit += 8n)
        expect(codeOf(() => combine([a, b, shifted(2, block, 1n << bit)]))).toBe('PIECES_FORGED');
  });

  it('refuses a whole forged sharing beside one genuine share', () => {
    const other = readPieces(split(randomness('other', 32), options), 'share').pieces;
    const forged = other.slice(1).map((piece) => writePiece(facts, piece));
    expect(codeOf(() => combine([...forged, a]))).toBe('PIECES_FORGED');
  });

  it('does not allocate the length that a forged header claims', () => {
    const huge = pieces.map((piece) => writePiece({ ...facts, length: 2 ** 32 - 1 }, piece));
    expect(codeOf(() => combine(huge))).toBe('PIECES_FORGED');
  });
});

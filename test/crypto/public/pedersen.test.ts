import { numberToBytesBE } from '@noble/curves/utils.js';
import { describe, expect, it } from 'vitest';
import { ORDER } from '../../../src/crypto/groups/scalars.js';
import * as pedersen from '../../../src/crypto/public/pedersen.js';
import { codeOf } from '../../code-of.js';
import { TORSION } from '../fixtures/sharing-fixture.js';

const MAX_AMOUNT = 2n ** 128n - 1n;
const { commitment, opening } = pedersen.commit(-5n);

describe('pedersen', () => {
  it.each([0n, 1n, -1n, MAX_AMOUNT, -MAX_AMOUNT])('commits to %s under a fresh blinding', (amount) => {
    const first = pedersen.commit(amount);
    expect(pedersen.verify(first.commitment, first.opening)).toBe(true);
    expect(pedersen.verify(pedersen.commit(amount).commitment, first.opening)).toBe(false);
  });

  it('adds commitments and openings', () => {
    let total = { commitment, opening };
    for (let amount = 1n; amount <= 10n; amount++) {
      const credit = pedersen.commit(amount);
      const debit = pedersen.commit(-3n * amount);
      total = {
        commitment: pedersen.add(pedersen.add(total.commitment, credit.commitment), debit.commitment),
        opening: pedersen.addOpenings(pedersen.addOpenings(total.opening, credit.opening), debit.opening),
      };
    }
    expect(total.opening.amount).toBe(-115n);
    expect(pedersen.verify(total.commitment, total.opening)).toBe(true);
  });

  it.each([5n, -4n, ORDER - 5n, -ORDER - 5n, -5 as never])('does not open −5 to %s', (amount) => {
    expect(pedersen.verify(commitment, { ...opening, amount })).toBe(false);
  });

  it('refuses a malformed or unreduced blinding', () => {
    const unreduced = numberToBytesBE(
      BigInt(`0x${Buffer.from(opening.blinding).toString('hex')}`) + ORDER,
      32,
    );
    for (const blinding of [unreduced, opening.blinding.subarray(1), undefined as never]) {
      expect(pedersen.verify(commitment, { ...opening, blinding })).toBe(false);
      expect(codeOf(() => pedersen.addOpenings(opening, { ...opening, blinding }))).toBe(
        'ARGUMENT_WRONG_TYPE',
      );
    }
  });

  it('refuses amounts and results that are out of range, and numbers', () => {
    const largest = pedersen.commit(MAX_AMOUNT).opening;
    const outOfRange = [
      () => pedersen.commit(MAX_AMOUNT + 1n),
      () => pedersen.commit(-MAX_AMOUNT - 1n),
      () => pedersen.addOpenings(largest, largest),
    ];
    for (const call of outOfRange) expect(codeOf(call)).toBe('PEDERSEN_AMOUNT_OUT_OF_RANGE');
    expect(codeOf(() => pedersen.commit(5 as never))).toBe('ARGUMENT_WRONG_TYPE');
  });

  it('does not compute with a point outside the group', () => {
    expect(codeOf(() => pedersen.add(commitment, TORSION.toBytes()))).toBe('GROUP_POINT_INVALID');
  });
});

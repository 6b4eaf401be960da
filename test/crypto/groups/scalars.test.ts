import { expect, it } from 'vitest';
import { evaluate, ORDER } from '../../../src/crypto/groups/scalars.js';

it.each([0, 1, 63, 64, 65, 128, 129, 256])('evaluates a polynomial with %i large coefficients', (length) => {
  const coefficients = Array.from({ length }, (_, degree) => ORDER - 1n - BigInt(degree));
  for (const x of [0, 1, 2, 256]) {
    const terms = coefficients.map((coefficient, degree) => coefficient * BigInt(x) ** BigInt(degree));
    expect(evaluate(coefficients, x)).toBe(terms.reduce((sum, term) => sum + term, 0n) % ORDER);
  }
});

// Runs before each test file.
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';

// The tests of the cryptography compute everything. The choice is in the environment, so that child processes follow it.
const isCryptoTest = /test[\\/]crypto[\\/]/.test(expect.getState().testPath!);
process.env.CONCORDAT_TEST_CACHE = isCryptoTest ? '' : process.env.CONCORDAT_TEST_RUN;

// Node.js compares equal bytes at once, and vitest one by one. Whatever is not strictly equal is left to vitest.
expect.addEqualityTesters([(a, b) => (a instanceof Uint8Array && isDeepStrictEqual(a, b)) || undefined]);

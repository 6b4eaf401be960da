import { describe, expect, it, vi } from 'vitest';
import type * as modules from '../../../src/crypto/hashes/field-module.js';
import { GENERATOR, ORDER } from '../../../src/crypto/oprf/ristretto.js';
import { wasmRistretto } from '../../../src/crypto/oprf/ristretto-wasm.js';
import { blind, combine } from '../../../src/crypto/oprf/threshold.js';

const watch = vi.hoisted(() => ({ trace: 0 }));

// A checksum of every operation of the field and its addresses. Which entry `choose` takes is no address: it reads all.
vi.mock('../../../src/crypto/hashes/field-module.js', async (original) => {
  const actual = await original<typeof modules>();
  const fieldModule: typeof actual.fieldModule = (...all) => {
    const module = { ...actual.fieldModule(...all) };
    for (const [code, name] of (['mul', 'square', 'add', 'sub', 'choose'] as const).entries()) {
      const run = module[name];
      module[name] = (result: number, a: number, b: number = 0) => {
        for (const word of [code, result, a, name === 'choose' ? 0 : b])
          watch.trace = Math.imul(watch.trace ^ word, 0x01000193);
        run(result, a, b);
      };
    }
    return module;
  };
  return { ...actual, fieldModule };
});

const group = wasmRistretto();
const SCALARS = [1n, 2n ** 252n - 1n, ORDER / 7n, ORDER - 1n];

/** How many different traces the secrets leave, once tables are made. */
function traces<T>(secrets: readonly T[], run: (secret: T) => unknown): number {
  run(secrets[0]!);
  const each = secrets.map((secret) => {
    watch.trace = 1;
    run(secret);
    return watch.trace;
  });
  return new Set(each).size;
}

describe('the operations of the field, and their addresses', () => {
  it('are the same for all secret scalars, and tell those of a public sum apart', () => {
    expect(traces(SCALARS, (k) => group.multiply(k, GENERATOR))).toBe(1);
    expect(traces(SCALARS, (k) => group.multiplyBase(k))).toBe(1);
    expect(traces(SCALARS, (k) => group.sum([k], [GENERATOR]))).toBe(SCALARS.length);
  });

  it("are the same for all of a client's inputs, blinds and weights", () => {
    const ask = (byte: number) => {
      const batch = { inputs: new Uint8Array(96).fill(byte), seed: new Uint8Array(32).fill(byte) };
      const blinded = blind(group, batch);
      const underOne = { holder: 0, evaluated: blinded, proof: new Uint8Array(64) };
      expect(combine(group, [GENERATOR], batch, blinded, [underOne]).culprits).toEqual([]);
    };
    expect(traces([0, 1, 2, 255], ask)).toBe(1);
  });
});

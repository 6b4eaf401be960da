import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { ReedSolomonErasure } from '@digitaldefiance/reed-solomon-erasure.wasm';

// The package's own loader fails in an ES module.
const engine = createRequire(import.meta.url).resolve('@digitaldefiance/reed-solomon-erasure.wasm/wasm');
const coder = ReedSolomonErasure.fromBytes(readFileSync(engine));

/** Encodes a payload with the package that tests and benchmarks compare ours with, and returns the n fragments joined. */
export function encodeWithPackage(payload: Uint8Array, k: number, n: number): Uint8Array {
  const shards = new Uint8Array(n * Math.ceil(payload.length / k));
  shards.set(payload);
  if (coder.encode(shards, k, n - k) !== ReedSolomonErasure.RESULT_OK) throw new Error('the package refused');
  return shards;
}

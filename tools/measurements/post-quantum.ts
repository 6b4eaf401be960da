// Measures the post-quantum signature schemes, and prints a table of their sizes and times.
//
//   node tools/run.mjs tools/measurements/post-quantum.ts [RUNS_OF_SLH_DSA=5]
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { POST_QUANTUM_SIZES } from '../../src/crypto/keys/post-quantum.js';
import { loadPostQuantum } from '../../src/node/post-quantum/schemes.js';
import { printHeader, printRow } from './markdown.js';

/** Runs `work` repeatedly. Returns its last result, and the mean processor time as text. */
function timed<T>(runs: number, work: () => T): { result: T; time: string } {
  const start = process.cpuUsage();
  const result = Array.from({ length: runs }, work).at(-1)!;
  const { user, system } = process.cpuUsage(start);
  const ms = Number(((user + system) / 1000 / runs).toPrecision(2));
  return { result, time: `${ms.toLocaleString('en')} ms` };
}

printHeader(['scheme', 'key', 'signature', 'making a key', 'signing', 'verifying']);
for (const [name, runs] of [
  ['ml-dsa-65', 50],
  ['slh-dsa-128s', Number(process.argv[2] ?? 5)],
] as const) {
  const scheme = await loadPostQuantum(name);
  const digest = randomBytes(32);
  const keygen = timed(runs, () => scheme.keygen(randomBytes(POST_QUANTUM_SIZES[name].seed)));
  const { publicKey, secretKey } = keygen.result;
  const signing = timed(runs, () => scheme.sign(secretKey, digest));
  const signature = signing.result;
  const verifying = timed(50, () => assert(scheme.verify(publicKey, digest, signature)));
  assert(!scheme.verify(publicKey, randomBytes(32), signature));
  const sizes = [publicKey, signature].map(({ length }) => `${length.toLocaleString('en')} B`);
  printRow([name, ...sizes, keygen.time, signing.time, verifying.time]);
}

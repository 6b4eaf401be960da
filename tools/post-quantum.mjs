// Prints the table of docs/guides/post-quantum.md: `node tools/post-quantum.mjs [signatures of SLH-DSA]`, after a build.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { POST_QUANTUM_SIZES } from '../dist/crypto/keys/post-quantum.js';
import { loadPostQuantum } from '../dist/node/post-quantum/schemes.js';

/** The last value, and the mean processor time. */
function timed(runs, work) {
  const start = process.cpuUsage();
  const value = Array.from({ length: runs }, work).at(-1);
  const { user, system } = process.cpuUsage(start);
  return [value, `${Number(((user + system) / 1000 / runs).toPrecision(2)).toLocaleString('en')} ms`];
}

console.log('| scheme | key | signature | making a key | signing | verifying |\n|---|---|---|---|---|---|');
for (const [name, runs] of [
  ['ml-dsa-65', 50],
  ['slh-dsa-128s', Number(process.argv[2] ?? 5)],
]) {
  const [scheme, digest] = [await loadPostQuantum(name), randomBytes(32)];
  const [{ publicKey, secretKey }, making] = timed(runs, () =>
    scheme.keygen(randomBytes(POST_QUANTUM_SIZES[name].seed)),
  );
  const [signature, signing] = timed(runs, () => scheme.sign(secretKey, digest));
  const [, verifying] = timed(50, () => assert(scheme.verify(publicKey, digest, signature)));
  assert(!scheme.verify(publicKey, randomBytes(32), signature));
  const sizes = [publicKey, signature].map(({ length }) => `${length.toLocaleString('en')} B`);
  console.log(`| ${[name, ...sizes, making, signing, verifying].join(' | ')} |`);
}

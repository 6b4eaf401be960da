import { readdirSync } from 'node:fs';
import { beforeEach, expect, it, vi } from 'vitest';
import { loadBls } from '../../src/crypto/bls/load.js';
import { edwardsKeyFault } from '../../src/crypto/keys/public-key.js';
import { isCaching, oncePerProcess, oncePerRun, withCachedMethods } from './cache.js';
import { IS_UNCACHED_RUN } from './cached-crypto.js';

const wasCachingAtStart = isCaching();

// These tests need the cache even in a run without it.
beforeEach(() => {
  vi.stubEnv('CONCORDAT_TEST_CACHE', process.env.CONCORDAT_TEST_RUN);
  return () => void vi.unstubAllEnvs();
});

it('computes once for equal arguments, and never confuses different ones', () => {
  const point = { X: 1n, Y: 2n, Z: 3n };
  const values = [16n, '10', Uint8Array.of(16), [16n], [], [undefined], 'undefined', point, [1n, 2n, 3n]];
  let calls = 0;
  const cached = oncePerProcess((_: unknown) => calls++);
  for (const round of [values, structuredClone(values)])
    expect(round.map((value) => cached(value))).toEqual([...values.keys()]);
  expect(cached([{}])).not.toBe(cached([{}]));
});

it('shares results through files, and gives each caller bytes of its own', () => {
  oncePerRun('shared', () => Uint8Array.of(7))().fill(0);
  const elsewhere = oncePerRun('shared', () => Uint8Array.of(8));
  elsewhere().fill(0);
  expect(elsewhere()).toStrictEqual(Uint8Array.of(7));
});

it('computes a result whose claim is never released, and keeps no claim after a failure', () => {
  const other = oncePerRun('claimed', () => 7);
  expect(oncePerRun('claimed', () => other())()).toBe(7);
  expect(oncePerRun('failing', () => expect.fail('refused'))).toThrow('refused');
  expect(readdirSync(process.env.CONCORDAT_TEST_CACHE!).join()).not.toContain('failing-');
});

it('computes every time if the cache is turned off', () => {
  vi.stubEnv('CONCORDAT_TEST_CACHE', '');
  let calls = 0;
  const cached = oncePerRun('off', () => calls++);
  expect([cached(), cached()]).toEqual([0, 1]);
});

it('shares the named methods among the backends of one library, and with no other library', () => {
  let calls = 0;
  const create = withCachedMethods(() => ({ next: () => calls++ }), ['next']);
  const library = {};
  expect([library, library, {}].map((each) => create(each).next())).toEqual([0, 0, 1]);
});

it('is applied to the sources, except in an uncached run', () => {
  expect(wasCachingAtStart).toBe(!IS_UNCACHED_RUN);
  expect(edwardsKeyFault(new Uint8Array(32))).toBe('small-order');
  expect(readdirSync(process.env.CONCORDAT_TEST_RUN!).join().includes('edwardsKeyFault-')).toBe(
    !IS_UNCACHED_RUN,
  );
});

it('never gives the verdict on a signature to another key, an unproven key or another message', async () => {
  const bls = await loadBls();
  const secrets = [1, 2].map((byte) => new Uint8Array(32).fill(byte));
  const [key, other] = secrets.map((secret) =>
    bls.proveKey(bls.publicKey(secret), bls.provePossession(secret)),
  );
  const message = Uint8Array.of(1);
  const signature = bls.sign(secrets[0]!, message);
  expect(bls.fastAggregateVerify([key!], message, signature)).toBe(true);
  expect(bls.fastAggregateVerify([key!], Uint8Array.of(2), signature)).toBe(false);
  for (const wrong of [other, key!.bytes, { bytes: key!.bytes }])
    expect(bls.fastAggregateVerify([wrong as never], message, signature)).toBe(false);
});

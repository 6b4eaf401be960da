import { pbkdf2Sync } from 'node:crypto';
import type * as bip39 from '@scure/bip39';
import { vi } from 'vitest';
import type { Suite } from '../../src/consortium/signing/suite.js';
import type { Bls } from '../../src/crypto/bls/bls.js';
import type { loadBls } from '../../src/crypto/bls/load.js';
import type * as suites from '../../src/protocol/local/memoised-suite.js';

// Memoises the cryptography of simulations. A small simulation spends most of its time making keys, proving
// their possession, signing and verifying. The same seed gives the same keys, and these operations are pure
// functions, so a file with a hundred simulations needs each result only once. Keys from a mnemonic and their
// proofs are memoised by ../runner/cached-crypto.ts.

/** Returns the result of `compute`, which is called only once for each name. */
function remember<T>(known: Map<string, unknown>, name: string, compute: () => T): T {
  if (!known.has(name)) known.set(name, compute());
  return known.get(name) as T;
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

vi.mock('@scure/bip39', async (original) => ({
  ...(await original<typeof bip39>()),
  // The same function through Node's native PBKDF2, which makes its 2048 rounds fast.
  mnemonicToSeedSync: (mnemonic: string, passphrase = '') =>
    new Uint8Array(
      pbkdf2Sync(mnemonic.normalize('NFKD'), `mnemonic${passphrase.normalize('NFKD')}`, 2048, 64, 'sha512'),
    ),
}));

vi.mock('../../src/crypto/bls/load.js', async (original) => {
  const actual = await original<{ loadBls: typeof loadBls }>();
  const known = new Map<string, unknown>();
  const loaded = actual.loadBls().then(
    (bls): Bls => ({
      name: bls.name,
      publicKey: (secret) => bls.publicKey(secret),
      sign: (secret, message) => bls.sign(secret, message),
      provePossession: (secret) => bls.provePossession(secret),
      proveKey: (key, possession) =>
        remember(known, `${hex(key)} ${hex(possession)}`, () => bls.proveKey(key, possession)),
      proveKeys: (batch) => bls.proveKeys(batch),
      verify: (key, message, signature) => bls.verify(key, message, signature),
      aggregate: (signatures) => bls.aggregate(signatures),
      fastAggregateVerify: (...all) => bls.fastAggregateVerify(...all),
      aggregateVerify: (...all) => bls.aggregateVerify(...all),
      verifyBatch: (...all) => bls.verifyBatch(...all),
    }),
  );
  return { loadBls: () => loaded };
});

/** Signs each message once with each key. */
function signsOnce(suite: Suite): Suite {
  const { bls, vrf, identity } = suite;
  const known = new Map<string, Uint8Array>();
  const once =
    (name: string, sign: (secret: Uint8Array, message: Uint8Array) => Uint8Array) =>
    (secret: Uint8Array, message: Uint8Array): Uint8Array =>
      remember(known, `${name} ${hex(secret)} ${hex(message)}`, () => sign(secret, message)).slice();
  return {
    ...suite,
    bls: { ...bls, sign: once('bls', bls.sign) },
    vrf: { ...vrf, prove: once('vrf', vrf.prove) },
    identity: { ...identity, sign: once('identity', identity.sign) },
  };
}

vi.mock('../../src/protocol/local/memoised-suite.js', async (original) => {
  const actual = await original<typeof suites>();
  const known = new WeakMap<Bls, Suite>();
  return {
    ...actual,
    // All simulations of a file share one cache, instead of having one each.
    memoisedSuite: (suite: Suite): Suite => {
      const memoised = known.get(suite.bls) ?? actual.memoisedSuite(signsOnce(suite));
      known.set(suite.bls, memoised);
      return { ...memoised, ristretto: suite.ristretto };
    },
  };
});

export const { simulationReport } = await import('../../src/sim/simulate/generated-plan.js');
export const { dryRun } = await import('../../src/report/model/dry-run.js');
export const { reconcile } = await import('../../src/reconcile.js');
export const { datasetsOutcome } = await import('../../src/sim/simulate/datasets-plan.js');
export const { runConsortium } = await import('../../src/sim/simulate/measured-consortium.js');
export const { SimulatedConsortium } = await import('../../src/sim/hosts/simulated-consortium.js');
export const { loadBls: loadRememberingBls } = await import('../../src/crypto/bls/load.js');
export const { simulate } = await import('../../src/sim/simulate/simulate.js');
export const { Simulation } = await import('../../src/sim/simulate/simulation.js');

import { type Bls, ProvenKey } from '../../crypto/bls/bls.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import { type BankSecrets, deriveSecrets, generateMnemonic, publicKeys } from '../../crypto/keys/keys.js';
import type { Schema } from '../../data/schema/schema.js';
import { genesisCommitment, Manifest, type ManifestBody, manifestDigest } from '../config/manifest.js';
import { DEFAULT_PARAMETERS, defaultStatistics, type ProtocolParameters } from '../config/parameters.js';
import type { ProofTerms } from '../config/proof-terms.js';
import { generateOprfKey } from '../oprf/dkg/in-process.js';
import type { OprfLimits } from '../oprf/terms.js';
import type { Suite } from '../signing/suite.js';
import { dryRunSecrets } from './dry-run-secrets.js';
import type { Random } from './random.js';

/** A consortium with everybody's secrets: only a simulator has such a thing. */
export interface Consortium {
  /** Signed by all, and verified. */
  readonly manifest: Manifest;
  /** Each bank's, by its index in the manifest. */
  readonly secrets: readonly BankSecrets[];
  /** Each bank's share of the key of tags, under the private profile. */
  readonly shares?: readonly Uint8Array[];
}

/** One bank's keys, secret and public. */
export interface BankKeys {
  /** Held in the memory of the simulation. */
  readonly secrets: BankSecrets;
  /** Their public halves, as a manifest states them. */
  readonly publicKeys: ReturnType<typeof publicKeys>;
}

/** Keys from a mnemonic that `random` decides: whoever knows its seed has them. */
export function drawKeys(bls: Bls, random: Random): BankKeys {
  return keysFrom(bls, dryRunSecrets(random.bytes(32)));
}

/** Keys from a mnemonic that nobody can guess, made of the platform's cryptographic randomness. */
export function freshKeys(bls: Bls): BankKeys {
  return keysFrom(bls, deriveSecrets(generateMnemonic(freshBytes())));
}

/** 32 bytes of the platform's cryptographic randomness. Nothing below the host of a run may call it. */
export function freshBytes(): Uint8Array {
  return globalThis.crypto.getRandomValues(new Uint8Array(32));
}

/** The BLS keys of those that were made here, of their secrets. */
const ownProvenKeys = new WeakMap<BankKeys, ProvenKey>();

/** The keys that belong to these secrets. */
export function keysFrom(bls: Bls, secrets: BankSecrets): BankKeys {
  const keys = { secrets, publicKeys: publicKeys(bls, secrets) };
  ownProvenKeys.set(keys, secrets.use('bls', ProvenKey.ofSecret));
  return keys;
}

/** A suite that spends no pairing on whether somebody has a secret that this process has. */
function trustingOwnKeys(suite: Suite, keys: readonly BankKeys[]): Suite {
  const own = keys.flatMap((each) => ownProvenKeys.get(each) ?? []);
  const proveKey: Bls['proveKey'] = (key, possession) =>
    own.find(({ bytes }) => equalBytes(bytes, key)) ?? suite.bls.proveKey(key, possession);
  return { ...suite, bls: Object.create(suite.bls, { proveKey: { value: proveKey } }) };
}

/**
 * Sets up a consortium the way real banks do it: a mnemonic for each, keys and proofs of possession from it, shares of
 * the genesis seed committed and then opened, and a manifest signed by all and verified. It is marked as a rehearsal,
 * whatever the keys: all of them were in one process. Proofs of possession that were made here are not checked again.
 *
 * @throws `TOO_MANY_FAULTS` when the banks cannot bear the faults
 * @example
 * ```ts
 * import { bls } from 'concordat/crypto';
 * import { defineSchema } from 'concordat/data';
 * import { defaultSuite, manifestDocument } from 'concordat/protocol';
 * import { createConsortium, Random } from 'concordat/sim';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const suite = defaultSuite(await bls.loadBls());
 * const ids = ['north', 'south', 'east', 'west'];
 * const { manifest } = createConsortium({ name: 'example', ids, faults: 1, schema, suite, random: new Random(1) });
 * console.log(manifest.quorum, manifestDocument(manifest).banks.length); // 3 4
 * ```
 */
export function createConsortium(options: {
  readonly name: string;
  readonly ids: readonly string[];
  readonly faults: number;
  readonly schema: Schema;
  readonly suite: Suite;
  readonly random: Random;
  readonly parameters?: Partial<ProtocolParameters>;
  /** Where statistics are to be proven; the parameters that go with that are then the defaults. */
  readonly proofs?: ProofTerms | undefined;
  /** Of each bank, when they were made before: making them takes longer than an epoch. */
  readonly keys?: readonly BankKeys[] | undefined;
  /** For the private profile: the banks then generate a key of tags, and `statistics` is `none` by default. */
  readonly guessing?: OprfLimits | undefined;
  /** The consortium that this one succeeds. Its key of tags is shared anew where the rules allow that. */
  readonly before?: Consortium | undefined;
  /** A new key of tags all the same. */
  readonly newKey?: boolean | undefined;
}): Consortium {
  const { ids, faults, schema, suite, random, guessing, before, newKey } = options;
  const keys = options.keys ?? ids.map((id) => drawKeys(suite.bls, random.fork(`mnemonic/${id}`)));
  const shares = ids.map((id) => random.fork(`genesis/${id}`).bytes(32));
  const oprfKey =
    guessing &&
    generateOprfKey(
      {
        ...guessing,
        banks: ids.map((id, i) => ({ id, secrets: keys[i]!.secrets })),
        faults,
        entropy: hash(
          'simulation',
          random.fork('tag key').bytes(32),
          ...keys.map(({ secrets }) => secrets.vault),
        ),
        before: before && { manifest: before.manifest, shares: before.shares ?? [] },
        newKey,
      },
      suite,
    );
  const body: ManifestBody = {
    name: options.name,
    faults,
    schema,
    parameters: {
      ...DEFAULT_PARAMETERS,
      statistics: defaultStatistics(guessing ? 'private' : 'shared'),
      ...(options.proofs && { statistics: 'aggregate' as const }),
      ...options.parameters,
    },
    ...(options.proofs && { proofs: options.proofs }),
    ...(oprfKey && { oprf: oprfKey.terms }),
    dryRun: true,
    banks: ids.map((id, i) => ({
      id,
      ...keys[i]!.publicKeys,
      genesisCommitment: genesisCommitment(id, shares[i]!),
      genesisShare: shares[i]!,
    })),
  };
  const digest = manifestDigest(body);
  const secrets = keys.map((each) => each.secrets);
  const signatures = secrets.map((secret) => suite.identity.sign(secret.identity, digest));
  return {
    manifest: Manifest.assemble(body, signatures, trustingOwnKeys(suite, keys)),
    secrets,
    ...(oprfKey && { shares: oprfKey.shares }),
  };
}

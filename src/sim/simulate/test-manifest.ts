import { MAX_BANKS, type Manifest } from '../../consortium/manifest/manifest.js';
import type { ProtocolParameters } from '../../consortium/manifest/parameters.js';
import { maxFaults } from '../../consortium/manifest/quorum.js';
import { freshBytes } from '../../crypto/keys/entropy.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { expectKnownOptions, integerOption, throwOptionError } from '../../data/option-error.js';
import type { Schema } from '../../data/schema/schema.js';
import { Random } from '../../virtual/random.js';

/**
 * The options of {@link createTestManifest}.
 * @category Test data
 * @experimental
 */
export interface TestManifestOptions {
  /** The names of the banks, in the order of the manifest. */
  readonly banks: readonly string[];
  /** The name of the consortium; `test` by default. */
  readonly name?: string;
  /** The schema of all records. Leave it out if the banks only replicate operations or take decisions. */
  readonly schema?: Schema;
  /** The number f of Byzantine banks to tolerate; ⌊(n − 1)/3⌋ by default. */
  readonly faults?: number;
  /** The parameters of the manifest. Omitted ones have their defaults. */
  readonly parameters?: Partial<ProtocolParameters>;
  /** Makes the keys repeatable, and so known to anyone who knows the seed. By default they are random. */
  readonly seed?: number;
}

/**
 * A manifest together with the secret keys of all its banks.
 * @category Test data
 * @experimental
 */
export interface TestManifest {
  /** The manifest, signed by all banks. */
  readonly manifest: Manifest;
  /** The secret keys of each bank, in the order of the manifest. */
  readonly secrets: readonly BankSecrets[];
}

/**
 * Creates the keys and the signed manifest of a whole consortium in this process, for tests and examples. The
 * manifest has the `shared` profile. It is marked as a dry run, because one process has held all keys, so
 * nothing that is signed under it proves anything to others.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`
 * @example
 * ```ts
 * import { createTestManifest } from 'concordat/sim';
 *
 * const { manifest, secrets } = await createTestManifest({ banks: ['north', 'south', 'east', 'west'] });
 * console.log(manifest.faults, manifest.quorum, secrets.length); // 1 3 4
 * ```
 * @category Test data
 * @experimental
 */
export async function createTestManifest(options: TestManifestOptions): Promise<TestManifest> {
  expectKnownOptions(options, {
    banks: true,
    name: true,
    schema: true,
    faults: true,
    parameters: true,
    seed: true,
  });
  const { banks: ids, name = 'test', schema, parameters = {}, seed } = options;
  expectBankNames(ids);
  if (seed !== undefined) integerOption('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  const faults = options.faults ?? maxFaults(ids.length);
  // Loaded on demand, to keep the import of `concordat/sim` fast.
  const { defaultSuite } = await import('../../consortium/signing/suite.js');
  const { loadBls } = await import('../../crypto/bls/load.js');
  const { createConsortium, freshKeys } = await import('../../virtual/consortium.js');
  const suite = defaultSuite(await loadBls());
  // The seeded generator is predictable, so keys without a seed must not come from it.
  const keys = seed === undefined ? ids.map(() => freshKeys(suite.bls)) : undefined;
  const random = new Random(seed ?? freshBytes());
  return createConsortium({ name, ids, faults, schema, parameters, suite, random, keys });
}

/** @throws `OPTION_INVALID` unless the option `banks` is a list of distinct names */
export function expectBankNames(banks: readonly string[]): void {
  const areNames = Array.isArray(banks) && banks.every((bank) => typeof bank === 'string');
  if (!areNames || banks.length < 1 || banks.length > MAX_BANKS || new Set(banks).size < banks.length) {
    throwOptionError('banks', `is not a list of 1 to ${MAX_BANKS} distinct names`);
  }
}

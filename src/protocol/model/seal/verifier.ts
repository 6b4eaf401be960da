/**
 * The steps that the functions of `concordat/verify` share. An ordinary seal or receipt needs only
 * signatures, so everything else is imported on demand. test/package/bundles.slow.test.ts limits the size of
 * what this file imports.
 */

import { readManifest } from '../../../consortium/manifest/documents.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import { loadBls } from '../../../crypto/bls/load.js';
import { identity } from '../../../crypto/keys/identity.js';
import { expectList, expectObject, throwWrongType } from '../../../errors/argument.js';
import type { DoubtGuard, DoubtOptions } from './doubt-guard.js';

/**
 * The options for verifying a seal or a receipt.
 *
 * @category Seals
 * @stable
 */
export interface VerifyOptions {
  /**
   * The parsed JSON of the files `EPOCH.succession.json` that followed the given manifest, in any order. Each
   * is verified, so they may come from anybody. The document must then be signed under the manifest that was
   * in force in its epoch. A missing last reconfiguration cannot be detected, and leaves the keys that it
   * retired in force. Recoveries are followed too. Two reconfigurations of one manifest fail with
   * `RECONFIGURATION_FORK`, unless one is a recovery that declares the other void. If keys that they retire
   * could have made the document, it fails with `KEYS_RETIRED`.
   */
  readonly successors?: readonly unknown[];
  /**
   * Whether to accept a well-signed document of an epoch that a recovery among the `successors` skipped. By
   * default it fails with `EPOCH_SKIPPED`, because retired keys could have made it. Pass true only if you
   * have held the document since before that recovery, or if you test `skipped` in the result.
   */
  readonly allowSkipped?: boolean;
  /**
   * The parsed JSON of the `seal.json` files of later epochs, in any order and from anybody. If retired keys
   * could have made the document, these confirm its root and its inputs, but not its counts or the output of a
   * reconcile function. They must reach, without a gap, the first epoch that the present keys have sealed. A
   * gap, or a document on which they do not build, fails with `SEALED_EPOCH_INVALID`. It requires `successors`.
   */
  readonly confirmedBy?: readonly unknown[];
  /**
   * Whether to accept a well-signed document that retired keys could have made, and that no later seal
   * confirms. By default it fails with `KEYS_RETIRED`. Pass true only if you have held the document since
   * before those changes of manifest, or if you test `retired` in the result.
   */
  readonly allowRetired?: boolean;
}

/** The manifest and the suite with which a document is verified. */
interface Verifier {
  readonly suite: SignatureSuite;
  /** The manifest of the document's epoch: the one that the caller gave, or a successor. */
  readonly inForce: Manifest;
  /** The last check of the document. It is null if the caller gave no successor, so that no key is retired. */
  readonly guard: DoubtGuard | null;
}

/** Loads the checks of reconfigurations, with the complete suite. */
export async function loadFullVerifier() {
  const verifier = await import('./full-verifier.js');
  return { ...verifier, suite: verifier.defaultSuite(await loadBls()) };
}

/** The options of all verifiers of one seal. */
export const SEAL_OPTIONS = ['successors', 'confirmedBy', 'allowRetired', 'allowSkipped'] as const;

/**
 * Checks the options that the verifiers share, and fills in their defaults.
 * @param names all options of the calling function
 * @throws `ARGUMENT_WRONG_TYPE`
 */
export function readVerifyOptions(
  options: VerifyOptions,
  names: readonly string[],
): DoubtOptions & { readonly successors: readonly unknown[] } {
  const {
    successors,
    confirmedBy,
    allowSkipped = false,
    allowRetired = false,
  } = expectObject(options, 'options');
  // A misspelt option would leave retired keys in force.
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) {
    const known = names.map((name) => `\`${name}\``).join(', ');
    throwWrongType('options', `an object without \`${unknown}\`; the options are ${known}`);
  }
  if (typeof allowSkipped !== 'boolean') throwWrongType('allowSkipped', 'a boolean');
  if (typeof allowRetired !== 'boolean') throwWrongType('allowRetired', 'a boolean');
  if (confirmedBy !== undefined && successors === undefined) {
    throwWrongType('successors', 'a list, because `confirmedBy` requires it');
  }
  return {
    successors: successors === undefined ? [] : expectList(successors, 'successors'),
    confirmedBy: confirmedBy === undefined ? [] : expectList(confirmedBy, 'confirmedBy'),
    allowSkipped,
    allowRetired,
  };
}

/**
 * Verifies the trusted manifest, and selects the one that was in force in the epoch that a seal or receipt
 * claims. The caller's check of the document confirms that epoch. The manifest that the document names is
 * ignored, because retired keys must not sign for later epochs.
 * @param names as for {@link readVerifyOptions}
 */
export async function verifierFor(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
  names: readonly string[],
): Promise<Verifier> {
  const { successors, ...doubtOptions } = readVerifyOptions(options, names);
  const suite = { bls: await loadBls(), identity };
  const trusted = readManifest(manifest, suite);
  if (successors.length === 0) return { suite, inForce: trusted, guard: null };
  const full = await loadFullVerifier();
  const { configuration, latest } = full.configurationInForce(trusted, successors, document, full.suite);
  return { suite, inForce: configuration.manifest, guard: new full.DoubtGuard(latest, doubtOptions, suite) };
}

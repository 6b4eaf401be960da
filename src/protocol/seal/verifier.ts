/**
 * The steps that the functions of `concordat/verify` share. An ordinary seal or receipt needs only signatures, so everything else
 * is imported on demand. test/package/bundles.slow.test.ts limits the size of what this file imports.
 */

import { readManifest } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../consortium/signing/suite.js';
import { loadBls } from '../../crypto/bls/load.js';
import { expectList, expectObject, wrongType } from '../../crypto/encoding/argument.js';
import { identity } from '../../crypto/keys/identity.js';

/**
 * The options for verifying a seal or a receipt.
 *
 * @category Seals
 * @stable
 */
export interface VerifyOptions {
  /**
   * The parsed JSON of the files `EPOCH.succession.json` that followed the given manifest, in any order. Each is verified, so they
   * may come from anybody. The document must then be signed under the manifest that was in force in its epoch. A missing last
   * reconfiguration cannot be detected, and leaves the keys that it retired in force. Recoveries are followed too. Two
   * reconfigurations of one manifest fail with `RECONFIGURATION_FORK`, unless one is a recovery that declares the other void.
   * A document of an epoch that a recovery skipped does not fail, but its result has `skipped`.
   */
  readonly successors?: readonly unknown[];
}

/** The manifest and the suite with which a document is verified. */
interface Verifier {
  readonly suite: SignatureSuite;
  /** The manifest of the document's epoch: the one that the caller gave, or a successor. */
  readonly inForce: Manifest;
  /** The members to add to the document's verified contents. */
  readonly marks?: { readonly skipped?: true };
}

/** Loads the checks of evidence and of reconfigurations, with the complete suite. */
export async function loadFullVerifier() {
  const verifier = await import('./full-verifier.js');
  return { ...verifier, suite: verifier.defaultSuite(await loadBls()) };
}

/**
 * Verifies the trusted manifest, and finds the one that was in force in the epoch that a seal or receipt claims. The check of the
 * document itself confirms that epoch. The manifest that the document names is ignored, because retired keys must not sign for
 * later epochs.
 */
export async function manifestsFor(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
): Promise<Verifier> {
  const { successors = [], ...others } = expectObject(options, 'options');
  // A misspelt option would leave retired keys in force.
  for (const name of Object.keys(others))
    wrongType('options', `an object without \`${name}\`; the only option is \`successors\``);
  const documents = expectList(successors, 'successors');
  const suite = { bls: await loadBls(), identity };
  const trusted = readManifest(manifest, suite);
  if (documents.length === 0) return { suite, inForce: trusted };
  const full = await loadFullVerifier();
  const { configuration, marks } = full.configurationInForce(trusted, documents, document, full.suite);
  return { suite, inForce: configuration.manifest, marks };
}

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
import { ConcordatError } from '../../../errors/error.js';
import type { ResolutionSummary } from './seal.js';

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
   * could have made the document, the result has `retired: true`.
   */
  readonly successors?: readonly unknown[];
  /**
   * Whether to accept a well-signed document of an epoch that a recovery among the `successors` skipped. By
   * default it fails with `EPOCH_SKIPPED`, because retired keys could have made it. Pass true only if you
   * have held the document since before that recovery, or if you test `skipped` in the result.
   */
  readonly allowSkipped?: boolean;
}

/**
 * The signatures are valid, but a recovery skipped this `epoch`. Nothing later confirms the document, and
 * retired keys could have made it.
 */
type SkippedEpochError = { readonly code: 'EPOCH_SKIPPED'; readonly epoch: number };

/** The manifest and the suite with which a document is verified. */
export interface Verifier {
  readonly suite: SignatureSuite;
  /** The manifest of the document's epoch: the one that the caller gave, or a successor. */
  readonly inForce: Manifest;
  /** Returns the member that marks a verified seal with this resolution, if retired keys could have made it. */
  markOf(resolution: ResolutionSummary | undefined): { readonly retired?: true };
}

/** Loads the checks of reconfigurations, with the complete suite. */
export async function loadFullVerifier() {
  const verifier = await import('./full-verifier.js');
  return { ...verifier, suite: verifier.defaultSuite(await loadBls()) };
}

/**
 * Verifies the trusted manifest, and runs `check` under the one that was in force in the epoch that a seal or
 * receipt claims. That check confirms the epoch. The manifest that the document names is ignored, because
 * retired keys must not sign for later epochs.
 * @param ownOption the name of a further option, which the caller has taken out of `options`
 * @throws `EPOCH_SKIPPED`, but only after `check` has passed, so that a forgery never gets this milder code
 */
export async function verifyInForce<Verified extends { readonly epoch: number }>(
  manifest: unknown,
  document: unknown,
  options: VerifyOptions,
  check: (verifier: Verifier) => Promise<Verified>,
  ownOption?: string,
): Promise<Verified> {
  const { successors = [], allowSkipped = false, ...others } = expectObject(options, 'options');
  // A misspelt option would leave retired keys in force.
  for (const name of Object.keys(others)) {
    const own = ownOption ? `\`${ownOption}\`, ` : '';
    throwWrongType(
      'options',
      `an object without \`${name}\`; the options are ${own}\`successors\` and \`allowSkipped\``,
    );
  }
  if (typeof allowSkipped !== 'boolean') throwWrongType('allowSkipped', 'a boolean');
  const documents = expectList(successors, 'successors');
  const suite = { bls: await loadBls(), identity };
  const trusted = readManifest(manifest, suite);
  if (documents.length === 0) return check({ suite, inForce: trusted, markOf: () => ({}) });
  const full = await loadFullVerifier();
  const selection = full.configurationInForce(trusted, documents, document, full.suite);
  const { manifest: inForce } = selection.configuration;
  const markOf: Verifier['markOf'] = (resolution) =>
    full.mayBeForged(inForce, selection.latest.manifest, resolution?.signers) ? { retired: true } : {};
  const verified = await check({ suite, inForce, markOf });
  if (!selection.isSkipped) return verified;
  if (!allowSkipped) {
    throw new ConcordatError<SkippedEpochError>(
      { code: 'EPOCH_SKIPPED', epoch: verified.epoch },
      [
        `a recovery skipped epoch ${verified.epoch}, so retired keys could have made this document;`,
        'ask for one of a later epoch, or pass allowSkipped: true if you have held it since before that recovery',
      ].join(' '),
    );
  }
  return { ...verified, skipped: true };
}

/**
 * Decides how far a verifier can confirm a well-signed seal, if keys have been retired or f has grown since.
 * A later seal of keys in force confirms its root through the chain of hashes. The command and the library
 * share this verdict, so that one throws wherever the other exits with 3.
 */

import { parentOf } from '../../../consortium/manifest/chain.js';
import { mayBeForged, mayBeForgedCertificate } from '../../../consortium/reconfiguration/retired-keys.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../errors/error.js';
import { readSeal } from './documents.js';
import { type Configuration, configurationAt, isSkipped } from './reconfiguration-document.js';
import { checkSeal, needsResolution, resolutionOf, type Seal } from './seal.js';
import type { SealedEpochError } from './sealed-epoch.js';

/** The untrusted seals that may confirm an earlier one. */
export interface LaterSeals {
  /** Returns the epoch of the last seal. */
  lastEpoch(): number;
  /** Returns the parsed JSON of an epoch's seal, and throws if it is missing. */
  read(epoch: number): unknown;
  /** Runs a check of one epoch's seal, so that an error can name where that seal came from. */
  checking<T>(epoch: number, check: () => T): T;
}

/** The verdict on a seal that retired keys could have made. */
export type Confirmation =
  /** The seal of this later `epoch` confirms the root and the inputs, but not the counts. */
  | { readonly state: 'confirmed'; readonly epoch: number }
  /** No later seal of keys in force was given. */
  | { readonly state: 'no-later-seal' }
  /** The document depends on the output of the reconcile function, which the chain does not cover. */
  | { readonly state: 'function-output' };

/**
 * Judges a verified seal of an epoch that was not skipped. Returns null if retired keys cannot have made it.
 * @param hasPartialRow whether the receipt or the table that came with it has a row with undecided fields
 * @throws `SEALED_EPOCH_INVALID` if the later seals contradict it or each other; the errors of an invalid seal,
 * and those of `later`
 */
export function confirmSeal(
  latest: Configuration,
  seal: Seal,
  hasPartialRow: boolean,
  later: LaterSeals | null,
  suite: SignatureSuite,
): Confirmation | null {
  const { manifest } = configurationAt(latest, seal.header.epoch);
  const certifiers = resolutionOf(manifest, seal).resolution?.signers ?? [];
  if (!mayBeForged(manifest, latest.manifest, certifiers)) return null;

  // This comes first, so that a forgery which the later seals expose never gets a milder verdict.
  const epoch = later && confirmingEpoch(latest, seal, later, suite);
  // Only the counts say that the function had no key to decide, and so that a partial row is final.
  const hasFunction = manifest.parameters.reconcileFunction !== undefined;
  const reliesOnCounts = hasPartialRow && hasFunction && !needsResolution(manifest, seal);
  const isOutputDoubtful =
    certifiers.length > 0 && mayBeForgedCertificate(manifest, latest.manifest, certifiers);
  if (isOutputDoubtful || reliesOnCounts) return { state: 'function-output' };
  return epoch === null ? { state: 'no-later-seal' } : { state: 'confirmed', epoch };
}

/**
 * Returns the first later epoch whose keys are in force, after verifying that its seal builds on the given
 * one. Returns null if the seals end before that epoch. A succession file confirms nothing. From
 * protocol 14 its signatures cover its seal's value, root and base, but they are those of the old manifest's
 * banks, whose keys may be retired too.
 */
function confirmingEpoch(
  latest: Configuration,
  seal: Seal,
  later: LaterSeals,
  suite: SignatureSuite,
): number | null {
  const documents = documentsUpToKeysInForce(latest, seal.header.epoch, later);
  if (!documents) return null;

  // The check runs backwards, so that the first seal that does not fit is the false one.
  let child: Seal | null = null;
  for (const { epoch, json } of documents.toReversed()) {
    child = later.checking(epoch, () => {
      const parent = verifiedSeal(json, latest, epoch, suite);
      if (child) expectParent(parent, child);
      return parent;
    });
  }
  later.checking(seal.header.epoch, () => expectParent(seal, child!));
  return documents.at(-1)!.epoch;
}

/**
 * Reads the seals on which the chain builds after this epoch, up to the first that retired keys cannot make.
 * Returns null if the seals or the chain end before that.
 */
function documentsUpToKeysInForce(
  latest: Configuration,
  after: number,
  later: LaterSeals,
): { epoch: number; json: unknown }[] | null {
  const last = later.lastEpoch();
  const documents: { epoch: number; json: unknown }[] = [];
  for (let epoch = after + 1; epoch <= last; epoch++) {
    if (isSkipped(latest, epoch)) continue;
    const { manifest } = configurationAt(latest, epoch);
    if (!manifest.hasTable) return null;
    documents.push({ epoch, json: later.read(epoch) });
    if (!mayBeForged(manifest, latest.manifest)) return documents;
  }
  return null;
}

function verifiedSeal(json: unknown, latest: Configuration, epoch: number, suite: SignatureSuite): Seal {
  const { manifest } = configurationAt(latest, epoch);
  const seal = readSeal(json, manifest);
  checkSeal(manifest, seal, suite);
  if (seal.header.epoch === epoch) return seal;
  throw new ConcordatError<SealedEpochError>(
    { code: 'SEALED_EPOCH_INVALID', epoch, reason: 'epoch' },
    `it is the seal of epoch ${seal.header.epoch}, and not of epoch ${epoch}`,
  );
}

function expectParent(seal: Seal, child: Seal): void {
  if (equalBytes(parentOf(seal.header.epoch, seal.commit.value, seal.root), child.header.parent)) return;
  throw new ConcordatError<SealedEpochError>(
    { code: 'SEALED_EPOCH_INVALID', epoch: child.header.epoch, reason: 'parent' },
    `the later epochs build on another seal of epoch ${seal.header.epoch}, so this one is forged`,
  );
}

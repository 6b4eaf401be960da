/** A bank's reveal and signature as separate steps, for a setup in which operators pass each file by hand. */

import type { DkgContribution } from '../../consortium/dkg/offer.js';
import {
  dkgOf,
  keySharingOf,
  type ManifestProposal,
  proposalDigest,
} from '../../consortium/setup/manifest-proposal.js';
import {
  buildManifestBody,
  proposeManifest,
  revealShare,
  type SetupKeys,
  signManifest,
} from '../../consortium/setup/setup.js';
import { revealDocument, signatureDocument } from '../../consortium/setup/setup-documents.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import type { Bls } from '../../crypto/bls/bls.js';
import { loadBls } from '../../crypto/bls/load.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { expectKeystore } from '../../host/keys/keystore.js';
import { throwOutputError, throwUsageError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { sharesBeside } from '../oprf/share-file.js';
import { bankFiles, expectWrittenBy, readSetupFile, writeOnce } from './bank-files.js';
import { expectCeremony } from './ceremony-keys.js';
import type { SetupReporter } from './exchange.js';
import { fingerprintOf } from './membership.js';
import { ShareFolder } from './share-folder.js';

/**
 * A bank's keystore, next to which its setup files are. It is opened only after the files have been checked.
 */
interface LockedKeystore {
  readonly keystore: string;
  readonly unlock: (bls: Bls) => Promise<BankSecrets>;
}

const REVEALED_OTHER = [
  'the share was already revealed for another proposal and must not be reused;',
  'move the bank’s old files away, and write a new public-key file with `concordat keygen --keystore`',
].join(' ');

interface RevealOptions extends LockedKeystore {
  /** The fingerprints of all other banks, in any order. This bank's own may be among them. */
  readonly fingerprints: readonly string[];
}

/**
 * Checks that a proposal has exactly the banks whose fingerprints are given. Whoever carries the files could
 * otherwise replace a bank's keys, take its place, and receive its share of the OPRF key. A fingerprint
 * covers the bank's name, and `revealShare` checks this bank's own keys.
 */
function expectFingerprints({ banks }: ManifestProposal, own: SetupKeys, given: readonly string[]): void {
  const others = banks.filter(({ id }) => id !== own.id);
  if (others.length > 0 && given.length === 0) {
    throwUsageError(
      [
        'give one --fingerprint for each other bank, or whoever carries the files could take their places.',
        'Each bank gets its fingerprint from `concordat keygen`, and tells it over a channel that authenticates it',
      ].join(' '),
    );
  }

  const unknown = others.filter((keys) => !given.includes(fingerprintOf(keys.id, keys)));
  if (unknown.length > 0) {
    throwUsageError(
      [
        `no --fingerprint is that of the keys that the proposal has for ${unknown.map(({ id }) => id).join(', ')}.`,
        'Get each fingerprint from its bank. If it still differs, reject this proposal',
      ].join(' '),
    );
  }

  const known = [own, ...others].map((keys) => fingerprintOf(keys.id, keys));
  const absent = given.find((fingerprint) => !known.includes(fingerprint));
  if (absent) throwUsageError(`the proposal lacks the bank whose fingerprint is ${absent}`);
}

/**
 * Checks a proposal, and writes the bank's share of the genesis seed for it.
 * @throws `OUTPUT_FAILED` if the share was revealed for another proposal; `USAGE_INVALID`,
 * `INPUT_UNREADABLE`, or an error of the setup
 */
export async function revealForProposal(
  proposalFile: string,
  { keystore, unlock, fingerprints }: RevealOptions,
) {
  const files = bankFiles(keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.keys, 'keygen');
  const { keys } = readSetupFile(files.keys, ['keys']);
  const bls = await loadBls();
  const proposal = proposeManifest(readSetupFile(proposalFile, ['proposal']).proposal, bls);
  const digest = proposalDigest(proposal);
  if (
    existsSync(files.reveal) &&
    !equalBytes(readSetupFile(files.reveal, ['reveal']).reveal.proposal, digest)
  ) {
    throwOutputError(files.reveal, REVEALED_OTHER);
  }
  expectFingerprints(proposal, keys, fingerprints);

  const secrets = await unlock(bls);
  const open = (contribution?: DkgContribution) => revealShare(proposal, keys, bls, secrets, contribution);
  const dkg = dkgOf(proposal);
  const shares = new ShareFolder(sharesBeside(keystore), keys.id, secrets);
  const reveal = dkg ? shares.deal(dkg, open) : open();
  writeOnce(files.reveal, revealDocument(reveal), REVEALED_OTHER);
  return { proposal, digest, reveal, file: files.reveal };
}

interface SigningOptions extends LockedKeystore, Pick<SetupReporter, 'progress'> {
  /** The folder of the ceremony, if the proposal requires proofs. */
  readonly ceremony: string | undefined;
  /** Receives the checked proposal before the keystore is opened. */
  readonly onProposal: (proposal: ManifestProposal) => void;
}

/**
 * Writes the bank's signature on the manifest that results from a proposal and all banks' reveals.
 * @param given the files of the proposal and the reveals
 * @throws `USAGE_INVALID`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`, or an error of the setup
 */
export async function signProposal(
  given: readonly string[],
  { keystore, unlock, ceremony, progress, onProposal }: SigningOptions,
) {
  const files = bankFiles(keystore);
  expectKeystore(files.keystore);
  expectWrittenBy(files.reveal, 'reveal');
  // The bank uses its own copy of its reveal, so that it signs only the proposal for which it revealed its
  // share.
  const { reveal: own } = readSetupFile(files.reveal, ['reveal']);
  const documents = given.map((file) => readSetupFile(file, ['proposal', 'reveal']));
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const [proposed] = proposals;
  if (proposed === undefined || proposals.length > 1) {
    throwUsageError('give exactly one proposal, and the reveals');
  }
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const suite = defaultSuite(await loadBls());
  const proposal = proposeManifest(proposed, suite.bls);
  const body = buildManifestBody(proposal, [own, ...reveals]);
  await expectCeremony(proposal, ceremony, progress);
  onProposal(proposal);
  const secrets = await unlock(suite.bls);
  const sharing = keySharingOf(proposal, [own, ...reveals]);
  const shares = new ShareFolder(sharesBeside(keystore), own.id, secrets);
  const share = sharing ? shares.receive(body, sharing) : undefined;
  const signature = signManifest(body, own, secrets, suite, share);
  writeOnce(files.signature, signatureDocument(signature), 'it is for another manifest; move it away');
  return { proposal, signature, file: files.signature };
}

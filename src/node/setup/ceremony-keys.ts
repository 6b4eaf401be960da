import type { ProofTerms } from '../../consortium/manifest/proof-terms.js';
import {
  type ManifestProposal,
  type ProposedBank,
  proposalDigest,
} from '../../consortium/setup/manifest-proposal.js';
import { equalBytes, fromHex } from '../../crypto/encoding/bytes.js';
import { throwUsageError } from '../../system/errors.js';
import { proofSystem } from '../extensions.js';

/** The part of a manifest's proof terms that a ceremony determines. */
type ProofKeys = Omit<ProofTerms, 'provingTime' | 'maxRows'>;

/** A status line for the verification of a ceremony, which can take minutes. */
export interface CeremonyProgress {
  show(text: string): void;
  clear(): void;
}

/**
 * Verifies that the ceremony in a folder was held by exactly these banks, and returns its keys.
 * @throws `USAGE_INVALID`, and as `verifyCeremony`
 */
export async function ceremonyKeys(
  folder: string,
  banks: readonly ProposedBank[],
  progress?: CeremonyProgress,
): Promise<ProofKeys> {
  const { verifyCeremony } = await proofSystem();
  const { key, practice, circuit, head, phases } = await verifyCeremony(
    { folder, progress: (text) => progress?.show(text) },
    banks,
  ).finally(() => progress?.clear());
  if (practice) {
    throwUsageError(
      `--ceremony: ${folder} is one for practice, whose keys prove no statistics. Give the folder of the consortium’s own ceremony`,
    );
  }
  if (!key) {
    throwUsageError(
      `--ceremony: ${folder} is not finished. Finish it first: see \`concordat ceremony --help\``,
    );
  }
  const contributors = phases.map((phase) => [...phase.contributors].sort());
  return { circuit: fromHex(circuit), key: key.bytes, transcript: fromHex(head), contributors };
}

/**
 * Checks a proposal's proof keys and contributors against the ceremony itself, since the proposer could have
 * made them up.
 * @throws `USAGE_INVALID`
 */
export async function expectCeremony(
  proposal: ManifestProposal,
  folder: string | undefined,
  progress?: CeremonyProgress,
): Promise<void> {
  const { proofs, banks } = proposal;
  if (!proofs) {
    if (folder !== undefined) {
      throwUsageError('--ceremony: the proposal requires no proofs. Leave the option out');
    }
    return;
  }
  if (folder === undefined) {
    throwUsageError('the proposal requires proofs. Give --ceremony, so that their keys can be checked');
  }
  const shown = { ...proposal, proofs: { ...proofs, ...(await ceremonyKeys(folder, banks, progress)) } };
  if (!equalBytes(proposalDigest(shown), proposalDigest(proposal))) {
    throwUsageError(
      `--ceremony: the proposal has other keys or contributors than ${folder}. Compare the ceremony with the proposing bank before you sign`,
    );
  }
}

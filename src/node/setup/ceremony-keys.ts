import { progressOn } from '../../cli/progress.js';
import { equalBytes, fromHex } from '../../crypto/encoding/bytes.js';
import type { ProofTerms } from '../../protocol/config/proof-terms.js';
import { type ManifestProposal, type ProposedBank, proposalDigest } from '../../protocol/config/proposal.js';
import { usageError } from '../../system/errors.js';

/** What a manifest says of its keys. */
type ProofKeys = Omit<ProofTerms, 'provingTime' | 'maxRows'>;

/** The keys of the ceremony in a folder, verified as one among exactly these banks. @throws `USAGE_INVALID`, as `verifyCeremony` */
export async function ceremonyKeys(folder: string, banks: readonly ProposedBank[]): Promise<ProofKeys> {
  const { verifyCeremony } = await import('../../zk/index.js');
  const { show, clear } = progressOn(process.stderr);
  const { key, practice, circuit, head, phases } = await verifyCeremony(
    { folder, progress: show },
    banks,
  ).finally(clear);
  if (practice) usageError(`--ceremony: ${folder} is one for practice, whose keys prove no statistics`);
  if (!key) usageError(`--ceremony: ${folder} is not finished`);
  const contributors = phases.map((phase) => [...phase.contributors].sort());
  return { circuit: fromHex(circuit), key: key.bytes, transcript: fromHex(head), contributors };
}

/** Who proposes could have made up keys and contributors: a bank signs them only as the ceremony shows them. @throws `USAGE_INVALID` */
export async function expectCeremony(proposal: ManifestProposal, folder: string | undefined): Promise<void> {
  const { proofs, banks } = proposal;
  if (!proofs) {
    if (folder !== undefined) usageError('--ceremony: the proposal requires no proofs');
    return;
  }
  if (folder === undefined)
    usageError('the proposal requires proofs: --ceremony is needed, to check their keys');
  const shown = { ...proposal, proofs: { ...proofs, ...(await ceremonyKeys(folder, banks)) } };
  if (!equalBytes(proposalDigest(shown), proposalDigest(proposal)))
    usageError(`--ceremony: the proposal has other keys or contributors than ${folder}`);
}

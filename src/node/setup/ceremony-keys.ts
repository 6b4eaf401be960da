import type { ProofTerms } from '../../consortium/manifest/proof-terms.js';
import type { ProposedBank } from '../../consortium/setup/manifest-proposal.js';
import { fromHex } from '../../crypto/encoding/bytes.js';
import { throwUsageError } from '../../system/errors.js';
import { proofSystem } from '../extensions.js';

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
): Promise<Omit<ProofTerms, 'provingTime' | 'maxRows'>> {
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

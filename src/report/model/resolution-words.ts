/** The words for the output of a reconcile function. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { functionLabel } from '../../consortium/manifest/parameters.js';
import { getOrInsert } from '../../data/maps.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import type { SealedOutput } from '../../protocol/effects/effects.js';
import { FAILURE_WORDS } from '../../protocol/model/outcome/function-call.js';
import type { ResolutionSummary } from '../../protocol/model/seal/seal.js';

/**
 * Says whether a seal has a certified output, and who signed it.
 * @param describe names the signers; by default it lists all
 */
export function resolutionInWords(
  { isCertified, signers, ...terms }: ResolutionSummary,
  describe: (signers: readonly string[]) => string = listedNames,
): string {
  if (isCertified) return `${functionLabel(terms)}, whose output ${describe(signers)} certified`;
  return `${functionLabel(terms)}, with no certified output: the disputed keys are unresolved`;
}

/** Says what the function did at each executor, if no output was certified. Returns null otherwise. */
export function uncertifiedInWords(
  { banks }: Pick<Manifest, 'banks'>,
  { seal, executorReports }: SealedOutput,
): string | null {
  if (seal.resolution || !executorReports) return null;
  const groups = new Map<string, string[]>();
  for (const { bank, digest, failure } of executorReports) {
    const output = digest ? `returned the output ${digest.slice(0, 8)}` : 'had not answered yet';
    getOrInsert(groups, failure ? FAILURE_WORDS[failure] : output, () => []).push(banks[bank]!.id);
  }
  const causes = [...groups].map(([what, names]) => `at ${listedNames(names)} it ${what}`);
  const differ = new Set(executorReports.flatMap(({ digest }) => digest ?? [])).size > 1;
  const advice = differ
    ? '. The outputs differ, so check that the function is deterministic and the same at every bank'
    : '';
  return `no output of the reconcile function was certified: ${causes.join('; ')}${advice}`;
}

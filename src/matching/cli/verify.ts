import {
  expectSchema,
  followSuccessors,
  type JobVerifier,
  type Verified,
  type VerifyInput,
} from '../../cli/verifier.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { headlinePage } from '../../report/text/facts.js';
import { asVerification } from '../../report/text/not-verified.js';
import { usageError } from '../../system/errors.js';
import { describeMatchReceipt, describePairResult } from '../report/verified.js';

/** The part of `concordat verify` for bilateral matching. */
export const MATCHING_VERIFIER: JobVerifier = {
  documents: [{ flag: 'receipt', format: 'concordat-match-receipt', name: 'a receipt' }],
  // The manifest, and never the file, says whether results and receipts are those of matching.
  verify: (input, trusted) => (trusted.schema.matching ? verifyMatching(input, trusted) : null),
};

/** Returns a trusted manifest and those that `--successors` proves to follow it, oldest first. */
export function manifestsFrom(input: Parameters<typeof followSuccessors>[0], trusted: Manifest): Manifest[] {
  const later: Manifest[] = [];
  for (let each = followSuccessors(input, trusted); each?.previous; each = each.previous)
    later.unshift(each.manifest);
  return [trusted, ...later];
}

/** Verifies a pair's result, or the receipt for a match. */
function verifyMatching({ file, json, flags, suite }: VerifyInput, trusted: Manifest): Verified {
  const { result, partitions, oprfEvidence } = flags;
  for (const [option, value] of Object.entries({ result, partitions, 'oprf-evidence': oprfEvidence }))
    if (value !== undefined) usageError(`--${option} does not apply to a consortium that matches rows`);
  const manifests = manifestsFrom({ flags, suite }, trusted);
  const describe = flags.receipt ? describeMatchReceipt : describePairResult;
  const verified = asVerification(file, () => describe(manifests, json, suite));
  expectSchema(verified.manifest, flags);
  return { json: verified.json, page: (paint) => headlinePage(verified.verdict, verified.facts, paint) };
}

import { expectSchema, type JobVerifier, type Verified, type VerifyInput } from '../../cli/verifier.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { headlinePage } from '../../report/text/facts.js';
import { asVerification } from '../../report/text/not-verified.js';
import { usageError } from '../../system/errors.js';
import { describeMatchReceipt, describePeriodSeal } from '../report/verified.js';

/** The part of `concordat verify` for bilateral matching. */
export const MATCHING_VERIFIER: JobVerifier = {
  documents: [{ flag: 'receipt', format: 'concordat-match-receipt', name: 'a receipt' }],
  // The manifest, and never the file, says whether seals and receipts are those of matching.
  verify: (input, trusted) => (trusted.schema.matching ? verifyMatching(input, trusted) : null),
};

/** Verifies the seal of a period, or the receipt for a match. */
function verifyMatching({ file, json, flags, suite }: VerifyInput, manifest: Manifest): Verified {
  const { result, successors, partitions, oprfEvidence } = flags;
  for (const [option, value] of Object.entries({
    result,
    successors,
    partitions,
    'oprf-evidence': oprfEvidence,
  }))
    if (value !== undefined) usageError(`--${option} does not apply to a consortium that matches rows`);
  expectSchema(manifest, flags);
  const describe = flags.receipt ? describeMatchReceipt : describePeriodSeal;
  const verified = asVerification(file, () => describe(manifest, json, suite));
  return { json: verified.json, page: (paint) => headlinePage(verified.verdict, verified.facts, paint) };
}

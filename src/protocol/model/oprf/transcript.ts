import { MAX_BANKS, type Manifest } from '../../../consortium/manifest/manifest.js';
import { commitmentsCodec } from '../../../consortium/manifest/oprf-terms.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { decode, fixed, list, struct, u16 } from '../../../crypto/encoding/encoding.js';
import { PROOF_LENGTH } from '../../../crypto/oprf/dleq.js';
import { nobleRistretto } from '../../../crypto/oprf/ristretto-noble.js';
import { blind, combine, type OprfBatch, type ShareEvaluation } from '../../../crypto/oprf/threshold.js';
import { oprfOutputOf } from '../../../crypto/oprf/voprf.js';
import { unlessRefused } from '../../../errors/error.js';
import { oprfTermsOf, throwOprfProtocolError } from './oprf.js';

/** An input with its proven OPRF result under the key of a manifest. */
export interface ProvenOprfOutput {
  /** The input digest, 32 bytes. The caller must compare it with the one that it expects. */
  readonly input: Uint8Array;
  /** The OPRF output, 32 bytes. */
  readonly oprfOutput: Uint8Array;
}

/**
 * The encoding of a transcript, which proves one OPRF output to others: the input, the seed of its blind, and
 * a quorum's evaluations with their proofs. It has no check element, which would prove nothing once the seed
 * is known.
 */
export const oprfTranscriptCodec = struct<
  OprfBatch & { commitments: readonly Uint8Array[]; shares: ShareEvaluation[] }
>({
  inputs: fixed(32, 'input'),
  seed: fixed(32, 'seed'),
  commitments: commitmentsCodec,
  shares: list(
    struct<ShareEvaluation>({
      holder: u16,
      evaluated: fixed(32, 'element'),
      proof: fixed(PROOF_LENGTH, 'proof'),
    }),
    MAX_BANKS,
    'shares',
  ),
});

/**
 * Verifies offline that a transcript proves the OPRF output of an input under the manifest's key, however
 * many banks are Byzantine. A transcript includes its own VSS commitments, so it is valid under every
 * manifest with that key, before and after resharing. It does not prove which banks took part.
 * @throws {@link OprfProtocolError} `OPRF_NOT_PROVEN`, or an encoding error
 */
export function verifyOprfTranscript(manifest: Manifest, transcript: Uint8Array): ProvenOprfOutput {
  const { commitments, shares, ...batch } = decode(oprfTranscriptCodec, transcript);
  if (!commitments[0] || !equalBytes(commitments[0], oprfTermsOf(manifest).commitments[0]!)) {
    throwOprfProtocolError('OPRF_NOT_PROVEN', 'the transcript is of another key');
  }
  const group = nobleRistretto;
  const combined = unlessRefused(() => combine(group, commitments, batch, blind(group, batch), shares));
  if (!combined || combined.culprits.length > 0) {
    return throwOprfProtocolError('OPRF_NOT_PROVEN', 'the transcript lacks the proofs of a quorum');
  }
  return {
    input: batch.inputs,
    oprfOutput: oprfOutputOf(batch.inputs, combined.elements),
  };
}

import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../../../consortium/signing/suite.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { verifyOprfTranscript } from '../../oprf/transcript.js';
import { checkReceiptWith, type VerifiedReceipt } from './claim.js';
import { throwReceiptError } from './receipt.js';

/**
 * Verifies a receipt offline. With at most f Byzantine banks, this guarantees that the epoch's sealed result
 * makes this claim about this key. The caller must check that the epoch and the key are the expected ones. An
 * undecided key that no earlier epoch decided is identified by only 63 bits.
 *
 * @param document parsed JSON of any shape
 * @throws `ReceiptError`; `SealError`; `MerkleError` for a path that does not lead to the root; `ValueError`
 * for an invalid value; `OprfProtocolError` for an invalid transcript; an encoding error for a malformed seal
 * or transcript
 */
export function checkReceipt(manifest: Manifest, document: unknown, suite: SignatureSuite): VerifiedReceipt {
  return checkReceiptWith(manifest, document, suite, provenOprfOutput);
}

/**
 * Verifies a transcript for a key's digest, and returns the OPRF output.
 * @throws `RECEIPT_NOT_PROVEN`, or the errors of `verifyOprfTranscript`
 */
export function provenOprfOutput(manifest: Manifest, digest: Uint8Array, transcript: Uint8Array): Uint8Array {
  const { input, oprfOutput } = verifyOprfTranscript(manifest, transcript);
  if (!equalBytes(input, digest)) {
    throwReceiptError('RECEIPT_NOT_PROVEN', 'the transcript is for another key');
  }
  return oprfOutput;
}

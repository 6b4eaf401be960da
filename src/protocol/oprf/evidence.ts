import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, struct } from '../../crypto/encoding/encoding.js';
import { identity } from '../../crypto/keys/identity.js';
import { PROOF_LENGTH } from '../../crypto/oprf/proof.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { holdsForShare } from '../../crypto/oprf/threshold.js';
import type { Manifest } from '../config/manifest.js';
import { batchId, elementsCodec, MAX_TAG_MESSAGE, openTagMessage } from './messages.js';
import { taggingError, termsOf } from './party.js';

/** What a server of tags is proven to have done. */
export interface TagFault {
  /** Index of the faulty bank. */
  readonly server: number;
  /** Index of the bank that it says it answered. */
  readonly client: number;
  /** It signed an answer without a whole proof, or with one that does not hold for its evaluation. */
  readonly fault: 'no-proof' | 'wrong-evaluation';
}

/** Blinded elements, which say nothing of their inputs, and the signed answer to them. */
export const tagEvidenceCodec = struct<{ blinded: Uint8Array; answer: Uint8Array }>({
  blinded: elementsCodec,
  answer: bytes(MAX_TAG_MESSAGE, 'answer'),
});

/**
 * Checks evidence against a server of tags, offline. Silence and refusals are never evidence.
 * @param manifest under which the answer was signed
 * @param group the backend; all give the same verdict
 * @throws {@link TaggingError} `TAGGING_NOT_PROVEN`, or an encoding error
 */
export function verifyTagEvidence(
  manifest: Manifest,
  evidence: Uint8Array,
  group: Ristretto = nobleRistretto,
): TagFault {
  const { blinded, answer } = decode(tagEvidenceCodec, evidence);
  const body = openTagMessage(manifest, identity, answer);
  if (body?.type !== 'answer')
    return taggingError('TAGGING_NOT_PROVEN', 'no server signed this as an answer under this manifest');
  if (!equalBytes(body.batch, batchId(blinded)))
    taggingError('TAGGING_NOT_PROVEN', 'the answer is to other elements');
  const { server, client, proof } = body;
  if (holdsForShare(group, termsOf(manifest).commitments, blinded, { ...body, holder: server }))
    taggingError('TAGGING_NOT_PROVEN', 'the answer is right');
  return { server, client, fault: proof.length < PROOF_LENGTH ? 'no-proof' : 'wrong-evaluation' };
}

import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, struct } from '../../crypto/encoding/encoding.js';
import { identity } from '../../crypto/keys/identity.js';
import { PROOF_LENGTH } from '../../crypto/oprf/proof.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { holdsForShare } from '../../crypto/oprf/threshold.js';
import type { Manifest } from '../config/manifest.js';
import { batchId, elementsCodec, MAX_OPRF_MESSAGE, openOprfMessage } from './messages.js';
import { oprfProtocolError, oprfTermsOf } from './oprf.js';

/** What a server of tags is proven to have done. */
export interface OprfFault {
  /** Index of the faulty bank. */
  readonly server: number;
  /** Index of the bank that it says it answered. */
  readonly client: number;
  /** It signed an answer without a whole proof, or with one that does not hold for its evaluation. */
  readonly fault: 'no-proof' | 'wrong-evaluation';
}

/** Blinded elements, which say nothing of their inputs, and the signed answer to them. */
export const oprfEvidenceCodec = struct<{ blinded: Uint8Array; answer: Uint8Array }>({
  blinded: elementsCodec,
  answer: bytes(MAX_OPRF_MESSAGE, 'answer'),
});

/**
 * Checks evidence against a server of tags, offline. Silence and refusals are never evidence.
 * @param manifest under which the answer was signed
 * @param group the backend; all give the same verdict
 * @throws {@link OprfProtocolError} `OPRF_NOT_PROVEN`, or an encoding error
 */
export function verifyOprfEvidence(
  manifest: Manifest,
  evidence: Uint8Array,
  group: Ristretto = nobleRistretto,
): OprfFault {
  const { blinded, answer } = decode(oprfEvidenceCodec, evidence);
  const body = openOprfMessage(manifest, identity, answer);
  if (body?.type !== 'answer')
    return oprfProtocolError('OPRF_NOT_PROVEN', 'no server signed this as an answer under this manifest');
  if (!equalBytes(body.batch, batchId(blinded)))
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is to other elements');
  const { server, client, proof } = body;
  if (holdsForShare(group, oprfTermsOf(manifest).commitments, blinded, { ...body, holder: server }))
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is right');
  return { server, client, fault: proof.length < PROOF_LENGTH ? 'no-proof' : 'wrong-evaluation' };
}

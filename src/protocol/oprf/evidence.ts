import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, struct } from '../../crypto/encoding/encoding.js';
import { identity } from '../../crypto/keys/identity.js';
import { PROOF_LENGTH } from '../../crypto/oprf/dleq.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { verifyShareEvaluation } from '../../crypto/oprf/threshold.js';
import { batchId, elementsCodec, MAX_OPRF_MESSAGE, openOprfMessage } from './messages.js';
import { oprfProtocolError, oprfTermsOf } from './oprf.js';

/** A proven fault of an OPRF server. */
export interface OprfFault {
  /** The index of the faulty bank. */
  readonly server: number;
  /** The index of the bank to which the answer is addressed. */
  readonly client: number;
  /**
   * The kind of fault: the signed answer lacks a complete DLEQ proof, or its proof does not match its
   * evaluation.
   */
  readonly fault: 'no-proof' | 'wrong-evaluation';
}

/**
 * The encoding of evidence: the blinded elements, which reveal nothing about the inputs, and the signed
 * answer to them.
 */
export const oprfEvidenceCodec = struct<{ blinded: Uint8Array; answer: Uint8Array }>({
  blinded: elementsCodec,
  answer: bytes(MAX_OPRF_MESSAGE, 'answer'),
});

/**
 * Verifies evidence against an OPRF server, offline. Silence and refusals are never evidence.
 * @param manifest the manifest under which the answer was signed
 * @param group the ristretto255 backend; all give the same verdict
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
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is for other elements');
  const { server, client, proof } = body;
  if (verifyShareEvaluation(group, oprfTermsOf(manifest).commitments, blinded, { ...body, holder: server }))
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is right');
  return { server, client, fault: proof.length < PROOF_LENGTH ? 'no-proof' : 'wrong-evaluation' };
}

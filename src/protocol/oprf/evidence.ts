// Verifies the OPRF evidence that release 1.0.0-rc.1 writes under protocol 8. No later client creates any.

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { protocolRules } from '../../consortium/manifest/protocol-version.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, decode, struct } from '../../crypto/encoding/encoding.js';
import { identity } from '../../crypto/keys/identity.js';
import { PROOF_LENGTH, verifyEvaluation } from '../../crypto/oprf/dleq.js';
import { publicShare } from '../../crypto/oprf/interpolation.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { batchId, elementsCodec, MAX_OPRF_MESSAGE, openOprfMessage } from './messages.js';
import { oprfProtocolError, oprfTermsOf } from './oprf.js';

/** A proven fault of an OPRF server. */
interface OprfFault {
  /** The index of the faulty bank. */
  readonly server: number;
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
 * @throws {@link OprfProtocolError} `OPRF_NOT_PROVEN`, or an encoding error
 */
export function verifyOprfEvidence(manifest: Manifest, evidence: Uint8Array): OprfFault {
  // Honest servers omit proofs under such a protocol, so `no-proof` would convict all of them.
  if (!protocolRules(manifest.protocol).provesOprfBatches)
    oprfProtocolError(
      'OPRF_NOT_PROVEN',
      `protocol ${manifest.protocol} has no evidence against OPRF servers`,
    );
  const { blinded, answer } = decode(oprfEvidenceCodec, evidence);
  const body = openOprfMessage(manifest, identity, answer);
  if (body?.type !== 'answer')
    return oprfProtocolError('OPRF_NOT_PROVEN', 'no server signed this as an answer under this manifest');
  if (!equalBytes(body.batch, batchId(blinded)))
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is for other elements');
  const { server, proof } = body;
  const key = publicShare(nobleRistretto, oprfTermsOf(manifest).commitments, server);
  if (verifyEvaluation(nobleRistretto, key, blinded, body))
    oprfProtocolError('OPRF_NOT_PROVEN', 'the answer is right');
  return { server, fault: proof.length < PROOF_LENGTH ? 'no-proof' : 'wrong-evaluation' };
}

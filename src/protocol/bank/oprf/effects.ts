/**
 * The interface between the OPRF state machines and their host: effects to carry out, and jobs of group
 * arithmetic to run.
 */

import { joinBytes } from '../../../crypto/encoding/bytes.js';
import { blindEvaluate, type Evaluation, evaluateWithoutProof } from '../../../crypto/oprf/dleq.js';
import { decodeScalar, type Ristretto, unpack } from '../../../crypto/oprf/ristretto.js';
import { blind, combine, type OprfBatch, type ShareEvaluation } from '../../../crypto/oprf/threshold.js';
import { oprfOutputOf } from '../../../crypto/oprf/voprf.js';
import { unlessRefused } from '../../../errors/error.js';
import type { OprfRefusalReason } from './messages.js';

/**
 * An action that an OPRF client or server asks of its host, or an event that it reports. The host handles
 * them in order.
 */
export type OprfEffect =
  /**
   * Store these counts in place of the previous ones. They must be durable before any later effect is carried
   * out.
   */
  | { readonly type: 'persist'; readonly counts: Uint8Array }
  /**
   * Run this job with `runOprfJob`, and pass the result to `finish` of the same state machine. Jobs may end
   * in any order.
   */
  | { readonly type: 'job'; readonly id: number; readonly job: OprfJob }
  /**
   * Send these bytes to a bank, which may be the sender itself. The message may be lost, duplicated or
   * reordered.
   */
  | { readonly type: 'send'; readonly to: number; readonly bytes: Uint8Array }
  /**
   * Enough servers can pay for the requested inputs, so the client starts to spend. About `left` tokens will
   * remain. `isLow` warns that this is less than one daily allowance.
   */
  | { readonly type: 'funded'; readonly left: number; readonly isLow: boolean }
  /**
   * These inputs are about to be charged as one batch. After a crash, requesting exactly these again is free.
   */
  | { readonly type: 'begun'; readonly inputs: Uint8Array }
  /**
   * Results that were verified against the public key. Each array has 32 bytes per input: the input itself,
   * its unblinded group element, and the OPRF output that is hashed from those two.
   */
  | {
      readonly type: 'outputs';
      readonly inputs: Uint8Array;
      readonly elements: Uint8Array;
      readonly outputs: Uint8Array;
    }
  /** The result of `requestTranscript`, in the form that `verifyOprfTranscript` takes. */
  | { readonly type: 'transcript'; readonly input: Uint8Array; readonly transcript: Uint8Array }
  /**
   * A server has signed a wrong answer, and is not asked again. The client is certain of this, but has no
   * evidence.
   */
  | { readonly type: 'wrong-answer'; readonly server: number }
  /**
   * A server refused a request. The reason and the number of evaluations left are its own unverified claims.
   */
  | {
      readonly type: 'refused';
      readonly server: number;
      readonly reason: OprfRefusalReason;
      readonly left: number;
    }
  /**
   * A message was dropped, because it is not signed under this manifest or names another sender or receiver.
   */
  | { readonly type: 'dropped'; readonly from: number; readonly reason: 'unsigned' | 'misdirected' };

/**
 * A piece of work for {@link runOprfJob}. It is plain data that may be cloned to a thread, but its buffers
 * must not be transferred. Every job contains secrets.
 */
export type OprfJob =
  /** A client blinds a batch of inputs. */
  | { readonly type: 'blind'; readonly batch: OprfBatch }
  /** A server evaluates blinded elements under its key share. */
  | {
      readonly type: 'evaluate';
      readonly share: Uint8Array;
      readonly blinded: Uint8Array;
      readonly needsProof: boolean;
    }
  /** A client combines and unblinds the answers of a quorum. */
  | {
      readonly type: 'combine';
      readonly batch: OprfBatch;
      readonly blinded: Uint8Array;
      readonly commitments: readonly Uint8Array[];
      readonly shares: readonly ShareEvaluation[];
    };

/** The result of the {@link OprfJob} with the same `type`. */
export type OprfJobResult =
  /** The blinded elements for a request. */
  | { readonly type: 'blind'; readonly blinded: Uint8Array }
  /** The evaluation, or null if a blinded element is invalid or is the group's identity. */
  | { readonly type: 'evaluate'; readonly evaluation: Evaluation | null }
  /**
   * The unblinded group elements and the OPRF outputs hashed from them, 32 bytes each. If some servers'
   * answers are wrong, both are empty and `culprits` names those servers.
   */
  | {
      readonly type: 'combine';
      readonly elements: Uint8Array;
      readonly outputs: Uint8Array;
      readonly culprits: readonly number[];
    };

/**
 * Runs a job. The function is pure and gives the same result on every backend. No message from a peer can
 * make it throw.
 */
export function runOprfJob(group: Ristretto, job: OprfJob): OprfJobResult {
  switch (job.type) {
    case 'blind':
      return { type: 'blind', blinded: blind(group, job.batch) };
    case 'evaluate': {
      const share = decodeScalar(job.share);
      const evaluate = job.needsProof ? blindEvaluate : evaluateWithoutProof;
      return { type: 'evaluate', evaluation: unlessRefused(() => evaluate(group, share, job.blinded)) };
    }
    case 'combine': {
      const { elements, culprits } = combine(group, job.commitments, job.batch, job.blinded, job.shares);
      const inputs = unpack(job.batch.inputs, 'inputs');
      const outputs =
        culprits.length > 0
          ? []
          : unpack(elements, 'elements').map((element, i) => oprfOutputOf(inputs[i]!, element));
      return { type: 'combine', elements, outputs: joinBytes(outputs), culprits };
    }
  }
}

import { joinBytes } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { blindEvaluate, type Evaluation } from '../../crypto/oprf/proof.js';
import { decodeScalar, type Ristretto, unpack } from '../../crypto/oprf/ristretto.js';
import { type Batch, blind, combine, type ShareEvaluation } from '../../crypto/oprf/threshold.js';
import { tagOf } from '../../crypto/oprf/voprf.js';
import type { OprfRefusalReason } from './messages.js';

/** What a server or a client of tags wants of its host, or tells it. The host takes them in order. */
export type OprfEffect =
  /** Replaces the server's counts. They must be durable before any later effect of the server is carried out. */
  | { readonly type: 'persist'; readonly counts: Uint8Array }
  /** To be given to `runOprfJob`, and its result to `finish` of the same machine. Jobs may end in any order. */
  | { readonly type: 'job'; readonly id: number; readonly job: OprfJob }
  /** For the bank of this index, which may be the sender itself. It may be lost, repeated or overtaken. */
  | { readonly type: 'send'; readonly to: number; readonly bytes: Uint8Array }
  /** These inputs are about to be paid for as one batch: after a crash, asking for just these is free. */
  | { readonly type: 'begun'; readonly inputs: Uint8Array }
  /** Checked against the public key; 32 bytes each, in three rows of one length. */
  | {
      readonly type: 'outputs';
      readonly inputs: Uint8Array;
      readonly elements: Uint8Array;
      readonly outputs: Uint8Array;
      /** Their batch still lacks some. That is no reason to wait longer: a liar can lengthen its answer one by one. */
      readonly isPartial: boolean;
    }
  /** What `requestTranscript` asked for, as `verifyOprfTranscript` takes it. */
  | { readonly type: 'transcript'; readonly input: Uint8Array; readonly transcript: Uint8Array }
  /** A proof of fault, as `verifyOprfEvidence` takes it. The server is not asked again. */
  | { readonly type: 'evidence'; readonly server: number; readonly evidence: Uint8Array }
  /** What a server says, true or not: why it refuses, and the evaluations that are left. */
  | {
      readonly type: 'refused';
      readonly server: number;
      readonly reason: OprfRefusalReason;
      readonly left: number;
    }
  /** Bytes that are no message signed under this manifest, or not one of this sender for this receiver. */
  | { readonly type: 'dropped'; readonly from: number; readonly reason: 'unsigned' | 'misdirected' };

/** Arithmetic for {@link runOprfJob}: plain data that can be cloned to a thread, but not transferred. Every job holds secrets. */
export type OprfJob =
  /** A client's, before it asks. */
  | { readonly type: 'blind'; readonly batch: Batch }
  /** A server's. */
  | { readonly type: 'evaluate'; readonly share: Uint8Array; readonly blinded: Uint8Array }
  /** A client's, with the answers of a quorum. */
  | {
      readonly type: 'combine';
      readonly batch: Batch;
      readonly blinded: Uint8Array;
      readonly commitments: readonly Uint8Array[];
      readonly shares: readonly ShareEvaluation[];
    };

/** What a {@link OprfJob} of the same type comes to. */
export type OprfJobResult =
  /** The elements of a request. */
  | { readonly type: 'blind'; readonly blinded: Uint8Array }
  /** Null if an element is none, or the identity. */
  | { readonly type: 'evaluate'; readonly evaluation: Evaluation | null }
  /** Witnesses and tags, 32 bytes each; or none, and servers whose proofs fail. */
  | {
      readonly type: 'combine';
      readonly elements: Uint8Array;
      readonly outputs: Uint8Array;
      readonly culprits: readonly number[];
    };

/** Does a job. Pure, and the same on every backend; nothing that a peer sends makes it throw. */
export function runOprfJob(group: Ristretto, job: OprfJob): OprfJobResult {
  switch (job.type) {
    case 'blind':
      return { type: 'blind', blinded: blind(group, job.batch) };
    case 'evaluate': {
      const share = decodeScalar(job.share);
      return { type: 'evaluate', evaluation: unlessRefused(() => blindEvaluate(group, share, job.blinded)) };
    }
    case 'combine': {
      const { witnesses, culprits } = combine(group, job.commitments, job.batch, job.blinded, job.shares);
      const inputs = unpack(job.batch.inputs, 'inputs');
      const tags =
        culprits.length > 0
          ? []
          : unpack(witnesses, 'witnesses').map((witness, i) => tagOf(inputs[i]!, witness));
      return { type: 'combine', elements: witnesses, outputs: joinBytes(tags), culprits };
    }
  }
}

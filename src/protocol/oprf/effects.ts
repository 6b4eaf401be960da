import type { OprfJob } from './jobs.js';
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

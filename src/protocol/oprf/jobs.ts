import { joinBytes } from '../../crypto/encoding/bytes.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { blindEvaluate, type Evaluation } from '../../crypto/oprf/proof.js';
import { decodeScalar, type Ristretto, unpack } from '../../crypto/oprf/ristretto.js';
import { type Batch, blind, combine, type ShareEvaluation } from '../../crypto/oprf/threshold.js';
import { tagOf } from '../../crypto/oprf/voprf.js';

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

/**
 * The requests that a host sends to its signer's services. Each union is encoded by position, so new members
 * go at the end.
 */

import {
  bool,
  bytes,
  fixed,
  list,
  nullable,
  oneOf,
  struct,
  text,
  u8,
  u32,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import type { BaseSummary } from '../../data/base/base.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import { DECISION_CHOICES, type DecisionChoice, MAX_REASON } from '../../replication/decisions/votes.js';
import { BATCH_SIZE, type Operation, operationCodec } from '../../replication/operations/operation.js';
import { type BasePartsRequest, MAX_PARTS } from './base-copy.js';

/** A `sealed` output as a signer sends it. It only names the base of its result, which the host then copies. */
export type SignerSealedOutput = Omit<SealedOutput, 'outcome'> & {
  readonly outcome: (Omit<Outcome, 'base'> & { readonly base: BaseSummary }) | null;
};

/** Claims as the segments of `encodeClaims`. Digests are not sent: the signer computes them. */
const claimsCodec = list(bytes(1 << 28, 'segment'), 1 << 16, 'claims');

/**
 * The requests to the epoch service. None names the consortium, which comes from the signer's configuration.
 */
export const epochRequestCodec = union<{
  status: object;
  reconcile: {
    readonly claims: Uint8Array[];
    readonly epoch: number | null;
    readonly run: number | null;
  };
  latest: object;
  succeed: { readonly successor: Uint8Array; readonly epoch: number };
  'catch-up': object;
  history: { readonly epoch: number };
  'sign-root': { readonly epoch: number };
  'oprf-evaluate': { readonly claims: Uint8Array[] };
  'oprf-transcript': { readonly keyDigest: Uint8Array };
  'oprf-status': object;
  withdraw: { readonly epoch: number; readonly run: number };
  'base-parts': BasePartsRequest;
}>({
  status: struct({}),
  reconcile: struct({
    claims: claimsCodec,
    epoch: nullable(u53),
    run: nullable(u53),
  }),
  latest: struct({}),
  succeed: struct({ successor: fixed(32, 'successor'), epoch: u53 }),
  'catch-up': struct({}),
  history: struct({ epoch: u53 }),
  'sign-root': struct({ epoch: u53 }),
  'oprf-evaluate': struct({ claims: claimsCodec }),
  'oprf-transcript': struct({ keyDigest: fixed(32, 'key digest') }),
  'oprf-status': struct({}),
  withdraw: struct({ epoch: u53, run: u53 }),
  'base-parts': struct({ root: fixed(32, 'root'), height: u8, indices: list(u32, MAX_PARTS, 'indices') }),
});

/** The requests to the replica service. */
export const replicaRequestCodec = union<{
  status: object;
  submit: { readonly operations: Operation[]; readonly atomic: boolean; readonly key: string | null };
  outcome: { readonly key: string };
  get: { readonly key: string };
  metrics: object;
  health: object;
  audit: { readonly from: number };
  scan: { readonly prefix: string; readonly after: string; readonly limit: number };
  checkpoint: object;
}>({
  status: struct({}),
  submit: struct({
    operations: list(operationCodec, BATCH_SIZE, 'operations'),
    atomic: bool,
    key: nullable(text(1 << 12, 'key')),
  }),
  outcome: struct({ key: text(1 << 12, 'key') }),
  get: struct({ key: text(1 << 12, 'key') }),
  metrics: struct({}),
  health: struct({}),
  audit: struct({ from: u53 }),
  scan: struct({ prefix: text(1 << 12, 'prefix'), after: text(1 << 12, 'after'), limit: u53 }),
  checkpoint: struct({}),
});

/** A vote that a host asks its signer to cast. */
export interface VoteRequest {
  /** The decision's id, 1 to 128 bytes. */
  readonly id: string;
  /** The question, up to 4,096 bytes. It must be the same whenever the banks vote on this id. */
  readonly subject: string;
  /** The number of this attempt to reach the decision, from 1. It must be higher than the previous one. */
  readonly attempt: number;
  /** The bank's choice. If an earlier attempt locked the bank to a choice, it votes for that one instead. */
  readonly choice: DecisionChoice;
  /** A human-readable justification. */
  readonly reason: string;
}

/** The requests to the decision service. */
export const decisionRequestCodec = union<{
  vote: VoteRequest;
  result: { readonly id: string };
  list: object;
}>({
  vote: struct<VoteRequest>({
    id: text(128, 'id'),
    subject: text(4096, 'subject'),
    attempt: u32,
    choice: oneOf(DECISION_CHOICES),
    reason: text(MAX_REASON, 'reason'),
  }),
  result: struct({ id: text(128, 'id') }),
  list: struct({}),
});

/**
 * The requests that a host sends to its signer's services. Each union is encoded by position, so new members
 * go at the end.
 */

import {
  bool,
  bytes,
  type Codec,
  fixed,
  list,
  nullable,
  oneOf,
  struct,
  text,
  u32,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import type { Reader, Writer } from '../../crypto/encoding/io.js';
import { Dataset } from '../../data/records/dataset.js';
import { decodeRecord } from '../../data/records/record.js';
import type { Schema } from '../../data/schema/schema.js';
import { type OverrideSet, overrideSetCodec } from '../../protocol/config/override-set.js';
import { DECISION_CHOICES, type DecisionChoice, MAX_REASON } from '../../replication/decisions/votes.js';
import { BATCH_SIZE, type Operation, operationCodec } from '../../replication/operations/operation.js';

/** Encodes a dataset as its canonical records. Digests are not sent: the reader computes them. */
export const datasetCodec = (schema: Schema): Codec<Dataset> => {
  const record = bytes(1 << 28, 'record');
  return {
    write(writer: Writer, { rows, store }) {
      u53.write(writer, rows.length);
      for (const row of rows) record.write(writer, store.bytes(row));
    },
    read: (reader: Reader) =>
      Dataset.build(schema, (add) => {
        for (let left = u53.read(reader); left > 0; left--) add(decodeRecord(schema, record.read(reader)));
      }),
  };
};

/**
 * The requests to the epoch service. None names the consortium, which comes from the signer's configuration.
 */
export const epochRequestCodec = (schema: Schema) =>
  union<{
    status: object;
    reconcile: {
      readonly dataset: Dataset;
      readonly epoch: number | null;
      readonly run: number | null;
      readonly overrideSets: OverrideSet[];
    };
    latest: object;
    succeed: { readonly successor: Uint8Array; readonly epoch: number };
    'catch-up': object;
    history: { readonly epoch: number };
    cosign: { readonly epoch: number };
    'sign-root': { readonly epoch: number };
    'oprf-evaluate': { readonly dataset: Dataset };
    'oprf-transcript': { readonly keyDigest: Uint8Array };
    'oprf-status': object;
    withdraw: { readonly epoch: number; readonly run: number };
  }>({
    status: struct({}),
    reconcile: struct({
      dataset: datasetCodec(schema),
      epoch: nullable(u53),
      run: nullable(u53),
      overrideSets: list(overrideSetCodec, 64, 'overrideSets'),
    }),
    latest: struct({}),
    succeed: struct({ successor: fixed(32, 'successor'), epoch: u53 }),
    'catch-up': struct({}),
    history: struct({ epoch: u53 }),
    cosign: struct({ epoch: u53 }),
    'sign-root': struct({ epoch: u53 }),
    'oprf-evaluate': struct({ dataset: datasetCodec(schema) }),
    'oprf-transcript': struct({ keyDigest: fixed(32, 'key digest') }),
    'oprf-status': struct({}),
    withdraw: struct({ epoch: u53, run: u53 }),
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

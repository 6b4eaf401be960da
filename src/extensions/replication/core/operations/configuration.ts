/**
 * The manifest as the operations log sees it, and the built-in operation by which banks close the log under
 * one manifest so that it can continue under the next. See "Reconfiguration" in
 * docs/reference/replication.md.
 */

import { concatBytes, equalBytes } from '../../../../crypto/encoding/bytes.js';
import { decode, encode, fixed, struct, u53 } from '../../../../crypto/encoding/encoding.js';
import type { Checkpoint } from '../engine/engine.js';
import { type AuditAnchor, checkpointOf } from '../state/layout.js';
import { completeOperation, type Operation, type OperationBatch } from './operation.js';

/** The manifest under which a replica runs, and the manifests that its log had before. */
export interface LogConfiguration {
  /** The manifest's 32-byte id. */
  readonly id: Uint8Array;
  /** The banks' ids, by index. A bank keeps its id when the manifest changes, but not always its index. */
  readonly banks: readonly string[];
  /** The number of banks whose consent closes the log. */
  readonly quorum: number;
  /** The log's earlier manifests, oldest first. */
  readonly predecessors: readonly {
    /** The manifest's 32-byte id. */
    readonly id: Uint8Array;
    /**
     * Verifies a checkpoint's proof under that manifest. Null for an engine that does not sign checkpoints.
     */
    readonly isProven: ((checkpoint: Checkpoint) => boolean) | null;
  }[];
}

/** Returns the stable identity of the bank with this index. Without a manifest it is the index as text. */
export const bankIdOf = (configuration: LogConfiguration | undefined, bank: number): string =>
  configuration?.banks[bank] ?? String(bank);

/** Returns whether the log has run under the manifest with this id, now or earlier. */
export const isKnownManifest = (configuration: LogConfiguration, id: Uint8Array): boolean =>
  [configuration, ...configuration.predecessors].some((each) => equalBytes(each.id, id));

/**
 * Returns whether these are the final checkpoints of all predecessors, oldest first: each must name the next
 * manifest as its successor, and be proven under its own.
 */
export function areFinalCheckpoints(
  anchors: readonly AuditAnchor[],
  { id, predecessors }: Pick<LogConfiguration, 'id' | 'predecessors'>,
): boolean {
  if (anchors.length !== predecessors.length) return false;
  return anchors.every((anchor, i) => {
    const { successor } = anchor.header;
    if (!successor || !equalBytes(successor, predecessors[i + 1]?.id ?? id)) return false;
    return predecessors[i]!.isProven?.(checkpointOf(anchor)) ?? true;
  });
}

/** The kind of the consent operation. No state machine sees it, and no role restricts it. */
export const CONSENT_KIND = 'concordat/consent';

/**
 * Returns the operation by which a bank consents to a successor. It also names the manifest in force, because
 * a batch that is in flight when the log closes is executed under the successor, where it must not count.
 */
export const consentOperation = (inForce: Uint8Array, successor: Uint8Array): Operation =>
  completeOperation({ kind: CONSENT_KIND, payload: concatBytes(inForce, successor) });

/** Returns whether a batch is a well-formed consent, which has no other operation beside it. */
export const isConsent = ({ operations }: Pick<OperationBatch, 'operations'>): boolean =>
  operations.length === 1 && operations[0]!.kind === CONSENT_KIND && operations[0]!.payload.length === 64;

/** Encodes a bank's latest consent for the state. */
export const consentCodec = struct({
  number: u53,
  manifests: fixed(64, 'manifests'),
});

type ReadableState = { get(key: string): Uint8Array | null };

function latestConsent(state: ReadableState, id: string) {
  const stored = state.get(`consent/${id}`);
  return stored && decode(consentCodec, stored);
}

/**
 * Returns the id of the successor to which each bank consents under this configuration, by its index there.
 */
export function consentsIn(state: ReadableState, { id, banks }: LogConfiguration): Map<number, Uint8Array> {
  const consents = new Map<number, Uint8Array>();
  for (const [index, bank] of banks.entries()) {
    const manifests = latestConsent(state, bank)?.manifests;
    if (manifests && equalBytes(manifests.subarray(0, 32), id)) consents.set(index, manifests.slice(32));
  }
  return consents;
}

/**
 * Records a consent in the state. It replaces a consent in an earlier batch of the same bank.
 * @returns the successor's id if a quorum now consents to it, otherwise null
 */
export function recordConsent(
  { bank, number, operations }: OperationBatch,
  state: ReadableState & { set(key: string, value: Uint8Array): void },
  configuration: LogConfiguration,
): Uint8Array | null {
  const manifests = operations[0]!.payload;
  if (!equalBytes(manifests.subarray(0, 32), configuration.id)) return null;
  const id = bankIdOf(configuration, bank);
  if (number < (latestConsent(state, id)?.number ?? 0)) return null;
  state.set(`consent/${id}`, encode(consentCodec, { number, manifests }));
  const successor = manifests.slice(32);
  const consenting = [...consentsIn(state, configuration).values()].filter((each) =>
    equalBytes(each, successor),
  );
  return consenting.length >= configuration.quorum ? successor : null;
}

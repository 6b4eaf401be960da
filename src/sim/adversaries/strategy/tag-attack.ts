import type { Ristretto } from '../../../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../../../data/oprf/element-cache.js';
import type { Dataset } from '../../../data/records/dataset.js';
import type { Manifest } from '../../../protocol/config/manifest.js';
import type { Random } from '../../../protocol/local/random.js';
import type { OprfMessageBody } from '../../../protocol/oprf/messages.js';

/** A message of the OPRF protocol to be sent. */
export interface OprfSend {
  readonly to: number;
  readonly bytes: Uint8Array;
  /**
   * The bank that a Byzantine sender impersonates. Real links prevent this, but the signatures must be secure
   * without them.
   */
  readonly as?: number;
}

/**
 * The state and the tools of a Byzantine bank in one round of OPRF requests. An epoch that waits for budget
 * renewals has several rounds.
 */
export interface OprfAttackContext {
  readonly index: number;
  readonly epoch: number;
  /** The number of this round under the manifest, from 1. */
  readonly round: number;
  /** The end of the current budget period, in seconds since 1970. */
  readonly periodEnd: number;
  readonly manifest: Manifest;
  readonly group: Ristretto;
  /** The bank's plain dataset, including any falsified records. */
  readonly dataset: Dataset;
  /** The key shares of all Byzantine banks, by index. */
  readonly shares: ReadonlyMap<number, bigint>;
  /** The bank's key share and element cache under the previous manifest, if there was one. */
  readonly former: { readonly share: Uint8Array; readonly cache: OprfElementCache } | null;
  /** The most recent messages that honest banks sent to anyone, including those under earlier manifests. */
  readonly intercepted: readonly Uint8Array[];
  /** Whether this is the bank's first step in this round. */
  readonly isFirstStep: boolean;
  /** The message that the bank has just received, if any. */
  readonly received: OprfMessageBody | null;
  readonly random: Random;
  /** A random stream that is the same for all Byzantine banks. Fork it before drawing. */
  readonly sharedRandom: Random;
  /** State shared by all Byzantine banks across all epochs. */
  readonly memory: Map<string, unknown>;
  /** Signs and encodes any message with this bank's key. */
  sign(body: OprfMessageBody): Uint8Array;
  /** Runs an action after `deltas` times Δ, and sends the messages that it returns. */
  later(deltas: number, action: () => readonly OprfSend[]): void;
  /** Stops the bank's OPRF client for this round. */
  cancel(): void;
  /**
   * Stores an OPRF element that the attack has computed. The checker counts it as a tested guess if it is
   * correct.
   */
  storeElement(digest: Uint8Array, witness: Uint8Array): void;
  /** Makes the bank's dataset use this element in this epoch instead of the true one. */
  forgeElement(digest: Uint8Array, witness: Uint8Array): void;
}

/**
 * Takes the messages that a bank's OPRF server and client are about to send, and returns the messages to send
 * instead.
 */
export type OprfAttack = (outgoing: readonly OprfSend[], context: OprfAttackContext) => readonly OprfSend[];

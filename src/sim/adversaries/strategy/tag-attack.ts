import type { Ristretto } from '../../../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../../../data/oprf/element-cache.js';
import type { Dataset } from '../../../data/records/dataset.js';
import type { Manifest } from '../../../protocol/config/manifest.js';
import type { Random } from '../../../protocol/local/random.js';
import type { OprfMessageBody } from '../../../protocol/oprf/messages.js';

/** A message about tags. */
export interface OprfSend {
  readonly to: number;
  readonly bytes: Uint8Array;
  /** Of a liar: the bank from which it seems to come. Real links do not allow that, and signatures must hold without them. */
  readonly as?: number;
}

/** What a liar has while tags are asked for, in one round. An epoch that waits for renewals has several. */
export interface OprfAttackContext {
  readonly index: number;
  readonly epoch: number;
  /** The number of this round under the manifest, from 1. */
  readonly round: number;
  /** The end of the current budget period, in seconds since 1970. */
  readonly periodEnd: number;
  readonly manifest: Manifest;
  readonly group: Ristretto;
  /** Its plain records, after any lies. */
  readonly dataset: Dataset;
  /** The shares of all liars, by index. */
  readonly shares: ReadonlyMap<number, bigint>;
  /** What it had under the manifest before, if there was one. */
  readonly former: { readonly share: Uint8Array; readonly cache: OprfElementCache } | null;
  /** The last messages of honest banks to anybody, under earlier manifests too. */
  readonly intercepted: readonly Uint8Array[];
  /** Whether this is its first step in this round. */
  readonly isFirstStep: boolean;
  /** The message that it has just received. */
  readonly received: OprfMessageBody | null;
  readonly random: Random;
  /** To be forked: the same at all liars. */
  readonly sharedRandom: Random;
  /** One for all liars and epochs. */
  readonly memory: Map<string, unknown>;
  /** Any message, under its own signature. */
  sign(body: OprfMessageBody): Uint8Array;
  /** Sends what the action returns, so many Δ from now. */
  later(deltas: number, action: () => readonly OprfSend[]): void;
  /** Its client asks for nothing more in this round. */
  cancel(): void;
  /** Keeps a witness that it has made of evaluations, and believes to be true. The oracle counts it. */
  storeElement(digest: Uint8Array, witness: Uint8Array): void;
  /** Its book takes this witness in this epoch, whatever the true one is. */
  forgeElement(digest: Uint8Array, witness: Uint8Array): void;
}

/** Gets what a bank's server and client of tags are about to send, and returns what is sent instead. */
export type OprfAttack = (outgoing: readonly OprfSend[], context: OprfAttackContext) => readonly OprfSend[];

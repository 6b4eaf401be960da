import { bytes, decode, encode, nullable, struct, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { executorsOf, type Seal } from '../../protocol/seal/seal.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { type Channel, encodeFrame } from '../host/channels.js';
import { nextAttemptAt } from './schedule.js';

/** The signatures of one kind on one seal. */
export interface SignatureSet {
  /** The verified signatures by bank index. Initially those that were saved earlier. */
  readonly signatures: Map<number, Uint8Array>;
  verify(bank: number, signature: Uint8Array): boolean;
  /** Creates this bank's signature. It may be slow, but does not block this thread. */
  sign(): Promise<Uint8Array>;
  /** Writes `signatures` durably. */
  save(): void;
}

/** A kind of signature that executors add after the seal. */
export interface SignatureTopic {
  /** The channel that carries its messages. */
  readonly channel: Channel;
  /** Loads the signatures for a seal. */
  open(seal: Seal): SignatureSet;
}

/** The services that a collector needs from its node. */
export interface CollectorHost {
  readonly manifest: Manifest;
  readonly index: number;
  /** The first epoch of the manifest. */
  readonly firstEpoch: number;
  history(epoch: number): Promise<Uint8Array[] | null>;
  linked(): number[];
  send(to: number, bytes: Uint8Array): void;
  wake(): void;
  onRefused(from: number, code: string): void;
  onFailure(error: unknown): void;
}

/** The state of collection for one epoch. */
interface Round {
  readonly set: SignatureSet;
  /** The executors whose signature is outstanding. Only the first signature from each is verified. */
  readonly awaited: Set<number>;
  readonly requesters: Set<number>;
  saved: number;
  sendAt: number;
  leaveAt: number;
}

/** The number of recent epochs for which signatures are made, requested and sent. */
const WINDOW = 8;
const REPEAT_MS = 1000;
/**
 * The longest time for which a node postpones stopping, or switching to the next manifest, to collect f + 1
 * signatures on the last seal.
 */
export const MAX_SIGNATURE_WAIT_MS = 120_000;
/** A message carries the sender's own signature, or null to request the receiver's. */
const codec = struct({ epoch: u53, signature: nullable(bytes(1 << 13, 'signature')) });

/**
 * Collects one kind of signature on recent seals. Each executor sends its signature to all banks, and again
 * on request. No epoch waits for this. A peer's cost to this node is bounded: for each recent epoch, the node
 * buffers and verifies one signature from it, and sends it at most one signature a second on request.
 */
export class SealSignatureCollector {
  /** The rounds by epoch. Null marks an epoch that the store has pruned. */
  readonly #rounds = new Map<number, Round | null>();
  readonly #arrived = new Map<number, Map<number, Uint8Array>>();
  #next: number;
  #signAt = 0;
  #retryAt = 0;

  constructor(
    readonly topic: SignatureTopic,
    private readonly host: CollectorHost,
  ) {
    this.#next = host.firstEpoch;
  }

  /** Handles a message on the topic's channel. */
  receive(from: number, bytes: Uint8Array): void {
    const message = unlessRefused(() => decode(codec, bytes));
    if (!message) this.host.onRefused(from, 'COSIGNATURE_MALFORMED');
    else if (!message.signature) this.#rounds.get(message.epoch)?.requesters.add(from);
    // A signature for an epoch further ahead is dropped, and requested later.
    else if (Math.abs(message.epoch - this.#next) <= WINDOW) {
      this.#arrived.set(
        message.epoch,
        (this.#arrived.get(message.epoch) ?? new Map()).set(from, message.signature),
      );
      this.host.wake();
    }
  }

  /** Returns whether the links should stay open for the signatures of the epoch before `next`. */
  isPending(next: number): boolean {
    return next !== this.#next || performance.now() < (this.#rounds.get(next - 1)?.leaveAt ?? 0);
  }

  /** Advances the rounds of the epochs before `next`, latest first. Failures are reported and retried. */
  async tick(next: number): Promise<void> {
    if (next === this.#next && performance.now() < this.#retryAt) return;
    this.#next = next;
    const first = Math.max(this.host.firstEpoch, next - WINDOW);
    for (const map of [this.#rounds, this.#arrived])
      for (const epoch of map.keys()) if (epoch < first) map.delete(epoch);
    for (let epoch = next - 1; epoch >= first; epoch--)
      try {
        if (!this.#rounds.has(epoch)) await this.#open(epoch);
        const round = this.#rounds.get(epoch);
        if (round) this.#advance(epoch, round);
      } catch (error) {
        this.#retryAt = performance.now() + REPEAT_MS;
        this.host.onFailure(error);
      }
  }

  async #open(epoch: number): Promise<void> {
    const { manifest } = this.host;
    const page = await this.host.history(epoch);
    if (!page) this.#rounds.set(epoch, null);
    if (!page?.[0]) return;
    const { seal } = decode(sealedEpochCodec(manifest.size), page[0]);
    const set = this.topic.open(seal);
    const awaited = new Set(
      executorsOf(seal.header, manifest.executors).filter((bank) => !set.signatures.has(bank)),
    );
    const leaveAt = awaited.size > 0 ? performance.now() + MAX_SIGNATURE_WAIT_MS : 0;
    this.#rounds.set(epoch, {
      set,
      awaited,
      requesters: new Set(),
      saved: set.signatures.size,
      sendAt: 0,
      leaveAt,
    });
  }

  #advance(epoch: number, round: Round): void {
    const { set, awaited, requesters } = round;
    const { index, manifest } = this.host;
    const now = performance.now();
    const linked = this.host.linked();
    if (awaited.has(index) && now >= this.#signAt) void this.#sign(epoch, round);
    // Verifies one signature in each tick, so that messages of the next epoch are not held up.
    const arrived = [...(this.#arrived.get(epoch) ?? [])].find(([bank]) => awaited.has(bank));
    if (arrived) {
      const [from, signature] = arrived;
      awaited.delete(from);
      if (set.verify(from, signature)) set.signatures.set(from, signature);
      else this.host.onRefused(from, 'COSIGNATURE_INVALID');
      this.host.wake();
    }
    if (now >= round.sendAt) {
      round.sendAt = now + REPEAT_MS;
      const own = set.signatures.get(index);
      for (const bank of linked) {
        if (own && requesters.delete(bank)) this.#send(bank, epoch, own);
        if (awaited.has(bank)) this.#send(bank, epoch, null);
      }
    }
    if (set.signatures.size > round.saved) set.save();
    round.saved = set.signatures.size;
    if (!awaited.has(index) && (round.saved > manifest.faults || !linked.some((bank) => awaited.has(bank))))
      round.leaveAt = Math.min(round.leaveAt, now + manifest.parameters.delta);
  }

  async #sign(epoch: number, { set, awaited, requesters }: Round): Promise<void> {
    const start = performance.now();
    this.#signAt = Number.POSITIVE_INFINITY;
    try {
      const signature = await set.sign();
      set.signatures.set(this.host.index, signature);
      awaited.delete(this.host.index);
      requesters.clear();
      for (const bank of this.host.linked()) this.#send(bank, epoch, signature);
      this.#signAt = 0;
    } catch (error) {
      this.#signAt = nextAttemptAt(start, REPEAT_MS);
      this.host.onFailure(error);
    }
    this.host.wake();
  }

  #send(to: number, epoch: number, signature: Uint8Array | null): void {
    this.host.send(to, encodeFrame(this.topic.channel, encode(codec, { epoch, signature })));
  }
}

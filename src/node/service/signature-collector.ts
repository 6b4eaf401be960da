import { bytes, decode, encode, nullable, struct, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { executorsOf, type Seal } from '../../protocol/seal/seal.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { type Channel, encodeFrame } from '../host/channels.js';

/** The signatures of one kind on one seal. */
export interface SignatureSet {
  /** By bank, each verified; at first those that were kept before. */
  readonly signatures: Map<number, Uint8Array>;
  verify(bank: number, signature: Uint8Array): boolean;
  /** This bank's. It may take long, but not this thread. */
  sign(): Promise<Uint8Array>;
  /** Makes `held` durable. */
  save(): void;
}

/** A kind of signature that executors give after the seal. */
export interface SignatureTopic {
  /** The channel that carries its messages. */
  readonly channel: Channel;
  open(seal: Seal): SignatureSet;
}

/** What a gathering needs of its node. */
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

interface Round {
  readonly set: SignatureSet;
  /** Executors from which nothing has come: each has one try. */
  readonly awaited: Set<number>;
  readonly requesters: Set<number>;
  saved: number;
  sendAt: number;
  leaveAt: number;
}

/** The latest epochs, for which signatures are made, asked for and given. */
const WINDOW = 8;
const REPEAT_MS = 1000;
/** Longest that a node stays for f + 1 signatures. */
const MAX_WAIT_MS = 120_000;
/** The sender's own signature; without one, a request for the receiver's. */
const codec = struct({ epoch: u53, signature: nullable(bytes(1 << 13, 'signature')) });

/**
 * Each executor sends its signature to all, and again to who asks. No epoch waits for it. For each epoch of the window a peer can make
 * this node keep and verify one signature, and send one a second.
 */
export class SealSignatureCollector {
  /** Null for an epoch that the store has no more. */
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

  /** Takes a message of the topic's channel. */
  receive(from: number, bytes: Uint8Array): void {
    const note = unlessRefused(() => decode(codec, bytes));
    if (!note) this.host.onRefused(from, 'COSIGNATURE_MALFORMED');
    else if (!note.signature) this.#rounds.get(note.epoch)?.requesters.add(from);
    // One that is further ahead is asked for when its time has come.
    else if (Math.abs(note.epoch - this.#next) <= WINDOW) {
      this.#arrived.set(note.epoch, (this.#arrived.get(note.epoch) ?? new Map()).set(from, note.signature));
      this.host.wake();
    }
  }

  /** Whether links should stay for the seal before epoch `next`. */
  isPending(next: number): boolean {
    return next !== this.#next || performance.now() < (this.#rounds.get(next - 1)?.leaveAt ?? 0);
  }

  /** Does what is due for the epochs before `next`, the latest first. What fails is told, and tried again. */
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
    const sheet = this.topic.open(seal);
    const awaited = new Set(
      executorsOf(seal.header, manifest.executors).filter((bank) => !sheet.signatures.has(bank)),
    );
    const leaveAt = awaited.size > 0 ? performance.now() + MAX_WAIT_MS : 0;
    this.#rounds.set(epoch, {
      set: sheet,
      awaited,
      requesters: new Set(),
      saved: sheet.signatures.size,
      sendAt: 0,
      leaveAt,
    });
  }

  #advance(epoch: number, round: Round): void {
    const { set: sheet, awaited, requesters: askers } = round;
    const { index, manifest } = this.host;
    const [now, linked] = [performance.now(), this.host.linked()];
    if (awaited.has(index) && now >= this.#signAt) void this.#sign(epoch, round);
    // One a turn, so that messages of the next epoch come in between.
    const [from, signature] = [...(this.#arrived.get(epoch) ?? [])].find(([bank]) => awaited.has(bank)) ?? [
      -1,
    ];
    if (signature) {
      awaited.delete(from);
      if (sheet.verify(from, signature)) sheet.signatures.set(from, signature);
      else this.host.onRefused(from, 'COSIGNATURE_INVALID');
      this.host.wake();
    }
    if (now >= round.sendAt) {
      round.sendAt = now + REPEAT_MS;
      const own = sheet.signatures.get(index);
      for (const bank of linked) {
        if (own && askers.delete(bank)) this.#send(bank, epoch, own);
        if (awaited.has(bank)) this.#send(bank, epoch, null);
      }
    }
    if (sheet.signatures.size > round.saved) sheet.save();
    round.saved = sheet.signatures.size;
    if (!awaited.has(index) && (round.saved > manifest.faults || !linked.some((bank) => awaited.has(bank))))
      round.leaveAt = Math.min(round.leaveAt, now + manifest.parameters.delta);
  }

  async #sign(epoch: number, { set: sheet, awaited, requesters: askers }: Round): Promise<void> {
    const start = performance.now();
    this.#signAt = Number.POSITIVE_INFINITY;
    try {
      const signature = await sheet.sign();
      sheet.signatures.set(this.host.index, signature);
      awaited.delete(this.host.index);
      askers.clear();
      for (const bank of this.host.linked()) this.#send(bank, epoch, signature);
      this.#signAt = 0;
    } catch (error) {
      this.#signAt = start + Math.max(REPEAT_MS, 10 * (performance.now() - start));
      this.host.onFailure(error);
    }
    this.host.wake();
  }

  #send(to: number, epoch: number, signature: Uint8Array | null): void {
    this.host.send(to, encodeFrame(this.topic.channel, encode(codec, { epoch, signature })));
  }
}

import { dirname } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { decode, encode, fixed, nullable, struct, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { getOrInsert } from '../../data/maps.js';
import { encodeFrame } from '../../host/transport/channels.js';
import { isRootSigned, type RootSignature, type SealedRoot } from '../../protocol/seal/receipts/cose.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { resultRootOf } from '../../protocol/seal/seal.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { readSignatures, signaturesJson, signersPathOf } from '../../report/files/tree-file.js';
import { inputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { expectDirectory, makeDirectory, replaceFile } from '../../system/output.js';
import { monotonicTime } from '../../system/time.js';
import { epochFolder } from '../storage/result-folders.js';

/** The services that a collector needs from its node. */
export interface CollectorHost {
  readonly manifest: Manifest;
  readonly index: number;
  readonly suite: Pick<Suite, 'identity'>;
  /** The folder of the results, in which the signatures are saved. */
  readonly results: string;
  /** The first epoch of the manifest. */
  readonly firstEpoch: number;
  /** Signs the root of a seal with this bank's identity key. */
  sign(seal: Seal): RootSignature;
  history(epoch: number): Promise<Uint8Array[] | null>;
  linked(): number[];
  send(to: number, bytes: Uint8Array): void;
  wake(): void;
  onRefused(from: number, code: string): void;
  onFailure(error: unknown): void;
}

/** The state of collection for one epoch. */
interface Round {
  readonly seal: Seal;
  readonly root: SealedRoot;
  /** The verified signatures, by bank index. */
  readonly signatures: Map<number, Uint8Array>;
  /** The banks whose signature is outstanding. Only the first signature from each is verified. */
  readonly awaited: Set<number>;
  readonly requesters: Set<number>;
  /** The earliest time of the next answer to each bank. */
  readonly answerAt: Map<number, number>;
  readonly openedAt: number;
  saved: number;
  /** The time of the last request for signatures. */
  requestedAt: number;
  leaveAt: number;
}

/** The number of recent epochs for which signatures are made, requested and sent. */
const WINDOW = 8;
/** The shortest and the longest pause between two requests for signatures. */
const REPEAT_MS = 1000;
const MAX_REPEAT_MS = 32_000;
/**
 * The longest time for which a node postpones stopping, or switching to the next manifest, to collect a quorum
 * of signatures on the last seal.
 */
export const MAX_SIGNATURE_WAIT_MS = 120_000;
/** A message carries the sender's own signature, or null to request the receiver's. */
export const rootSignatureCodec = struct({ epoch: u53, signature: nullable(fixed(64, 'signature')) });

/**
 * Collects the signatures of recent result roots, of which a receipt needs a quorum. Every bank signs, and not only the
 * executors, so the n − f honest banks are enough. Each sends its signature to all banks, and requests the others' only
 * while it lacks a quorum. No epoch waits for this. A peer's cost to this node is bounded: for each recent epoch, the
 * node buffers and verifies one signature from it, and sends it at most one signature a second on request.
 */
export class RootSignatureCollector {
  /** The rounds by epoch. Null marks an epoch that the store has pruned. */
  readonly #rounds = new Map<number, Round | null>();
  readonly #arrived = new Map<number, Map<number, Uint8Array>>();
  /** The banks that have moved to the next manifest. Their links stay up, but only to forward it. */
  readonly #departed = new Set<number>();
  #next: number;
  #retryAt = 0;
  /** The banks that were linked at the last tick. */
  #linked = new Set<number>();
  /** The last time at which a new link or a request suggested that this node has missed a signature. */
  #missedAt = 0;
  /** The epochs of such requests. A request may be long ago at the seal, because its pauses double. */
  readonly #missedEpochs = new Set<number>();

  constructor(private readonly host: CollectorHost) {
    this.#next = host.firstEpoch;
  }

  /** Handles a message on the channel `receipts`. */
  receive(from: number, bytes: Uint8Array): void {
    const message = unlessRefused(() => decode(rootSignatureCodec, bytes));
    if (!message) this.host.onRefused(from, 'ROOT_SIGNATURE_MALFORMED');
    else if (!message.signature) this.#onRequest(from, message.epoch);
    // A signature for an epoch further ahead is dropped, and requested later.
    else if (Math.abs(message.epoch - this.#next) <= WINDOW) {
      getOrInsert(this.#arrived, message.epoch, () => new Map()).set(from, message.signature);
      this.host.wake();
    }
  }

  #onRequest(from: number, epoch: number): void {
    this.#rounds.get(epoch)?.requesters.add(from);
    // A bank sends its own signature before it requests any.
    if (this.#arrived.get(epoch)?.has(from)) return;
    this.#missedAt = monotonicTime();
    if (Math.abs(epoch - this.#next) <= WINDOW) this.#missedEpochs.add(epoch);
  }

  /** Stops waiting for a bank that has left this manifest, and so answers no request. */
  onDeparted(bank: number): void {
    this.#departed.add(bank);
  }

  /** Returns whether the links should stay open for the signatures of the epoch before `next`. */
  isPending(next: number): boolean {
    return next !== this.#next || monotonicTime() < (this.#rounds.get(next - 1)?.leaveAt ?? 0);
  }

  /** Advances the rounds of the epochs before `next`, latest first. Failures are reported and retried. */
  async tick(next: number): Promise<void> {
    const linked = this.host.linked();
    if (linked.some((bank) => !this.#linked.has(bank))) this.#missedAt = monotonicTime();
    this.#linked = new Set(linked);
    if (next === this.#next && monotonicTime() < this.#retryAt) return;
    this.#next = next;
    const first = Math.max(this.host.firstEpoch, next - WINDOW);
    for (const map of [this.#rounds, this.#arrived, this.#missedEpochs])
      for (const epoch of map.keys()) if (epoch < first) map.delete(epoch);
    for (let epoch = next - 1; epoch >= first; epoch--)
      try {
        if (!this.#rounds.has(epoch)) await this.#open(epoch);
        const round = this.#rounds.get(epoch);
        if (round) this.#advance(epoch, round);
      } catch (error) {
        this.#retryAt = monotonicTime() + REPEAT_MS;
        this.host.onFailure(error);
      }
  }

  async #open(epoch: number): Promise<void> {
    const { manifest } = this.host;
    const page = await this.host.history(epoch);
    if (!page) this.#rounds.set(epoch, null);
    if (!page?.[0]) return;
    const { seal } = decode(sealedEpochCodec(manifest.size), page[0]);
    const root = { manifest, epoch, root: resultRootOf(seal) };
    const signatures = this.#load(root);
    const awaited = new Set([...manifest.banks.keys()].filter((bank) => !signatures.has(bank)));
    const leaveAt = awaited.size > 0 ? monotonicTime() + MAX_SIGNATURE_WAIT_MS : 0;
    this.#rounds.set(epoch, {
      seal,
      root,
      signatures,
      awaited,
      requesters: new Set(),
      answerAt: new Map(),
      openedAt: monotonicTime(),
      saved: signatures.size,
      requestedAt: Number.NEGATIVE_INFINITY,
      leaveAt,
    });
  }

  #advance(epoch: number, round: Round): void {
    const { signatures, awaited, requesters, answerAt } = round;
    const { index, manifest, suite } = this.host;
    const now = monotonicTime();
    const linked = this.host.linked();
    if (awaited.has(index)) this.#sign(epoch, round);
    // Verifies one signature in each tick, so that messages of the next epoch are not held up.
    const arrived = [...(this.#arrived.get(epoch) ?? [])].find(([bank]) => awaited.has(bank));
    if (arrived) {
      const [from, signature] = arrived;
      awaited.delete(from);
      if (isRootSigned(round.root, { bank: from, signature }, suite)) signatures.set(from, signature);
      else this.host.onRefused(from, 'ROOT_SIGNATURE_INVALID');
      this.host.wake();
    }
    const own = signatures.get(index);
    for (const bank of linked)
      if (own && now >= (answerAt.get(bank) ?? 0) && requesters.delete(bank)) {
        answerAt.set(bank, now + REPEAT_MS);
        this.#send(bank, epoch, own);
      }
    if (
      signatures.size < manifest.quorum &&
      this.#mayRequest(round, now) &&
      !this.#areOnTheirWay(round, now)
    ) {
      round.requestedAt = now;
      for (const bank of linked)
        if (awaited.has(bank) && !this.#arrived.get(epoch)?.has(bank)) this.#send(bank, epoch, null);
    }
    if (signatures.size > round.saved) this.#save(epoch, signatures);
    round.saved = signatures.size;
    const mayAnswer = (bank: number) => awaited.has(bank) && !this.#departed.has(bank);
    const isOutOfReach = round.saved + linked.filter(mayAnswer).length < manifest.quorum;
    if (round.saved >= manifest.quorum || isOutOfReach)
      round.leaveAt = Math.min(round.leaveAt, now + manifest.parameters.delta);
  }

  /** Returns whether the pause since the last request is over. It doubles, unless a signature may have been missed. */
  #mayRequest({ openedAt, requestedAt }: Round, now: number): boolean {
    const waitedMs = requestedAt - Math.max(openedAt, this.#missedAt);
    return now >= requestedAt + Math.min(Math.max(REPEAT_MS, waitedMs), MAX_REPEAT_MS);
  }

  /**
   * Returns whether the others' signatures should arrive without a request, as they do just after the newest seal.
   * The request for a missed signature cannot wait, because its sender may leave Δ after it has a quorum.
   */
  #areOnTheirWay({ root, openedAt }: Round, now: number): boolean {
    if (this.#missedEpochs.has(root.epoch)) return false;
    const mayHaveMissed = now < this.#missedAt + this.host.manifest.parameters.delta + REPEAT_MS;
    return root.epoch === this.#next - 1 && now < openedAt + REPEAT_MS && !mayHaveMissed;
  }

  #sign(epoch: number, { seal, signatures, awaited, requesters }: Round): void {
    const { bank, signature } = this.host.sign(seal);
    signatures.set(bank, signature);
    awaited.delete(bank);
    requesters.clear();
    for (const peer of this.host.linked()) this.#send(peer, epoch, signature);
  }

  /** Reads and verifies the signatures that were saved earlier. */
  #load(root: SealedRoot): Map<number, Uint8Array> {
    const { manifest, suite, results } = this.host;
    const file = signersPathOf(epochFolder(results, root.epoch));
    const saved = existsSync(file) ? readSignatures(manifest, file) : [];
    if (!saved.every((each) => isRootSigned(root, each, suite)))
      inputError(file, 'it has signatures of another result; move it away');
    return new Map(saved.map(({ bank, signature }) => [bank, signature]));
  }

  #save(epoch: number, signatures: ReadonlyMap<number, Uint8Array>): void {
    const { manifest, results } = this.host;
    const file = signersPathOf(epochFolder(results, epoch));
    expectDirectory(dirname(file));
    makeDirectory(dirname(file));
    const list = [...signatures].map(([bank, signature]) => ({ bank, signature }));
    replaceFile(file, signaturesJson(manifest.banks, list));
  }

  #send(to: number, epoch: number, signature: Uint8Array | null): void {
    this.host.send(to, encodeFrame('receipts', encode(rootSignatureCodec, { epoch, signature })));
  }
}

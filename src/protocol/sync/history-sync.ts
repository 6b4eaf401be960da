import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import { extendChain, type SealedEpoch, sealedEpochCodec } from '../seal/sealed-epoch.js';
import type { Suite } from '../signing/suite.js';
import type { MessageSender } from '../wire/courier.js';
import type { MessageOf } from '../wire/messages.js';
import type { Outbox } from '../wire/outbox.js';
import { INCARNATION_LENGTH, PAGE_EPOCHS } from '../wire/requests.js';
import type { ResponseRateLimiter } from '../wire/response-rate-limiter.js';
import type { CheckpointOffer, HistoryRequestMessage } from '../wire/settling-messages.js';
import { selectCheckpoint } from './checkpoints.js';

/** Runs out when a bank that was asked for sealed epochs has not answered. */
export const HISTORY_TIMER = 'recall';

/** Runs out when all banks have had their time to tell of epochs that one of them has pruned. */
export const CHECKPOINT_TIMER = 'survey';

/** Why an answer about sealed epochs was refused. */
export type HistorySyncError = {
  readonly code: 'HISTORY_INVALID';
  /** `not-asked`: no request of this life of the bank; `out-of-order`: not the next epoch. */
  readonly reason: 'not-asked' | 'out-of-order';
};

/** Epochs that one answer showed to be sealed, after all earlier ones. */
export interface SyncedEpochs {
  /** None when this bank knows all that the other does. */
  readonly epochs: readonly SealedEpoch[];
  /** After the last of them. */
  readonly chain: ChainState;
}

/**
 * How many other banks must have said what they know before a bank that lost its log may speak again:
 * n − q + f + 1, of which at least one is an honest signer of the commit certificate of any sealed epoch, whoever the f
 * liars are. Of the q signers at least q − 1 are others, and q − 1 + (n − q + f + 1) − (n − 1) = f + 1.
 */
export function recoveryQuorum({ size, quorum, faults }: Manifest): number {
  return Math.min(size - quorum + faults + 1, size - 1);
}

/**
 * Learns from other banks which epochs were sealed while this one was away. Everything that is told proves itself, so
 * that one honest bank is enough; a liar can only say less than it knows, and then another is asked.
 *
 * A bank that merely was away asks one bank after the other. A bank that lost its log asks all, and must hear from
 * {@link recoveryQuorum}; its `incarnation` keeps answers to an earlier life from being taken for answers to this one.
 */
export class HistorySync {
  /** Banks that still have to be asked, or asked again. */
  readonly #toQuery = new Set<number>();
  /** What each bank was last asked for and has not answered yet: the first epoch. */
  readonly #pending = new Map<number, number>();
  /** Banks that have told all they know. */
  readonly #finished = new Set<number>();
  /** Banks whose word made this one ask; each gets to once between two turns of the timer. */
  readonly #prompted = new Set<number>();
  /** The first epoch that each bank has not been told of yet, and who is being told. */
  readonly #servedUpTo = new Map<number, number>();
  readonly #serving = new Set<number>();
  /** While all are asked because one has pruned: where this bank was then, and what each offers instead. */
  #checkpointPoll: { readonly since: number; readonly offers: Map<number, CheckpointOffer> } | null = null;
  #hasAmnesia = false;

  constructor(
    private readonly deps: {
      readonly manifest: Manifest;
      readonly suite: Suite;
      readonly self: number;
      readonly sender: MessageSender;
      readonly outbox: Outbox;
      readonly rateLimiter: ResponseRateLimiter;
      readonly incarnation: Uint8Array | undefined;
      /** Where this bank's chain goes on: the first epoch that it does not know to be sealed. */
      readonly chain: () => ChainState;
    },
  ) {}

  /** Whether enough banks were heard for a bank without its log. */
  get complete(): boolean {
    return this.#finished.size >= recoveryQuorum(this.deps.manifest);
  }

  /** Asks every other bank: all at once when this one lost its log, else one after the other. */
  queryAll(hasAmnesia: boolean): void {
    this.#hasAmnesia = hasAmnesia;
    this.#finished.clear();
    this.#pending.clear();
    for (let bank = 0; bank < this.deps.manifest.size; bank++)
      if (bank !== this.deps.self) this.#toQuery.add(bank);
    this.#sendQueries();
  }

  /** Bank `bank` spoke of an epoch that this one cannot be in yet: it is asked how that came about. */
  queryPeer(bank: number): void {
    if (this.#prompted.has(bank) || this.#pending.has(bank)) return;
    this.#prompted.add(bank);
    this.#toQuery.add(bank);
    this.#sendQueries();
  }

  /** Enough banks were heard: this one has no more to ask them than any other has. */
  end(): void {
    this.#hasAmnesia = false;
    this.#toQuery.clear();
    this.#pending.clear();
    this.deps.outbox.timer(HISTORY_TIMER, null);
  }

  /** Somebody did not answer in time. */
  onTimer(): void {
    this.#prompted.clear();
    for (const bank of this.#pending.keys()) if (this.#hasAmnesia) this.#toQuery.add(bank);
    this.#pending.clear();
    this.#sendQueries();
  }

  /**
   * An answer. Nothing of it is taken when anything in it does not hold: its sender is then taken to have said nothing.
   * @throws {@link HistorySyncError}, `SealedEpochError`, `SealError` or an encoding error
   */
  onHistory(from: number, message: MessageOf<'history-response'>): SyncedEpochs {
    const { manifest, suite } = this.deps;
    this.#matchResponse(from, message);
    const codec = sealedEpochCodec(manifest.size);
    let chain = this.deps.chain();
    const epochs: SealedEpoch[] = [];
    try {
      for (const [i, bytes] of message.epochs.entries()) {
        // Another bank may have told this meanwhile; what is known already costs nothing.
        if (message.epoch + i < chain.epoch) continue;
        const sealed = decode(codec, bytes);
        if (sealed.seal.header.epoch !== message.epoch + i) refuse('out-of-order');
        chain = extendChain({ manifest, suite, chain }, sealed);
        epochs.push(sealed);
      }
    } catch (error) {
      this.#continue();
      throw error;
    }
    if (message.epochs.length === 0) this.#finished.add(from);
    else this.#toQuery.add(from);
    return { epochs, chain };
  }

  /**
   * A bank does not have the epoch that it was asked for, and so has not told what it knows. All others are asked at once.
   * @returns whether all of them have said so: there is no more to wait for
   * @throws {@link HistorySyncError}
   */
  onPruned(from: number, message: MessageOf<'pruned'>): boolean {
    const { manifest, outbox, self } = this.deps;
    this.#matchResponse(from, message);
    if (!this.#checkpointPoll) {
      this.#checkpointPoll = { since: message.epoch, offers: new Map() };
      outbox.timer(CHECKPOINT_TIMER, 4 * manifest.parameters.delta);
      for (const bank of manifest.banks.keys())
        if (bank !== self && bank !== from && !this.#pending.has(bank)) this.#toQuery.add(bank);
    }
    this.#checkpointPoll.offers.set(from, message);
    this.#continue();
    return this.#checkpointPoll.offers.size === manifest.size - 1;
  }

  /** Has `skip` go on at a checkpoint, if one is vouched for, and asks those who had pruned for what came after. */
  endCheckpointPoll(skip: (checkpoint: ChainState) => void): void {
    if (!this.#checkpointPoll) return;
    const { manifest, outbox, chain } = this.deps;
    const { since, offers } = this.#checkpointPoll;
    this.#checkpointPoll = null;
    this.#prompted.clear();
    outbox.timer(CHECKPOINT_TIMER, null);
    const checkpoint = selectCheckpoint([...offers.values()], manifest.faults, chain().epoch);
    if (checkpoint) skip(checkpoint);
    if (!this.#hasAmnesia && chain().epoch === since) return;
    for (const bank of offers.keys()) this.#toQuery.add(bank);
    this.#sendQueries();
  }

  /** Goes on after what {@link onHistory} returned was taken over, or not. */
  proceed(from: number, adopted: boolean): void {
    if (!adopted && !this.#hasAmnesia) this.#toQuery.delete(from);
    this.#continue();
  }

  /**
   * Whether a bank that asks is to be answered. It is told of every epoch once, as fast as it asks for the next page; what it
   * was told before, or is being told, it gets as often as anything else that may have been lost.
   */
  admitRequest(bank: number, from: number): boolean {
    if (!this.#serving.has(bank) && from >= (this.#servedUpTo.get(bank) ?? 0)) {
      this.#serving.add(bank);
      return true;
    }
    return this.deps.rateLimiter.take({ to: bank, resource: 'history' });
  }

  /** A bank was told of so many epochs. */
  onServed(bank: number, from: number, epochs: number): void {
    this.#serving.delete(bank);
    this.#servedUpTo.set(bank, Math.max(this.#servedUpTo.get(bank) ?? 0, from + epochs));
  }

  /** A new epoch began: bounds that hold for one epoch start anew. */
  onEpochChanged(): void {
    this.#serving.clear();
    this.#prompted.clear();
  }

  #matchResponse(from: number, message: HistoryRequestMessage): void {
    if (this.#pending.get(from) !== message.epoch || !this.#isCurrent(message.incarnation))
      refuse('not-asked');
    this.#pending.delete(from);
  }

  #isCurrent(incarnation: Uint8Array): boolean {
    const mine = this.#incarnation;
    return incarnation.every((byte, i) => byte === mine[i]);
  }

  get #incarnation(): Uint8Array {
    return this.deps.incarnation ?? new Uint8Array(INCARNATION_LENGTH);
  }

  #continue(): void {
    this.#sendQueries();
    if (this.#pending.size === 0) this.deps.outbox.timer(HISTORY_TIMER, null);
  }

  #sendQueries(): void {
    const { manifest, sender, outbox } = this.deps;
    const { epoch } = this.deps.chain();
    for (const bank of this.#toQuery) {
      if (!this.#hasAmnesia && !this.#checkpointPoll && this.#pending.size > 0) break;
      this.#toQuery.delete(bank);
      this.#pending.set(bank, epoch);
      sender.send(bank, { type: 'history-request', epoch, incarnation: this.#incarnation });
      outbox.timer(HISTORY_TIMER, 4 * manifest.parameters.delta);
    }
  }
}

/** Sealed epochs as they go into an answer, from the first that is asked for: as many as a page takes, at least one. */
export function historyPageOf(epochs: Iterable<Uint8Array>): Uint8Array[] {
  const page: Uint8Array[] = [];
  let bytes = 0;
  for (const epoch of epochs) {
    bytes += epoch.length;
    if (page.length > 0 && (bytes > PAGE_BYTES || page.length >= PAGE_EPOCHS)) break;
    page.push(epoch);
  }
  return page;
}

/** Bytes in one answer, unless a single epoch has more. */
const PAGE_BYTES = 1 << 22;

/** A sealed epoch as {@link historyPageOf} takes it and stores keep it. */
export function encodeSealedEpoch(manifest: Manifest, epoch: SealedEpoch): Uint8Array {
  return encode(sealedEpochCodec(manifest.size), { seal: epoch.seal });
}

function refuse(reason: HistorySyncError['reason']): never {
  throw new ConcordatError<HistorySyncError>(
    { code: 'HISTORY_INVALID', reason },
    `an answer about sealed epochs was refused: ${reason}`,
  );
}

import { ConcordatError } from '../../crypto/encoding/error.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import type { BankContext } from '../context.js';
import { HOLDER_TIMEOUT_DELTAS } from '../finalize/common-records-sync.js';
import type { Seal } from '../seal/seal.js';
import type { Input, Output } from '../wire/effects.js';
import type { MessageOf } from '../wire/messages.js';
import { INCARNATION_LENGTH } from '../wire/requests.js';
import { MAX_RECONFIGURATION_LEAD } from '../wire/write-ahead-log.js';
import { CHECKPOINT_TIMER, HISTORY_TIMER, HistorySync, type SyncedEpochs } from './history-sync.js';

/** Why a bank was not made. */
export type BankError = { readonly code: 'BANK_WITHOUT_INCARNATION' };

/** Runs out when an epoch that is over for others has not come to its end here. */
const BEHIND_TIMER = 'behind';
/** Timers that belong to a bank, not to one of its epochs. */
export const EPOCH_SYNC_TIMERS: ReadonlySet<string> = new Set([
  HISTORY_TIMER,
  CHECKPOINT_TIMER,
  BEHIND_TIMER,
]);

/** How often the time that a bank waits for data is given again while its host computes with them. */
const MAX_EXTENSIONS = 16;

/** What {@link EpochSync} asks of the bank, and tells it. */
export interface EpochSyncHost {
  /** The first epoch that this bank does not know to be sealed. */
  readonly nextChain: () => ChainState;
  /** The number of the epoch under way that has not ended here; null while there is none. */
  readonly runningEpoch: () => number | null;
  /** Whether the host of this bank computes the result: all data of the epoch is here. */
  readonly isComputing: () => boolean;
  /** The epoch under way was sealed by others. */
  readonly deliverSeal: (seal: Seal) => void;
  /** To go on after epochs that were sealed without this bank. */
  readonly adopt: (recalled: SyncedEpochs) => void;
}

/**
 * What a bank does about epochs that were sealed while it was away, or was not heard, or that it lost its log of.
 *
 * Of an epoch that it is in itself there is more to be had than the seal, as long as the others remember it: so it waits,
 * and asks them for draft and data. Once they have started anew, the seal is all that is left of it.
 */
export class EpochSync {
  readonly #history: HistorySync;
  /** One sealed epoch, which this bank is in or is about to begin. */
  #sealedAhead: SyncedEpochs | null = null;
  #waiting = false;
  #extensions = 0;

  /** @throws {@link BankError} */
  constructor(
    private readonly context: BankContext & { readonly incarnation: Uint8Array | undefined },
    private readonly host: EpochSyncHost,
  ) {
    this.#history = new HistorySync({ ...context, chain: host.nextChain });
    if (context.wal.hasAmnesia) expectIncarnation(context.incarnation);
  }

  /** Asks the others what was sealed. */
  requestHistory(): void {
    this.#history.queryAll(this.context.wal.hasAmnesia);
  }

  /** The log does not have all that was signed with this bank's keys. */
  enterAmnesia(): void {
    this.context.wal.write({ type: 'amnesia' });
    this.requestHistory();
  }

  /** A bank speaks of an epoch that this one cannot be in yet. */
  onPeerFarAhead(from: number): void {
    this.#history.queryPeer(from);
  }

  /** The epoch under way, or about to begin, is over for another bank. */
  onPeerAhead(): void {
    // Who lost its log asks everybody already, and counts who answers.
    if (this.#waiting || this.context.wal.hasAmnesia) return;
    this.#waiting = true;
    this.context.outbox.timer(BEHIND_TIMER, gracePeriodOf(this.context.manifest));
  }

  /** An epoch has begun, which others may be known to have sealed. */
  onEpochStarted(): void {
    const sealed = this.#sealedAheadOf(this.host.runningEpoch());
    if (!sealed) return;
    this.onPeerAhead();
    this.host.deliverSeal(sealed.epochs[0]!.seal);
  }

  /** Another epoch is under way, or about to be: bounds that hold for one epoch start anew. */
  onEpochChanged(): void {
    this.#history.onEpochChanged();
    if (this.#waiting) this.context.outbox.timer(BEHIND_TIMER, null);
    this.#waiting = false;
    this.#extensions = 0;
  }

  /** One of {@link EPOCH_SYNC_TIMERS} ran out. */
  onTimer(id: string): void {
    if (id === HISTORY_TIMER) {
      this.#history.onTimer();
      return;
    }
    if (id === CHECKPOINT_TIMER) {
      this.#skipToCheckpoint();
      return;
    }
    if (!this.#waiting) return;
    this.#waiting = false;
    if (this.host.isComputing() && this.#extensions < MAX_EXTENSIONS) {
      this.#extensions++;
      this.onPeerAhead();
      return;
    }
    const epoch = this.host.runningEpoch();
    // Where none is under way the host has nothing for the one that others sealed, or it would have begun it.
    const sealed = epoch === null ? this.#shownNext : this.#sealedAheadOf(epoch);
    if (sealed && this.#adopt(sealed)) return; // all others are asked anew
    // Perhaps a liar told of one epoch fewer, and what the others said was lost: they may be one ahead again, and who is no
    // further ahead prompts nobody.
    this.requestHistory();
  }

  /** Somebody asks for sealed epochs; the host has them. */
  onHistoryRequest(from: number, { epoch, incarnation }: MessageOf<'history-request'>): void {
    const { wal, outbox } = this.context;
    // What a bank without its log knows is not all that it knew: others may not count it as an answer.
    if (wal.abstains(this.host.nextChain().epoch) || !this.#history.admitRequest(from, epoch)) return;
    outbox.output({ type: 'history-request', request: { to: from, epoch, incarnation } });
  }

  /** Passes the host's answer on to the bank that asked. */
  respond(input: Extract<Input, { type: 'history-response' | 'pruned' }>): void {
    const { to, epoch, incarnation } = input.request;
    const { sender } = this.context;
    this.#history.onServed(
      to,
      epoch,
      input.type === 'pruned' ? input.offer.first - epoch : input.epochs.length,
    );
    if (input.type === 'pruned') sender.send(to, { type: 'pruned', epoch, incarnation, ...input.offer });
    else sender.send(to, { type: 'history-response', epoch, incarnation, epochs: input.epochs });
  }

  /** Checkpoints, in the place of what this bank asked for. @throws `HistorySyncError` */
  onPruned(from: number, message: MessageOf<'pruned'>): void {
    if (this.#history.onPruned(from, message)) this.#skipToCheckpoint();
  }

  #skipToCheckpoint(): void {
    this.#history.endCheckpointPoll((chain) => {
      this.context.outbox.output({ type: 'skipped', since: this.host.nextChain().epoch, chain });
      this.host.adopt({ epochs: [], chain });
    });
  }

  /**
   * Sealed epochs that this bank asked for.
   * @throws what `HistorySync.onHistory` does
   */
  onHistory(from: number, message: MessageOf<'history-response'>): void {
    const { wal } = this.context;
    const synced = this.#history.onHistory(from, message);
    const { length } = synced.epochs;
    // Where the epoch after is proven as well, nobody needs this bank in this one.
    const adopted = length > 1 || (length === 1 && wal.hasAmnesia);
    if (adopted && this.#adopt(synced)) return; // all others are asked anew
    if (!adopted && length === 1) {
      const known = this.#sealedAheadOf(synced.epochs[0]!.seal.header.epoch) !== null;
      this.#sealedAhead = synced;
      if (!known) this.#waiting = false; // what was waited for before was a word that proves nothing
      this.onEpochStarted();
      this.onPeerAhead();
    }
    this.#history.proceed(from, adopted);
    if (wal.hasAmnesia && this.#history.complete) this.#recover();
  }

  /**
   * Goes on after these epochs. A seal among them may have this bank's signature where its log has none of that epoch: then
   * the log is not the one that it signed with, but a new or an older one, and this bank must not sign by it.
   * @returns whether that is so
   */
  #adopt(synced: SyncedEpochs): boolean {
    const { wal, outbox, incarnation } = this.context;
    // Looked at first: what was signed in epochs that are over is forgotten.
    const foreign = incarnation && synced.epochs.find(({ seal }) => this.#hasUnloggedSignature(seal));
    this.host.adopt(synced);
    if (!foreign || wal.hasAmnesia) return false;
    outbox.output({ type: 'amnesia', epoch: foreign.seal.header.epoch });
    this.enterAmnesia();
    return true;
  }

  #hasUnloggedSignature({ header: { epoch }, commit, executors }: Seal): boolean {
    const { wal, self } = this.context;
    return (commit.signers.includes(self) || executors.includes(self)) && wal.isUnsigned(epoch);
  }

  /**
   * Enough banks were heard. This bank signed in an epoch p only once it had the seal of p − 1, which q banks had decided;
   * one of them that is honest was heard, and had by then sealed p − 2. So p is at most the epoch after the next one, and
   * a succession that it signed then is of no later epoch than {@link MAX_RECONFIGURATION_LEAD} after p.
   */
  #recover(): void {
    const { wal, outbox } = this.context;
    const { epoch } = this.host.nextChain();
    const through = epoch + 1 + MAX_RECONFIGURATION_LEAD;
    this.#history.end();
    wal.write({ type: 'abstained', through });
    outbox.output({ type: 'recovered', epoch, through });
  }

  /** The epoch that is about to begin, when it was shown to be sealed; null when it was not, or another is under way. */
  get #shownNext(): SyncedEpochs | null {
    return this.host.runningEpoch() === null ? this.#sealedAheadOf(this.host.nextChain().epoch) : null;
  }

  #sealedAheadOf(epoch: number | null): SyncedEpochs | null {
    return this.#sealedAhead?.epochs[0]?.seal.header.epoch === epoch ? this.#sealedAhead : null;
  }
}

/**
 * Milliseconds that a bank waits for an epoch that others have sealed: Δ in which the draft may come by itself, 10Δ in which
 * its signers are asked for it, {@link HOLDER_TIMEOUT_DELTAS} Δ for each of f + 1 inputs that is compared with, 3Δ for each of f + 1
 * holders of settled records, and some more.
 */
export function gracePeriodOf({ faults, parameters }: Manifest): number {
  return (1 + 10 + (HOLDER_TIMEOUT_DELTAS + 3) * (faults + 1) + 16) * parameters.delta;
}

function expectIncarnation(incarnation: Uint8Array | undefined): void {
  if (incarnation?.length === INCARNATION_LENGTH) return;
  throw new ConcordatError<BankError>(
    { code: 'BANK_WITHOUT_INCARNATION' },
    'a bank that lost its log needs an incarnation of 16 bytes, to know answers to itself from older ones',
  );
}

/** What a host is told of an epoch that was sealed without its bank. */
export function missedEpochOutput(seal: Seal): Output {
  const { epoch, inputs } = seal.header;
  return { type: 'sealed', epoch, seal, outcome: null, table: null, inputs };
}

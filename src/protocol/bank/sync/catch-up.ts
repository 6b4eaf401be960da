/**
 * Catching up: how a bank gets the epochs, tables, results and seals that it has missed, and how it serves
 * them to its peers. It is our own construction; docs/reference/protocol.md, "Catching up", specifies it.
 *
 * `EpochSync` moves the bank along the chain. `BaseFetcher`, `ResultFetcher` and `SealFetcher` fetch what the
 * bank lacks, and `BaseServer` and `ResultServer` answer those of other banks. `CatchUp` owns all six.
 */

import type { BaseStore, BaseSummary } from '../../../data/base/base.js';
import { refusalOf } from '../../../errors/error.js';
import type { Input } from '../../effects/effects.js';
import type { BankContext } from '../../steps/shared/context.js';
import type { EpochMessage, Message } from '../../wire/messages.js';
import type { RefusalCode } from '../../wire/refusal-code.js';
import type { ResponseMeter } from '../../wire/response-meter.js';
import { BASE_FETCH_TIMER, BaseFetcher, type BaseFetcherContext } from './base-fetcher.js';
import { BASE_RENEW_TIMER, BASE_SERVE_TIMER, BaseServer } from './base-server.js';
import { EPOCH_SYNC_TIMERS, EpochSync, type EpochSyncHost } from './epoch-sync.js';
import { PEER_TIME_TIMER } from './peer-times.js';
import { RESULT_FETCH_TIMER, ResultFetcher } from './result-fetcher.js';
import { ResultServer } from './result-server.js';
import { SEAL_FETCH_TIMER, SealFetcher } from './seal-fetcher.js';

/** The timers of catching up. They belong to the bank, not to one of its epochs. */
export const CATCH_UP_TIMERS: ReadonlySet<string> = new Set([
  ...EPOCH_SYNC_TIMERS,
  BASE_FETCH_TIMER,
  PEER_TIME_TIMER,
  BASE_SERVE_TIMER,
  BASE_RENEW_TIMER,
  RESULT_FETCH_TIMER,
  SEAL_FETCH_TIMER,
]);

type CatchUpInput = Extract<
  Input,
  {
    type:
      | 'catch-up'
      | 'history-response'
      | 'pruned'
      | 'overtaken'
      | 'due'
      | 'stalled'
      | 'awaited'
      | 'peer-linked'
      | 'prune-bases'
      | 'fetch-result'
      | 'result-response'
      | 'fetch-seals'
      | 'seal-response';
  }
>;

type CatchUpMessage = Exclude<Message, EpochMessage | { type: 'evidence' }>;

/** The dependencies of {@link CatchUp}. */
interface CatchUpContext extends BankContext, BaseFetcherContext {
  readonly bases: BaseStore;
  readonly meter: ResponseMeter;
  /** The nonce of this start of the bank, if the host has given one. */
  readonly incarnation: Uint8Array | undefined;
  /** The answers about untouched epochs, if the host keeps them over a restart. */
  readonly untouchedByPeer: Map<number, number> | undefined;
  /** Whether the host serves its results and fetches missing ones. */
  readonly fetchesResults: boolean;
}

/** The interface through which {@link CatchUp} reads and changes the state of its bank. */
interface CatchUpHost extends EpochSyncHost {
  /** Returns the base that the running epoch needs in order to end, if it waits for one. */
  readonly awaitedBase: () => BaseSummary | null;
  /** Tells the running epoch that a fetched base is stored. */
  readonly onBaseFetched: () => void;
}

/** Handles a bank's inputs, timers and messages for catching up, and decides which base it fetches. */
export class CatchUp {
  readonly #epochSync: EpochSync;
  readonly #baseFetcher: BaseFetcher;
  readonly #baseServer: BaseServer;
  readonly #resultFetcher: ResultFetcher;
  readonly #resultServer: ResultServer;
  readonly #sealFetcher: SealFetcher;
  /** The start barrier's last report that f + 1 banks have reached an epoch. */
  #overtaken: Extract<Input, { type: 'overtaken' }> = { type: 'overtaken', epoch: 0 };
  /** Whether the base that is being fetched belongs to an earlier result, so that no epoch needs it. */
  #isFetchingOldBase = false;

  /** @throws `BankError` */
  constructor(
    private readonly context: CatchUpContext,
    private readonly host: CatchUpHost,
  ) {
    const { bases, meter } = context;
    this.#epochSync = new EpochSync(context, host);
    this.#baseFetcher = new BaseFetcher(context, bases, host.onBaseFetched);
    this.#baseServer = new BaseServer(context, bases, meter);
    this.#resultFetcher = new ResultFetcher(context, bases, () => this.#firstUnsealed);
    this.#resultServer = new ResultServer(context, bases, this.#baseServer);
    this.#sealFetcher = new SealFetcher(context);
  }

  /** Whether the bank has begun its first unsealed epoch, or its host has waited in vain to begin it. */
  get isEpochDue(): boolean {
    return this.#baseServer.isEpochDue;
  }

  /** The error for which the base of the current epoch waits until the disk has room, or null. */
  get diskFailure(): unknown {
    return this.#isFetchingOldBase ? null : this.#baseFetcher.diskFailure;
  }

  get #firstUnsealed(): number {
    return this.host.nextChain().epoch;
  }

  /** Returns whether f + 1 banks, and so an honest one, are known to be past this epoch. */
  isOvertaken(epoch: number): boolean {
    return this.#overtaken.epoch > epoch;
  }

  /** Handles an input of the host. */
  onInput(input: CatchUpInput): void {
    switch (input.type) {
      case 'catch-up':
        this.#epochSync.requestHistory();
        break;
      case 'history-response':
      case 'pruned': {
        const from = input.request.to;
        const refusal = refusalOf(() => this.#epochSync.respond(input));
        if (refusal) this.context.outbox.output({ type: 'refused', from, code: refusal.code });
        break;
      }
      case 'overtaken':
        this.#overtaken = input;
        break;
      case 'due':
        this.#epochSync.onEpochDue(input.epoch);
        break;
      case 'stalled':
        if (input.epoch === this.#firstUnsealed) this.#baseServer.onEpoch(input.epoch, true);
        break;
      case 'awaited':
        if (input.epoch === this.#firstUnsealed) this.#onAwaited(input.bank);
        break;
      case 'peer-linked':
        this.#baseFetcher.onPeerLinked(input.peer);
        break;
      case 'prune-bases':
        this.pruneBases(input.before);
        break;
      case 'fetch-result':
        this.#resultFetcher.begin(input.wanted, input.peers);
        break;
      case 'result-response':
        this.#resultServer.respond(input.request, input.kept);
        break;
      case 'fetch-seals':
        this.#sealFetcher.begin(input.wanted, input.peer);
        break;
      case 'seal-response':
        this.#resultServer.respondWithSeals(input.request, input.seals);
        break;
    }
  }

  /** Handles one of the {@link CATCH_UP_TIMERS}. */
  onTimer(id: string): void {
    switch (id) {
      case BASE_FETCH_TIMER:
        this.#baseFetcher.onTimer();
        break;
      case PEER_TIME_TIMER:
        this.#baseFetcher.times.onTimer();
        break;
      case BASE_SERVE_TIMER:
        this.#baseServer.onTimer();
        break;
      case BASE_RENEW_TIMER:
        this.#baseServer.onRenewalTimer();
        break;
      case RESULT_FETCH_TIMER:
        this.#resultFetcher.onTimer();
        break;
      case SEAL_FETCH_TIMER:
        this.#sealFetcher.onTimer();
        break;
      default:
        this.#epochSync.onTimer(id);
    }
  }

  /** Handles a peer's message, and returns the reason if it is refused. */
  onMessage(from: number, message: CatchUpMessage): RefusalCode | null {
    switch (message.type) {
      case 'history-request':
        this.#epochSync.onHistoryRequest(from, message);
        return null;
      case 'history-response':
        return this.#epochSync.onHistory(from, message);
      case 'pruned':
        return this.#epochSync.onPruned(from, message);
      case 'base-request':
        return this.#baseServer.onRequest(from, message);
      case 'base-part':
        return this.#baseFetcher.onPart(from, message);
      case 'result-request':
      case 'seal-request':
        if (this.context.fetchesResults) this.#resultServer.onRequest(from, message);
        return null;
      case 'result-part':
        return this.#resultFetcher.onPart(from, message);
      case 'seal-page':
        return this.#sealFetcher.onPage(from, message);
    }
  }

  /** Reacts to a peer's message of an epoch that lies this many epochs after the bank's current one. */
  onPeerAhead(from: number, epochs: number): void {
    // If the sender is one epoch ahead, the seal of this epoch should arrive soon. If it is further ahead,
    // the other banks no longer keep this epoch's data.
    if (epochs > 1) this.#epochSync.onPeerFarAhead(from);
    else this.#epochSync.onPeerAhead();
  }

  /** Passes the seal to an epoch that has just started, if it is already known. */
  onEpochStarted(): void {
    this.#epochSync.onEpochStarted();
  }

  /** Resets the limits that apply to each epoch. */
  onEpochChanged(): void {
    this.#epochSync.onEpochChanged();
  }

  /** Records that the write-ahead log is incomplete, and starts the recovery. */
  enterAmnesia(): void {
    this.#epochSync.enterAmnesia();
  }

  /**
   * Adopts the seal of an epoch that f + 1 banks have left and this bank has not begun, so that it fetches
   * the result. Until they have left, its vote on the reconcile function's output may still be needed.
   */
  skipIfTooLate(): void {
    const epoch = this.#firstUnsealed;
    const isTooLate = this.isOvertaken(epoch) && this.#overtaken.begunEpoch !== epoch;
    if (this.context.fetchesResults && isTooLate) this.#epochSync.skipIfSealed();
  }

  /** Adapts what is fetched and served to the state in which a step has left the bank. */
  onStepEnded(): void {
    this.#fetchBases();
    this.#resultServer.onEpoch(this.#firstUnsealed);
    this.#baseServer.onEpoch(this.#firstUnsealed, this.host.runningEpoch() !== null);
  }

  /** Deletes the bases that were stored before the one with this root, unless a transfer may read them. */
  pruneBases(before: Uint8Array): void {
    if (this.#baseServer.permitsPruning() && !this.#baseFetcher.isFetching) {
      this.context.bases.pruneBefore(before);
    }
  }

  /** Helps a bank that the first unsealed epoch waits for to its base, be it a peer or this bank. */
  #onAwaited(bank: number): void {
    const { base } = this.host.nextChain();
    if (bank === this.context.self) this.#baseFetcher.resume();
    else if (base) this.#baseServer.onAwaited(bank, base.root);
  }

  /** Fetches the base that the current epoch needs or, if it needs none, that of an earlier result. */
  #fetchBases(): void {
    const current = this.host.awaitedBase() ?? this.host.nextChain().base;
    const needed = current && !this.context.bases.get(current.root) ? current : null;
    // An old base does not wait for room, because its transfer keeps the node from pruning, which makes room.
    const hasFailed = this.#baseFetcher.isUnavailable || this.#baseFetcher.diskFailure !== null;
    this.#resultFetcher.onBase(this.#isFetchingOldBase && hasFailed);

    const old = needed ? null : this.#resultFetcher.awaitedBase;
    // A transfer would otherwise go on to its end, although another kind of base is wanted.
    if (this.#isFetchingOldBase !== (old !== null)) this.#baseFetcher.want(null);
    this.#isFetchingOldBase = old !== null;
    this.#baseFetcher.want(needed ?? old?.base ?? null, old?.earlier);
  }
}

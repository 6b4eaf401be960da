import { isConcordatError } from '../../crypto/encoding/error.js';
import { Allowances, MAX_FORGERIES } from '../engine/allowances.js';
import type { EngineStatus } from '../engine/engine.js';
import { type AdmissionOptions, isSameBatch, refusalOf } from '../operations/admission.js';
import { encodeEntry } from '../operations/entry.js';
import { BATCH_SIZE, type BatchIdentity, batchId, type SignedBatch } from '../operations/operation.js';
import { encodeOutcomes } from '../operations/outcome.js';
import type { BatchResult, TaskAnswer } from '../operations/task.js';
import { BatchPool, type PendingBatch } from './batch-pool.js';
import { BatchWindows } from './batch-windows.js';
import type { LeaderMonitor } from './leader-monitor.js';
import { decodeRequest, encodeReply, type LogEffects, type ReplyAnswer } from './messages.js';

/** The ticks after which a batch is forwarded to the leader again. The wait then grows with the batch's age. */
const RESEND_TICKS = 2;
/** The longest wait between two forwards. It is below the engine's timeout, so a batch is resent before that ends. */
const MAX_RESEND_TICKS = 8;

/**
 * Tracks each batch from arrival to execution. It validates the batch, checks that its number is unused and
 * within its bank's window, pools it, forwards it to the leader until it is executed, and replies to the
 * clients that wait for it.
 */
export class RequestAdmission {
  readonly #pool = new BatchPool();
  readonly #windows = new BatchWindows();
  readonly #clients = new WaitingClients();
  readonly #allowances = new Allowances({ forgeries: MAX_FORGERIES });

  constructor(
    private readonly options: AdmissionOptions,
    private readonly effects: LogEffects,
    private readonly status: () => EngineStatus,
    private readonly monitor: LeaderMonitor,
  ) {}

  /** The number of batches that wait for execution. */
  get waiting(): number {
    return this.#pool.size;
  }

  /** The number of operations that are ready to be proposed. */
  get ready(): number {
    return this.#pool.ready;
  }

  /** The batch that has been pending longest. */
  get oldest(): PendingBatch | undefined {
    return this.#pool.oldest;
  }

  /** Returns the pending batch with this id. */
  get(id: string): SignedBatch | undefined {
    return this.#pool.get(id)?.signed;
  }

  /** Handles an untrusted client request. */
  onRequest(client: string, bytes: Uint8Array): void {
    try {
      const request = decodeRequest(bytes);
      if (request.type === 'submit') {
        this.#submit(request.batch, client);
        return;
      }
      this.#clients.add(batchId(request), client);
      this.#lookUp(request);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.effects.refused(client, error.code);
    }
  }

  /**
   * Handles batches that a peer forwarded because it believes that this replica leads. If it does not, they
   * are ignored: the sender forwards them again.
   */
  onForwarded(from: number, batches: readonly SignedBatch[]): void {
    if (this.status().role !== 'leader') return;
    for (const signed of batches) this.onRelayed(from, signed);
  }

  /**
   * Handles a batch that a peer relays to all replicas. Only a new, validly signed batch has any effect, so a
   * peer can draw neither a message nor a verification by naming one that is pending or executed.
   */
  onRelayed(from: number, signed: SignedBatch): void {
    if (this.#pool.get(batchId(signed.batch))) return;
    const place = this.#windows.placeOf(signed.batch);
    if (place === 'used' || place === 'ahead') return;
    const isIgnored = this.#allowances.isExhausted(from, 'forgeries');
    const refusal = isIgnored ? 'too-many-forgeries' : refusalOf(signed, this.options);
    if (refusal === 'not-signed') this.#allowances.spend(from, 'forgeries');
    if (refusal) this.effects.refused(from, refusal);
    else this.#admit(signed);
  }

  #submit(signed: SignedBatch, client: string): void {
    const id = batchId(signed.batch);
    const pending = this.#pool.get(id);
    const refusal = isSameBatch(pending?.signed, signed) ? null : refusalOf(signed, this.options);
    if (refusal) {
      this.effects.refused(client, refusal);
      this.#reply([client], signed.batch, { type: 'refused', code: refusal });
      return;
    }
    this.#clients.add(id, client);
    if (!pending && !this.#admit(signed)) this.#refuseAsBusy(signed.batch);
  }

  /** Pools a valid batch. Returns false if its bank's quota is full. */
  #admit(signed: SignedBatch): boolean {
    const pending = this.#pool.add(signed, this.monitor.now);
    if (!pending) return false;
    if (this.#windows.placeOf(signed.batch) === 'new') this.#makeReady(pending);
    else this.#lookUp(signed.batch);
    return true;
  }

  #makeReady(pending: PendingBatch): void {
    this.#pool.makeReady(pending);
    this.#forward([pending]);
  }

  #refuseAsBusy(batch: BatchIdentity): void {
    this.#reply(this.#clients.take(batchId(batch)), batch, { type: 'refused', code: 'busy' });
  }

  /** Asks the store whether a batch was already executed. */
  #lookUp({ bank, number }: BatchIdentity): void {
    this.effects.task({ type: 'find', bank, number });
  }

  /** Handles the store's answer to whether a batch was already executed. */
  onLookup({ bank, number, result, last }: Extract<TaskAnswer, { readonly type: 'found' }>): void {
    if (bank < this.options.replicas) this.#windows.locate(bank, last);
    if (result) {
      this.#settle(result);
      return;
    }
    const pending = this.#pool.get(batchId({ bank, number }));
    if (pending?.state !== 'asked') return;
    if (this.#windows.placeOf({ bank, number }) !== 'ahead') {
      this.#makeReady(pending);
      return;
    }
    this.#pool.delete(pending.id);
    this.#refuseAsBusy({ bank, number });
  }

  /** Replies to the clients of the batches in an executed entry, and drops the batches that have expired. */
  onExecuted(results: readonly BatchResult[]): void {
    for (const result of results) {
      const { bank, status } = result;
      if (status === 'executed') this.monitor.onServed(bank);
      for (const number of this.#windows.advance(result)) {
        const state = this.#pool.get(batchId({ bank, number }))?.state;
        // The store will answer for a batch that is being looked up.
        if (state && state !== 'asked')
          this.#settle({ bank, number, digest: null, status: 'expired', outcomes: null });
      }
      this.#settle(result);
    }
  }

  /**
   * Forwards waiting batches again, since the leader may have lost them or refused them while its window
   * lagged, and then assesses the leader.
   * @param isCurrent whether this replica is up to date, so that a wait is not its own fault
   */
  tick(isCurrent: boolean): void {
    const { monitor } = this;
    const { leader } = this.status();
    const now = ++monitor.now;
    this.#allowances.renew();
    const waiting = leader === null ? [] : this.#admitted;
    // A bank that gets its share has a queue at the leader, and resending that would only add to the load.
    this.#forward(
      waiting.filter(({ resendAt, signed }) => resendAt <= now && !monitor.hasShare(signed.batch.bank)),
    );
    if (monitor.tick(isCurrent ? waiting : []) && leader !== null) this.effects.suspected(leader, 'slow');
  }

  /** The pending batches that are known to be unexecuted. */
  get #admitted(): PendingBatch[] {
    return [...this.#pool.values()].filter(({ state }) => state !== 'asked');
  }

  /**
   * Proposes or forwards all pending batches again, because uncommitted proposals may be lost with a new
   * leader or view.
   */
  onLeaderChanged(): void {
    this.#pool.makeAllReady();
    this.monitor.onLeaderChanged();
    for (const pending of this.#pool.values()) pending.since = this.monitor.now;
    this.#forward(this.#admitted);
  }

  /**
   * Looks up all pending batches again after a state transfer, since the new state may include any of them.
   */
  onRestored(): void {
    this.#windows.clear();
    for (const { signed } of this.#pool.values()) this.#lookUp(signed.batch);
  }

  /** Takes ready batches from the pool and encodes them as the next entry. At least one must be ready. */
  takeEntry(): Uint8Array {
    return encodeEntry(this.#pool.take());
  }

  #settle(result: BatchResult): void {
    const id = batchId(result);
    this.#pool.delete(id);
    this.#windows.markUsed(result);
    const clients = this.#clients.take(id);
    if (clients.length === 0) return;
    const answer: ReplyAnswer = result.outcomes
      ? { type: 'executed', digest: result.digest!, outcomes: encodeOutcomes(result.outcomes) }
      : { type: 'expired' };
    this.#reply(clients, result, answer);
  }

  /** Forwards batches to the leader, if that is another replica, and tells their clients who leads. */
  #forward(all: readonly PendingBatch[]): void {
    const { leader, role } = this.status();
    if (role === 'leader' || leader === null) return;
    const { now } = this.monitor;
    for (const pending of all)
      pending.resendAt = now + Math.min(Math.max(RESEND_TICKS, now - pending.since), MAX_RESEND_TICKS);
    for (const part of splitIntoMessages(all)) this.effects.send(leader, { type: 'forward', batches: part });
    for (const { id, signed } of all) this.#reply(this.#clients.of(id), signed.batch, { type: 'forwarded' });
  }

  #reply(clients: readonly string[], { bank, number }: BatchIdentity, answer: ReplyAnswer): void {
    if (clients.length === 0) return;
    const bytes = encodeReply({ bank, number, leader: this.status().leader, answer });
    for (const client of clients) this.effects.reply(client, bytes);
  }
}

/** The approximate size limit of one `forward` message in bytes. */
const FORWARD_BYTES = 1 << 20;

function splitIntoMessages(all: readonly PendingBatch[]): SignedBatch[][] {
  const parts: SignedBatch[][] = [];
  let bytes = FORWARD_BYTES;
  for (const { signed } of all) {
    if (bytes >= FORWARD_BYTES || parts.at(-1)!.length === BATCH_SIZE) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push(signed);
    bytes += signed.body.length;
  }
  return parts;
}

/**
 * The most batches for which waiting clients are remembered. The oldest is evicted, and its clients retry.
 */
const MAX_WATCHED = 1 << 14;
/** The most clients that may wait for one batch. */
const MAX_CLIENTS = 16;

/** The clients that wait for the result of each batch, by batch id. */
class WaitingClients {
  readonly #clients = new Map<string, Set<string>>();

  add(id: string, client: string): void {
    const clients = this.#clients.get(id) ?? new Set();
    if (clients.size < MAX_CLIENTS) clients.add(client);
    this.#clients.set(id, clients);
    if (this.#clients.size > MAX_WATCHED) this.#clients.delete(this.#clients.keys().next().value!);
  }

  of(id: string): readonly string[] {
    return [...(this.#clients.get(id) ?? [])];
  }

  /** Returns the clients that wait for a batch, and forgets them. */
  take(id: string): readonly string[] {
    const clients = this.of(id);
    this.#clients.delete(id);
    return clients;
  }
}

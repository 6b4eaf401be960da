import { Allowances, MAX_FORGERIES } from '../engine/allowances.js';
import { type EngineStatus, peersOf } from '../engine/engine.js';
import { type AdmissionOptions, isSameBatch, refusalOf } from '../operations/admission.js';
import { type BatchIdentity, batchId, type SignedBatch } from '../operations/operation.js';
import type { BatchResult, TaskAnswer } from '../operations/task.js';
import type { BatchPool, PendingBatch } from './batch-pool.js';
import { BatchWindows } from './batch-windows.js';
import type { LeaderMonitor } from './leader-monitor.js';
import type { LogEffects } from './messages.js';

/**
 * The ticks after which a batch is forwarded to the leader again. The wait then grows with the batch's age.
 */
const RESEND_TICKS = 2;
/**
 * The longest wait between two forwards. It is below the engine's timeout, so a batch is resent before that
 * ends.
 */
const MAX_RESEND_TICKS = 8;

/**
 * Tracks each batch from arrival to execution. It validates the batch, checks that its number is unused and
 * within its bank's window, pools it, and forwards it to the leader until it is executed.
 */
export class RequestAdmission {
  readonly #windows = new BatchWindows();
  readonly #allowances = new Allowances({ forgeries: MAX_FORGERIES });

  constructor(
    private readonly options: AdmissionOptions & { readonly index: number },
    private readonly pool: BatchPool,
    private readonly effects: LogEffects,
    private readonly status: () => EngineStatus,
    private readonly monitor: LeaderMonitor,
  ) {}

  /** Handles a batch of this replica's own bank. The client repeats one for which there is no room yet. */
  onSubmitted(signed: SignedBatch): void {
    const pending = this.pool.get(batchId(signed.batch));
    const refusal = isSameBatch(pending?.signed, signed) ? null : refusalOf(signed, this.options);
    if (refusal) this.effects.refused(null, refusal);
    else if (!pending) this.#admit(signed);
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
    if (this.pool.get(batchId(signed.batch))) return;
    const place = this.#windows.placeOf(signed.batch);
    if (place === 'used' || place === 'ahead') return;
    const isIgnored = this.#allowances.isExhausted(from, 'forgeries');
    const refusal = isIgnored ? 'too-many-forgeries' : refusalOf(signed, this.options);
    if (refusal === 'not-signed') this.#allowances.spend(from, 'forgeries');
    if (refusal) this.effects.refused(from, refusal);
    else this.#admit(signed);
  }

  /** Pools a valid batch, unless its bank's quota is full. */
  #admit(signed: SignedBatch): void {
    const pending = this.pool.add(signed, this.monitor.now);
    if (!pending) return;
    if (this.#windows.placeOf(signed.batch) === 'new') this.#makeReady(pending);
    else this.#lookUp(signed.batch);
  }

  #makeReady(pending: PendingBatch): void {
    this.pool.makeReady(pending);
    this.#forward([pending]);
    // The others can hold the leader only to batches that they know, and a client relays late.
    const { index } = this.options;
    if (pending.signed.batch.bank !== index || !this.monitor.owes(index)) return;
    const { leader } = this.status();
    for (const to of peersOf(this.options)) {
      if (to !== leader) this.effects.send(to, { type: 'relay', batch: pending.signed });
    }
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
    const pending = this.pool.get(batchId({ bank, number }));
    if (pending?.state !== 'asked') return;
    if (this.#windows.placeOf({ bank, number }) !== 'ahead') this.#makeReady(pending);
    else this.pool.delete(pending.id);
  }

  /** Drops the batches of an executed entry, and those that it has made expire. */
  onExecuted(results: readonly BatchResult[]): void {
    for (const result of results) {
      const { bank, status } = result;
      if (status === 'executed') this.monitor.onServed(bank);
      for (const number of this.#windows.advance(result)) {
        const state = this.pool.get(batchId({ bank, number }))?.state;
        // The store will answer for a batch that is being looked up.
        if (state && state !== 'asked') this.#settle({ bank, number });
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
    return [...this.pool.values()].filter(({ state }) => state !== 'asked');
  }

  /**
   * Proposes or forwards all pending batches again, because uncommitted proposals may be lost with a new
   * leader or view.
   */
  onLeaderChanged(): void {
    this.pool.makeAllReady();
    this.monitor.onLeaderChanged();
    for (const pending of this.pool.values()) pending.since = this.monitor.now;
    this.#forward(this.#admitted);
  }

  /**
   * Looks up all pending batches again after a state transfer, since the new state may include any of them.
   */
  onRestored(): void {
    this.#windows.clear();
    for (const { signed } of this.pool.values()) this.#lookUp(signed.batch);
  }

  #settle(batch: BatchIdentity): void {
    this.pool.delete(batchId(batch));
    this.#windows.markUsed(batch);
  }

  /** Forwards batches to the leader, if that is another replica. */
  #forward(all: readonly PendingBatch[]): void {
    const { leader, role } = this.status();
    if (role === 'leader' || leader === null) return;
    const { now } = this.monitor;
    for (const pending of all) {
      pending.resendAt = now + Math.min(Math.max(RESEND_TICKS, now - pending.since), MAX_RESEND_TICKS);
      // Each batch has its own message, so that the links recognise a copy of it.
      this.effects.send(leader, { type: 'forward', batches: [pending.signed] });
    }
  }
}

import { isConcordatError } from '../../crypto/encoding/error.js';
import type { EngineStatus } from '../engine/engine.js';
import { type AdmissionOptions, refusalOf } from '../operations/admission.js';
import { encodeEntry } from '../operations/entry.js';
import {
  BATCH_SIZE,
  BATCH_WINDOW,
  type BatchIdentity,
  batchId,
  type SignedBatch,
} from '../operations/operation.js';
import { encodeOutcomes } from '../operations/outcome.js';
import type { BatchResult, TaskAnswer } from '../operations/task.js';
import { BatchPool, type PendingBatch } from './batch-pool.js';
import { decodeRequest, encodeReply, type LogEffects, type ReplyAnswer } from './messages.js';

/** A batch is forwarded to the leader again once this many later batches of its bank have been executed. */
const RESEND_AFTER = 4;
/**
 * The leader is suspected of dropping a batch once this many later batches of its bank have been executed.
 */
const SUSPECT_AFTER = 12;

/**
 * Tracks each batch from arrival to execution. It validates the batch, asks the store whether it was already
 * executed, pools it, forwards it to the leader, and replies to the clients that wait for it.
 */
export class RequestAdmission {
  readonly #pool = new BatchPool();
  readonly #clients = new WaitingClients();

  constructor(
    private readonly options: AdmissionOptions,
    private readonly effects: LogEffects,
    private readonly status: () => EngineStatus,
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
   * are ignored: the sender forwards them again when it learns of the real leader.
   */
  onForwarded(from: number, batches: readonly SignedBatch[]): void {
    if (this.status().role !== 'leader') return;
    for (const signed of batches) {
      if (this.#pool.get(batchId(signed.batch))) continue;
      const refusal = refusalOf(signed, this.options);
      if (refusal) this.effects.refused(from, refusal);
      else this.#admit(signed);
    }
  }

  /**
   * Handles a batch that a peer relays to all replicas. It is treated like a client's submission, but nobody
   * gets a reply.
   */
  onRelayed(from: number, signed: SignedBatch): void {
    const pending = this.#pool.get(batchId(signed.batch));
    const refusal = pending ? null : refusalOf(signed, this.options);
    if (refusal) this.effects.refused(from, refusal);
    else if (pending) this.#forward([pending]);
    else this.#admit(signed);
  }

  #submit(signed: SignedBatch, client: string): void {
    const id = batchId(signed.batch);
    const pending = this.#pool.get(id);
    const refusal = pending ? null : refusalOf(signed, this.options);
    if (refusal) {
      this.effects.refused(client, refusal);
      this.#reply([client], signed.batch, { type: 'refused', code: refusal });
      return;
    }
    this.#clients.add(id, client);
    // The client is retrying, so the earlier forward to the leader may have been lost.
    if (pending) this.#forward([pending]);
    else if (!this.#admit(signed))
      this.#reply(this.#clients.take(id), signed.batch, { type: 'refused', code: 'busy' });
  }

  #admit(signed: SignedBatch): boolean {
    if (!this.#pool.add(signed)) return false;
    this.#lookUp(signed.batch);
    return true;
  }

  /** Asks the store whether a batch was already executed. */
  #lookUp({ bank, number }: BatchIdentity): void {
    this.effects.task({ type: 'find', bank, number });
  }

  /** Handles the store's answer to whether a batch was already executed. */
  onLookup({ bank, number, result, last }: Extract<TaskAnswer, { readonly type: 'found' }>): void {
    if (result) {
      this.#settle(result);
      return;
    }
    const pending = this.#pool.get(batchId({ bank, number }));
    if (pending?.state !== 'asked') return;
    // The batch pool's `MAX_WAITING` describes the attack that this check stops.
    if (number > last + BATCH_WINDOW) {
      this.#pool.delete(pending.id);
      this.#reply(this.#clients.take(pending.id), pending.signed.batch, { type: 'refused', code: 'busy' });
      return;
    }
    this.#pool.makeReady(pending);
    this.#forward([pending]);
  }

  /** Replies to the clients of the batches in an executed entry. */
  onExecuted(results: readonly BatchResult[]): void {
    for (const result of results) {
      const { oldest } = this.#pool;
      const overtaken =
        oldest?.signed.batch.bank === result.bank && this.#pool.get(batchId(result)) !== undefined;
      this.#settle(result);
      // An honest leader orders a bank's batches by arrival, so an older one that is still pending was
      // skipped.
      if (overtaken && oldest.state !== 'gone') this.#onOvertaken(oldest);
    }
  }

  #onOvertaken(pending: PendingBatch): void {
    const { leader, role } = this.status();
    pending.overtaken++;
    if (pending.overtaken === RESEND_AFTER) this.#forward([pending]);
    if (pending.overtaken === SUSPECT_AFTER && leader !== null && role !== 'leader')
      this.effects.suspected(leader, 'dropping');
  }

  /**
   * Proposes or forwards all pending batches again, because uncommitted proposals may be lost with a new
   * leader or view.
   */
  onLeaderChanged(): void {
    this.#pool.makeAllReady();
    for (const pending of this.#pool.values()) pending.overtaken = 0;
    this.#forward([...this.#pool.values()].filter(({ state }) => state === 'ready'));
  }

  /**
   * Looks up all pending batches again after a state transfer, since the new state may include any of them.
   */
  onRestored(): void {
    for (const { signed } of this.#pool.values()) this.#lookUp(signed.batch);
  }

  /** Takes ready batches from the pool and encodes them as the next entry. At least one must be ready. */
  takeEntry(): Uint8Array {
    return encodeEntry(this.#pool.take());
  }

  #settle(result: BatchResult): void {
    const id = batchId(result);
    this.#pool.delete(id);
    const answer: ReplyAnswer = result.outcomes
      ? { type: 'executed', digest: result.digest!, outcomes: encodeOutcomes(result.outcomes) }
      : { type: 'expired' };
    this.#reply(this.#clients.take(id), result, answer);
  }

  /** Forwards batches to the leader, if that is another replica, and tells their clients who leads. */
  #forward(all: readonly PendingBatch[]): void {
    const { leader, role } = this.status();
    if (role === 'leader' || leader === null) return;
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

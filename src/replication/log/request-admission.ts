import { isConcordatError } from '../../crypto/encoding/error.js';
import type { EngineStatus } from '../engine/engine.js';
import { type AdmissionOptions, refusalOf } from '../operations/admission.js';
import { encodeEntry } from '../operations/entry.js';
import { BATCH_SIZE, BATCH_WINDOW, batchId, type SignedBatch } from '../operations/operation.js';
import { encodeOutcomes } from '../operations/outcome.js';
import type { BatchResult, ExecutorTask, TaskAnswer } from '../operations/task.js';
import { BatchPool, type PendingBatch } from './batch-pool.js';
import { decodeRequest, encodeReply, type LogMessage, type ReplyAnswer } from './messages.js';
import { WaitingClients } from './watchers.js';

/** What the intake may cause, in the step that it is told of something. */
export interface AdmissionEffects {
  task(task: ExecutorTask): void;
  send(to: number, message: LogMessage): void;
  reply(client: string, bytes: Uint8Array): void;
  refused(from: number | string, code: string): void;
  suspected(replica: number, reason: string): void;
}

/** Batches of one bank that may be executed before an older one of the same bank until that one is sent to the leader again. */
const RESEND_AFTER = 4;
/** Until the leader is suspected to drop it. */
const SUSPECT_AFTER = 12;

/**
 * Batches from their arrival until they are executed: checked, looked up, kept, sent to the leader, put into entries by it; and the
 * answers to those who wait for them.
 */
export class RequestAdmission {
  readonly #pool = new BatchPool();
  readonly #watchers = new WaitingClients();

  constructor(
    private readonly options: AdmissionOptions,
    private readonly effects: AdmissionEffects,
    private readonly status: () => EngineStatus,
  ) {}

  /** How many batches wait to be executed. */
  get waiting(): number {
    return this.#pool.size;
  }

  /** How many operations are ready to be proposed. */
  get ready(): number {
    return this.#pool.ready;
  }

  /** The batch that has waited longest for its place in the order. */
  get oldest(): PendingBatch | undefined {
    return this.#pool.oldest;
  }

  /** A batch that waits here, by its id. */
  get(id: string): SignedBatch | undefined {
    return this.#pool.get(id)?.signed;
  }

  /** A client asks for something. */
  onRequest(client: string, bytes: Uint8Array): void {
    try {
      const request = decodeRequest(bytes);
      if (request.type === 'submit') {
        this.#submit(request.batch, client);
        return;
      }
      const { bank, number } = request;
      this.#watchers.add(batchId(request), client);
      this.effects.task({ type: 'find', bank, number });
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.effects.refused(client, error.code);
    }
  }

  /** Another replica takes this one for the leader. If it is not, that one will find the right one by itself. */
  onForwarded(from: number, batches: readonly SignedBatch[]): void {
    if (this.status().role !== 'leader') return;
    for (const signed of batches) {
      if (this.#pool.get(batchId(signed.batch))) continue;
      const refusal = refusalOf(signed, this.options);
      if (refusal) this.effects.refused(from, refusal);
      else this.#admit(signed);
    }
  }

  /** The client of another replica asks all: as its request would be, but that nobody is answered. */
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
    this.#watchers.add(id, client);
    // Asked again: what was sent to the leader may have been lost.
    if (pending) this.#forward([pending]);
    else if (!this.#admit(signed))
      this.#reply(this.#watchers.take(id), signed.batch, { type: 'refused', code: 'busy' });
  }

  #admit(signed: SignedBatch): boolean {
    if (!this.#pool.add(signed)) return false;
    const { bank, number } = signed.batch;
    this.effects.task({ type: 'find', bank, number });
    return true;
  }

  /** The store says what became of a batch, or that it does not know it. */
  onLookup({ bank, number, result, last }: Extract<TaskAnswer, { readonly type: 'found' }>): void {
    if (result) {
      this.#settle(result);
      return;
    }
    const pending = this.#pool.get(batchId({ bank, number }));
    if (pending?.state !== 'asked') return;
    // See `Pool` for the attack that this stops.
    if (number > last + BATCH_WINDOW) {
      this.#pool.delete(pending.id);
      this.#reply(this.#watchers.take(pending.id), pending.signed.batch, { type: 'refused', code: 'busy' });
      return;
    }
    this.#pool.makeReady(pending);
    this.#forward([pending]);
  }

  /** An entry was executed. */
  onExecuted(results: readonly BatchResult[]): void {
    for (const result of results) {
      const { oldest } = this.#pool;
      const overtaken =
        oldest?.signed.batch.bank === result.bank && this.#pool.get(batchId(result)) !== undefined;
      this.#settle(result);
      // A leader takes the batches of a bank in the order in which they come.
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

  /** Another leader, or another view of the same one: what was proposed may be lost, and is proposed or sent again. */
  onLeaderChanged(): void {
    this.#pool.makeAllReady();
    for (const pending of this.#pool.values()) pending.overtaken = 0;
    this.#forward([...this.#pool.values()].filter(({ state }) => state === 'ready'));
  }

  /** The state was replaced by a later one: any of what waits may have been executed. */
  onRestored(): void {
    for (const { signed } of this.#pool.values()) {
      const { bank, number } = signed.batch;
      this.effects.task({ type: 'find', bank, number });
    }
  }

  /** The next entry to propose. There is something ready. */
  takeEntry(): Uint8Array {
    return encodeEntry(this.#pool.take());
  }

  #settle(result: BatchResult): void {
    const id = batchId(result);
    this.#pool.delete(id);
    const answer: ReplyAnswer = result.outcomes
      ? { type: 'executed', digest: result.digest!, outcomes: encodeOutcomes(result.outcomes) }
      : { type: 'expired' };
    this.#reply(this.#watchers.take(id), result, answer);
  }

  /** Sends batches to the leader, if that is another replica, and tells who waits for them where they should have gone. */
  #forward(all: readonly PendingBatch[]): void {
    const { leader, role } = this.status();
    if (role === 'leader' || leader === null) return;
    for (const part of splitIntoMessages(all)) this.effects.send(leader, { type: 'forward', batches: part });
    for (const { id, signed } of all) this.#reply(this.#watchers.of(id), signed.batch, { type: 'forwarded' });
  }

  #reply(
    clients: readonly string[],
    { bank, number }: Pick<BatchResult, 'bank' | 'number'>,
    answer: ReplyAnswer,
  ): void {
    if (clients.length === 0) return;
    const bytes = encodeReply({ bank, number, leader: this.status().leader, answer });
    for (const client of clients) this.effects.reply(client, bytes);
  }
}

/** Bytes of batches in one message, about. */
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

import { isConcordatError } from '../../crypto/encoding/error.js';
import type { EngineStatus } from '../engine/engine.js';
import { type AdmissionOptions, refusalOf } from '../operations/admission.js';
import { encodeEntry } from '../operations/entry.js';
import { BATCH_SIZE, batchId, type SignedBatch, WINDOW } from '../operations/operation.js';
import { encodeOutcomes } from '../operations/outcome.js';
import type { Answer, Fate, Task } from '../operations/task.js';
import { decodeRequest, encodeReply, type PeerMessage, type ReplyAnswer } from './messages.js';
import { type Pending, Pool } from './pool.js';
import { Watchers } from './watchers.js';

/** What the intake may cause, in the step that it is told of something. */
export interface IntakeEffects {
  task(task: Task): void;
  send(to: number, message: PeerMessage): void;
  reply(client: string, bytes: Uint8Array): void;
  refused(from: number | string, code: string): void;
  suspected(replica: number, reason: string): void;
}

/** Batches of one bank that may be executed before an older one of the same bank until that one is sent to the leader again. */
const OVERTAKEN = 4;
/** Until the leader is suspected to drop it. */
const DROPPED = 12;

/**
 * Batches from their arrival until they are executed: checked, looked up, kept, sent to the leader, put into entries by it; and the
 * answers to those who wait for them.
 */
export class Intake {
  readonly #pool = new Pool();
  readonly #watchers = new Watchers();

  constructor(
    private readonly options: AdmissionOptions,
    private readonly effects: IntakeEffects,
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
  get oldest(): Pending | undefined {
    return this.#pool.oldest;
  }

  /** A batch that waits here, by its id. */
  get(id: string): SignedBatch | undefined {
    return this.#pool.get(id)?.signed;
  }

  /** A client asks for something. */
  request(client: string, bytes: Uint8Array): void {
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
  forwarded(from: number, batches: readonly SignedBatch[]): void {
    if (this.status().role !== 'leader') return;
    for (const signed of batches) {
      if (this.#pool.get(batchId(signed.batch))) continue;
      const refusal = refusalOf(signed, this.options);
      if (refusal) this.effects.refused(from, refusal);
      else this.#keep(signed);
    }
  }

  /** The client of another replica asks all: as its request would be, but that nobody is answered. */
  relayed(from: number, signed: SignedBatch): void {
    const pending = this.#pool.get(batchId(signed.batch));
    const refusal = pending ? null : refusalOf(signed, this.options);
    if (refusal) this.effects.refused(from, refusal);
    else if (pending) this.#forward([pending]);
    else this.#keep(signed);
  }

  #submit(signed: SignedBatch, client: string): void {
    const id = batchId(signed.batch);
    const pending = this.#pool.get(id);
    const refusal = pending ? null : refusalOf(signed, this.options);
    if (refusal) {
      this.effects.refused(client, refusal);
      this.#tell([client], signed.batch, { type: 'refused', code: refusal });
      return;
    }
    this.#watchers.add(id, client);
    // Asked again: what was sent to the leader may have been lost.
    if (pending) this.#forward([pending]);
    else if (!this.#keep(signed))
      this.#tell(this.#watchers.take(id), signed.batch, { type: 'refused', code: 'busy' });
  }

  #keep(signed: SignedBatch): boolean {
    if (!this.#pool.add(signed)) return false;
    const { bank, number } = signed.batch;
    this.effects.task({ type: 'find', bank, number });
    return true;
  }

  /** The store says what became of a batch, or that it does not know it. */
  found({ bank, number, fate, last }: Extract<Answer, { readonly type: 'found' }>): void {
    if (fate) {
      this.#settle(fate);
      return;
    }
    const pending = this.#pool.get(batchId({ bank, number }));
    if (pending?.state !== 'asked') return;
    // See `Pool` for the attack that this stops.
    if (number > last + WINDOW) {
      this.#pool.delete(pending.id);
      this.#tell(this.#watchers.take(pending.id), pending.signed.batch, { type: 'refused', code: 'busy' });
      return;
    }
    this.#pool.makeReady(pending);
    this.#forward([pending]);
  }

  /** An entry was executed. */
  executed(fates: readonly Fate[]): void {
    for (const fate of fates) {
      const { oldest } = this.#pool;
      const overtaken =
        oldest?.signed.batch.bank === fate.bank && this.#pool.get(batchId(fate)) !== undefined;
      this.#settle(fate);
      // A leader takes the batches of a bank in the order in which they come.
      if (overtaken && oldest.state !== 'gone') this.#overtake(oldest);
    }
  }

  #overtake(pending: Pending): void {
    const { leader, role } = this.status();
    pending.passed++;
    if (pending.passed === OVERTAKEN) this.#forward([pending]);
    if (pending.passed === DROPPED && leader !== null && role !== 'leader')
      this.effects.suspected(leader, 'dropping');
  }

  /** Another leader, or another view of the same one: what was proposed may be lost, and is proposed or sent again. */
  leaderChanged(): void {
    this.#pool.makeAllReady();
    for (const pending of this.#pool.values()) pending.passed = 0;
    this.#forward([...this.#pool.values()].filter(({ state }) => state === 'ready'));
  }

  /** The state was replaced by a later one: any of what waits may have been executed. */
  restored(): void {
    for (const { signed } of this.#pool.values()) {
      const { bank, number } = signed.batch;
      this.effects.task({ type: 'find', bank, number });
    }
  }

  /** The next entry to propose. There is something ready. */
  entry(): Uint8Array {
    return encodeEntry(this.#pool.take());
  }

  #settle(fate: Fate): void {
    const id = batchId(fate);
    this.#pool.delete(id);
    const answer: ReplyAnswer = fate.outcomes
      ? { type: 'executed', digest: fate.digest!, outcomes: encodeOutcomes(fate.outcomes) }
      : { type: 'expired' };
    this.#tell(this.#watchers.take(id), fate, answer);
  }

  /** Sends batches to the leader, if that is another replica, and tells who waits for them where they should have gone. */
  #forward(all: readonly Pending[]): void {
    const { leader, role } = this.status();
    if (role === 'leader' || leader === null) return;
    for (const part of inParts(all)) this.effects.send(leader, { type: 'forward', batches: part });
    for (const { id, signed } of all) this.#tell(this.#watchers.of(id), signed.batch, { type: 'forwarded' });
  }

  #tell(
    clients: readonly string[],
    { bank, number }: Pick<Fate, 'bank' | 'number'>,
    answer: ReplyAnswer,
  ): void {
    if (clients.length === 0) return;
    const bytes = encodeReply({ bank, number, leader: this.status().leader, answer });
    for (const client of clients) this.effects.reply(client, bytes);
  }
}

/** Bytes of batches in one message, about. */
const ENOUGH = 1 << 20;

function inParts(all: readonly Pending[]): SignedBatch[][] {
  const parts: SignedBatch[][] = [];
  let bytes = ENOUGH;
  for (const { signed } of all) {
    if (bytes >= ENOUGH || parts.at(-1)!.length === BATCH_SIZE) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push(signed);
    bytes += signed.body.length;
  }
  return parts;
}

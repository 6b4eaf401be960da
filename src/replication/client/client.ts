import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { StepEffects } from '../../protocol/wire/effects.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import type { Authenticator } from '../engine/authenticator.js';
import {
  type ClientReply,
  decodeReply,
  encodeReply,
  encodeRequest,
  type ReplyAnswer,
} from '../log/messages.js';
import { BATCH_WINDOW, batchDigest, signBatch } from '../operations/operation.js';
import { decodeOutcomes, type OperationOutcome } from '../operations/outcome.js';
import { Batcher, expectSubmission, type Submission } from './batcher.js';
import { clientEntry, readClientLog, type SentBatch, sentEntry } from './client-log.js';

/** What a {@link Client} is made with. */
export interface ClientOptions {
  /** Index of the bank in whose name it submits. One client a bank: two would use the same numbers. */
  readonly bank: number;
  /** n. */
  readonly replicas: number;
  /** `Replica.liars`: one equal answer more is believed. */
  readonly maxByzantine: number;
  /** A replica that is believed alone, being the client's own; null for none. */
  readonly home: number | null;
  /** Signs batches. */
  readonly authenticator: Pick<Authenticator, 'sign'>;
  /** What it made durable before. */
  readonly log: readonly Uint8Array[];
  /** Numbers up to this one were used, whatever the log says: `Executor.lastNumber` for a client that has lost its log. */
  readonly after?: number;
  /** Milliseconds for which operations are collected into a batch; 10 by default, 0 for none. */
  readonly delay?: number;
  /** Milliseconds until a batch is sent again, to all; doubled each time, 32 times as long at most. 2,000 by default. */
  readonly retry?: number;
}

/** What happened to a client. */
export type ClientInput =
  /** The host runs: once, before everything else. What was under way is sent again. */
  | { readonly type: 'start' }
  /** Have operations done. */
  | ({ readonly type: 'submit' } & Submission)
  /** Replica `from` sent this. */
  | { readonly type: 'reply'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer has run out. */
  | { readonly type: 'timer'; readonly id: string };

/** What became of a submission. */
export type ClientOutput =
  /** It was executed at enough replicas: what became of each operation. After a restart it may be told again. */
  | { readonly type: 'executed'; readonly ticket: number; readonly outcomes: readonly OperationOutcome[] }
  /** No honest replica takes it, for this reason, or too much waits (`busy`): nothing of it happened or will. */
  | { readonly type: 'refused'; readonly ticket: number; readonly code: string }
  /**
   * Its number was used for something else, so whether it happened is not known: the log was lost, or another signs with the
   * bank's key. Make the client anew, with {@link ClientOptions.after}.
   */
  | { readonly type: 'number-taken'; readonly ticket: number };

/** A batch that was sent. */
interface OpenBatch extends SentBatch {
  /** What each replica answered, in a form to compare. */
  readonly answers: Map<number, string>;
  tries: number;
}

const DELAY_TIMER = 'client/delay';
const RETRY_TIMER = 'client/retry/';
const MAX_DOUBLINGS = 5;

/**
 * Submits operations in a bank's name and believes what f + 1 replicas say alike: of so many one is honest. Sends again until then,
 * under the same number, so that whatever is lost and whoever restarts, each operation is done once.
 */
export class Client {
  readonly #outbox = new Outbox<ClientOutput>();
  readonly #open = new Map<number, OpenBatch>();
  readonly #batcher = new Batcher();
  #lastNumber: number;
  /** Who led when somebody last said so: perhaps a liar, which costs one {@link ClientOptions.retry}. */
  #leader: number | null = null;
  #collecting = false;

  /** @throws an encoding error when the log is none of a client's */
  constructor(private readonly options: ClientOptions) {
    const { used, open } = readClientLog(options.log);
    this.#lastNumber = Math.max(used, options.after ?? 0);
    for (const sent of open)
      this.#open.set(sent.signed.batch.number, { ...sent, answers: new Map(), tries: 0 });
  }

  /** Batches of which nothing is known yet. */
  get waiting(): number {
    return this.#open.size + this.#batcher.size;
  }

  /** Tickets of submissions that were sent, also before a restart, and of which nothing is known yet. */
  get tickets(): readonly number[] {
    return [...this.#open.values()].flatMap(({ submissions }) => submissions.map(({ ticket }) => ticket));
  }

  /** What the log may be replaced by at any time between two steps. */
  compact(): readonly Uint8Array[] {
    return [
      clientEntry({ type: 'used', number: this.#lastNumber }),
      ...[...this.#open.values()].map(sentEntry),
    ];
  }

  /**
   * Takes one input; its effects are carried out as those of a `Replica`.
   * @throws {@link ClientError} for a submission that can never be sent
   */
  step(input: ClientInput): StepEffects<ClientOutput> {
    if (input.type === 'submit') this.#submit(input);
    else if (input.type === 'reply') this.#onReply(input.from, input.bytes);
    else if (input.type === 'start') for (const sent of this.#open.values()) this.#send(sent);
    else if (input.id === DELAY_TIMER) this.#collecting = false;
    else {
      const sent = this.#open.get(Number(input.id.slice(RETRY_TIMER.length)));
      if (sent) this.#send(sent);
    }
    this.#flush();
    return this.#outbox.take();
  }

  #submit(submission: Submission): void {
    const { ticket, atomic } = submission;
    expectSubmission(submission);
    if (this.#batcher.size >= BATCH_WINDOW) {
      this.#outbox.output({ type: 'refused', ticket, code: 'busy' });
      return;
    }
    this.#batcher.add(submission);
    const { delay = 10 } = this.options;
    if (atomic || this.#collecting || delay === 0) return;
    this.#collecting = true;
    this.#outbox.timer(DELAY_TIMER, delay);
  }

  /** Signs and sends what need not wait: for more operations, or for older numbers to be settled. */
  #flush(): void {
    const { bank, authenticator } = this.options;
    for (;;) {
      const oldest = this.#open.keys().next().value ?? this.#lastNumber + 1;
      if (this.#lastNumber + 1 >= oldest + BATCH_WINDOW) return;
      const batch = this.#batcher.take(!this.#collecting);
      if (!batch) return;
      const number = ++this.#lastNumber;
      const { operations, atomic, submissions } = batch;
      const signed = signBatch({ bank, number, atomic, operations }, authenticator);
      const sent: OpenBatch = { signed, submissions, withdrawn: null, answers: new Map(), tries: 0 };
      this.#open.set(number, sent);
      this.#outbox.persist(sentEntry(sent));
      this.#send(sent);
    }
  }

  /** First to one replica, with a word to as many others as have to answer; later to all. */
  #send(sent: OpenBatch): void {
    const { replicas, home, maxByzantine, retry = 2000 } = this.options;
    const first = home ?? this.#leader ?? this.options.bank % replicas;
    const submit = encodeRequest({ type: 'submit', batch: sent.signed });
    const { bank, number } = sent.signed.batch;
    const watch = encodeRequest({ type: 'watch', bank, number });
    const asked = sent.tries > 0 ? replicas : home === null ? Math.min(maxByzantine + 1, replicas) : 1;
    for (let i = 0; i < asked; i++)
      this.#outbox.send((first + i) % replicas, i === 0 || sent.tries > 0 ? submit : watch);
    this.#outbox.timer(RETRY_TIMER + number, retry * 2 ** Math.min(sent.tries, MAX_DOUBLINGS));
    sent.tries++;
  }

  #onReply(from: number, bytes: Uint8Array): void {
    let reply: ClientReply;
    try {
      reply = decodeReply(bytes);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return;
    }
    if (reply.leader !== null && reply.leader < this.options.replicas) this.#leader = reply.leader;
    const sent = this.#open.get(reply.number);
    const { answer } = reply;
    if (!sent || reply.bank !== this.options.bank || answer.type === 'forwarded') return;
    // Somebody has no room now: it will be asked again.
    if (answer.type === 'refused' && answer.code === 'busy') return;
    const encoded = toHex(encodeReply({ ...reply, leader: null }));
    sent.answers.set(from, encoded);
    const matching = [...sent.answers.values()].filter((other) => other === encoded).length;
    if (from === this.options.home || matching > this.options.maxByzantine) this.#settle(sent, answer);
  }

  #settle(sent: OpenBatch, answer: Exclude<ReplyAnswer, { readonly type: 'forwarded' }>): void {
    if (answer.type === 'refused') {
      this.#withdraw(sent, answer.code);
      return;
    }
    const { number } = sent.signed.batch;
    this.#open.delete(number);
    this.#outbox.persist(clientEntry({ type: 'settled', number }));
    this.#outbox.timer(RETRY_TIMER + number, null);
    const ours = answer.type === 'executed' && equalBytes(answer.digest, batchDigest(sent.signed));
    const outcomes = ours ? decodeOutcomes(answer.outcomes) : [];
    let at = 0;
    for (const { ticket, operations } of sent.submissions) {
      if (!ours) this.#outbox.output({ type: 'number-taken', ticket });
      else if (sent.withdrawn !== null)
        this.#outbox.output({ type: 'refused', ticket, code: sent.withdrawn });
      else this.#outbox.output({ type: 'executed', ticket, outcomes: outcomes.slice(at, at + operations) });
      at += operations;
    }
  }

  /**
   * Uses up the number of a batch that nobody takes, with an empty one. Else a copy that was under way could still be executed, by
   * replicas that have learnt its schema since; and numbers that nobody executes would use up the window.
   */
  #withdraw(sent: OpenBatch, code: string): void {
    const { bank, number } = sent.signed.batch;
    const signed = signBatch({ bank, number, atomic: true, operations: [] }, this.options.authenticator);
    const empty: OpenBatch = {
      signed,
      submissions: sent.submissions,
      withdrawn: code,
      answers: new Map(),
      tries: 0,
    };
    this.#open.set(number, empty);
    this.#outbox.persist(sentEntry(empty));
    this.#send(empty);
  }
}

/**
 * The client of the operations log. As in PBFT (Castro and Liskov, OSDI 1999, §4.1), it sends a request to
 * one replica, broadcasts it after a timeout, and accepts f + 1 matching replies. Unlike the paper's client
 * it batches operations, keeps a window of batches in flight, and survives restarts through a write-ahead
 * log.
 */

import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import {
  type Decoded,
  decode,
  encode,
  list,
  nullable,
  struct,
  u8,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { labelCodec } from '../../protocol/config/roles.js';
import type { StepEffects } from '../../protocol/wire/effects.js';
import { Outbox } from '../../protocol/wire/effects.js';
import type { Authenticator } from '../engine/authenticator.js';
import { decodeReply, encodeReply, encodeRequest, type ReplyAnswer } from '../log/messages.js';
import {
  BATCH_SIZE,
  BATCH_WINDOW,
  batchDigest,
  type SignedBatch,
  signBatch,
  signedBatchCodec,
} from '../operations/operation.js';
import { decodeOutcomes, type OperationOutcome } from '../operations/outcome.js';
import { Batcher, expectSubmission, type Submission, type SubmissionSpan } from './batcher.js';

/** A batch that a client has sent, with the submissions that it contains. */
interface SentBatch {
  readonly signed: SignedBatch;
  readonly submissions: readonly SubmissionSpan[];
  /** The refusal code, if this is the empty batch that replaces a refused one. Otherwise null. */
  readonly withdrawn: string | null;
}

const entryCodec = union<{
  /** A batch is about to be sent. */
  sent: SentBatch;
  /** The result of the batch with this number is known. */
  settled: { readonly number: number };
  /** All numbers up to this one have been used. */
  used: { readonly number: number };
}>({
  sent: struct<SentBatch>({
    signed: signedBatchCodec,
    submissions: list(struct<SubmissionSpan>({ ticket: u53, operations: u8 }), BATCH_SIZE, 'submissions'),
    withdrawn: nullable(labelCodec),
  }),
  settled: struct({ number: u53 }),
  used: struct({ number: u53 }),
});

/** Encodes an entry of the client's write-ahead log. */
const clientEntry = (entry: Decoded<typeof entryCodec>): Uint8Array => encode(entryCodec, entry);

/**
 * Encodes the entry that must be durable before a batch is sent, so that its number is not reused after a
 * restart.
 */
const sentEntry = ({ signed, submissions, withdrawn }: SentBatch): Uint8Array =>
  clientEntry({ type: 'sent', signed, submissions, withdrawn });

/**
 * Replays a client's write-ahead log. Returns the highest used number and the unsettled batches, in order.
 * @throws an encoding error
 */
function readClientLog(log: readonly Uint8Array[]): {
  readonly used: number;
  readonly open: readonly SentBatch[];
} {
  const open = new Map<number, SentBatch>();
  let used = 0;
  for (const bytes of log) {
    const entry = decode(entryCodec, bytes);
    const number = entry.type === 'sent' ? entry.signed.batch.number : entry.number;
    used = Math.max(used, number);
    if (entry.type === 'sent') open.set(number, entry);
    if (entry.type === 'settled') open.delete(number);
  }
  return { used, open: [...open.values()] };
}

/** The options of a {@link Client}. */
export interface ClientOptions {
  /**
   * The index of the bank for which the client submits. A bank runs one client, because two would use the
   * same batch numbers.
   */
  readonly bank: number;
  /** The number of replicas, n. */
  readonly replicas: number;
  /**
   * The value of `Replica.maxByzantine`. The client accepts a result once `maxByzantine + 1` replies match.
   */
  readonly maxByzantine: number;
  /** The index of the bank's own replica, or null. The client trusts its reply without waiting for others. */
  readonly home: number | null;
  /** Signs batches. */
  readonly authenticator: Pick<Authenticator, 'sign'>;
  /** The entries of the client's write-ahead log, in order. */
  readonly log: readonly Uint8Array[];
  /**
   * The highest batch number to treat as used, whatever the log says. Pass `Executor.lastNumber` if the log
   * was lost.
   */
  readonly after?: number;
  /** The milliseconds for which operations are collected into a batch; 0 sends them at once. Default: 10. */
  readonly delay?: number;
  /**
   * The milliseconds until a batch is resent, to all replicas. The wait doubles each time, up to 32-fold.
   * Default: 2,000.
   */
  readonly retry?: number;
}

/** An event that the host passes to a {@link Client}. */
export type ClientInput =
  /** Starts the client, once and before any other input. Unsettled batches are resent. */
  | { readonly type: 'start' }
  /** Submits operations. */
  | ({ readonly type: 'submit' } & Submission)
  /** Untrusted bytes from replica `from`. */
  | { readonly type: 'reply'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer has expired. */
  | { readonly type: 'timer'; readonly id: string };

/** The result of a submission. */
export type ClientOutput =
  /**
   * Enough replicas confirmed these outcomes, one for each operation. The result may be reported again after
   * a restart.
   */
  | { readonly type: 'executed'; readonly ticket: number; readonly outcomes: readonly OperationOutcome[] }
  /**
   * The replicas refused the submission for the reason `code`, or the client's queue is full (`busy`). It was
   * not executed and never will be.
   */
  | { readonly type: 'refused'; readonly ticket: number; readonly code: string }
  /**
   * The batch number was used for something else, so the result is unknown. Either the log was lost, or
   * another client signs with the bank's key. Create a new client with {@link ClientOptions.after}.
   */
  | { readonly type: 'number-taken'; readonly ticket: number };

/** A batch that was sent and has no confirmed result yet. */
interface OpenBatch extends SentBatch {
  /** Each replica's latest reply, encoded for comparison. */
  readonly answers: Map<number, string>;
  tries: number;
}

const DELAY_TIMER = 'client/delay';
const RETRY_TIMER = 'client/retry/';
const MAX_DOUBLINGS = 5;

/**
 * Submits operations for one bank and accepts a result that f + 1 replicas agree on, since one of them is
 * honest. Until then it resends the batch under the same number, so each operation is executed exactly once
 * despite losses and restarts.
 */
export class Client {
  readonly #outbox = new Outbox<ClientOutput>();
  readonly #open = new Map<number, OpenBatch>();
  readonly #batcher = new Batcher();
  #lastNumber: number;
  /**
   * The leader according to the latest reply. If that is wrong, a batch is delayed by one
   * {@link ClientOptions.retry}.
   */
  #leader: number | null = null;
  #collecting = false;

  /** @throws an encoding error if the log is not a client's log */
  constructor(private options: ClientOptions) {
    const { used, open } = readClientLog(options.log);
    this.#lastNumber = Math.max(used, options.after ?? 0);
    for (const sent of open)
      this.#open.set(sent.signed.batch.number, { ...sent, answers: new Map(), tries: 0 });
    this.reconfigure(options);
  }

  /**
   * Moves the client to a manifest, between two steps. Open batches keep their numbers and are signed again,
   * because the bank's key and index may have changed. Pass `start` next, to resend them.
   */
  reconfigure(options: Omit<ClientOptions, 'log'>): void {
    this.options = { ...this.options, ...options };
    this.#leader = null;
    for (const [number, sent] of this.#open) {
      const signed = signBatch({ ...sent.signed.batch, bank: options.bank }, options.authenticator);
      this.#open.set(number, { ...sent, signed, answers: new Map(), tries: 0 });
    }
  }

  /** The number of batches without a result, whether sent or not. */
  get waiting(): number {
    return this.#open.size + this.#batcher.size;
  }

  /** The tickets of the submissions that were sent, possibly before a restart, and have no result yet. */
  get tickets(): readonly number[] {
    return [...this.#open.values()].flatMap(({ submissions }) => submissions.map(({ ticket }) => ticket));
  }

  /** Returns a shorter log that may replace the current one between any two steps. */
  compact(): readonly Uint8Array[] {
    return [
      clientEntry({ type: 'used', number: this.#lastNumber }),
      ...[...this.#open.values()].map(sentEntry),
    ];
  }

  /**
   * Handles one input. Carry out the effects in the same order as a `Replica`'s.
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

  /** Signs and sends the batches that are ready, as far as the window allows. */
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

  /**
   * Sends a batch. The first attempt goes to one replica, with `watch` requests to as many others as must
   * reply. Retries go to all.
   */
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
    const reply = unlessRefused(() => decodeReply(bytes));
    if (!reply) return;
    if (reply.leader !== null && reply.leader < this.options.replicas) this.#leader = reply.leader;
    const sent = this.#open.get(reply.number);
    const { answer } = reply;
    if (!sent || reply.bank !== this.options.bank || answer.type === 'forwarded') return;
    // `busy` is temporary, and the retry timer will resend the batch.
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
   * Cancels a refused batch by sending an empty one under the same number. Otherwise a copy in transit could
   * still be executed by replicas that have since learned its schema, and numbers that are never executed
   * would fill the bank's `BATCH_WINDOW`.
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

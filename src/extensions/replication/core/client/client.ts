/**
 * A bank's client of the operations log. It collects submissions into numbered batches, signs them, and hands
 * them to the bank's own replica until they are executed. As in PBFT (Castro and Liskov, OSDI 1999, §4.1), an
 * overdue batch goes to all replicas. Unlike the paper's client it needs no replies, because it reads the
 * results from its own replica's state.
 *
 * A batch is in the write-ahead log before it is sent, so a bank signs one batch for each number. An executed
 * batch that is missing from the log therefore proves that the log is incomplete.
 */

import { equalBytes, toHex } from '../../../../crypto/encoding/bytes.js';
import {
  type Decoded,
  decode,
  encode,
  nullable,
  struct,
  u53,
  union,
} from '../../../../crypto/encoding/encoding.js';
import { type ConcordatError, isConcordatError } from '../../../../errors/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import type { BankRecordReader } from '../operations/bank-records.js';
import {
  BATCH_WINDOW,
  batchDigest,
  isIdempotencyKey,
  type Operation,
  type SignedBatch,
  signBatch,
  signedBatchCodec,
  submissionDigest,
} from '../operations/operation.js';
import type { OperationOutcome } from '../operations/outcome.js';
import type { BatchResult } from '../operations/task.js';
import { type BatchContents, Batcher, type BatchPart } from './batcher.js';
import { measureSubmission, type Submission, type SubmissionStatus, submissionError } from './submission.js';

export const entryCodec = union({
  /** A batch is about to be sent. Its result is not logged, because the state has it. */
  sent: struct({ signed: signedBatchCodec }),
  /** All numbers up to this one have been used. */
  used: struct({ number: u53 }),
  /** The log was lost. Batches that it had may have any number up to `through`, which is null until known. */
  lost: struct({ through: nullable(u53) }),
});
type Entry = Decoded<typeof entryCodec>;

/** The options of a {@link Client}. */
export interface ClientOptions {
  /** The index of the bank. It runs one client, because two would use the same batch numbers. */
  readonly bank: number;
  /**
   * A random integer below 2⁵³, drawn anew at every start. It makes each batch differ from all earlier ones.
   */
  readonly incarnation: number;
  readonly authenticator: Pick<Authenticator, 'sign'>;
  /** The state of the bank's own replica. */
  readonly records: BankRecordReader;
  /** Returns the reason why replicas would refuse these operations, or null. */
  readonly refusalOf: (operations: readonly Operation[]) => string | null;
  /** Returns the milliseconds in one tick of the log, which a new manifest may change. */
  readonly tickMs: () => number;
  /** The entries of the client's write-ahead log, in order. */
  readonly log: readonly Uint8Array[];
  /** Whether the log may lack entries that were once durable. */
  readonly isLogLost: boolean;
}

/** The effects that a {@link Client} adds to its host's current step. */
export interface ClientEffects {
  /** Appends an entry to the log. It must be durable before anything of this step is sent. */
  persist(entry: Uint8Array): void;
  /** Hands a batch to the bank's own replica and, if it is overdue, to all others. */
  send(signed: SignedBatch, isOverdue: boolean): void;
  timer(id: string, after: number | null): void;
  resolve(ticket: number, outcomes: readonly OperationOutcome[]): void;
  reject(ticket: number, error: ConcordatError): void;
  /** Reports that a batch was executed which this client signed after the last loss of its log, if any. */
  executed(): void;
  /** Stops the replica, because this evidence shows that its store was rolled back. */
  throwRolledBack(evidence: string): never;
}

/** A batch that was signed and has no result yet. */
interface OpenBatch extends BatchContents {
  /** The batch to send, which is an empty one once this one is withdrawn. */
  signed: SignedBatch;
  /** The digest of the batch as it was first signed. */
  readonly digest: Uint8Array;
  tries: number;
  /** The reason why the batch was withdrawn, if it was. */
  withdrawn?: string;
}

/** The prefix of the client's timers. A batch number follows it. */
export const RETRY_TIMER = 'client/retry/';
/** The ticks of the log until a batch is overdue, which make 2Δ. The wait doubles with each try. */
const RETRY_TICKS = 4;
const MAX_DOUBLINGS = 5;
/**
 * A batch that has room left is sent only while fewer batches than this are open. An idle client thus sends
 * at once, and a busy one fills its batches, without any timer.
 */
const MAX_OPEN_FOR_PARTIAL = 4;

/** Matches the reference of a submission without a key: its batch's number and digest, and its operations. */
const REFERENCE = /^#(\d{1,15})\.([0-9a-f]{16})\.(\d{1,3})-(\d{1,3})$/;
const shortDigest = (digest: Uint8Array): string => toHex(digest.subarray(0, 8));

/** Submits operations for one bank, and has each executed at most once despite losses and restarts. */
export class Client {
  readonly #batcher = new Batcher();
  /** The open batches by number, in ascending order. */
  readonly #open = new Map<number, OpenBatch>();
  /** The queued and open submissions that have an idempotency key, by key. */
  readonly #pending = new Map<string, { readonly digest: Uint8Array; readonly part: BatchPart }>();
  /** The highest batch number that this bank is known to have used. */
  #highest = 0;
  /**
   * The highest number that a batch from a lost log may have; 0 if no log was lost. It is null until an empty
   * batch of this incarnation has been executed, which proves that the state is newer than the loss.
   */
  #lostThrough: number | null = 0;

  /** @throws `REPLICA_ROLLED_BACK`, or an encoding error if the log is not a client's log */
  constructor(
    private options: ClientOptions,
    private readonly effects: ClientEffects,
  ) {
    const sent = new Map<number, SignedBatch>();
    for (const entry of options.log.map((bytes) => decode(entryCodec, bytes))) this.#replay(entry, sent);
    if (options.isLogLost || this.isRecovering) this.onLogLost();
    else for (const signed of sent.values()) this.#reopen(signed);
    this.onStateReplaced();
  }

  /** Whether the log was lost, and no batch that was signed since then has been executed. */
  get isRecovering(): boolean {
    return this.#lostThrough === null;
  }

  /** Begins the recovery from a lost log. No batch may be open. */
  onLogLost(): void {
    const entry: Entry = { type: 'lost', through: null };
    this.#persist(entry);
    this.#replay(entry, new Map());
  }

  #replay(entry: Entry, sent: Map<number, SignedBatch>): void {
    if (entry.type === 'used') this.#highest = Math.max(this.#highest, entry.number);
    else if (entry.type === 'sent') {
      sent.set(entry.signed.batch.number, entry.signed);
      this.#highest = Math.max(this.#highest, entry.signed.batch.number);
    } else {
      this.#lostThrough = entry.through;
      sent.clear();
      if (entry.through === null) this.#highest = 0;
    }
  }

  /** Takes up a batch from the log. Its callers are gone, but its keys are pending. */
  #reopen(signed: SignedBatch): void {
    const { number, atomic, operations, keys } = signed.batch;
    const parts = keys.map((span): BatchPart => ({ ...span, tickets: [], reference: span.key }));
    for (const part of parts) {
      this.#pending.set(part.key!, {
        digest: submissionDigest(operations.slice(part.from, part.to), atomic),
        part,
      });
    }
    this.#open.set(number, {
      parts,
      operations: [...operations],
      atomic,
      signed,
      digest: batchDigest(signed),
      tries: 0,
    });
  }

  /** Returns a shorter log that may replace the current one between any two steps. */
  compact(): readonly Uint8Array[] {
    const entries: Entry[] = [
      { type: 'lost', through: this.#lostThrough },
      { type: 'used', number: this.#highest },
      ...[...this.#open.values()].map(({ signed }): Entry => ({ type: 'sent', signed })),
    ];
    return entries.map((entry) => encode(entryCodec, entry));
  }

  /** Moves the client to another manifest. Call {@link start} next. */
  reconfigure(options: Pick<ClientOptions, 'bank' | 'authenticator' | 'records'>): void {
    this.options = { ...this.options, ...options };
  }

  /**
   * Sends the open batches again. They are signed anew, because the bank's key and index may have changed.
   */
  start(): void {
    const { bank, authenticator } = this.options;
    for (const batch of this.#open.values()) {
      batch.signed = signBatch({ ...batch.signed.batch, bank }, authenticator);
      batch.tries = 0;
      this.#send(batch);
    }
  }

  /** Queues a submission until the next {@link flush}, or answers it if its key is known. */
  submit(ticket: number, submission: Submission): void {
    let bytes: number;
    try {
      bytes = measureSubmission(submission);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      this.effects.reject(ticket, error);
      return;
    }
    const { operations, atomic = true, idempotencyKey: key } = submission;
    const keyed = key === undefined ? null : { key, digest: submissionDigest(operations, atomic) };
    if (keyed && this.#answerFromState(ticket, keyed.key, keyed.digest)) return;
    if (keyed && this.#joinPending(ticket, keyed.key, keyed.digest)) return;
    const reason = this.#batcher.batches.length >= BATCH_WINDOW ? 'busy' : this.options.refusalOf(operations);
    if (reason !== null) {
      this.effects.reject(ticket, submissionError({ code: 'SUBMISSION_REFUSED', reason }));
      return;
    }
    const part = this.#batcher.add(submission, bytes);
    part.tickets.push(ticket);
    if (keyed) this.#pending.set(keyed.key, { digest: keyed.digest, part });
  }

  /** Queues an empty batch, which makes all replicas take a checkpoint. */
  submitEmpty(ticket: number): void {
    this.#batcher.addEmpty().tickets.push(ticket);
  }

  /** Answers a call from the first execution under its key. Returns false if the state has none. */
  #answerFromState(ticket: number, key: string, digest: Uint8Array): boolean {
    const record = this.options.records.keyRecord(this.options.bank, key);
    if (!record) return false;
    if (equalBytes(record.digest, digest)) this.effects.resolve(ticket, record.outcomes);
    else this.effects.reject(ticket, submissionError({ code: 'IDEMPOTENCY_KEY_REUSED', key }));
    return true;
  }

  /** Makes a call wait for the pending submission under its key. Returns false if there is none. */
  #joinPending(ticket: number, key: string, digest: Uint8Array): boolean {
    const pending = this.#pending.get(key);
    if (!pending) return false;
    if (equalBytes(pending.digest, digest)) pending.part.tickets.push(ticket);
    else this.effects.reject(ticket, submissionError({ code: 'IDEMPOTENCY_KEY_REUSED', key }));
    return true;
  }

  /**
   * Looks up a submission by its idempotency key, or by the reference in a `SUBMISSION_UNKNOWN` error.
   * @throws `IDEMPOTENCY_KEY_INVALID`
   */
  outcomeOf(key: string): SubmissionStatus {
    const { records, bank } = this.options;
    if (isIdempotencyKey(key)) {
      const record = records.keyRecord(bank, key);
      if (record) return { status: 'executed', outcomes: record.outcomes };
      return { status: this.#pending.has(key) ? 'pending' : 'unknown' };
    }
    const [, number, digest, from, to] = REFERENCE.exec(key) ?? [];
    if (number === undefined) throw submissionError({ code: 'IDEMPOTENCY_KEY_INVALID' });
    const result = records.resultOf(bank, Number(number));
    if (result?.digest && shortDigest(result.digest) === digest) {
      return { status: 'executed', outcomes: result.outcomes!.slice(Number(from), Number(to)) };
    }
    const open = this.#open.get(Number(number));
    return { status: open && shortDigest(open.digest) === digest ? 'pending' : 'unknown' };
  }

  /**
   * Signs and sends the queued batches, as far as the window allows.
   * @param needsNonces whether to keep an empty batch open when there is no other. Its incarnation makes it a
   * nonce.
   */
  flush(needsNonces = false): void {
    // During the recovery the state may be far behind. If it is, a number's result may have expired unseen,
    // which would leave the fate of real operations unknown.
    while (!this.isRecovering) {
      const number = this.#highest + 1;
      const oldest = this.#open.keys().next().value ?? number;
      const batch =
        number < oldest + BATCH_WINDOW && this.#batcher.take(this.#open.size < MAX_OPEN_FOR_PARTIAL);
      if (!batch) break;
      this.#sign(number, batch);
    }
    if ((needsNonces || this.isRecovering) && this.#open.size === 0) {
      this.#sign(this.#highest + 1, { parts: [], operations: [], atomic: false });
    }
  }

  #sign(number: number, { parts, operations, atomic }: BatchContents): void {
    const { bank, incarnation, authenticator } = this.options;
    const keys = parts.flatMap(({ key, from, to }) => (key === undefined ? [] : [{ key, from, to }]));
    const signed = signBatch({ bank, number, incarnation, atomic, operations, keys }, authenticator);
    const digest = batchDigest(signed);
    const batch = { parts, operations, atomic, signed, digest, tries: 0 };
    const prefix = `#${number}.${shortDigest(digest)}`;
    for (const part of parts) part.reference = part.key ?? `${prefix}.${part.from}-${part.to}`;
    this.#highest = Math.max(this.#highest, number);
    this.#open.set(number, batch);
    this.#persist({ type: 'sent', signed });
    this.#send(batch);
  }

  #send(batch: OpenBatch): void {
    this.effects.send(batch.signed, batch.tries > 0);
    const after = RETRY_TICKS * this.options.tickMs() * 2 ** Math.min(batch.tries++, MAX_DOUBLINGS);
    this.effects.timer(RETRY_TIMER + batch.signed.batch.number, after);
  }

  onTimer(id: string): void {
    const batch = this.#open.get(Number(id.slice(RETRY_TIMER.length)));
    if (!batch) return;
    const reason = this.options.refusalOf(batch.signed.batch.operations);
    if (reason !== null) this.#withdraw(batch, reason);
    this.#send(batch);
  }

  /**
   * Withdraws every open batch that has operations, so that no later run sends it. Returns whether there was
   * any.
   */
  withdrawAll(reason: string): boolean {
    const batches = [...this.#open.values()].filter(({ signed }) => signed.batch.operations.length > 0);
    for (const batch of batches) this.#withdraw(batch, reason);
    return batches.length > 0;
  }

  /**
   * Replaces a batch that is no longer admissible, for example after a change of roles, by an empty one. Its
   * callers still wait, because a copy in transit may be executed first.
   */
  #withdraw(batch: OpenBatch, reason: string): void {
    batch.withdrawn = reason;
    batch.signed = signBatch({ ...batch.signed.batch, operations: [], keys: [] }, this.options.authenticator);
    this.#persist({ type: 'sent', signed: batch.signed });
  }

  /**
   * Looks up all open batches, because a state from the store or from other replicas may include any of them.
   * @throws `REPLICA_ROLLED_BACK`
   */
  onStateReplaced(): void {
    const { records, bank } = this.options;
    const last = records.lastNumber(bank);
    if (last > this.#highest) this.#onUnloggedBatch(last);
    for (const number of [...this.#open.keys()]) {
      const result = records.resultOf(bank, number);
      if (result) this.onResult(result);
    }
  }

  /**
   * Handles the result of one of this bank's batches.
   * @throws `REPLICA_ROLLED_BACK`
   */
  onResult({ number, digest, outcomes }: BatchResult): void {
    if (number > this.#highest) this.#onUnloggedBatch(number);
    const batch = this.#open.get(number);
    if (!batch) return;
    const isOurs = digest !== null && equalBytes(digest, batch.digest);
    if (isOurs || digest === null) {
      for (const part of batch.parts) this.#finish(part, outcomes?.slice(part.from, part.to) ?? null);
    } else this.#onDisplaced(batch);
    this.#close(number);
    if (isOurs && this.isRecovering) this.#recover();
    if (isOurs) this.effects.executed();
  }

  /** Handles an open batch that can never be executed, because another was executed under its number. */
  #onDisplaced(batch: OpenBatch): void {
    const { number, incarnation, operations } = batch.signed.batch;
    const isInherited = incarnation !== this.options.incarnation;
    const mayHaveReplaced = batch.withdrawn !== undefined || (isInherited && operations.length === 0);
    if (!mayHaveReplaced) this.#onUnloggedBatch(number);
    // An earlier run may have signed an inherited batch again already, so doing that could execute it twice.
    if (isInherited || mayHaveReplaced) {
      for (const part of batch.parts) this.#finish(part, null, batch.withdrawn);
    } else if (batch.parts.length > 0) this.#batcher.requeue(batch);
  }

  /** Handles an executed batch of this bank that is not in the log. Only a known loss can explain it. */
  #onUnloggedBatch(number: number): void {
    if (this.#lostThrough !== null && number > this.#lostThrough) {
      this.effects.throwRolledBack(
        `batch ${number} was executed under this bank's signature, but is not in its log`,
      );
    }
    if (number <= this.#highest) return;
    this.#highest = number;
    // The empty batch has been overtaken, and the replicas may no longer admit its number.
    if (this.#lostThrough === null) for (const open of [...this.#open.keys()]) this.#close(open);
    else this.#persist({ type: 'used', number });
  }

  /** Ends the recovery. The lost log's batches were at most a window ahead of what had been executed then. */
  #recover(): void {
    this.#lostThrough = this.#highest + BATCH_WINDOW;
    this.#persist({ type: 'lost', through: this.#lostThrough });
  }

  #close(number: number): void {
    this.#open.delete(number);
    this.effects.timer(RETRY_TIMER + number, null);
  }

  /**
   * Answers the calls that wait for one submission. Under a key the first execution counts, which may have
   * been in another batch.
   * @param own the outcomes in this batch, or null if it was not executed or its result has expired
   */
  #finish(part: BatchPart, own: readonly OperationOutcome[] | null, refusal?: string): void {
    const { key, tickets, reference } = part;
    const pending = key === undefined ? undefined : this.#pending.get(key);
    for (const ticket of tickets) {
      if (pending && this.#answerFromState(ticket, key!, pending.digest)) continue;
      if (own && !pending) this.effects.resolve(ticket, own);
      else if (refusal) {
        this.effects.reject(ticket, submissionError({ code: 'SUBMISSION_REFUSED', reason: refusal }));
      } else this.effects.reject(ticket, submissionError({ code: 'SUBMISSION_UNKNOWN', key: reference! }));
    }
    if (pending?.part === part) this.#pending.delete(key!);
  }

  /**
   * Returns the waiting calls whose operations have been signed, and so may be executed even if the client
   * stops now. Each ticket maps to the name under which `outcomeOf` finds them.
   */
  signedTickets(): Map<number, string> {
    const signed = new Map<number, string>();
    for (const { parts } of [...this.#open.values(), ...this.#batcher.batches]) {
      for (const { tickets, reference } of parts) {
        if (reference !== undefined) for (const ticket of tickets) signed.set(ticket, reference);
      }
    }
    return signed;
  }

  #persist(entry: Entry): void {
    this.effects.persist(encode(entryCodec, entry));
  }
}

/**
 * One bank's whole part in the threshold OPRF: its server, and its client with one task at a time. It adds
 * the timers, and keeps the elements that the client obtains. The `EpochMachine` steps it.
 */

import { Outbox, type StepEffects } from '../../../consortium/machine/effects.js';
import { equalBytes, joinBytes, toHex } from '../../../crypto/encoding/bytes.js';
import type { OprfElementCache } from '../../../data/oprf/element-cache.js';
import type { Dataset } from '../../../data/records/dataset.js';
import type { LearnedElement } from '../../model/outcome/outcome.js';
import type { Instant } from '../barrier/time.js';
import { OprfClient, type OprfClientOptions } from './client.js';
import type { OprfEffect, OprfJob, OprfJobResult } from './effects.js';
import { isOprfRequest, OPRF_BATCH_SIZE } from './messages.js';
import { OprfServer, type OprfUsage } from './server.js';
import { defaultPatienceMs, OprfRetryTimer } from './timers.js';

/** The start of the ids of all timers of a participant. */
export const OPRF_TIMER_PREFIX = 'oprf/';
/** The timer after which the client repeats its requests. */
export const RETRY_TIMER = `${OPRF_TIMER_PREFIX}retry`;

/** The code under which a dropped message is reported, by the reason that the client or the server gives. */
const DROP_CODES = { unsigned: 'OPRF_UNSIGNED', misdirected: 'OPRF_MISDIRECTED' } as const;

/** The options of an {@link OprfParticipant}. */
export interface OprfParticipantOptions extends Omit<OprfClientOptions, 'now'> {
  readonly now: Instant;
  /** The bank's share of the key, which is copied. Without it, the bank answers no requests. */
  readonly share: Uint8Array | null;
  /** The last entry that the participant persisted, or null for full buckets. */
  readonly counts: Uint8Array | null;
  /**
   * The bank's elements, to which the participant adds. The host may add and remove some between two steps.
   */
  readonly cache: OprfElementCache;
  /** Returns the inputs of the latest `begun` outputs. */
  begun(): readonly Uint8Array[];
  /**
   * The milliseconds without a reply after which a server is reported as silent. The default is 10Δ, but at
   * least 30 s.
   */
  readonly patienceMs?: number | undefined;
  /**
   * The milliseconds that another bank may take for each evaluation. The default grows with n, since servers
   * serve all.
   */
  readonly evaluationMs?: number | undefined;
}

/** A bank's wait for evaluations that the servers do not grant yet. */
export interface OprfWait {
  /** The number of OPRF outputs that the records still lack. */
  readonly lacking: number;
  /** The names of the banks whose servers report too few tokens. */
  readonly refusedBy: readonly string[];
  /**
   * The tokens that each of these servers would have to add. It is 0 if they refuse without reporting too
   * few.
   */
  readonly shortfall: number;
  /**
   * Whether the epoch has been sealed without these records. The bank asks again for those of the next epoch.
   */
  readonly isOver: boolean;
}

/** An event for the operator. Banks are named by index. */
export type OprfEvent =
  /** `done` of the `total` outputs that the records lacked have been obtained. */
  | { readonly type: 'progress'; readonly done: number; readonly total: number }
  /** The records have all their outputs, of which `obtained` are new. */
  | { readonly type: 'complete'; readonly obtained: number; readonly durationMs: number }
  /** The servers grant no more evaluations for now. The client saves tokens, and goes on by itself. */
  | ({ readonly type: 'waiting' } & OprfWait)
  /** A server has not replied for `patienceMs`. This is not proof of a fault. */
  | { readonly type: 'silent'; readonly server: number }
  | Extract<OprfEffect, { type: 'funded' | 'wrong-answer' }>;

/** Names a job of the client or of the server. */
interface JobId {
  readonly role: 'client' | 'server';
  readonly number: number;
}

/** A task or a report for the host. */
export type OprfOutput =
  | OprfEvent
  | Extract<OprfEffect, { type: 'begun' }>
  /** Run this job for the bank `client` with `runOprfJob`, and answer with `job-done`. */
  | { readonly type: 'job'; readonly id: JobId; readonly client: number; readonly job: OprfJob }
  /** Store these new entries of the cache, which are in the form of `OprfElementCache.toBytes`. */
  | { readonly type: 'elements'; readonly rows: Uint8Array }
  /** The answer to `transcript-request`: the transcript, or the reason why there is none. */
  | { readonly type: 'transcript'; readonly id: number; readonly result: Uint8Array | string }
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/** A local event. */
export type OprfInput =
  | { readonly type: 'job-done'; readonly id: JobId; readonly result: OprfJobResult }
  /**
   * Asks for the transcript of one key digest. It waits for the client's other tasks, for at most
   * `patienceMs`.
   */
  | { readonly type: 'transcript-request'; readonly id: number; readonly digest: Uint8Array }
  /** The operator adds tokens to the bucket of a client at this bank's server. */
  | { readonly type: 'top-up'; readonly client: number; readonly tokens: number };

/**
 * The request for the outputs that a bank's records lack. A prefetch gives up where another request would
 * wait.
 */
interface RecordsTask {
  readonly type: 'records';
  records: Dataset;
  readonly isPrefetch: boolean;
  readonly total: number;
  obtained: number;
  readonly since: number;
  wait: OprfWait | null;
  /** Whether the epoch of these records has been sealed. */
  isOver: boolean;
}

/**
 * A bank's OPRF client and server. Each method adds to the effects that {@link OprfParticipant.take} returns.
 */
export class OprfParticipant {
  readonly #outbox = new Outbox<OprfOutput>();
  readonly #client: OprfClient;
  readonly #server: OprfServer | null;
  readonly #retry: OprfRetryTimer;
  readonly #patienceMs: number;
  #task: RecordsTask | { readonly type: 'transcript'; readonly id: number } | null = null;
  /** The digests whose transcripts are yet to be delivered, by the id of their request. */
  readonly #transcripts = new Map<number, Uint8Array>();
  /** The servers with an outstanding reply. Each has a timer. */
  readonly #awaited = new Set<number>();
  /** The wait with which the last task was given up, until the next one begins. */
  #lastWait: OprfWait | null = null;
  /** The number of the client's running jobs. */
  #jobs = 0;
  /** The evaluations that the server had granted each bank before this epoch. */
  #grantedBefore: readonly number[] = [];
  /** The milliseconds since the participant was created. */
  #elapsed = 0;

  /** @throws `OprfProtocolError` */
  constructor(private readonly options: OprfParticipantOptions) {
    const { manifest, share } = options;
    const party = { ...options, now: Math.floor(options.now.wall) };
    this.#client = new OprfClient(party);
    this.#server = share && new OprfServer({ ...party, share });
    this.#patienceMs = options.patienceMs ?? defaultPatienceMs(manifest);
    this.#retry = new OprfRetryTimer(this.#client, {
      manifest,
      patienceMs: this.#patienceMs,
      setTimer: (after) => this.#outbox.timer(RETRY_TIMER, after),
    });
    if (this.#server) this.#outbox.persist(this.#server.counts());
    this.onEpochSealed();
  }

  /** The buckets at this bank's server, by bank. It is empty without a share. */
  get usage(): OprfUsage[] {
    return this.#server?.usage() ?? [];
  }

  /**
   * The wait of the bank's records for evaluations, or null. Other banks should not wait for this one
   * meanwhile.
   */
  get wait(): OprfWait | null {
    return (this.#task?.type === 'records' && this.#task.wait) || this.#lastWait;
  }

  /** The progress of the evaluations for the bank's records, or null if none are running. */
  get progress(): { readonly done: number; readonly total: number } | null {
    const task = this.#task;
    return task?.type === 'records' ? { done: Math.min(task.obtained, task.total), total: task.total } : null;
  }

  /** Returns the effects so far, and forgets them. */
  take(): StepEffects<OprfOutput> {
    return this.#outbox.take();
  }

  /** Refills the buckets up to this time. */
  advance(now: Instant): void {
    this.#elapsed = Math.floor(now.elapsed - this.options.now.elapsed);
    this.#server?.advance(this.#elapsed);
  }

  /**
   * Returns how long to wait for banks that claim to be requesting evaluations: the time for one batch, and
   * for the most evaluations that this server has granted any of them since the last seal. A bank without its
   * share cannot check the claim, so it waits until f + 1 others end the wait.
   */
  allowedWaitMs(banks: readonly number[]): number {
    if (banks.length === 0) return 0;
    if (!this.#server) return Number.POSITIVE_INFINITY;
    const { usage } = this;
    const { evaluationMs = 5 * usage.length } = this.options;
    const granted = banks.map((bank) => usage[bank]!.total - this.#grantedBefore[bank]!);
    return evaluationMs * (OPRF_BATCH_SIZE + 1 + Math.max(...granted));
  }

  /**
   * Notes the evaluations granted so far, so that they do not lengthen `allowedWaitMs` in the next epoch. A
   * request goes on only while it is paid for. Otherwise a refill would be spent on an export that may have
   * been corrected since.
   */
  onEpochSealed(): void {
    this.#grantedBefore = this.usage.map(({ total }) => total);
    if (this.#task?.type !== 'records') return;
    this.#task.isOver = true;
    if (this.#task.wait) this.#giveUp(this.#task.wait);
  }

  /**
   * Returns plain records with their OPRF outputs. While some are missing, it requests them and returns null.
   */
  withOutputs(records: Dataset): Dataset | null {
    const task = this.#task;
    if (task?.type === 'records' && !task.isPrefetch && areEqual(task.records, records)) {
      this.#task = { ...task, records, isOver: false };
    } else if (!this.request(records)) return this.options.cache.withOprfOutputs(records);
    return null;
  }

  /** Requests the outputs of plain records ahead of their epoch, if the bank can spare the tokens. */
  prefetch(records: Dataset): void {
    if (this.#task?.type !== 'records' || this.#task.isPrefetch) this.request(records, true);
  }

  /** Keeps elements that the bank has not requested, such as those that came with other banks' records. */
  learn(elements: Iterable<LearnedElement & { readonly output?: Uint8Array }>): number {
    const { cache } = this.options;
    const { size } = cache;
    for (const { digest, oprfElement, output } of elements) cache.add(digest, oprfElement, output);
    if (cache.size > size) this.#outbox.output({ type: 'elements', rows: cache.toBytes(size) });
    return cache.size - size;
  }

  /** Handles untrusted bytes from a bank, which may be this one. */
  receive(from: number, bytes: Uint8Array): void {
    if (isOprfRequest(bytes)) {
      this.#apply('server', this.#server?.receive(from, bytes) ?? [], from);
      return;
    }
    const effects = this.#client.receive(from, bytes);
    if (effects[0]?.type !== 'dropped' && this.#awaited.delete(from)) {
      this.#outbox.timer(silenceTimer(from), null);
    }
    this.#applyClient(effects);
  }

  /** Repeats unanswered requests at the next timeout: those to one bank, or those to all. */
  onReconnected(peer?: number): void {
    for (const server of peer === undefined ? this.options.manifest.banks.keys() : [peer]) {
      this.#client.onReconnected(server);
    }
  }

  handle(input: OprfInput): void {
    if (input.type === 'top-up') this.#apply('server', this.#server?.topUp(input.client, input.tokens) ?? []);
    else if (input.type === 'transcript-request') {
      this.#transcripts.set(input.id, input.digest);
      this.#outbox.timer(transcriptTimer(input.id), this.#patienceMs);
      this.#applyClient([]);
    } else if (input.id.role === 'server') {
      this.#apply('server', this.#server!.finish(input.id.number, input.result));
    } else {
      this.#jobs--;
      this.#applyClient(this.#client.finish(input.id.number, input.result));
    }
  }

  expire(timer: string): void {
    if (timer === RETRY_TIMER && this.#task) this.#applyClient(this.#retry.expire(this.#jobs > 0));
    // The next request starts a new wait, so a server that stays silent is reported again.
    const server = [...this.#awaited].find((each) => timer === silenceTimer(each));
    if (server !== undefined && this.#awaited.delete(server)) this.#outbox.output({ type: 'silent', server });
    const id = [...this.#transcripts.keys()].find((each) => timer === transcriptTimer(each));
    if (id === undefined) return;
    const isRunning = this.#task?.type === 'transcript' && this.#task.id === id;
    const reason = isRunning
      ? 'no quorum has answered in time'
      : 'other requests of this bank are still in progress; try again later';
    this.#answer(id, reason);
    this.#applyClient([]);
  }

  /** Gives up the client's task. A transcript is requested again later. */
  cancel(): void {
    if (!this.#task) return;
    this.#task = null;
    this.#outbox.timer(RETRY_TIMER, null);
    this.#client.cancel();
  }

  /** Overwrites the server's copy of the share. No job may be running. */
  erase(): void {
    this.#server?.erase();
  }

  /** Makes the outputs that these plain records lack the client's task, and returns whether they lack any. */
  request(records: Dataset, isPrefetch = false): boolean {
    const { cache } = this.options;
    const { digests, total } = cache.missing(records);
    if (!isPrefetch) this.#lastWait = null;
    if (total === 0 && this.#task?.type !== 'records') return false;
    this.cancel();
    this.#task = {
      type: 'records',
      records,
      isPrefetch,
      total,
      obtained: 0,
      since: this.#elapsed,
      wait: null,
      isOver: false,
    };
    this.#outbox.output({ type: 'progress', done: 0, total });
    const effects = planRequests(digests, this.options).flatMap((inputs) =>
      this.#client.request(inputs, isPrefetch),
    );
    this.#retry.start(total);
    this.#applyClient(effects);
    return total > 0;
  }

  /** Carries out effects of the client, ends its task if that is over, and begins the next. */
  #applyClient(effects: readonly OprfEffect[]): void {
    this.#apply('client', effects);
    const task = this.#task;
    if (task?.type === 'records') this.#review(task);
    else if (task && this.#client.status.state === 'exhausted') {
      this.#answer(task.id, 'the budget is used up');
    }
    const [next] = this.#transcripts;
    if (this.#task || !next) return;
    const [id, digest] = next;
    this.#task = { type: 'transcript', id };
    this.#retry.start(1);
    this.#applyClient(this.#client.requestTranscript(digest));
  }

  /** Ends a task, or reports how many outputs are missing and who refuses them, unless that is unchanged. */
  #review(task: RecordsTask): void {
    const { state, short, shortfall, lacking } = this.#client.status;
    if (state === 'asking' && this.#retry.refusedMs < this.#patienceMs) return;
    if (state === 'done') {
      this.#outbox.output({
        type: 'complete',
        obtained: task.obtained,
        durationMs: this.#elapsed - task.since,
      });
    }
    if (state === 'done' || task.isPrefetch) {
      this.cancel();
      return;
    }
    const refusedBy = short.map((server) => this.options.manifest.banks[server]!.id);
    const isNews = task.wait?.refusedBy.join() !== refusedBy.join();
    task.wait = { lacking, refusedBy, shortfall, isOver: task.isOver };
    if (isNews) this.#outbox.output({ type: 'waiting', ...task.wait });
    if (task.isOver) this.#giveUp(task.wait);
  }

  #giveUp(wait: OprfWait): void {
    this.#lastWait = { ...wait, isOver: true };
    this.cancel();
  }

  #answer(id: number, result: Uint8Array | string): void {
    this.#transcripts.delete(id);
    this.#outbox.timer(transcriptTimer(id), null);
    this.#outbox.output({ type: 'transcript', id, result });
    if (this.#task?.type === 'transcript' && this.#task.id === id) this.cancel();
  }

  /** @param client the bank on whose behalf the effects were caused */
  #apply(role: JobId['role'], effects: readonly OprfEffect[], client = this.options.bank): void {
    const outbox = this.#outbox;
    for (const effect of effects) {
      if (effect.type === 'persist') outbox.persist(effect.counts);
      else if (effect.type === 'begun' || effect.type === 'wrong-answer') outbox.output(effect);
      else if (effect.type === 'dropped') {
        outbox.output({ type: 'refused', from: effect.from, code: DROP_CODES[effect.reason] });
      } else if (effect.type === 'send') {
        outbox.send(effect.to, effect.bytes);
        if (role === 'client') this.#awaitReply(effect.to);
      } else if (effect.type === 'job') {
        if (role === 'client') this.#jobs++;
        outbox.output({ type: 'job', id: { role, number: effect.id }, client, job: effect.job });
      } else if (this.#task?.type === 'records') this.#onProgress(this.#task, effect);
      else if (this.#task && effect.type === 'transcript') this.#answer(this.#task.id, effect.transcript);
    }
  }

  #onProgress(task: RecordsTask, effect: OprfEffect): void {
    if (effect.type === 'funded') this.#outbox.output(effect);
    else if (effect.type === 'outputs') {
      const elements = split32(effect.elements);
      const outputs = split32(effect.outputs);
      task.obtained += this.learn(
        split32(effect.inputs).map((digest, i) => ({
          digest,
          oprfElement: elements[i]!,
          output: outputs[i]!,
        })),
      );
      this.#retry.onProgress();
      this.#outbox.output({ type: 'progress', ...this.progress! });
    } else return;
    task.wait = null;
  }

  #awaitReply(server: number): void {
    if (server === this.options.bank || this.#awaited.has(server)) return;
    this.#awaited.add(server);
    this.#outbox.timer(silenceTimer(server), this.#patienceMs);
  }
}

/** Splits bytes into pieces of 32. */
export const split32 = (bytes: Uint8Array): Uint8Array[] =>
  Array.from({ length: bytes.length / 32 }, (_, i) => bytes.subarray(32 * i, 32 * i + 32));

const silenceTimer = (server: number): string => `${OPRF_TIMER_PREFIX}silence/${server}`;
const transcriptTimer = (id: number): string => `${OPRF_TIMER_PREFIX}transcript/${id}`;

/**
 * Groups the missing inputs into requests. Servers answer a batch that they have already charged for free,
 * but only if it is repeated exactly. Unfinished batches therefore go first and unchanged, unless the records
 * no longer need most of the inputs that they still lack.
 */
function planRequests(lacking: Uint8Array, { cache, begun }: OprfParticipantOptions): Uint8Array[] {
  const unfinished = begun()
    .map((inputs) => ({ inputs, owed: split32(inputs).filter((each) => !cache.get(each)) }))
    .filter(({ owed }) => owed.length > 0);
  if (unfinished.length === 0 || lacking.length === 0) return [lacking];
  const rest = new Map(split32(lacking).map((digest) => [toHex(digest), digest]));
  const again: Uint8Array[] = [];
  for (const { inputs, owed } of unfinished) {
    const needed = owed.map(toHex).filter((name) => rest.has(name));
    if (2 * needed.length < owed.length) continue;
    for (const name of needed) rest.delete(name);
    again.push(inputs);
  }
  return [...again, joinBytes([...rest.values()])];
}

/**
 * Returns whether two datasets have the same records, so that the evaluation of the first need not start
 * over.
 */
function areEqual(a: Dataset, b: Dataset): boolean {
  const bytesAt = ({ store, rows }: Dataset, i: number) => store.bytes(rows[i]!);
  return a === b || (a.size === b.size && a.rows.every((_, i) => equalBytes(bytesAt(a, i), bytesAt(b, i))));
}

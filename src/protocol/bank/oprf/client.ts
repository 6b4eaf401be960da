import { bucketCapacity, type OprfTerms } from '../../../consortium/manifest/oprf-terms.js';
import { copyBytes, expectAnyBytes, expectBytes, fromHex, toHex } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { keyedHash } from '../../../crypto/hashes/hash.js';
import { ELEMENT_LENGTH } from '../../../crypto/oprf/ristretto.js';
import { blindedCount, type OprfBatch, type ShareEvaluation } from '../../../crypto/oprf/threshold.js';
import { checkParty, type OprfParty, throwOprfProtocolError } from '../../model/oprf/oprf.js';
import { oprfTranscriptCodec } from '../../model/oprf/transcript.js';
import type { OprfEffect, OprfJob, OprfJobResult } from './effects.js';
import {
  batchId,
  inquiryId,
  isForServer,
  OPRF_BATCH_SIZE,
  OPRF_WINDOW,
  type OprfAnswer,
  type OprfMessageBody,
  type OprfRefusal,
  openOprfMessage,
  oprfCost,
  signOprfMessage,
} from './messages.js';
import { MAX_JOBS } from './server.js';

/** The options of an {@link OprfClient}. */
export interface OprfClientOptions extends OprfParty {
  /** The number of inputs in a request, from 1 to {@link OPRF_BATCH_SIZE}, which is the default. */
  readonly batchSize?: number;
}

/** The progress of an OPRF client. Servers are given by index. */
export interface OprfClientStatus {
  /**
   * The overall state. `exhausted` means that the client saves tokens, because too few servers can pay for
   * its requests. At least one honest server has said so.
   */
  readonly state: 'done' | 'asking' | 'exhausted';
  /** The number of requested inputs that have no OPRF output yet. */
  readonly lacking: number;
  /**
   * The servers whose reply to the inquiry, or to the first unfinished batch, has been outstanding since
   * before the last tick. This is a suspicion, not evidence.
   */
  readonly silent: readonly number[];
  /** The servers that have too few tokens for all requests. */
  readonly short: readonly number[];
  /**
   * The top-up with which each of the `short` servers could pay for all requests, or 0 if there is none. A
   * Byzantine server can raise it only to the cost of the requests.
   */
  readonly shortfall: number;
  /** The servers that have signed a wrong answer. */
  readonly faulty: readonly number[];
}

/**
 * The daily allowances that a prefetch leaves in the bucket, so that the epoch can pay even if every row
 * changes.
 */
const PREFETCH_RESERVE = 1.5;

/** The blinded elements of a batch, and their batch id in hex. */
interface BlindedRequest {
  readonly blinded: Uint8Array;
  readonly id: string;
}

/**
 * The stage of a batch. A job of the host is running in `blinding` and in `combining`.
 *
 * ```text
 * blinding ──▶ asking ──▶ combining ──▶ delivered
 *                ▲────────────┘ an answer was wrong
 * ```
 */
type BatchState =
  | { readonly stage: 'blinding' }
  | { readonly stage: 'asking' | 'combining' | 'delivered'; readonly request: BlindedRequest };

/** The state of one batch, from blinding until all its outputs are delivered. */
class PendingBatch {
  /** The number of inputs. */
  readonly count: number;
  /**
   * The number of blinded elements: one for each input and, if there are several, a check element that
   * verifies the batch.
   */
  readonly cost: number;
  state: BatchState = { stage: 'blinding' };
  /**
   * True once the batch has been announced with a `begun` effect. This is not a stage: the answers to an
   * earlier request with the same inputs can complete a batch that was never begun.
   */
  isBegun = false;
  /** True once a tick has passed since the batch was begun. */
  isOverdue = false;
  /** Each server's answer. */
  readonly answers = new Map<number, ShareEvaluation>();
  /** The servers that have been sent a request or a progress report, and are not due to get it again. */
  readonly asked = new Set<number>();
  /** The servers that are to evaluate the batch. The others get a progress report. The set only grows. */
  readonly chosen = new Set<number>();
  /** The servers that have refused the batch. */
  readonly declined = new Set<number>();
  /** The servers that have charged the batch for a progress report. */
  readonly acknowledged = new Set<number>();
  /** The batch's sequence number at each server. */
  readonly sequences = new Map<number, number>();

  constructor(
    readonly batch: OprfBatch,
    readonly wantsTranscript: boolean,
  ) {
    this.count = batch.inputs.length / ELEMENT_LENGTH;
    this.cost = blindedCount(this.count);
  }

  /** The request, for events that may occur in any stage. Null until the batch is blinded. */
  get request(): BlindedRequest | null {
    return this.state.stage === 'blinding' ? null : this.state.request;
  }
}

/**
 * The maximum number of times between two ticks that one server's refusals can make the
 * client sign and send a request again.
 */
const MAX_CORRECTIONS = 2 * MAX_JOBS;

/**
 * The milliseconds that each element in flight adds to the pause before a repetition: a minute for a full
 * window.
 */
const ELEMENT_MS = 30;
/** The pause before unanswered requests are repeated doubles at most this often. */
const MAX_DOUBLINGS = 4;

/**
 * The client's state for one server, based on that server's replies. It affects only the requests to that
 * server, and whether another is asked in its place.
 */
class ServerState {
  /** True if the server has signed a wrong answer. */
  isFaulty = false;
  /** False from a timeout or a refusal until the server next grants a batch. */
  isResponsive = true;
  /** The ids of the batches with an unanswered request. */
  readonly awaited = new Set<string>();
  /**
   * The tokens that the server has reported, less the batches finished since. Null if it has reported none.
   */
  available: number | null = null;
  /**
   * The time for which requests have been awaited, since the server last granted one or they were repeated.
   */
  quietMs = 0;
  /**
   * The number of times that the pause has doubled. It lasts until the client is idle, because a link stays
   * slow.
   */
  doublings = 0;
  /** True if the link may have lost an awaited request or its reply. */
  mayHaveMissed = false;
  #sequence = 0;
  #corrections = 0;

  /** Returns the sequence number for a new request. */
  nextSequence(): number {
    this.#sequence = Math.min(this.#sequence + 1, Number.MAX_SAFE_INTEGER);
    return this.#sequence;
  }

  /** Adopts the server's sequence number after a `stale` refusal. Returns whether to ask again at once. */
  correct({ reason, sequence }: OprfRefusal): boolean {
    if (reason !== 'stale') return false;
    this.#sequence = Math.max(this.#sequence, sequence);
    return this.#corrections++ < MAX_CORRECTIONS;
  }

  /** Gives up on the unanswered requests, except those whose batch id is in `open`. */
  tick(open: ReadonlySet<string | undefined>): void {
    this.#corrections = 0;
    for (const id of this.awaited) if (!open.has(id)) this.awaited.delete(id);
    if (this.awaited.size > 0) this.isResponsive = false;
  }

  /** Adds to the time without a grant, and returns whether the awaited requests now count as lost. */
  wait(waitedMs: number, firstPauseMs: number): boolean {
    this.quietMs = this.awaited.size > 0 ? this.quietMs + waitedMs : 0;
    const isOverdue = this.quietMs >= firstPauseMs * 2 ** this.doublings;
    if (!isOverdue && !this.mayHaveMissed) return false;
    if (isOverdue) this.doublings = Math.min(this.doublings + 1, MAX_DOUBLINGS);
    this.quietMs = 0;
    this.mayHaveMissed = false;
    return true;
  }
}

/**
 * The client of the threshold OPRF. It obtains OPRF outputs from any 2f + 1 servers, which learn only the
 * number of inputs. It asks only that many, and others after a refusal or a timeout. A server that is not
 * asked gets a progress report, so all servers charge for the same batches in the same order, and any of them
 * can step in.
 *
 * It spends nothing until 2f + 1 servers report tokens for all requested inputs, or a full bucket. A bank
 * that is short would otherwise spend each refill on a part of an export, which the next export replaces.
 *
 * It is a state machine without IO or a clock. Nothing is persisted, because the same inputs give the same
 * requests, which servers answer again free of charge.
 *
 * The client can stay in the state `asking` forever if an honest server has no budget left and others are
 * silent. The host decides how long to wait.
 */
export class OprfClient {
  readonly #party: OprfParty;
  readonly #terms: OprfTerms;
  readonly #batchSize: number;
  readonly #servers: ServerState[];
  readonly #jobs = new Map<number, { pending: PendingBatch; job: OprfJob }>();
  #queue: { inputs: Uint8Array; readonly wantsTranscript: boolean }[] = [];
  #batches: PendingBatch[] = [];
  readonly #effects: OprfEffect[] = [];
  readonly #allowance: number;
  /** The tokens that the current requests must leave in the bucket. */
  #reserve = 0;
  /** True while the client may spend tokens. Otherwise it inquires about them. */
  #isFunded = false;
  /** The latest inquiry: its id in hex, and whether it has been sent since the last tick. */
  #inquiry: { readonly id: string; isSent: boolean; isOverdue: boolean } | null = null;
  #nextJob = 0;

  /**
   * Creates an idle client.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED`
   */
  constructor(options: OprfClientOptions) {
    const { batchSize = OPRF_BATCH_SIZE, ...party } = options;
    if (!Number.isInteger(batchSize) || batchSize < 1 || batchSize > OPRF_BATCH_SIZE) {
      throwOprfProtocolError('OPRF_MISUSED', `a batch has 1 to ${OPRF_BATCH_SIZE} inputs, not ${batchSize}`);
    }
    this.#party = party;
    this.#terms = checkParty(party);
    this.#allowance = this.#terms.allowances[party.bank]!;
    // A batch is charged whole, so it must fit into the bucket together with its check element.
    this.#batchSize = Math.min(batchSize, bucketCapacity(this.#allowance) - 1);
    this.#servers = party.manifest.banks.map(() => new ServerState());
  }

  /** The client's current progress. */
  get status(): OprfClientStatus {
    const [first] = this.#batches;
    const queued = this.#queue.reduce((sum, { inputs }) => sum + inputs.length / ELEMENT_LENGTH, 0);
    const needed = this.#cost + this.#reserve;
    const short = this.#serversBelow(needed);
    const isSilent = ({ awaited, available }: ServerState) =>
      this.#isFunded
        ? first?.isOverdue && awaited.has(first.request!.id)
        : this.#inquiry?.isOverdue && available === null;
    return {
      state: !first ? 'done' : this.#isOutOfReach ? 'exhausted' : 'asking',
      lacking: this.#unfinished.reduce((sum, { count }) => sum + count, queued),
      silent: this.#serversWhere(isSilent),
      short,
      shortfall: Math.max(0, ...short.map((server) => needed - this.#servers[server]!.available!)),
      faulty: this.#serversWhere((state) => state.isFaulty),
    };
  }

  get #unfinished(): PendingBatch[] {
    return this.#batches.filter(({ state }) => state.stage !== 'delivered');
  }

  /** The evaluations that the unfinished requests take. */
  get #cost(): number {
    const costs = this.#queue.map(({ inputs }) => oprfCost(inputs.length / ELEMENT_LENGTH, this.#batchSize));
    return [...costs, ...this.#unfinished.map(({ cost }) => cost)].reduce((sum, cost) => sum + cost, 0);
  }

  /**
   * The tokens that the client saves before it spends any. A full bucket is enough, because it gains no more.
   */
  get #target(): number {
    return Math.min(this.#cost, bucketCapacity(this.#allowance)) + this.#reserve;
  }

  #serversBelow(tokens: number): number[] {
    return this.#serversWhere(({ isFaulty, available }) => !isFaulty && (available ?? tokens) < tokens);
  }

  /** Whether fewer than 2f + 1 servers remain that could pay for the requests. */
  get #isOutOfReach(): boolean {
    const sound = this.#serversWhere((state) => !state.isFaulty);
    return sound.length - this.#serversBelow(this.#target).length < this.#terms.commitments.length;
  }

  #serversWhere(test: (state: ServerState) => unknown): number[] {
    return this.#servers.flatMap((state, server) => (test(state) ? [server] : []));
  }

  /**
   * Requests the OPRF outputs of these inputs, after all earlier requests. A batch never spans two calls.
   * @param inputs concatenated digests of 32 bytes each; they are copied
   * @param isPrefetch whether no epoch needs the outputs yet. The client is then `exhausted` unless it can
   * spare the tokens.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if the length is not a multiple of 32
   */
  request(inputs: Uint8Array, isPrefetch = false): OprfEffect[] {
    if (expectAnyBytes(inputs, 'inputs').length % ELEMENT_LENGTH !== 0) {
      throwOprfProtocolError('OPRF_MISUSED', 'inputs have 32 bytes each');
    }
    this.#reserve = isPrefetch ? Math.ceil(PREFETCH_RESERVE * this.#allowance) : 0;
    if (inputs.length > 0) this.#queue.push({ inputs: copyBytes(inputs), wantsTranscript: false });
    return this.#advance();
  }

  /**
   * Requests the output for one 32-byte digest, with a transcript that proves it to others. This costs one
   * evaluation.
   */
  requestTranscript(input: Uint8Array): OprfEffect[] {
    this.#queue.push({
      inputs: copyBytes(expectBytes(input, ELEMENT_LENGTH, 'input')),
      wantsTranscript: true,
    });
    return this.#advance();
  }

  /** Abandons all unfinished requests. Running jobs may still be passed to `finish`, but deliver nothing. */
  cancel(): OprfEffect[] {
    this.#queue = [];
    this.#batches = [];
    return this.tick();
  }

  /**
   * Makes the next tick repeat the requests that a server has not answered, because its link was interrupted.
   */
  onReconnected(server: number): void {
    const state = this.#servers[server]!;
    state.mayHaveMissed = state.awaited.size > 0;
  }

  /**
   * Retries after a timeout, at no further charge: repeats the inquiry and the refused requests, and turns to
   * the servers that were not chosen. An unanswered request is repeated only after a pause that doubles,
   * because on a slow link the copy would queue behind the original and delay every later batch.
   * @param waitedMs the length of the timeout. Without it, every unanswered request counts as lost.
   */
  tick(waitedMs = Number.POSITIVE_INFINITY): OprfEffect[] {
    const open = new Set(this.#batches.map((pending) => pending.request?.id));
    const elements = this.#batches.reduce((sum, { cost }) => sum + cost, 0);
    const firstPauseMs = 2 * this.#party.manifest.parameters.delta + ELEMENT_MS * elements;
    for (const [server, state] of this.#servers.entries()) {
      state.tick(open);
      const isLost = state.wait(waitedMs, firstPauseMs);
      for (const { request, asked } of this.#batches) {
        if (request && (isLost || !state.awaited.has(request.id))) asked.delete(server);
      }
    }
    for (const pending of this.#batches) pending.isOverdue = pending.isBegun;
    if (this.#inquiry) this.#inquiry = { id: this.#inquiry.id, isSent: false, isOverdue: true };
    return this.#advance();
  }

  /**
   * Handles untrusted bytes from the bank with index `from`. A reply that is no longer needed is not
   * examined.
   */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (isForServer(body) || body.server !== from || body.client !== bank) {
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    }
    const state = this.#servers[from]!;
    const id = toHex(body.batch);
    if (body.type === 'balance') {
      if (this.#isFunded || id !== this.#inquiry?.id) return [];
      state.available = body.left + body.paid;
      return this.#advance();
    }
    // Refusals do not postpone a repetition, because each tick can cause another one.
    if (body.type !== 'refusal') state.quietMs = 0;
    // A request has replaced the progress report, so the reply to that request is still awaited.
    const isChosen = this.#batches.some(({ request, chosen }) => request?.id === id && chosen.has(from));
    if (body.type === 'acknowledgement' && isChosen) return [];
    // Only one reply per request counts, so that a server cannot cause work at will.
    if (!state.awaited.delete(id)) return [];
    for (const pending of this.#batches) {
      if (pending.request?.id !== id) continue;
      if (body.type !== 'refusal') state.isResponsive = true;
      if (body.type === 'answer') this.#takeAnswer(pending, body);
      else if (body.type === 'refusal') this.#takeRefusal(pending, body);
      else pending.acknowledged.add(from);
    }
    return this.#advance();
  }

  /**
   * Handles the result of a job. The result is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is running
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const running = this.#jobs.get(id);
    if (running?.job.type !== result.type) {
      return throwOprfProtocolError('OPRF_MISUSED', `the client has no running job ${id} of this type`);
    }
    this.#jobs.delete(id);
    const { pending, job } = running;
    if (result.type === 'blind') {
      const request = { blinded: result.blinded, id: toHex(batchId(result.blinded)) };
      pending.state = { stage: 'asking', request };
    }
    if (result.type === 'combine' && job.type === 'combine') {
      for (const server of result.culprits) this.#exclude(server);
      const isDelivered = result.culprits.length === 0 && this.#batches.includes(pending);
      pending.state = { stage: isDelivered ? 'delivered' : 'asking', request: pending.request! };
      if (isDelivered) this.#deliver(pending, job.shares, result);
    }
    return this.#advance();
  }

  #takeAnswer(pending: PendingBatch, { server, evaluated, proof }: OprfAnswer): void {
    pending.answers.set(server, { holder: server, evaluated: copyBytes(evaluated), proof: copyBytes(proof) });
  }

  #takeRefusal(pending: PendingBatch, refusal: OprfRefusal): void {
    const { server, reason, left } = refusal;
    const state = this.#servers[server]!;
    this.#effects.push({ type: 'refused', server, reason, left });
    if (reason === 'budget') state.available = left;
    if (reason === 'stale') pending.sequences.delete(server);
    if (state.correct(refusal)) pending.asked.delete(server);
    else {
      pending.declined.add(server);
      state.isResponsive = false;
    }
  }

  /** Discards the answers of a server that has answered wrongly, and never asks it again. */
  #exclude(server: number): void {
    const state = this.#servers[server]!;
    for (const each of this.#batches) each.answers.delete(server);
    if (state.isFaulty) return;
    state.isFaulty = true;
    state.awaited.clear();
    this.#effects.push({ type: 'wrong-answer', server });
  }

  #deliver(
    pending: PendingBatch,
    shares: readonly ShareEvaluation[],
    { elements, outputs }: { elements: Uint8Array; outputs: Uint8Array },
  ): void {
    const { inputs } = pending.batch;
    this.#effects.push({ type: 'outputs', inputs, elements, outputs });
    for (const state of this.#servers) state.available &&= Math.max(0, state.available - pending.cost);
    if (!pending.wantsTranscript) return;
    const { commitments } = this.#terms;
    const transcript = encode(oprfTranscriptCodec, { ...pending.batch, commitments, shares });
    this.#effects.push({ type: 'transcript', input: inputs, transcript });
  }

  /** Takes every step that is possible now, and returns the accumulated effects. */
  #advance(): OprfEffect[] {
    while (this.#batches[0]?.state.stage === 'delivered') this.#batches.shift();
    while (this.#batches.length < OPRF_WINDOW && this.#queue.length > 0) this.#blindBatch();
    for (const pending of this.#batches) this.#combine(pending);
    if (this.#batches.length === 0) this.#reset();
    else if (this.#isOutOfReach || !this.#isFunded) this.#save();
    if (this.#isFunded) this.#spend();
    return this.#effects.splice(0);
  }

  /** Forgets the pauses, and also the balances, because the next requests must be funded on their own. */
  #reset(): void {
    this.#isFunded = false;
    this.#inquiry = null;
    this.#reserve = 0;
    for (const state of this.#servers) {
      state.available = null;
      state.doublings = 0;
    }
  }

  /** Inquires about the balances, and ends the saving once 2f + 1 servers can pay. */
  #save(): void {
    const { faults } = this.#party.manifest;
    const balances = this.#servers.map(({ isFaulty, available }) => (isFaulty ? 0 : (available ?? 0)));
    balances.sort((a, b) => b - a);
    this.#isFunded = balances[2 * faults]! >= this.#target;
    if (!this.#isFunded) {
      this.#inquire();
      return;
    }
    // The f highest balances may be lies, and so may the f lowest.
    const left = Math.max(0, balances[faults]! - this.#cost);
    this.#effects.push({ type: 'funded', left, isLow: left < this.#allowance });
  }

  /**
   * Asks every server for its balance. The inquiry names the first batches, which may have been paid before a
   * crash.
   */
  #inquire(): void {
    const requests = this.#unfinished.map(({ request }) => request);
    if (requests.includes(null)) return;
    const batches = requests.map((request) => fromHex(request!.id));
    const id = toHex(inquiryId(batches));
    if (this.#inquiry?.id !== id) this.#inquiry = { id, isSent: false, isOverdue: false };
    if (this.#inquiry.isSent) return;
    this.#inquiry.isSent = true;
    for (const server of this.#serversWhere((state) => !state.isFaulty)) {
      this.#send({ type: 'inquiry', ...this.#header(server), batches });
    }
  }

  #spend(): void {
    for (const pending of this.#unfinished) {
      if (!pending.request) continue;
      if (!pending.isBegun && !pending.wantsTranscript) {
        this.#effects.push({ type: 'begun', inputs: pending.batch.inputs });
      }
      pending.isBegun = true;
      this.#chooseServers(pending, pending.request.id);
    }
    for (const server of this.#serversWhere((state) => !state.isFaulty)) this.#sendRequests(server);
  }

  #blindBatch(): void {
    const next = this.#queue[0]!;
    const inputs = next.inputs.slice(0, ELEMENT_LENGTH * this.#batchSize);
    next.inputs = next.inputs.subarray(inputs.length);
    if (next.inputs.length === 0) this.#queue.shift();
    // Each batch has its own seed, because a transcript reveals it. The flag keeps a transcript from showing
    // that the same input was requested before.
    const context = [this.#terms.commitments[0]!, Uint8Array.of(Number(next.wantsTranscript)), inputs];
    const seed = this.#party.secrets.use('vault', (vault) => keyedHash('tag-blinds', vault, ...context));
    const pending = new PendingBatch({ inputs, seed }, next.wantsTranscript);
    this.#batches.push(pending);
    this.#startJob(pending, { type: 'blind', batch: pending.batch });
  }

  /** Starts combining the answers to a batch, if a quorum has answered. */
  #combine(pending: PendingBatch): void {
    const { batch, state } = pending;
    if (state.stage !== 'asking') return;
    const { commitments } = this.#terms;
    const answers = [...pending.answers.values()].sort((a, b) => a.holder - b.holder);
    if (answers.length < commitments.length) return;
    const shares = answers.slice(0, commitments.length);
    const { request } = state;
    pending.state = { stage: 'combining', request };
    this.#startJob(pending, { type: 'combine', batch, blinded: request.blinded, commitments, shares });
  }

  #startJob(pending: PendingBatch, job: OprfJob): void {
    const id = this.#nextJob++;
    this.#jobs.set(id, { pending, job });
    this.#effects.push({ type: 'job', id, job });
  }

  /**
   * Chooses servers for a batch until 2f + 1 of them can be expected to evaluate it. It chooses all if there
   * are not that many, and after a timeout, so that f silent servers cannot cost a batch one timeout each.
   */
  #chooseServers(pending: PendingBatch, id: string): void {
    const { chosen, declined } = pending;
    const isExpected = (server: number): boolean => {
      const { isFaulty, isResponsive } = this.#servers[server]!;
      if (pending.answers.has(server)) return true;
      return !isFaulty && isResponsive && !declined.has(server);
    };
    const missing = Math.max(0, this.#terms.commitments.length - [...chosen].filter(isExpected).length);
    const others = this.#preferenceFor(id).filter((server) => !chosen.has(server));
    const candidates = others.filter(isExpected);
    const needsAll = pending.isOverdue || candidates.length < missing;
    for (const server of needsAll ? others : candidates.slice(0, missing)) {
      chosen.add(server);
      pending.asked.delete(server);
      pending.acknowledged.delete(server);
    }
  }

  /**
   * Orders the servers for a batch. The bank's own comes first, because it costs no bytes. The batch's id
   * rotates the others, which spreads the load, and leads a restarted client to the servers that have its
   * answers.
   */
  #preferenceFor(id: string): number[] {
    const { bank } = this.#party;
    const peers = [...this.#servers.keys()].filter((server) => server !== bank);
    const offset = Number.parseInt(id.slice(0, 8), 16);
    return [bank, ...peers.map((_, i) => peers[(offset + i) % peers.length]!)];
  }

  /** Sends a server the requests and progress reports that are due, in the order of the batches. */
  #sendRequests(server: number): void {
    const state = this.#servers[server]!;
    for (const pending of this.#unfinished) {
      if (pending.answers.has(server) || pending.acknowledged.has(server)) continue;
      if (!pending.request) return;
      const { id, blinded } = pending.request;
      if (!pending.asked.has(server) && (state.awaited.has(id) || state.awaited.size < MAX_JOBS)) {
        const sequence = pending.sequences.get(server) ?? state.nextSequence();
        pending.sequences.set(server, sequence);
        pending.asked.add(server);
        state.awaited.add(id);
        const content = pending.chosen.has(server)
          ? ({ type: 'request', blinded } as const)
          : ({ type: 'progress', batch: fromHex(id), count: pending.cost } as const);
        this.#send({ ...this.#header(server), sequence, ...content });
      }
      // A server that has refused this batch, or has no room for it, gets no later one.
      if (!state.awaited.has(id)) return;
    }
  }

  #header(server: number) {
    return { client: this.#party.bank, server, version: this.#terms.version };
  }

  #send(body: OprfMessageBody): void {
    this.#effects.push({ type: 'send', to: body.server, bytes: signOprfMessage(this.#party, body) });
  }
}

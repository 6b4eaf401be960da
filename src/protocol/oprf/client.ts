import type { OprfTerms } from '../../consortium/manifest/oprf-terms.js';
import { copyBytes, expectAnyBytes, expectBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { keyedHash } from '../../crypto/hashes/hash.js';
import { PROOF_LENGTH } from '../../crypto/oprf/dleq.js';
import { ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { blindedCount, type OprfBatch, type ShareEvaluation } from '../../crypto/oprf/threshold.js';
import type { OprfEffect, OprfJob, OprfJobResult } from './effects.js';
import { oprfEvidenceCodec } from './evidence.js';
import {
  batchId,
  isForServer,
  OPRF_BATCH_SIZE,
  type OprfAnswer,
  type OprfBalance,
  type OprfRefusal,
  type OprfReply,
  openOprfMessage,
  signOprfMessage,
} from './messages.js';
import { checkParty, type OprfParty, oprfProtocolError, periodEndAt } from './oprf.js';
import { MAX_JOBS } from './server.js';
import { oprfTranscriptCodec } from './transcript.js';

/** The options of an {@link OprfClient}. */
export interface OprfClientOptions extends OprfParty {
  /** The number of inputs in a request, from 1 to {@link OPRF_BATCH_SIZE}, which is the default. */
  readonly batchSize?: number;
}

/**
 * The progress of an OPRF client. Servers are given by index, and `silent` and `short` refer to the first
 * unfinished batch.
 */
export interface OprfClientStatus {
  /**
   * The overall state. `exhausted` means that too few servers have tokens left; at least one
   * refusal is honest.
   */
  readonly state: 'done' | 'asking' | 'exhausted';
  /** The number of requested inputs that have no OPRF output yet. */
  readonly lacking: number;
  /**
   * The servers whose reply has been outstanding since before the last tick. This is a suspicion, not
   * evidence.
   */
  readonly silent: readonly number[];
  /** The servers that report that the budget is used up. */
  readonly short: readonly number[];
  /**
   * The time, in milliseconds since 1970, by which enough of the `short` servers say they will renew the
   * budget. Null if no server is `short`.
   */
  readonly renewsAt: number | null;
  /** Servers against which there is evidence. */
  readonly faulty: readonly number[];
}

/**
 * The maximum number of batches in flight. Servers remember more batches than this, so all can be repeated
 * free of charge after a crash.
 */
const WINDOW = 4;

/** A server's evaluation, with the signed message that contained it. */
interface SignedShare {
  readonly share: ShareEvaluation;
  readonly message: Uint8Array;
}

/** The state of one batch, from blinding until all its outputs are delivered. */
class PendingBatch {
  /** The number of inputs. */
  readonly count: number;
  /**
   * The number of blinded elements: one for each input and, if there are several, a check element that
   * verifies the batch.
   */
  readonly cost: number;
  /** The blinded elements and their batch id in hex. Null until the batch is blinded. */
  request: { readonly blinded: Uint8Array; readonly id: string } | null = null;
  /** The number of leading inputs whose outputs the host has received. */
  delivered = 0;
  /** True while a job for this batch is running. */
  isWorking = true;
  /** True once a tick has passed since the batch was blinded. */
  isOverdue = false;
  /** Each server's longest answer. */
  readonly answers = new Map<number, SignedShare>();
  /**
   * The servers whose budget covers no more of this batch, each with the time of its renewal in milliseconds.
   */
  readonly short = new Map<number, number>();
  /** The servers that have been sent a request or a progress report since the last tick. */
  readonly asked = new Set<number>();
  /** The servers that are to evaluate the batch. The others get a progress report. The set only grows. */
  readonly chosen = new Set<number>();
  /** The servers that have refused the batch, or evaluated only a part of it. */
  readonly declined = new Set<number>();
  /** The servers that have charged the whole batch for a progress report. */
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

  get isDone(): boolean {
    return this.delivered === this.count;
  }

  /** Returns the number of elements that a server has evaluated. */
  covered(server: number): number {
    return (this.answers.get(server)?.share.evaluated.length ?? 0) / ELEMENT_LENGTH;
  }

  /**
   * Returns the `threshold` longest answers if each covers at least `elements` elements, and null otherwise.
   */
  quorum(threshold: number, elements: number): SignedShare[] | null {
    const servers = [...this.answers.keys()].filter((server) => this.covered(server) >= elements);
    if (servers.length < threshold) return null;
    servers.sort((a, b) => this.covered(b) - this.covered(a) || a - b);
    return servers.slice(0, threshold).map((server) => this.answers.get(server)!);
  }
}

/**
 * The maximum number of times between two ticks that one server's refusals and refill notices can make the
 * client sign and send a request again.
 */
const MAX_CORRECTIONS = 2 * MAX_JOBS;

/**
 * The client's state for one server, based on that server's replies. It affects only the requests to that
 * server, and whether another is asked in its place.
 */
class ServerState {
  /** True if there is evidence against the server. */
  isFaulty = false;
  /** False from a timeout, a refusal or a partial answer until the server next grants a whole batch. */
  isResponsive = true;
  /** The number of elements in each unanswered request, by batch id. */
  readonly awaited = new Map<string, number>();
  /** The period that the server wants in requests, if it differs from the client's. */
  wantedPeriodEnd: number | null = null;
  /** True from a refill notice until the client acts on it. */
  hasRefilled = false;
  #reported = { periodEnd: -1, used: 0, left: 0 };
  #sequence = 0;
  #corrections = 0;

  /** Returns the sequence number for a new request. */
  nextSequence(): number {
    this.#sequence = Math.min(this.#sequence + 1, Number.MAX_SAFE_INTEGER);
    return this.#sequence;
  }

  /**
   * Records the budget that a server reports. Messages can be reordered. Within a period `used` never falls, and
   * `left` falls only when `used` rises, so the highest figures in this order are the latest.
   */
  onBalance({ periodEnd, used, left }: OprfBalance): void {
    const known = this.#reported;
    const order = periodEnd - known.periodEnd || used - known.used || left - known.left;
    if (order > 0) this.#reported = { periodEnd, used, left };
  }

  /** Returns whether to ask again at once, because the server has announced tokens that are not yet spent. */
  takeRefill(): boolean {
    if (!this.hasRefilled || this.#reported.left === 0) return false;
    this.hasRefilled = false;
    return this.#mayRepeat();
  }

  /**
   * Returns whether the server has room for another request, and budget for `elements` in addition to those
   * in flight.
   */
  covers(elements: number): boolean {
    const due = [...this.awaited.values()].reduce((sum, each) => sum + each, elements);
    return this.awaited.size < MAX_JOBS && due <= this.#reported.left;
  }

  /**
   * Adopts the server's period after a `period` refusal, or its sequence number after a `stale` one. Returns
   * whether to ask again at once.
   */
  correct({ reason, periodEnd, sequence }: OprfRefusal): boolean {
    if (reason === 'period') this.wantedPeriodEnd = periodEnd;
    else if (reason === 'stale') this.#sequence = Math.max(this.#sequence, sequence);
    else return false;
    return this.#mayRepeat();
  }

  #mayRepeat(): boolean {
    return this.#corrections++ < MAX_CORRECTIONS;
  }

  /** Gives up on the unanswered requests, except those whose batch id is in `open`. */
  tick(open: ReadonlySet<string | undefined>): void {
    this.#corrections = 0;
    for (const id of this.awaited.keys()) if (!open.has(id)) this.awaited.delete(id);
    if (this.awaited.size > 0) this.isResponsive = false;
  }
}

/**
 * The client of the threshold OPRF. It obtains OPRF outputs from any 2f + 1 servers, which learn only the
 * number of inputs. It asks only that many, and others after a refusal or a timeout. A server that is not asked gets a
 * progress report, so all servers charge for the same batches in the same order, and any of them can step in.
 *
 * It is a state machine without IO or a clock. The budget is spent on inputs in the order in which they were
 * requested. Nothing is persisted, because the same inputs give the same requests, which servers answer again
 * free of charge.
 *
 * The client can stay in the state `asking` forever if an honest server has no budget left and others are
 * silent. The host decides how long to wait.
 */
export class OprfClient {
  readonly #party: OprfParty;
  readonly #terms: OprfTerms;
  readonly #batchSize: number;
  readonly #servers: ServerState[];
  readonly #jobs = new Map<number, { pending: PendingBatch; type: OprfJob['type']; quorum: SignedShare[] }>();
  #queue: { inputs: Uint8Array; readonly wantsTranscript: boolean }[] = [];
  #batches: PendingBatch[] = [];
  readonly #effects: OprfEffect[] = [];
  #now: number;
  #periodEnd: number;
  #nextJob = 0;

  /**
   * Creates an idle client.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED`
   */
  constructor(options: OprfClientOptions) {
    const { batchSize = OPRF_BATCH_SIZE, ...party } = options;
    if (!Number.isInteger(batchSize) || batchSize < 1 || batchSize > OPRF_BATCH_SIZE)
      oprfProtocolError('OPRF_MISUSED', `a batch has 1 to ${OPRF_BATCH_SIZE} inputs, not ${batchSize}`);
    this.#party = party;
    this.#terms = checkParty(party);
    this.#batchSize = batchSize;
    this.#now = party.now;
    this.#periodEnd = periodEndAt(this.#terms, party.now);
    this.#servers = party.manifest.banks.map(() => new ServerState());
  }

  /** The client's current progress. */
  get status(): OprfClientStatus {
    const [first] = this.#batches;
    const serversWhere = (test: (state: ServerState, server: number) => unknown) =>
      this.#servers.flatMap((state, server) => (test(state, server) ? [server] : []));
    const queued = this.#queue.reduce((sum, { inputs }) => sum + inputs.length / ELEMENT_LENGTH, 0);
    const isExhausted =
      first &&
      !this.#batches.some((pending) => pending.isWorking) &&
      this.#isOutOfReach(first, first.delivered + 1);
    return {
      state: !first ? 'done' : isExhausted ? 'exhausted' : 'asking',
      lacking: this.#batches.reduce((sum, pending) => sum + pending.count - pending.delivered, queued),
      silent: serversWhere(
        (state, server) =>
          first?.isOverdue && !first.short.has(server) && state.awaited.has(first.request!.id),
      ),
      short: serversWhere((_, server) => first?.short.has(server)),
      renewsAt: first ? this.#renewalFor(first) : null,
      faulty: serversWhere((state) => state.isFaulty),
    };
  }

  /**
   * Requests the OPRF outputs of these inputs, after all earlier requests. A batch never spans two calls.
   * @param inputs concatenated digests of 32 bytes each; they are copied
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if the length is not a multiple of 32
   */
  request(inputs: Uint8Array): OprfEffect[] {
    if (expectAnyBytes(inputs, 'inputs').length % ELEMENT_LENGTH !== 0)
      oprfProtocolError('OPRF_MISUSED', 'inputs have 32 bytes each');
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
   * Sets the time, in milliseconds since 1970 on the bank's own clock. After budgets have renewed, the next
   * `tick` requests the remaining outputs.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if `now` is not a valid time
   */
  advance(now: number): void {
    const periodEnd = periodEndAt(this.#terms, now);
    if (periodEnd !== this.#periodEnd) for (const state of this.#servers) state.wantedPeriodEnd = null;
    this.#now = now;
    this.#periodEnd = periodEnd;
    for (const { short } of this.#batches)
      for (const [server, renewsAt] of short) if (renewsAt <= now) short.delete(server);
  }

  /**
   * Retries after a timeout: asks all servers for the unfinished batches, at no further charge, and uses answers
   * that cover only part of a batch.
   */
  tick(): OprfEffect[] {
    const open = new Set(this.#batches.map((pending) => pending.request?.id));
    for (const state of this.#servers) state.tick(open);
    for (const pending of this.#batches) {
      pending.isOverdue = pending.request !== null;
      pending.asked.clear();
    }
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
    if (isForServer(body) || body.server !== from || body.client !== bank)
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    const state = this.#servers[from]!;
    if (body.type === 'refill') {
      state.onBalance(body);
      state.hasRefilled = true;
      this.#resume(from);
      return this.#advance();
    }
    const id = toHex(body.batch);
    // A request has replaced the progress report, so the reply to that request is still awaited.
    const isChosen = this.#batches.some(({ request, chosen }) => request?.id === id && chosen.has(from));
    if (body.type === 'acknowledgement' && isChosen) return [];
    // Only one reply per request counts. Otherwise a server could send ever longer answers, each of which
    // costs a job.
    if (!state.awaited.delete(id)) return [];
    state.onBalance(body);
    for (const pending of this.#batches) {
      if (pending.request?.id !== id) continue;
      if (body.type === 'answer') this.#takeAnswer(pending, body, copyBytes(message));
      else if (body.type === 'refusal') this.#takeRefusal(pending, body);
      else this.#takeAcknowledgement(pending, body);
    }
    // A refill notice may have overtaken this reply.
    this.#resume(from);
    return this.#advance();
  }

  /**
   * Handles the result of a job. The result is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is running
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const job = this.#jobs.get(id);
    if (job?.type !== result.type)
      return oprfProtocolError('OPRF_MISUSED', `the client has no running job ${id} of this type`);
    this.#jobs.delete(id);
    const { pending, quorum } = job;
    pending.isWorking = false;
    if (result.type === 'blind')
      pending.request = { blinded: result.blinded, id: toHex(batchId(result.blinded)) };
    if (result.type === 'combine') {
      for (const signed of quorum)
        if (result.culprits.includes(signed.share.holder)) this.#accuse(pending, signed);
      if (result.culprits.length === 0 && this.#batches.includes(pending))
        this.#deliver(pending, quorum, result);
    }
    return this.#advance();
  }

  #takeAnswer(
    pending: PendingBatch,
    { server, periodEnd, left, evaluated, proof }: OprfAnswer,
    message: Uint8Array,
  ): void {
    const signed = { share: { holder: server, evaluated, proof }, message };
    const count = evaluated.length / ELEMENT_LENGTH;
    const fits = Number.isInteger(count) && count > 0 && count <= pending.cost;
    if (!fits || proof.length !== PROOF_LENGTH) this.#accuse(pending, signed);
    else if (count > pending.covered(server)) pending.answers.set(server, signed);
    if (count < pending.cost && left === 0) this.#noteShort(pending, server, periodEnd);
    if (count < pending.cost) this.#noteDeclined(pending, server);
    else this.#servers[server]!.isResponsive = true;
  }

  #takeAcknowledgement(pending: PendingBatch, { server, left }: OprfReply): void {
    // A server with nothing left may have charged only a part, and the rest comes before any later batch.
    if (left === 0) return;
    pending.acknowledged.add(server);
    this.#servers[server]!.isResponsive = true;
  }

  #takeRefusal(pending: PendingBatch, refusal: OprfRefusal): void {
    const { server, reason, periodEnd, left } = refusal;
    this.#effects.push({ type: 'refused', server, reason, left });
    if (reason === 'budget') this.#noteShort(pending, server, periodEnd);
    if (reason === 'stale') pending.sequences.delete(server);
    if (this.#servers[server]!.correct(refusal)) pending.asked.delete(server);
    else this.#noteDeclined(pending, server);
  }

  /** Asks a server again for the batches that it could not pay for, if it has announced new tokens. */
  #resume(server: number): void {
    const state = this.#servers[server]!;
    const unpaid = this.#batches.filter((pending) => {
      const isPaid = pending.acknowledged.has(server) || pending.covered(server) === pending.cost;
      const hasReplied = pending.asked.has(server) && !state.awaited.has(pending.request!.id);
      return hasReplied && !isPaid;
    });
    if (unpaid.length === 0 || !state.takeRefill()) return;
    for (const { short, asked } of unpaid) {
      short.delete(server);
      asked.delete(server);
    }
  }

  #noteDeclined(pending: PendingBatch, server: number): void {
    pending.declined.add(server);
    this.#servers[server]!.isResponsive = false;
  }

  /**
   * Marks a server as out of budget until the renewal time that it reports, unless that time has passed. The
   * time is capped at two periods after the end of the client's, the latest that an honest server reports.
   */
  #noteShort(pending: PendingBatch, server: number, periodEnd: number): void {
    const renewsAt = 1000 * Math.min(periodEnd, this.#periodEnd + 2 * this.#terms.period);
    if (renewsAt > this.#now) pending.short.set(server, renewsAt);
  }

  /**
   * Returns the time at which enough servers will have renewed the budget for a batch to get a quorum. If a
   * quorum is possible already but some servers are silent, returns the earliest renewal.
   */
  #renewalFor(pending: PendingBatch): number | null {
    const times = [...pending.short].flatMap(([server, time]) =>
      this.#canServe(pending, server, pending.delivered + 1) ? [] : [time],
    );
    const able = this.#servers.filter((_, server) => this.#canServe(pending, server, pending.delivered + 1));
    const missing = Math.max(1, this.#terms.commitments.length - able.length);
    return times.sort((a, b) => a - b)[missing - 1] ?? null;
  }

  #accuse(pending: PendingBatch, { share: { holder: server }, message }: SignedShare): void {
    const state = this.#servers[server]!;
    for (const each of this.#batches) each.answers.delete(server);
    if (state.isFaulty) return;
    state.isFaulty = true;
    state.awaited.clear();
    const evidence = encode(oprfEvidenceCodec, { blinded: pending.request!.blinded, answer: message });
    this.#effects.push({ type: 'evidence', server, evidence });
  }

  #deliver(
    pending: PendingBatch,
    quorum: SignedShare[],
    { elements, outputs }: { elements: Uint8Array; outputs: Uint8Array },
  ): void {
    const fresh = (row: Uint8Array) => row.slice(ELEMENT_LENGTH * pending.delivered, outputs.length);
    const inputs = fresh(pending.batch.inputs);
    const isPartial = outputs.length < pending.batch.inputs.length;
    this.#effects.push({
      type: 'outputs',
      inputs,
      elements: fresh(elements),
      outputs: fresh(outputs),
      isPartial,
    });
    pending.delivered = outputs.length / ELEMENT_LENGTH;
    if (!pending.wantsTranscript) return;
    const { commitments } = this.#terms;
    const transcript = encode(oprfTranscriptCodec, {
      ...pending.batch,
      commitments,
      shares: quorum.map(({ share }) => share),
    });
    this.#effects.push({ type: 'transcript', input: inputs, transcript });
  }

  /** Takes every step that is possible now, and returns the accumulated effects. */
  #advance(): OprfEffect[] {
    while (this.#batches[0]?.isDone) this.#batches.shift();
    while (this.#batches.length < WINDOW && this.#queue.length > 0) this.#beginBatch();
    for (const pending of this.#batches) if (!pending.isDone && !pending.isWorking) this.#combine(pending);
    for (const pending of this.#batches) this.#chooseServers(pending);
    for (const [server, state] of this.#servers.entries())
      if (!state.isFaulty) this.#sendRequests(server, state);
    return this.#effects.splice(0);
  }

  #beginBatch(): void {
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
    if (!pending.wantsTranscript) this.#effects.push({ type: 'begun', inputs });
    this.#startJob(pending, { type: 'blind', batch: pending.batch }, []);
  }

  /**
   * Starts combining a quorum's answers. Partial answers need every proof verified, so they are used only as
   * a last resort.
   */
  #combine(pending: PendingBatch): void {
    const { commitments } = this.#terms;
    const acceptsPartial = pending.isOverdue || this.#isOutOfReach(pending, pending.cost);
    const quorum = pending.quorum(commitments.length, acceptsPartial ? pending.delivered + 1 : pending.cost);
    if (!quorum) return;
    const shares = quorum.map(({ share }) => share);
    this.#startJob(
      pending,
      { type: 'combine', batch: pending.batch, blinded: pending.request!.blinded, commitments, shares },
      quorum,
    );
  }

  /**
   * Returns whether too few servers remain that could evaluate this many elements of a batch in this period.
   */
  #isOutOfReach(pending: PendingBatch, elements: number): boolean {
    const able = this.#servers.filter((_, server) => this.#canServe(pending, server, elements));
    return able.length < this.#terms.commitments.length;
  }

  #canServe(pending: PendingBatch, server: number, elements: number): boolean {
    return (
      !this.#servers[server]!.isFaulty && (pending.covered(server) >= elements || !pending.short.has(server))
    );
  }

  #startJob(pending: PendingBatch, job: OprfJob, quorum: SignedShare[]): void {
    const id = this.#nextJob++;
    pending.isWorking = true;
    this.#jobs.set(id, { pending, type: job.type, quorum });
    this.#effects.push({ type: 'job', id, job });
  }

  /**
   * Chooses servers for a batch until 2f + 1 of them can be expected to evaluate it. It chooses all if there are not
   * that many, and after a timeout, so that f silent servers cannot cost a batch one timeout each.
   */
  #chooseServers(pending: PendingBatch): void {
    const { request, chosen, declined } = pending;
    if (!request || pending.isDone) return;
    const isExpected = (server: number): boolean => {
      const { isFaulty, isResponsive } = this.#servers[server]!;
      if (pending.covered(server) === pending.cost) return true;
      return !isFaulty && isResponsive && !declined.has(server);
    };
    const missing = Math.max(0, this.#terms.commitments.length - [...chosen].filter(isExpected).length);
    const others = this.#preferenceFor(request.id).filter((server) => !chosen.has(server));
    const candidates = others.filter(isExpected);
    const needsAll = pending.isOverdue || candidates.length < missing;
    for (const server of needsAll ? others : candidates.slice(0, missing)) {
      chosen.add(server);
      pending.asked.delete(server);
      pending.acknowledged.delete(server);
    }
  }

  /**
   * Orders the servers for a batch. The bank's own comes first, because it costs no bytes. The batch's id rotates the
   * others, which spreads the load, and leads a restarted client to the servers that have its answers.
   */
  #preferenceFor(id: string): number[] {
    const { bank } = this.#party;
    const peers = [...this.#servers.keys()].filter((server) => server !== bank);
    const offset = Number.parseInt(id.slice(0, 8), 16);
    return [bank, ...peers.map((_, i) => peers[(offset + i) % peers.length]!)];
  }

  /**
   * Sends a server the requests and progress reports that are due. A batch is sent while earlier ones are in flight only if
   * the budget covers them all. Otherwise servers that receive them in different orders would spend their last
   * budget on different inputs, and none would get a quorum.
   */
  #sendRequests(server: number, state: ServerState): void {
    let isFirst = true;
    for (const pending of this.#batches) {
      if (pending.isDone || pending.covered(server) === pending.cost) continue;
      if (pending.acknowledged.has(server)) continue;
      if (!pending.request) return;
      const { id, blinded } = pending.request;
      const maySend =
        state.awaited.has(id) || (isFirst ? state.awaited.size < MAX_JOBS : state.covers(pending.cost));
      if (maySend && !pending.asked.has(server)) {
        const sequence = pending.sequences.get(server) ?? state.nextSequence();
        pending.sequences.set(server, sequence);
        pending.asked.add(server);
        state.awaited.set(id, pending.cost);
        const header = {
          client: this.#party.bank,
          server,
          periodEnd: state.wantedPeriodEnd ?? this.#periodEnd,
          version: this.#terms.version,
        };
        const content = pending.chosen.has(server)
          ? ({ type: 'request', blinded } as const)
          : ({ type: 'progress', batch: fromHex(id), count: pending.cost } as const);
        const bytes = signOprfMessage(this.#party, { ...header, sequence, ...content });
        this.#effects.push({ type: 'send', to: server, bytes });
      }
      if (!state.awaited.has(id)) return;
      isFirst = false;
    }
  }
}

import { copyBytes, expectAnyBytes, expectBytes, toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { keyedHash } from '../../crypto/hashes/hash.js';
import { PROOF_LENGTH } from '../../crypto/oprf/proof.js';
import { ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { type Batch, blindedCount, type ShareEvaluation } from '../../crypto/oprf/threshold.js';
import type { OprfEffect, OprfJob, OprfJobResult } from './effects.js';
import { oprfEvidenceCodec } from './evidence.js';
import {
  batchId,
  OPRF_BATCH_SIZE,
  type OprfAnswer,
  type OprfRefusal,
  openOprfMessage,
  signOprfMessage,
} from './messages.js';
import { checkParty, type OprfParty, oprfProtocolError, periodEndAt } from './oprf.js';
import { MAX_JOBS } from './server.js';
import type { OprfTerms } from './terms.js';
import { oprfTranscriptCodec } from './transcript.js';

/** What a {@link OprfClient} runs with. */
export interface OprfClientOptions extends OprfParty {
  /** Inputs in a request, from 1 to {@link OPRF_BATCH_SIZE}, which is the default. */
  readonly batchSize?: number;
}

/** How far a client is. Servers are named by their indices, and by what they did with the first batch that lacks tags. */
export interface OprfClientStatus {
  /** `exhausted`: so many servers grant no more in this period that no quorum is left. At least one of them is honest. */
  readonly state: 'done' | 'asking' | 'exhausted';
  /** Inputs that were asked for and have no tag yet. */
  readonly lacking: number;
  /** Servers that owe a reply since before a tick: a suspicion, not evidence. */
  readonly silent: readonly number[];
  /** Servers that say that the budget is used up. */
  readonly short: readonly number[];
  /** The time in milliseconds since 1970 at which enough of those say that they renew it; null if there are none. */
  readonly renewsAt: number | null;
  /** Servers against which there is evidence. */
  readonly faulty: readonly number[];
}

/** Batches from the first that lacks tags to the last that is begun. Servers remember more, so all are free after a crash. */
const WINDOW = 4;

/** A server's evaluation, and the message in which it signed it. */
interface SignedShare {
  readonly share: ShareEvaluation;
  readonly message: Uint8Array;
}

/** One batch of a client, from its blinding to its last tag. */
class PendingBatch {
  /** Inputs. */
  readonly count: number;
  /** Elements. */
  readonly cost: number;
  /** Once it is blinded: its elements, and their id in hexadecimal. */
  request: { readonly blinded: Uint8Array; readonly id: string } | null = null;
  /** Inputs whose tags the host has: the first ones. */
  delivered = 0;
  /** Whether a job for it runs. */
  isWorking = true;
  /** Whether a tick has come since it was blinded. */
  isOverdue = false;
  /** Each server's longest answer. */
  readonly answers = new Map<number, SignedShare>();
  /** Servers that have said that the budget covers no more of it, with the time of their renewal in milliseconds. */
  readonly short = new Map<number, number>();
  /** Servers that were asked since the last tick. */
  readonly asked = new Set<number>();
  /** Its sequence number at each server. */
  readonly sequences = new Map<number, number>();

  constructor(
    readonly batch: Batch,
    readonly wantsTranscript: boolean,
  ) {
    this.count = batch.inputs.length / ELEMENT_LENGTH;
    this.cost = blindedCount(this.count);
  }

  get isDone(): boolean {
    return this.delivered === this.count;
  }

  /** Elements that a server has evaluated. */
  covered(server: number): number {
    return (this.answers.get(server)?.share.evaluated.length ?? 0) / ELEMENT_LENGTH;
  }

  /** The `threshold` longest answers, if each has at least so many elements. */
  quorum(threshold: number, elements: number): SignedShare[] | null {
    const servers = [...this.answers.keys()].filter((server) => this.covered(server) >= elements);
    if (servers.length < threshold) return null;
    servers.sort((a, b) => this.covered(b) - this.covered(a) || a - b);
    return servers.slice(0, threshold).map((server) => this.answers.get(server)!);
  }
}

/** Requests that are signed anew at one server's word between two ticks. */
const MAX_CORRECTIONS = 2 * MAX_JOBS;

/** What a client has from one server's own mouth. It governs what is sent to that server only, so a lie harms no other. */
class ServerState {
  /** Whether there is evidence against it. */
  isFaulty = false;
  /** Elements of each request that it has not replied to, by the batch's id. */
  readonly awaited = new Map<string, number>();
  /** The period that it wants in requests, where that is not the client's. */
  wantedPeriodEnd: number | null = null;
  #reported = { periodEnd: -1, left: 0 };
  #sequence = 0;
  #corrections = 0;

  /** The sequence number of a new request. */
  nextSequence(): number {
    this.#sequence = Math.min(this.#sequence + 1, Number.MAX_SAFE_INTEGER);
    return this.#sequence;
  }

  /** Replies overtake each other; within a period what is left only falls. */
  onReply({ periodEnd, left }: OprfAnswer | OprfRefusal): void {
    if (
      periodEnd > this.#reported.periodEnd ||
      (periodEnd === this.#reported.periodEnd && left < this.#reported.left)
    )
      this.#reported = { periodEnd, left };
  }

  /** Whether it has room for one more request, and says that so many elements are covered beside all that are under way. */
  covers(elements: number): boolean {
    const due = [...this.awaited.values()].reduce((sum, each) => sum + each, elements);
    return this.awaited.size < MAX_JOBS && due <= this.#reported.left;
  }

  /** Takes over the period or the sequence number of a refusal for either, and says whether to ask again at once. */
  correct({ reason, periodEnd, sequence }: OprfRefusal): boolean {
    if (reason === 'period') this.wantedPeriodEnd = periodEnd;
    else if (reason === 'stale') this.#sequence = Math.max(this.#sequence, sequence);
    else return false;
    return this.#corrections++ < MAX_CORRECTIONS;
  }

  /** Takes what is under way for lost, but for the batches of these ids. */
  tick(open: ReadonlySet<string | undefined>): void {
    this.#corrections = 0;
    for (const id of this.awaited.keys()) if (!open.has(id)) this.awaited.delete(id);
  }
}

/**
 * Gets tags from any 2f + 1 servers, which learn how many and nothing else. A state machine without IO or clock. The budget goes
 * to inputs in the order in which they were asked for. It keeps nothing durable: the same inputs give the same requests, which
 * servers answer again without charge.
 *
 * Not guaranteed: that it leaves the state `asking` where an honest server grants no more and others are silent. The host decides
 * how long to wait.
 */
export class OprfClient {
  readonly #party: OprfParty;
  readonly #terms: OprfTerms;
  readonly #batchSize: number;
  readonly #servers: ServerState[];
  readonly #jobs = new Map<number, { order: PendingBatch; type: OprfJob['type']; quorum: SignedShare[] }>();
  #queue: { inputs: Uint8Array; readonly wantsTranscript: boolean }[] = [];
  #batches: PendingBatch[] = [];
  readonly #effects: OprfEffect[] = [];
  #now: number;
  #periodEnd: number;
  #nextJob = 0;

  /**
   * A client that has asked for nothing yet.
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

  /** How far it is. */
  get status(): OprfClientStatus {
    const [first] = this.#batches;
    const those = (test: (view: ServerState, server: number) => unknown) =>
      this.#servers.flatMap((view, server) => (test(view, server) ? [server] : []));
    const queued = this.#queue.reduce((sum, { inputs }) => sum + inputs.length / ELEMENT_LENGTH, 0);
    const isExhausted =
      first &&
      !this.#batches.some((order) => order.isWorking) &&
      this.#isOutOfReach(first, first.delivered + 1);
    return {
      state: !first ? 'done' : isExhausted ? 'exhausted' : 'asking',
      lacking: this.#batches.reduce((sum, order) => sum + order.count - order.delivered, queued),
      silent: those(
        (view, server) => first?.isOverdue && !first.short.has(server) && view.awaited.has(first.request!.id),
      ),
      short: those((_, server) => first?.short.has(server)),
      renewsAt: first ? this.#renewalFor(first) : null,
      faulty: those((view) => view.isFaulty),
    };
  }

  /**
   * Asks for tags, after all that were asked for before. No batch spans two calls.
   * @param inputs digests of 32 bytes in a row, which are copied
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` for another length
   */
  request(inputs: Uint8Array): OprfEffect[] {
    if (expectAnyBytes(inputs, 'inputs').length % ELEMENT_LENGTH !== 0)
      oprfProtocolError('OPRF_MISUSED', 'inputs have 32 bytes each');
    if (inputs.length > 0) this.#queue.push({ inputs: copyBytes(inputs), wantsTranscript: false });
    return this.#advance();
  }

  /** Asks for the tag of one digest of 32 bytes, with a transcript that convinces others. It costs one evaluation. */
  requestTranscript(input: Uint8Array): OprfEffect[] {
    this.#queue.push({
      inputs: copyBytes(expectBytes(input, ELEMENT_LENGTH, 'input')),
      wantsTranscript: true,
    });
    return this.#advance();
  }

  /** Gives up all that lacks tags. Jobs that still run may be finished, and come to nothing. */
  cancel(): OprfEffect[] {
    this.#queue = [];
    this.#batches = [];
    return this.tick();
  }

  /**
   * Reports the time on the bank's own clock, in milliseconds since 1970. After a renewal the next `tick` asks for the rest.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` for a number that is no time
   */
  advance(now: number): void {
    const periodEnd = periodEndAt(this.#terms, now);
    if (periodEnd !== this.#periodEnd) for (const view of this.#servers) view.wantedPeriodEnd = null;
    this.#now = now;
    this.#periodEnd = periodEnd;
    for (const { short } of this.#batches)
      for (const [server, renewsAt] of short) if (renewsAt <= now) short.delete(server);
  }

  /** No tag has come for longer than an answer should take: asks again, without charge, and uses answers that cover a part. */
  tick(): OprfEffect[] {
    const open = new Set(this.#batches.map((order) => order.request?.id));
    for (const view of this.#servers) view.tick(open);
    for (const order of this.#batches) {
      order.isOverdue = order.request !== null;
      order.asked.clear();
    }
    return this.#advance();
  }

  /** Takes any bytes from the bank of this index. A reply that is no longer needed is not examined. */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (body.type === 'request' || body.server !== from || body.client !== bank)
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    const [view, id] = [this.#servers[from]!, toHex(body.batch)];
    // One reply to a request: ever longer answers would each cost a job.
    if (!view.awaited.delete(id)) return [];
    view.onReply(body);
    for (const order of this.#batches) {
      if (order.request?.id !== id) continue;
      if (body.type === 'answer') this.#takeAnswer(order, body, copyBytes(message));
      else this.#takeRefusal(order, body);
    }
    return this.#advance();
  }

  /**
   * Takes the result of a job, which is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is waited for
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const job = this.#jobs.get(id);
    if (job?.type !== result.type)
      return oprfProtocolError('OPRF_MISUSED', `the client waits for no such job as ${id}`);
    this.#jobs.delete(id);
    const { order, quorum } = job;
    order.isWorking = false;
    if (result.type === 'blind')
      order.request = { blinded: result.blinded, id: toHex(batchId(result.blinded)) };
    if (result.type === 'combine') {
      for (const signed of quorum)
        if (result.culprits.includes(signed.share.holder)) this.#accuse(order, signed);
      if (result.culprits.length === 0 && this.#batches.includes(order)) this.#deliver(order, quorum, result);
    }
    return this.#advance();
  }

  #takeAnswer(
    order: PendingBatch,
    { server, periodEnd, left, evaluated, proof }: OprfAnswer,
    message: Uint8Array,
  ): void {
    const signed = { share: { holder: server, evaluated, proof }, message };
    const count = evaluated.length / ELEMENT_LENGTH;
    const fits = Number.isInteger(count) && count > 0 && count <= order.cost;
    if (!fits || proof.length !== PROOF_LENGTH) this.#accuse(order, signed);
    else if (count > order.covered(server)) order.answers.set(server, signed);
    if (count < order.cost && left === 0) this.#noteShort(order, server, periodEnd);
  }

  #takeRefusal(order: PendingBatch, refusal: OprfRefusal): void {
    const { server, reason, periodEnd, left } = refusal;
    this.#effects.push({ type: 'refused', server, reason, left });
    if (reason === 'budget') this.#noteShort(order, server, periodEnd);
    if (reason === 'stale') order.sequences.delete(server);
    if (this.#servers[server]!.correct(refusal)) order.asked.delete(server);
  }

  /** A server whose clock is behind is about to renew, so it does not count as short. No honest wait exceeds two periods. */
  #noteShort(order: PendingBatch, server: number, periodEnd: number): void {
    const renewsAt = 1000 * Math.min(periodEnd, this.#periodEnd + 2 * this.#terms.period);
    if (renewsAt > this.#now) order.short.set(server, renewsAt);
  }

  /** The renewal that gives a batch its quorum back, or the first one if the quorum lacks only silent servers. */
  #renewalFor(order: PendingBatch): number | null {
    const times = [...order.short].flatMap(([server, time]) =>
      this.#canServe(order, server, order.delivered + 1) ? [] : [time],
    );
    const able = this.#servers.filter((_, server) => this.#canServe(order, server, order.delivered + 1));
    const missing = Math.max(1, this.#terms.commitments.length - able.length);
    return times.sort((a, b) => a - b)[missing - 1] ?? null;
  }

  #accuse(order: PendingBatch, { share: { holder: server }, message }: SignedShare): void {
    const view = this.#servers[server]!;
    for (const each of this.#batches) each.answers.delete(server);
    if (view.isFaulty) return;
    view.isFaulty = true;
    view.awaited.clear();
    const evidence = encode(oprfEvidenceCodec, { blinded: order.request!.blinded, answer: message });
    this.#effects.push({ type: 'evidence', server, evidence });
  }

  #deliver(
    order: PendingBatch,
    quorum: SignedShare[],
    { elements, outputs }: { elements: Uint8Array; outputs: Uint8Array },
  ): void {
    const fresh = (row: Uint8Array) => row.slice(ELEMENT_LENGTH * order.delivered, outputs.length);
    const inputs = fresh(order.batch.inputs);
    const isPartial = outputs.length < order.batch.inputs.length;
    this.#effects.push({
      type: 'outputs',
      inputs,
      elements: fresh(elements),
      outputs: fresh(outputs),
      isPartial,
    });
    order.delivered = outputs.length / ELEMENT_LENGTH;
    if (!order.wantsTranscript) return;
    const { commitments } = this.#terms;
    const transcript = encode(oprfTranscriptCodec, {
      ...order.batch,
      commitments,
      shares: quorum.map(({ share }) => share),
    });
    this.#effects.push({ type: 'transcript', input: inputs, transcript });
  }

  /** Does all that can be done now, and hands over the effects. */
  #advance(): OprfEffect[] {
    while (this.#batches[0]?.isDone) this.#batches.shift();
    while (this.#batches.length < WINDOW && this.#queue.length > 0) this.#beginBatch();
    for (const order of this.#batches) if (!order.isDone && !order.isWorking) this.#combine(order);
    for (const [server, view] of this.#servers.entries())
      if (!view.isFaulty) this.#sendRequests(server, view);
    return this.#effects.splice(0);
  }

  #beginBatch(): void {
    const next = this.#queue[0]!;
    const inputs = next.inputs.slice(0, ELEMENT_LENGTH * this.#batchSize);
    next.inputs = next.inputs.subarray(inputs.length);
    if (next.inputs.length === 0) this.#queue.shift();
    // A seed for each batch, since a transcript lays its own open; and apart, lest it show that the input was once tagged.
    const context = [this.#terms.commitments[0]!, Uint8Array.of(Number(next.wantsTranscript)), inputs];
    const seed = this.#party.secrets.use('vault', (vault) => keyedHash('tag-blinds', vault, ...context));
    const order = new PendingBatch({ inputs, seed }, next.wantsTranscript);
    this.#batches.push(order);
    if (!order.wantsTranscript) this.#effects.push({ type: 'begun', inputs });
    this.#startJob(order, { type: 'blind', batch: order.batch }, []);
  }

  /** Parts of a batch take every server's proof, so they wait until whole answers cannot come, or are late. */
  #combine(order: PendingBatch): void {
    const { commitments } = this.#terms;
    const takesPart = order.isOverdue || this.#isOutOfReach(order, order.cost);
    const quorum = order.quorum(commitments.length, takesPart ? order.delivered + 1 : order.cost);
    if (!quorum) return;
    const shares = quorum.map(({ share }) => share);
    this.#startJob(
      order,
      { type: 'combine', batch: order.batch, blinded: order.request!.blinded, commitments, shares },
      quorum,
    );
  }

  /** Whether no quorum is left that may evaluate so many elements of a batch in this period. */
  #isOutOfReach(order: PendingBatch, elements: number): boolean {
    const able = this.#servers.filter((_, server) => this.#canServe(order, server, elements));
    return able.length < this.#terms.commitments.length;
  }

  #canServe(order: PendingBatch, server: number, elements: number): boolean {
    return (
      !this.#servers[server]!.isFaulty && (order.covered(server) >= elements || !order.short.has(server))
    );
  }

  #startJob(order: PendingBatch, job: OprfJob, quorum: SignedShare[]): void {
    const id = this.#nextJob++;
    order.isWorking = true;
    this.#jobs.set(id, { order, type: job.type, quorum });
    this.#effects.push({ type: 'job', id, job });
  }

  /**
   * A batch goes out beside earlier ones only if the budget covers them all. Else servers that get them in different orders would
   * spend the last of it on different inputs, and none of those would have a quorum.
   */
  #sendRequests(server: number, view: ServerState): void {
    let isFirst = true;
    for (const order of this.#batches) {
      if (order.isDone || order.covered(server) === order.cost) continue;
      if (!order.request) return;
      const { id, blinded } = order.request;
      const mayGo =
        view.awaited.has(id) || (isFirst ? view.awaited.size < MAX_JOBS : view.covers(order.cost));
      if (mayGo && !order.asked.has(server)) {
        const sequence = order.sequences.get(server) ?? view.nextSequence();
        order.sequences.set(server, sequence);
        order.asked.add(server);
        view.awaited.set(id, order.cost);
        const heading = {
          client: this.#party.bank,
          server,
          periodEnd: view.wantedPeriodEnd ?? this.#periodEnd,
          version: this.#terms.version,
        };
        const bytes = signOprfMessage(this.#party, { type: 'request', ...heading, sequence, blinded });
        this.#effects.push({ type: 'send', to: server, bytes });
      }
      if (!view.awaited.has(id)) return;
      isFirst = false;
    }
  }
}

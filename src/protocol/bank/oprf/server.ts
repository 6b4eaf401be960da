import { bucketCapacity, MAX_ALLOWANCE, type OprfTerms } from '../../../consortium/manifest/oprf-terms.js';
import { copyBytes, equalBytes, eraseBytes } from '../../../crypto/encoding/bytes.js';
import type { Evaluation } from '../../../crypto/oprf/dleq.js';
import { publicShare } from '../../../crypto/oprf/interpolation.js';
import { decodeScalar } from '../../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../crypto/oprf/ristretto-noble.js';
import { checkParty, type OprfParty, throwOprfProtocolError } from '../../model/oprf/oprf.js';
import { BudgetCounts, type ChargedBatch } from './budget-counts.js';
import type { OprfEffect, OprfJobResult } from './effects.js';
import {
  batchOf,
  inquiryId,
  isForServer,
  type OprfClientMessage,
  type OprfMessageBody,
  type OprfRefusalReason,
  type OprfReply,
  openOprfMessage,
  signOprfMessage,
} from './messages.js';

/** The options of an {@link OprfServer}. */
export interface OprfServerOptions extends OprfParty {
  /** The bank's share of the OPRF key, 32 bytes little-endian. It is copied. */
  readonly share: Uint8Array;
  /**
   * The counts that the server last persisted, under this manifest or an earlier one. With null, or with the
   * counts of an earlier OPRF key, every bucket starts full.
   */
  readonly counts: Uint8Array | null;
}

/** The evaluations that a server has granted one bank, and the requests that it did not charge. */
export interface OprfUsage {
  /** The bank's name. */
  readonly bank: string;
  /** The evaluations that the bank can get now. */
  readonly left: number;
  /** All evaluations under this OPRF key, as far back as the counts go. */
  readonly total: number;
  /** The number of requests that were repeated free of charge since the server started. */
  readonly repeated: number;
  /** The number of requests that were refused since the server started. */
  readonly refused: number;
}

/** The maximum number of jobs that a server runs for one client at a time. */
export const MAX_JOBS = 8;

/** The most tokens in one top-up. */
export const MAX_TOP_UP: number = bucketCapacity(MAX_ALLOWANCE);

/**
 * The server of the threshold OPRF. It evaluates blinded elements under one bank's key share, within each
 * client's budget.
 *
 * It is a state machine without IO or a clock. A batch is charged whole before it is evaluated, or refused. A
 * budget is a token bucket that refills by monotonic time. It never refills by seals, because banks that all
 * lack OPRF outputs could not seal anything.
 *
 * A start with lost or outdated counts, or after the wall clock was set forward, can refill each bucket once.
 * The budgets bound nothing if the host runs several servers with one share.
 */
export class OprfServer {
  readonly #party: OprfParty;
  readonly #terms: OprfTerms;
  readonly #share: Uint8Array;
  readonly #counts: BudgetCounts;
  readonly #requests: { repeated: number; refused: number }[];
  readonly #jobs = new Map<number, { readonly client: number; readonly charged: ChargedBatch }>();
  /** The evaluations of the remembered batches, so that a repeated request costs only a signature. */
  readonly #evaluations = new WeakMap<ChargedBatch, Evaluation | null>();
  #nextJob = 0;

  /**
   * Creates a server, and credits each bucket with the time since its counts were stored.
   * @throws {@link OprfProtocolError}, also if the share does not match the manifest, because answers made
   * with it would make every client suspect the bank
   */
  constructor(options: OprfServerOptions) {
    const { share, counts, ...party } = options;
    this.#party = party;
    this.#terms = checkParty(party);
    const group = nobleRistretto;
    const expected = publicShare(group, this.#terms.commitments, party.bank);
    if (!equalBytes(group.multiplyBase(decodeScalar(share)), expected)) {
      throwOprfProtocolError('OPRF_MISUSED', "the share is not this bank's share under this manifest");
    }
    this.#share = copyBytes(share);
    this.#counts = new BudgetCounts(party, counts);
    this.#requests = party.manifest.banks.map(() => ({ repeated: 0, refused: 0 }));
  }

  /** Returns the encoded counts, as in a `persist` effect. They take less than 1 kB per bank. */
  counts(): Uint8Array {
    return this.#counts.encode();
  }

  /** Returns the usage of each bank, in manifest order. */
  usage(): OprfUsage[] {
    return this.#counts.accounts.map(({ name, tokens, total }, i) => ({
      bank: name,
      left: tokens,
      total,
      ...this.#requests[i]!,
    }));
  }

  /**
   * Sets the time, in whole milliseconds of a monotonic clock since the server was created. The host calls
   * this before each other input. A refill needs no write of its own, because it becomes durable with the
   * next charge.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if `elapsedMs` is not a valid time
   */
  advance(elapsedMs: number): void {
    this.#counts.advance(elapsedMs);
  }

  /**
   * Adds tokens to one bank's bucket, on the operator's order. Tokens beyond the bucket's capacity last until
   * they are spent or the server restarts.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if there is no such bank, or `tokens` is not from 1 to
   * 4 × 10^9
   */
  topUp(bank: number, tokens: number): OprfEffect[] {
    if (!this.#party.manifest.banks[bank]) throwOprfProtocolError('OPRF_MISUSED', `there is no bank ${bank}`);
    if (!Number.isInteger(tokens) || tokens < 1 || tokens > MAX_TOP_UP) {
      throwOprfProtocolError('OPRF_MISUSED', `a top-up has 1 to ${MAX_TOP_UP} tokens, not ${tokens}`);
    }
    this.#counts.topUp(bank, tokens);
    return [this.#persist()];
  }

  /** Handles untrusted bytes from the bank with index `from`. */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (!isForServer(body) || body.client !== from || body.server !== bank) {
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    }
    if (body.type !== 'inquiry') return this.#admit(body);
    const paid = body.batches.reduce((sum, batch) => sum + (this.#counts.find(from, batch)?.paid ?? 0), 0);
    return [this.#send(from, { type: 'balance', ...this.#reply(from, inquiryId(body.batches)), paid })];
  }

  /**
   * Handles the result of a job. The result is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is running
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const job = this.#jobs.get(id);
    if (!job || result.type !== 'evaluate') {
      return throwOprfProtocolError('OPRF_MISUSED', `the server has no running job ${id} of this type`);
    }
    this.#jobs.delete(id);
    this.#evaluations.set(job.charged, result.evaluation);
    return this.#answer(job.client, job.charged);
  }

  /**
   * Overwrites the key share, also in running jobs unless they were cloned to a thread. The server must not
   * be used afterwards.
   */
  erase(): void {
    eraseBytes(this.#share);
  }

  #admit(body: OprfClientMessage): OprfEffect[] {
    const { client, version, sequence } = body;
    const { batch, count } = batchOf(body);
    const refuse = (reason: OprfRefusalReason) => this.#refuse(client, batch, reason);
    if (version !== this.#terms.version) return refuse('key');
    if (count === 0 || !Number.isInteger(count)) return refuse('malformed');
    const known = this.#counts.find(client, batch);
    const { floor, tokens } = this.#counts.accounts[client]!;
    if (!known && sequence <= floor) return refuse('stale');
    // A client could otherwise pay for one element in a progress report, and then have the whole batch
    // evaluated.
    if (known && count !== known.paid) return refuse('malformed');
    if (!known && count > tokens) return refuse('budget');

    const running = [...this.#jobs.values()].filter((job) => job.client === client);
    if (known) {
      this.#requests[client]!.repeated++;
      known.sequence = Math.max(known.sequence, sequence);
      if (running.some((job) => job.charged === known)) return [];
    }
    if (body.type === 'request' && known && this.#evaluations.has(known)) return this.#answer(client, known);
    if (body.type === 'request' && running.length >= MAX_JOBS) return refuse('busy');

    const charged = known ?? { batch: copyBytes(batch), paid: count, sequence };
    if (!known) this.#counts.charge(client, charged);
    const writes = known ? [] : [this.#persist()];
    if (body.type === 'progress') {
      return [...writes, this.#send(client, { type: 'acknowledgement', ...this.#reply(client, batch) })];
    }
    const id = this.#nextJob++;
    this.#jobs.set(id, { client, charged });
    const job = {
      type: 'evaluate',
      share: this.#share,
      blinded: copyBytes(body.blinded),
      // A single element comes without a check element, and a receipt may have to prove its evaluation to
      // others.
      needsProof: count === 1,
    } as const;
    return [...writes, { type: 'job', id, job }];
  }

  #send(to: number, body: OprfMessageBody): OprfEffect {
    return { type: 'send', to, bytes: signOprfMessage(this.#party, body) };
  }

  #persist(): OprfEffect {
    return { type: 'persist', counts: this.counts() };
  }

  #answer(client: number, charged: ChargedBatch): OprfEffect[] {
    const evaluation = this.#evaluations.get(charged);
    if (!evaluation) return this.#refuse(client, charged.batch, 'malformed');
    const body = { type: 'answer', ...this.#reply(client, charged.batch), ...evaluation } as const;
    return [this.#send(client, body)];
  }

  #refuse(client: number, batch: Uint8Array, reason: OprfRefusalReason): OprfEffect[] {
    this.#requests[client]!.refused++;
    const { floor, recent } = this.#counts.accounts[client]!;
    const sequence = Math.max(floor, ...recent.map((charged) => charged.sequence));
    const body = { type: 'refusal', ...this.#reply(client, batch), reason, sequence } as const;
    return [this.#send(client, body)];
  }

  #reply(client: number, batch: Uint8Array): OprfReply {
    const left = this.#counts.accounts[client]!.tokens;
    return { client, server: this.#party.bank, version: this.#terms.version, left, batch };
  }
}

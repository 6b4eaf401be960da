import type { OprfTerms } from '../../consortium/manifest/oprf-terms.js';
import { copyBytes, equalBytes, eraseBytes } from '../../crypto/encoding/bytes.js';
import type { Evaluation } from '../../crypto/oprf/dleq.js';
import { publicShare } from '../../crypto/oprf/interpolation.js';
import { decodeScalar, ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { BudgetCounts, type ChargedBatch, type OprfCountsSource } from './budget-counts.js';
import type { OprfEffect, OprfJobResult } from './effects.js';
import {
  batchOf,
  isFromClient,
  type OprfClientMessage,
  type OprfProgress,
  type OprfRefusalReason,
  openOprfMessage,
  signOprfMessage,
} from './messages.js';
import { checkParty, type OprfParty, oprfProtocolError } from './oprf.js';

/** The options of an {@link OprfServer}. */
export interface OprfServerOptions extends OprfParty {
  /** The bank's share of the OPRF key, 32 bytes little-endian. It is copied. */
  readonly share: Uint8Array;
  /** The record of the evaluations that the server has granted so far. */
  readonly counts: OprfCountsSource;
}

/** The evaluations that a server has granted one bank, and the requests that it did not charge. */
export interface OprfUsage {
  /** The bank's name. */
  readonly bank: string;
  /** The evaluations charged to this period's budget. */
  readonly used: number;
  /**
   * The evaluations charged to the one-time allowance. If the server ever lost its counts, this is the whole
   * allowance.
   */
  readonly drawn: number;
  /** The evaluations that the bank can still get in this period, from budget and allowance together. */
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

/**
 * The server of the threshold OPRF. It evaluates blinded elements under one bank's key share, within each
 * client's budget.
 *
 * It is a state machine without IO or a clock. Every element is charged before it is evaluated. If the budget
 * covers only part of a batch, the leading elements are evaluated. Budgets renew by the host's clock and
 * never by seals, because banks that all lack OPRF outputs could not seal anything.
 *
 * The budgets bound nothing if the host restores outdated counts, runs two servers with one share, or has a
 * clock that an attacker can set forward.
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
   * Creates a server in the budget period of `now`, or in that of its counts if that is later.
   * @throws {@link OprfProtocolError}, also if the share does not match the manifest, because answers made
   * with it would be evidence against the bank
   */
  constructor(options: OprfServerOptions) {
    const { share, counts, ...party } = options;
    this.#party = party;
    this.#terms = checkParty(party);
    const group = nobleRistretto;
    const expected = publicShare(group, this.#terms.commitments, party.bank);
    if (!equalBytes(group.multiplyBase(decodeScalar(share)), expected))
      oprfProtocolError('OPRF_MISUSED', "the share is not this bank's share under this manifest");
    this.#share = copyBytes(share);
    this.#counts = new BudgetCounts(party.manifest, counts, party.now);
    this.#requests = party.manifest.banks.map(() => ({ repeated: 0, refused: 0 }));
  }

  /** The time at which the server next renews all budgets, in milliseconds since 1970. */
  get renewsAt(): number {
    return 1000 * this.#counts.periodEnd;
  }

  /** Returns the encoded counts, as in a `persist` effect. They take less than 1 kB per bank. */
  counts(): Uint8Array {
    return this.#counts.encode();
  }

  /** Returns the usage of each bank, in manifest order. */
  usage(): OprfUsage[] {
    return this.#counts.accounts.map(({ name, used, drawn, total }, i) => ({
      bank: name,
      used,
      drawn: Math.min(drawn, this.#terms.allowance),
      left: this.#counts.left(i),
      total,
      ...this.#requests[i]!,
    }));
  }

  /**
   * Sets the time, in milliseconds since 1970 on the bank's own clock. The host calls this before each
   * `receive`. A renewal needs no write of its own, because it becomes durable with the first charge.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if `now` is not a valid time
   */
  advance(now: number): void {
    this.#counts.advance(now);
  }

  /** Handles untrusted bytes from the bank with index `from`. */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (!isFromClient(body) || body.client !== from || body.server !== bank)
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    return this.#admit(body);
  }

  /**
   * Handles the result of a job. The result is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is running
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const job = this.#jobs.get(id);
    if (!job || result.type !== 'evaluate')
      return oprfProtocolError('OPRF_MISUSED', `the server has no running job ${id} of this type`);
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
    const { client, version, periodEnd, sequence } = body;
    const { batch, count } = batchOf(body);
    const refuse = (reason: OprfRefusalReason) => this.#refuse(client, batch, reason);
    if (version !== this.#terms.version) return refuse('key');
    if (periodEnd !== this.#counts.periodEnd) return refuse('period');
    if (count === 0 || !Number.isInteger(count)) return refuse('malformed');
    const known = this.#counts.find(client, batch);
    if (!known && sequence <= this.#counts.accounts[client]!.floor) return refuse('stale');
    // A client that overstated a batch in a progress report would otherwise get the difference back.
    if (known && count < known.paid) return refuse('malformed');
    const due = Math.min(count - (known?.paid ?? 0), this.#counts.left(client));
    if (!known && due === 0) return refuse('budget');

    const running = [...this.#jobs.values()].filter((job) => job.client === client);
    if (known && due === 0) {
      this.#requests[client]!.repeated++;
      this.#counts.charge(client, batch, sequence, 0);
    }
    if (running.some((job) => job.charged === known)) return [];
    if (body.type === 'progress') return this.#acknowledge(body, due);
    if (known && due === 0 && this.#evaluations.has(known)) return this.#answer(client, known);
    if (running.length >= MAX_JOBS) return refuse('busy');

    const charged = this.#counts.charge(client, batch, sequence, due);
    const id = this.#nextJob++;
    this.#jobs.set(id, { client, charged });
    const paidFor = copyBytes(body.blinded.subarray(0, ELEMENT_LENGTH * charged.paid));
    const job = { type: 'evaluate', share: this.#share, blinded: paidFor } as const;
    return [this.#persist(), { type: 'job', id, job }];
  }

  /** Charges `due` elements of a batch that other servers evaluate. */
  #acknowledge({ client, batch, sequence }: OprfProgress, due: number): OprfEffect[] {
    const reported = this.#counts.charge(client, copyBytes(batch), sequence, due);
    const body = { type: 'acknowledgement', ...this.#replyHeader(client, batch) } as const;
    const reply = { type: 'send', to: client, bytes: signOprfMessage(this.#party, body) } as const;
    if (due === 0) return [reply];
    // An earlier evaluation covers fewer elements than are now paid for.
    this.#evaluations.delete(reported);
    return [this.#persist(), reply];
  }

  #persist(): OprfEffect {
    return { type: 'persist', counts: this.counts() };
  }

  #answer(client: number, charged: ChargedBatch): OprfEffect[] {
    const evaluation = this.#evaluations.get(charged);
    if (!evaluation) return this.#refuse(client, charged.batch, 'malformed');
    const body = { type: 'answer', ...this.#replyHeader(client, charged.batch), ...evaluation } as const;
    return [{ type: 'send', to: client, bytes: signOprfMessage(this.#party, body) }];
  }

  #refuse(client: number, batch: Uint8Array, reason: OprfRefusalReason): OprfEffect[] {
    this.#requests[client]!.refused++;
    const { floor, recent } = this.#counts.accounts[client]!;
    const sequence = Math.max(floor, ...recent.map((charged) => charged.sequence));
    const body = { type: 'refusal', ...this.#replyHeader(client, batch), reason, sequence } as const;
    return [{ type: 'send', to: client, bytes: signOprfMessage(this.#party, body) }];
  }

  #replyHeader(client: number, batch: Uint8Array) {
    return {
      client,
      server: this.#party.bank,
      periodEnd: this.#counts.periodEnd,
      version: this.#terms.version,
      batch,
      left: this.#counts.left(client),
    };
  }
}

import { copyBytes, equalBytes, eraseBytes } from '../../crypto/encoding/bytes.js';
import { publicShare } from '../../crypto/oprf/interpolation.js';
import type { Evaluation } from '../../crypto/oprf/proof.js';
import { decodeScalar, ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { BudgetCounts, type ChargedBatch, type OprfCountsSource } from './budget-counts.js';
import type { OprfEffect, OprfJobResult } from './effects.js';
import {
  batchId,
  type OprfRefusalReason,
  type OprfRequest,
  openOprfMessage,
  signOprfMessage,
} from './messages.js';
import { checkParty, type OprfParty, oprfProtocolError } from './oprf.js';
import type { OprfTerms } from './terms.js';

/** What a {@link OprfServer} runs with. */
export interface OprfServerOptions extends OprfParty {
  /** The bank's share of the key, 32 bytes little-endian; it is copied. */
  readonly share: Uint8Array;
  /** What it has granted so far. */
  readonly counts: OprfCountsSource;
}

/** What a server has granted one bank, in evaluations, and how often it has not. */
export interface OprfUsage {
  /** The bank's name. */
  readonly bank: string;
  /** Of this period's budget. */
  readonly used: number;
  /** Of the allowance; all of it where counts were lost. */
  readonly drawn: number;
  /** What it may still have in this period, of both. */
  readonly left: number;
  /** Under this key, as far as the counts go back. */
  readonly total: number;
  /** Requests that were repeated without charge, since the server started. */
  readonly repeated: number;
  /** Requests that were refused, since the server started. */
  readonly refused: number;
}

/** Jobs for one client at a time. */
export const MAX_JOBS = 8;

/**
 * Evaluates blinded elements under a bank's share, for each bank as many as the manifest grants. A state machine without IO or
 * clock. Every element is charged before it is evaluated; of a batch that the budget does not cover, the first are.
 *
 * Budgets are renewed by the time that the host reports, never by seals: banks that all lack tags can seal nothing.
 *
 * Not guaranteed: any bound, if the host starts it from older counts than the last, runs two with one share, or has a clock that
 * an attacker can set forward.
 */
export class OprfServer {
  readonly #party: OprfParty;
  readonly #terms: OprfTerms;
  readonly #share: Uint8Array;
  readonly #counts: BudgetCounts;
  readonly #requests: { repeated: number; refused: number }[];
  readonly #jobs = new Map<number, { readonly client: number; readonly purchase: ChargedBatch }>();
  /** As long as a purchase is remembered, so that a repetition costs a signature and no multiplication. */
  readonly #evaluations = new WeakMap<ChargedBatch, Evaluation | null>();
  #nextJob = 0;

  /**
   * A server in the period of `now`, or in that of its counts if that is later.
   * @throws {@link OprfProtocolError}, also for a share that does not fit the manifest: its answers would be evidence against the bank
   */
  constructor(options: OprfServerOptions) {
    const { share, counts, ...party } = options;
    this.#party = party;
    this.#terms = checkParty(party);
    const group = nobleRistretto;
    const expected = publicShare(group, this.#terms.commitments, party.bank);
    if (!equalBytes(group.multiplyBase(decodeScalar(share)), expected))
      oprfProtocolError('OPRF_MISUSED', "the share is not this bank's under this manifest");
    this.#share = copyBytes(share);
    this.#counts = new BudgetCounts(party.manifest, counts, party.now);
    this.#requests = party.manifest.banks.map(() => ({ repeated: 0, refused: 0 }));
  }

  /** The time at which it next renews all budgets, in milliseconds since 1970. */
  get renewsAt(): number {
    return 1000 * this.#counts.periodEnd;
  }

  /** The counts as a `persist` effect has them: below 1 kB a bank. */
  counts(): Uint8Array {
    return this.#counts.encode();
  }

  /** For each bank, in the manifest's order. */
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
   * Reports the time on the bank's own clock, in milliseconds since 1970; the host does so before each `receive`. A renewal needs
   * no write of its own: it becomes durable with the first charge.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` for a number that is no time
   */
  advance(now: number): void {
    this.#counts.advance(now);
  }

  /** Takes any bytes from the bank of this index. */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (body.type !== 'request' || body.client !== from || body.server !== bank)
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    return this.#admit(body);
  }

  /**
   * Takes the result of a job, which is trusted.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if no such job is waited for
   */
  finish(id: number, result: OprfJobResult): OprfEffect[] {
    const job = this.#jobs.get(id);
    if (!job || result.type !== 'evaluate')
      return oprfProtocolError('OPRF_MISUSED', `the server waits for no such job as ${id}`);
    this.#jobs.delete(id);
    this.#evaluations.set(job.purchase, result.evaluation);
    return this.#answer(job.client, job.purchase);
  }

  /** Overwrites the share, also in jobs that were not cloned. The server must not be used again. */
  erase(): void {
    eraseBytes(this.#share);
  }

  #admit({ client, version, periodEnd, sequence, blinded }: OprfRequest): OprfEffect[] {
    const batch = batchId(blinded);
    const refuse = (reason: OprfRefusalReason) => this.#refuse(client, batch, reason);
    const count = blinded.length / ELEMENT_LENGTH;
    if (version !== this.#terms.version) return refuse('key');
    if (periodEnd !== this.#counts.periodEnd) return refuse('period');
    if (count === 0 || !Number.isInteger(count)) return refuse('malformed');
    const known = this.#counts.find(client, batch);
    if (!known && sequence <= this.#counts.accounts[client]!.floor) return refuse('stale');
    const due = Math.min(count - (known?.paid ?? 0), this.#counts.left(client));
    if (!known && due === 0) return refuse('budget');

    const running = [...this.#jobs.values()].filter((job) => job.client === client);
    if (known && due === 0) {
      this.#requests[client]!.repeated++;
      this.#counts.charge(client, batch, sequence, 0);
    }
    if (running.some((job) => job.purchase === known)) return [];
    if (known && due === 0 && this.#evaluations.has(known)) return this.#answer(client, known);
    if (running.length >= MAX_JOBS) return refuse('busy');

    const purchase = this.#counts.charge(client, batch, sequence, due);
    const id = this.#nextJob++;
    this.#jobs.set(id, { client, purchase });
    const paidFor = copyBytes(blinded.subarray(0, ELEMENT_LENGTH * purchase.paid));
    const job = { type: 'evaluate', share: this.#share, blinded: paidFor } as const;
    return [this.#persist(), { type: 'job', id, job }];
  }

  #persist(): OprfEffect {
    return { type: 'persist', counts: this.counts() };
  }

  #answer(client: number, purchase: ChargedBatch): OprfEffect[] {
    const evaluation = this.#evaluations.get(purchase);
    if (!evaluation) return this.#refuse(client, purchase.batch, 'malformed');
    const body = { type: 'answer', ...this.#replyHeader(client, purchase.batch), ...evaluation } as const;
    return [{ type: 'send', to: client, bytes: signOprfMessage(this.#party, body) }];
  }

  #refuse(client: number, batch: Uint8Array, reason: OprfRefusalReason): OprfEffect[] {
    this.#requests[client]!.refused++;
    const { floor, recent } = this.#counts.accounts[client]!;
    const sequence = Math.max(floor, ...recent.map((purchase) => purchase.sequence));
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

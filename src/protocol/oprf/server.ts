import type { OprfTerms } from '../../consortium/manifest/oprf-terms.js';
import { copyBytes, equalBytes, eraseBytes } from '../../crypto/encoding/bytes.js';
import type { Evaluation } from '../../crypto/oprf/dleq.js';
import { publicShare } from '../../crypto/oprf/interpolation.js';
import { decodeScalar, ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import {
  BudgetCounts,
  type ChargedBatch,
  type OprfCountsSource,
  type OprfOwnFigures,
} from './budget-counts.js';
import type { OprfEffect, OprfJobResult } from './effects.js';
import {
  batchOf,
  isForServer,
  type OprfBalance,
  type OprfClientMessage,
  type OprfMessageBody,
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
  /** The evaluations charged in this period. */
  readonly used: number;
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

/**
 * The server of the threshold OPRF. It evaluates blinded elements under one bank's key share, within each
 * client's budget.
 *
 * It is a state machine without IO or a clock. Every element is charged before it is evaluated. If the budget
 * covers only part of a batch, the leading elements are evaluated. A budget is a token bucket that fills with
 * the need that servers announce and by the host's clock. It never fills by seals,
 * because banks that all lack OPRF outputs could not seal anything.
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
  /** The clients that got less than they asked for, and have not been told of new tokens since. */
  readonly #short = new Set<number>();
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
    this.#counts = new BudgetCounts(party, counts);
    this.#requests = party.manifest.banks.map(() => ({ repeated: 0, refused: 0 }));
  }

  /** The time at which the server next adds the daily floor, in milliseconds since 1970. */
  get renewsAt(): number {
    return 1000 * this.#counts.periodEnd;
  }

  /** The table size and the need that the server has accepted for this period. */
  get figures(): { readonly tableSize: number; readonly need: number } {
    const { tableSize, need } = this.#counts.current;
    return { tableSize, need };
  }

  /** True while a client waits for tokens. The host then calls `tick` every few Δ. */
  get isRefusing(): boolean {
    return this.#short.size > 0;
  }

  /** Returns the encoded counts, as in a `persist` effect. They take less than 1 kB per bank. */
  counts(): Uint8Array {
    return this.#counts.encode();
  }

  /** Returns the usage of each bank, in manifest order. */
  usage(): OprfUsage[] {
    return this.#counts.accounts.map(({ name, used, total }, i) => ({
      bank: name,
      used,
      left: this.#counts.left(i),
      total,
      ...this.#requests[i]!,
    }));
  }

  /**
   * Sets the time, in milliseconds since 1970 on the bank's own clock. The host calls this before each
   * other input. A renewal needs no write of its own, because it becomes durable with the first charge.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if `now` is not a valid time
   */
  advance(now: number): void {
    this.#counts.advance(now);
  }

  /**
   * Takes the bank's own figures, and announces them if they have changed. The host calls this at the start and after
   * it reads an export.
   * @throws {@link OprfProtocolError} `OPRF_MISUSED` if a figure is not a count
   */
  setOwnFigures(figures: OprfOwnFigures): OprfEffect[] {
    if (![figures.need, figures.tableSize].every((figure) => Number.isSafeInteger(figure) && figure >= 0))
      oprfProtocolError('OPRF_MISUSED', 'the need and the table size must be whole numbers from 0');
    if (!this.#counts.setOwnFigures(figures)) return [];
    return [this.#persist(), ...this.#announceToAll(false), ...this.#refillNotices()];
  }

  /**
   * Tells waiting clients of a new period's tokens. If some still wait, it asks the other servers for their figures,
   * because an announcement may have been lost.
   */
  tick(): OprfEffect[] {
    const notices = this.#refillNotices();
    return this.isRefusing ? [...notices, ...this.#announceToAll(true)] : notices;
  }

  /** Handles untrusted bytes from the bank with index `from`. */
  receive(from: number, message: Uint8Array): OprfEffect[] {
    const { manifest, identity, bank } = this.#party;
    const body = openOprfMessage(manifest, identity, message);
    if (!body) return [{ type: 'dropped', from, reason: 'unsigned' }];
    if (!isForServer(body) || body.client !== from || body.server !== bank)
      return [{ type: 'dropped', from, reason: 'misdirected' }];
    if (body.type !== 'announcement') return this.#admit(body);
    if (from === bank) return [{ type: 'dropped', from, reason: 'misdirected' }];
    // Figures that change no budget are not worth a write, which a Byzantine bank could otherwise cause at will.
    const effects = this.#counts.takeAnnouncement(from, body) ? [this.#persist()] : [];
    if (body.wantsReply) effects.push(this.#announce(from, false));
    return [...effects, ...this.#refillNotices()];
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
    if ((known?.paid ?? 0) + due < count) this.#short.add(client);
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
    const body = { type: 'acknowledgement', ...this.#balance(client), batch } as const;
    const reply = this.#send(client, body);
    if (due === 0) return [reply];
    // An earlier evaluation covers fewer elements than are now paid for.
    this.#evaluations.delete(reported);
    return [this.#persist(), reply];
  }

  #announce(server: number, wantsReply: boolean): OprfEffect {
    const header = { client: this.#party.bank, server, version: this.#terms.version };
    return this.#send(server, { type: 'announcement', ...header, ...this.#counts.ownFigures, wantsReply });
  }

  #announceToAll(wantsReply: boolean): OprfEffect[] {
    const { manifest, bank } = this.#party;
    const peers = [...manifest.banks.keys()].filter((server) => server !== bank);
    return peers.map((server) => this.#announce(server, wantsReply));
  }

  #refillNotices(): OprfEffect[] {
    const refilled = [...this.#short].filter((client) => this.#counts.left(client) > 0);
    for (const client of refilled) this.#short.delete(client);
    return refilled.map((client) => this.#send(client, { type: 'refill', ...this.#balance(client) }));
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
    const body = { type: 'answer', ...this.#balance(client), batch: charged.batch, ...evaluation } as const;
    return [this.#send(client, body)];
  }

  #refuse(client: number, batch: Uint8Array, reason: OprfRefusalReason): OprfEffect[] {
    this.#requests[client]!.refused++;
    const { floor, recent } = this.#counts.accounts[client]!;
    const sequence = Math.max(floor, ...recent.map((charged) => charged.sequence));
    const body = { type: 'refusal', ...this.#balance(client), batch, reason, sequence } as const;
    return [this.#send(client, body)];
  }

  #balance(client: number): OprfBalance {
    return {
      client,
      server: this.#party.bank,
      periodEnd: this.#counts.periodEnd,
      version: this.#terms.version,
      used: this.#counts.accounts[client]!.used,
      left: this.#counts.left(client),
    };
  }
}

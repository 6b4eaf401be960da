/**
 * Bilateral matching on a node, under one manifest. All of the protocol is in `MatchingBank`, which runs on the common
 * host. This file decides when to read the export, and writes one folder for each reading.
 *
 * A crash at any point neither loses nor repeats a match, because of the order of these writes:
 *
 * 1. The book takes in the export, in one transaction with the record of the reading.
 * 2. Each step of the pairs is a transaction, before anything is sent. The book keeps each co-signed result.
 * 3. When no pair is busy, the reading's folder appears, unless it exists. It names its results.
 * 4. The book forgets those results. One that was signed later goes into the next folder.
 */

import { isConcordatError } from '../../crypto/encoding/error.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { Host, messageInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { realEnvironment } from '../../host/real-environment.js';
import { encodeFrame } from '../../host/transport/channels.js';
import { epochFolder } from '../../node/ledger/files.js';
import { ledgerOptionsOf, type ResultWriter } from '../../node/reconciliation/result-writer.js';
import { dayAt, describeReadFailure } from '../../node/service/data-source.js';
import type { NodeSetup, OpenJobOptions } from '../../node/service/job.js';
import { errorFields } from '../../node/service/logger.js';
import { nextAttemptAt } from '../../node/service/schedule.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import { asOutput, inputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { makeDirectory } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';
import { monotonicTime, wallTime } from '../../system/time.js';
import { MatchingBank, type MatchingEffects, type MatchingInput, type MatchingOutput } from '../core/bank.js';
import { Book } from '../core/book/book.js';
import { expectConfirmed } from '../core/book/import.js';
import type { BookStore, Table } from '../core/book/store.js';
import type { BookError } from '../core/book/types.js';
import { markReported, type PairStatus, unreportedResults } from '../core/pair/chain.js';
import { DEFAULT_PAIR_LIMITS } from '../core/pair/session.js';
import { type ReadRows, readExport, readProgramRows } from './book-reader.js';
import {
  configurationOf,
  manifestsOf,
  newestSummary,
  type PeriodSummary,
  readingFiles,
  readPeriodSummary,
} from './period-folder.js';
import { PeriodLedger } from './period-ledger.js';
import { confirmedDigest, endConfirmation, type Reading } from './store.js';

/** The time for which a stopping node still answers after a co-signed result, in multiples of Δ. */
const LINGER = 2;
/** The default of `maxSurplusRows`. So many rows of a Byzantine counterparty can take about 500 MB. */
const DEFAULT_SURPLUS_ROWS = 2 ** 17;
/** The time before a scheduled reading from which the one before is no longer offered, because clocks differ. */
const EXPIRY_MS = 60_000;
/** The pause after a failed reading grows with the time since the first failure, between these bounds. */
const MIN_RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;

/** The inputs with which a session starts matching. */
export interface PeriodsOptions extends OpenJobOptions {
  readonly setup: NodeSetup;
  readonly store: BookStore;
  readonly results: ResultWriter;
  readonly schedule: Schedule;
}

/** The failure of the reading that is due. Times are on the monotonic clock. */
interface ReadFailure {
  /** A clause for the operator, which quotes no row. */
  readonly reason: string;
  readonly since: number;
  readonly retryAt: number;
  /** The digest of the export, if it waits for confirmation. */
  readonly digest: string | null;
}

/** The readings and the pairs of a running node. */
export class NodePeriods {
  /** The summary of the newest folder. */
  last: PeriodSummary | null;
  /** Queues a peer's message, unless too many of that peer wait. The protocol repeats what is lost. */
  readonly receive: Receiver;
  readonly #book: Book;
  readonly #bank: MatchingBank;
  readonly #host: Host<MatchingInput, MatchingEffects>;
  readonly #ledger: PeriodLedger;
  readonly #readings: Table<Reading>;
  #reading: Reading | null;
  /** Whether the pairs of this session have been given the latest reading, and whether they still have it. */
  #offer: 'none' | 'open' | 'expired' = 'none';
  /** The means to abort the read that is under way. */
  #reader: AbortController | null = null;
  #failure: ReadFailure | null = null;
  #neededUntil = 0;

  /** @throws `INPUT_UNREADABLE`, `OUTPUT_FAILED`, `BOOK_INVALID` */
  constructor(private readonly options: PeriodsOptions) {
    const { setup, consortium, secrets, service, store, transport } = options;
    const { config } = service;
    const { manifest } = consortium;
    this.#book = new Book(matchingRules(manifest.schema), config.bank, store);
    this.#ledger = new PeriodLedger(ledgerOptionsOf(config, consortium, setup.suite), () => this.#book);
    this.#readings = store.table('readings');
    this.#reading = this.#readings.get('latest') ?? null;
    this.last = newestSummary(config.results);
    this.#checkAgainstResults();
    this.#bank = new MatchingBank({
      manifest,
      earlierManifests: manifestsOf(consortium),
      suite: setup.suite,
      secrets,
      book: this.#book,
      incarnation: randomBytes(32),
      limits: { ...DEFAULT_PAIR_LIMITS, surplus: config.maxSurplusRows ?? DEFAULT_SURPLUS_ROWS },
      patienceMs: config.epochs.gatherMs,
    });
    this.#host = new Host<MatchingInput, MatchingEffects>(
      {
        step: (inputs) => [store.transaction(() => this.#step(inputs))],
        report: ({ output }) => {
          for (const event of output) this.#onOutput(event);
        },
        onFailure: service.fail,
      },
      realEnvironment((to, bytes) => transport.send(to, encodeFrame('matching', bytes))),
    );
    this.receive = this.#host.connect(manifest.size, messageInput);
  }

  /** Goes on with a reading that has no folder yet. The links must have started. */
  resume(): void {
    // The rows of an earlier day must not take up the counterparties' readings of today.
    if (this.#unwritten?.day === this.#today) this.#offerReading();
    this.resend();
  }

  get pairs(): PairStatus[] {
    return this.#bank.pairs;
  }

  get phase(): 'idle' | 'reading' | 'matching' {
    if (this.#unwritten) return 'matching';
    return this.#reader || this.#failure ? 'reading' : 'idle';
  }

  /** The number of the next reading. It follows the folders if they have outlived the book. */
  get next(): number {
    return Math.max(this.#reading?.number ?? 0, this.last?.period ?? 0) + 1;
  }

  /** The number of the first reading that has no folder. */
  get current(): number {
    return this.#unwritten?.number ?? this.next;
  }

  /** Whether a reading is finished and has no folder yet. */
  get isFolderDue(): boolean {
    return this.#unwritten !== null && !this.#bank.isBusy;
  }

  /** Whether a counterparty relies on this bank, so that it should not stop yet. */
  get isNeeded(): boolean {
    const isExchanging = this.pairs.some(
      ({ isBusy, problem }) => isBusy && (problem === 'PAIR_STALLED' || problem === 'PAIR_SIGNATURE_AWAITED'),
    );
    return isExchanging || monotonicTime() < this.#neededUntil;
  }

  /** Whether the export has been unusable for longer than `gatherMs`, which ends a single run. */
  get hasFailed(): boolean {
    const { gatherMs = 0 } = this.options.service.config.epochs;
    return this.#failure !== null && !this.#reader && this.#failure.retryAt > this.#failure.since + gatherMs;
  }

  get notReadyReason(): string | null {
    return this.#failure?.reason ?? null;
  }

  get #unwritten(): Reading | null {
    return this.#reading?.isWritten === false ? this.#reading : null;
  }

  get #today(): number {
    return Number(dayAt(wallTime(), this.options.service.config.epochs.timezone));
  }

  /** Tells the pairs that a counterparty may have missed messages. */
  resend(): void {
    if (!this.#host.queued.some(({ type }) => type === 'resend')) this.#host.add({ type: 'resend' });
  }

  /** Reads the export if that is due. Otherwise keeps the latest reading on offer for the counterparties that lack it. */
  tick(): void {
    if (this.#reader || this.#unwritten) return;
    const { schedule, service } = this.options;
    const { epochs, directory } = service.config;
    const due = schedule.due(wallTime(), this.#reading?.time ?? 0);
    const isInvited = this.pairs.some((pair) => pair.isInvited && epochs.follow.includes(pair.counterparty));
    const isWanted = due > 0 || isInvited || service.isRequested(this.next);
    // An old reading would take up the counterparty's new one, and the pair would stay one reading apart.
    if (isWanted || schedule.next - wallTime() < EXPIRY_MS) this.#expireReading();
    else if (this.#offer === 'none' && this.#reading) this.#offerReading();
    if (!isWanted) return;
    const { retryAt = 0, digest = null } = this.#failure ?? {};
    const isConfirmed = digest !== null && digest === confirmedDigest(directory);
    if (monotonicTime() < retryAt && !isConfirmed) return;
    this.#reader = new AbortController();
    this.#read(due || wallTime(), this.#reader.signal).catch(service.fail);
  }

  /**
   * Writes the folder of a finished reading: steps 3 and 4 above.
   * @returns the summary, if the reading was offered to the pairs by this session
   * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`; the call may be repeated
   */
  publish(): PeriodSummary | null {
    if (!this.isFolderDue || this.#host.isStopped) return null;
    const { consortium, results, service, store } = this.options;
    const { config, log } = service;
    const reading = this.#reading!;
    const period = reading.number;
    const folder = epochFolder(config.results, period);
    const book = this.#book;
    const signed = unreportedResults(book);
    // The process that renamed the folder into place may have been killed before it synced the name.
    if (existsSync(folder)) asOutput(folder, () => makeDirectory(folder));
    else
      results.writeFolder(
        period,
        readingFiles({ consortium, book, reading, signed, pairs: this.pairs }, config),
      );
    const summary = readPeriodSummary(folder);
    endConfirmation(config.directory);
    const written = { ...reading, isWritten: true };
    store.transaction(() => {
      const inFolder = signed.filter(({ outcome: { counterparty, period } }) =>
        summary.results.some((each) => each.counterparty === counterparty && each.period === period),
      );
      markReported(book, inFolder);
      this.#readings.set('latest', written);
    });
    this.#reading = written;
    this.last = summary;
    const unconfirmed = summary.unconfirmed.map(({ counterparty, reason }) => `${counterparty} (${reason})`);
    if (unconfirmed.length > 0)
      log.alert('warn', 'pairs unconfirmed', { period, reason: unconfirmed.join(', ') });
    log.write('info', 'results written', {
      period,
      folder,
      reconciled: summary.reconciled,
      open: summary.open,
    });
    return this.#offer === 'none' ? null : summary;
  }

  /** Stops at once. Every step is already durable. */
  close(): void {
    this.#reader?.abort(new DOMException('the records are not needed: the bank closes', 'AbortError'));
    this.#host.stop();
  }

  /**
   * Makes sure that a book which may have forgotten a signature signs nothing but a restart. Otherwise a counterparty
   * could obtain a second result for the same parent.
   */
  #checkAgainstResults(): void {
    const { consortium, service, bankLog, store } = this.options;
    const { bank, directory, results } = service.config;
    const newest = this.last?.period ?? 0;
    if (this.last) configurationOf(consortium, this.last, results);
    // This table has the newest folder that existed when the operator last stated a loss.
    const losses = store.table<number>('losses');
    if (bankLog === 'lost') {
      store.transaction(() => {
        for (const { id } of consortium.manifest.banks)
          if (id !== bank) this.#book.enter(id).updateRestart({ isNeeded: true, isComplete: false });
        // A later folder has already reported what an old copy still holds.
        if (newest >= (this.#unwritten?.number ?? (this.#reading?.number ?? 0) + 1))
          markReported(this.#book, unreportedResults(this.#book));
        losses.set('latest', newest);
        this.#readings.delete('latest');
      });
      this.#reading = null;
    } else if (newest > Math.max(this.#reading?.number ?? 0, losses.get('latest') ?? 0))
      inputError(
        directory,
        'its book is older than the results: start once with --log lost, and restart the pairs',
      );
  }

  #step(inputs: readonly MatchingInput[]): MatchingEffects {
    const effects = this.#bank.step(inputs);
    const signed = effects.output.flatMap((event) =>
      event.type === 'co-signed' ? event.pair.outcome.counterparty : [],
    );
    if (signed.length === 0 || this.#offer !== 'open') return effects;
    // A pair that has only finished the result of an earlier reading still has a problem.
    const done = this.pairs.filter(
      ({ counterparty, problem }) => problem === null && signed.includes(counterparty),
    );
    const answered = [...this.#reading!.answered, ...done.map(({ counterparty }) => counterparty)];
    this.#reading = { ...this.#reading!, answered };
    this.#readings.set('latest', this.#reading);
    return effects;
  }

  #offerReading(): void {
    const { day, answered } = this.#reading!;
    this.#offer = 'open';
    this.#host.add({ type: 'reading', day, except: answered });
    this.#host.flush();
  }

  #expireReading(): void {
    if (this.#offer === 'open') this.#host.add({ type: 'expire' });
    this.#offer = 'expired';
  }

  /** Takes the ledger's approvals and the export into the book: step 1 above. */
  async #read(due: number, signal: AbortSignal): Promise<void> {
    const { consortium, service } = this.options;
    const { config, records } = service;
    const start = monotonicTime();
    const time = wallTime();
    let read: ReadRows | undefined;
    try {
      read = await (records
        ? readProgramRows(
            records,
            { epoch: this.next, run: new Date(due), signal },
            consortium.manifest,
            config.bank,
          )
        : readExport({ ...config, due }, consortium.manifest, this.next));
      const approvals = (await this.#ledger.refresh()).approvals();
      signal.throwIfAborted();
      // The approvals come first, because a restart counts only the exports after its approval.
      this.#book.approve(approvals, this.#today);
      this.#reading = this.#import(read, time);
      this.#failure = null;
      const { number: period, rows, added, amended, cancelled, skipped } = this.#reading;
      if (skipped > 0) service.log.alert('warn', 'rows left out', { period, rows: skipped });
      const accounts = this.#book.checks().filter(({ unexplained }) => unexplained).length;
      if (accounts > 0) service.log.alert('warn', 'balance unexplained', { period, accounts });
      service.log.write('info', 'export read', { period, rows, added, amended, cancelled });
      this.#offerReading();
    } catch (error) {
      if (!signal.aborted) this.#onReadFailure(error, start, read !== undefined);
    } finally {
      this.#reader = null;
      service.wake();
    }
  }

  #import({ source, ...details }: ReadRows, time: number): Reading {
    const { store, service } = this.options;
    const book = this.#book;
    const day = this.#today;
    const isConfirmed = confirmedDigest(service.config.directory) === source.digest;
    return store.transaction(() => {
      // Results with other fields can no longer be shown, and the restart that must follow dissolves their matches.
      if (book.isOutdated) markReported(book, unreportedResults(book));
      const exported = { ...source, day, isConfirmed };
      const changes = book.import(exported);
      // A row that was left out looks like one that is absent. The error undoes the import.
      if (source.kind === 'full' && details.skipped > 0 && changes.cancelled > 0)
        expectConfirmed(exported, [
          `the ${changes.cancelled} rows that it would cancel may be among its unreadable ones`,
        ]);
      const rows = source.rows.length;
      const reading = {
        ...details,
        ...changes,
        number: this.next,
        time,
        day,
        rows,
        answered: [],
        isWritten: false,
      };
      this.#readings.set('latest', reading);
      return reading;
    });
  }

  #onReadFailure(error: unknown, start: number, wasRead: boolean): void {
    const { log, records, report } = this.options.service;
    const { code, reason: message } = errorFields(error);
    const detail = isConcordatError(error) ? (error.detail as BookError) : null;
    const digest = detail?.code === 'EXPORT_UNCONFIRMED' ? detail.digest : null;
    const hint = describeReadFailure(error, records !== undefined);
    const cause = wasRead ? message : `its export is unreadable (${code}): ${hint}`;
    const reason = digest ? `${cause}; if that is right, run \`concordat node confirm ${digest}\`` : cause;
    const since = this.#failure?.since ?? start;
    const pause = Math.min(Math.max(MIN_RETRY_MS, start - since), MAX_RETRY_MS);
    this.#failure = { reason, since, retryAt: nextAttemptAt(start, pause), digest };
    log.alert('error', wasRead ? 'rows not offered' : 'records unreadable', {
      period: this.next,
      code,
      reason,
    });
    report(error);
  }

  #onOutput(output: MatchingOutput): void {
    const { log, monitor, wake } = this.options.service;
    const { banks, parameters } = this.options.consortium.manifest;
    if (output.type === 'refused') {
      monitor.output(output);
      log.throttled('info', 'message refused', { peer: banks[output.from]?.id, code: output.code });
      return;
    }
    const { counterparty: peer, period, withdrawn, unknown, isRestart } = output.pair.outcome;
    this.#neededUntil = monotonicTime() + LINGER * parameters.delta;
    log.write('info', 'result co-signed', { peer, period, withdrawn: withdrawn.length, restart: isRestart });
    if (unknown > 0)
      log.alert('warn', 'withdrawals ignored', { peer, period, reason: `${unknown} name no standing match` });
    wake();
  }
}

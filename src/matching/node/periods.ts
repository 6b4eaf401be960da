/**
 * Bilateral matching on a node. It runs in a session in place of the epochs, on the session's links and replica.
 * All of the protocol is in `MatchingBank`. This file decides when to read the export, and stores each period's end.
 *
 * A kill at any point neither loses nor repeats a match, because of the order of these writes:
 *
 * 1. The open items take in the export, before the bank gets any row. Taking it in again changes nothing.
 * 2. The bank's records are durable before it sends anything.
 * 3. When the period has ended, its folder appears, unless it exists.
 * 4. The open items are replaced, together with the number of the period. A period with that number is not applied again.
 * 5. Only then is the bank told, and drops the period. Until then it reports the end again after each restart.
 */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { type Channel, encodeFrame } from '../../host/transport/channels.js';
import type { Transport } from '../../host/transport/transport.js';
import { epochFolder, epochFolders } from '../../node/ledger/files.js';
import { ledgerOptionsOf } from '../../node/reconciliation/result-writer.js';
import type { SessionDependencies } from '../../node/reconciliation/types.js';
import type { NodeSetup } from '../../node/service/job.js';
import { errorFields } from '../../node/service/logger.js';
import { nextAttemptAt } from '../../node/service/schedule.js';
import type { ReplicaHost } from '../../replication/node/replica-host.js';
import { inputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { monotonicTime, sleep, wallTime } from '../../system/time.js';
import { DEFAULT_PAIR_LIMITS } from '../core/pair/session.js';
import type { MatchingOutput, MatchingStatus, PeriodEnd } from '../core/period/types.js';
import type { PairInput } from '../core/types.js';
import { type PeriodRows, readExport, readProgramRows } from './book-reader.js';
import { MatchingHost } from './host.js';
import { applyPeriod, type PeriodSummary, readPeriodSummary } from './period-folder.js';
import { PeriodLedger } from './period-ledger.js';
import { encodeRequest, PeriodRequests } from './requests.js';
import { MatchingStore } from './store.js';

/** The time for which a stopping node still serves the others after the end of a period, in multiples of Δ. */
const LINGER = 2;

/**
 * The default of `maxSurplusRows`. A period's end must be stored before the node can go on, so a counterparty whose
 * rows do not fit into memory would stop it again after each restart. So many rows can take about 500 MB.
 */
const DEFAULT_SURPLUS_ROWS = 2 ** 17;

/** The most by which a time that others have scheduled may be ahead of this bank's clock, in multiples of Δ. */
const MAX_AHEAD = 60;

/** The inputs with which a session starts matching. */
export interface PeriodsOptions {
  readonly setup: NodeSetup;
  readonly dependencies: SessionDependencies;
  readonly secrets: BankSecrets;
  readonly replica: ReplicaHost | null;
  readonly send: Transport['send'];
  /** Returns the indices of the banks whose link is up. */
  readonly linked: () => readonly number[];
}

/** The periods of a running node. */
export class NodePeriods {
  /** The newest period whose results are written. */
  last: PeriodSummary | null = null;
  /** Whether a period that this session began has been stored. */
  hasServed = false;
  readonly #manifest: Manifest;
  readonly #index: number;
  readonly #host: MatchingHost;
  readonly #ledger: PeriodLedger;
  readonly #requests: PeriodRequests;
  /** The last period for which an honest bank is known to wait. */
  #invited = 0;
  /** The last period for which this bank has begun to read, with the means to abort that. */
  #reading: { readonly period: number; readonly controller: AbortController } | null = null;
  /** The last period in which the bank got rows, or was told to sit out. */
  #begun = 0;
  /** The end of a period that is not stored yet. */
  #ended: PeriodEnd | null = null;
  /** The code of the error with which the last attempt to offer rows failed. */
  #unreadable: string | null = null;
  /** The times, on the monotonic clock, of the next repetition of this bank's request and of the end of lingering. */
  #repeatAt = 0;
  #neededUntil = 0;

  private constructor(
    private readonly options: PeriodsOptions,
    private readonly store: MatchingStore,
    records: readonly Uint8Array[],
  ) {
    const { setup, dependencies, secrets, replica, send } = options;
    const { consortium, suite, config } = setup;
    const { manifest } = consortium;
    this.#manifest = manifest;
    this.#index = manifest.indexOf(config.bank);
    this.#ledger = new PeriodLedger(ledgerOptionsOf(config, consortium, suite));
    this.#requests = new PeriodRequests(manifest.faults);
    const newest = epochFolders(config.results).at(-1);
    this.last = newest === undefined ? null : readPeriodSummary(newest);
    this.#host = new MatchingHost({
      manifest,
      suite,
      index: this.#index,
      secrets,
      records,
      limits: { ...DEFAULT_PAIR_LIMITS, surplus: config.maxSurplusRows ?? DEFAULT_SURPLUS_ROWS },
      store,
      replica,
      send: (to, bytes) => send(to, encodeFrame('matching', bytes)),
      onOutput: (output) => this.#onOutput(output),
      onFailure: dependencies.fail,
    });
    // Files of different ages would make the bank offer matched rows again, or pass over the results of a period.
    const { applied } = store.header;
    const newestPeriod = Math.max(applied, this.last?.period ?? 0);
    if (this.status.period < newestPeriod || dependencies.results.progress.published > applied + 1)
      inputError(
        config.directory,
        'its files and the results are not of the same period; matching cannot continue from an old copy',
      );
  }

  /**
   * Opens the store and restores the bank. If that fails, nothing is left open.
   * @throws `LogError`, `PeriodError`, `INPUT_UNREADABLE`
   */
  static async open(options: PeriodsOptions): Promise<NodePeriods> {
    const { config, consortium } = options.setup;
    const { store, records } = await MatchingStore.open({ ...config, manifest: consortium.manifest });
    try {
      return new NodePeriods(options, store, records);
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  /** Starts the bank, which asks the others for what it has missed. Their messages must reach {@link receive} by now. */
  async start(): Promise<void> {
    await this.#host.start();
    if (this.status.phase !== 'idle') this.#begun = this.status.period;
  }

  /** The bank's position. */
  get status(): MatchingStatus {
    return this.#host.status;
  }

  /** The first period that has not ended, which is the one that a request is for. */
  get period(): number {
    const { period, phase } = this.status;
    return phase === 'ended' ? period + 1 : period;
  }

  /** Whether this session has stored a period, and the last one confirmed a pair of this bank. */
  get hasMatched(): boolean {
    return this.hasServed && this.last !== null && this.last.confirmed.length > 0;
  }

  /** Whether a period has ended that is not stored yet. */
  get hasUnwritten(): boolean {
    return this.#ended !== null;
  }

  /** Whether other banks rely on this one, so that it should not stop yet. */
  get isNeeded(): boolean {
    return !['idle', 'waiting'].includes(this.status.phase) || monotonicTime() < this.#neededUntil;
  }

  /** The reason why this bank may have to sit out, or null. */
  get notReadyReason(): string | null {
    return this.#unreadable && `it had no rows for its latest period (${this.#unreadable})`;
  }

  /** Takes in a peer's message on one of the channels of matching. */
  receive(from: number, channel: Channel, message: Uint8Array): void {
    if (channel === 'matching') this.#host.receive(from, message);
    else if (this.#requests.receive(from, message)) this.options.dependencies.wake();
    else this.#onOutput({ type: 'refused', from, code: 'REQUEST_MALFORMED' });
  }

  /** Tells the bank that its replica has executed an entry or installed a checkpoint. */
  onLogChanged(): void {
    this.#host.add({ type: 'log' });
  }

  /**
   * Requests a period if one is due, and reads the export once enough banks have.
   * @param mayBegin whether the bank may enter a new period
   */
  tick(mayBegin: boolean): void {
    const { period, phase } = this.status;
    if (this.#reading && (this.#reading.period !== period || phase !== 'idle'))
      this.#abortRead('its period has gone on');
    if (phase !== 'idle' && phase !== 'waiting') return;
    if (mayBegin) this.#request(period);
    if (phase !== 'idle' || !mayBegin || this.#reading) return;
    const scheduled = this.#requests.agreedTime(period);
    const canStart = this.options.linked().length + 1 >= this.#manifest.quorum;
    if (!canStart || (scheduled === null && this.#invited !== period)) return;
    this.#reading = { period, controller: new AbortController() };
    this.#begin(period, scheduled ?? 0, this.#reading.controller.signal).catch(
      this.options.dependencies.fail,
    );
  }

  /**
   * Stores the end of a period, if one waits: steps 3 to 5 above.
   * @returns whether it stored one
   * @throws `OUTPUT_FAILED`, `OPEN_ITEMS_INVALID`, `INPUT_UNREADABLE`; the call may be repeated
   */
  publish(): boolean {
    const end = this.#ended;
    if (!end) return false;
    const { config, results, log } = this.options.dependencies;
    const { period } = end;
    const folder = epochFolder(config.results, period);
    const { header } = this.store;
    if (header.applied < period) {
      const summary = this.store.update({ applied: period }, (items) => {
        const { summary, files } = applyPeriod(this.#manifest, items, end, header, config);
        if (!existsSync(folder)) results.writeFolder(period, files);
        else if (readPeriodSummary(folder).consortiumId !== summary.consortiumId)
          inputError(folder, 'it has the result of another consortium; move it away');
        return summary;
      });
      this.last = summary;
    }
    // A bank that sat out or was away must not ask for another period because of a time that the others have served.
    if (header.read?.period !== period) this.#markServed(wallTime());
    results.progress.published = period + 1;
    results.save();
    this.hasServed ||= this.#begun === period;
    this.#ended = null;
    this.#neededUntil = monotonicTime() + LINGER * this.#manifest.parameters.delta;
    this.#host.add({ type: 'stored', period });
    log.write('info', 'results written', {
      period,
      folder,
      reconciled: this.last?.reconciled,
      open: this.last?.open,
    });
    return true;
  }

  async close(): Promise<void> {
    this.#abortRead('the bank closes');
    await this.#host.close();
    await this.store.close();
  }

  /** Records that the scheduled times up to `time` call for no further period. */
  #markServed(time: number): void {
    const { progress } = this.options.dependencies.results;
    progress.since = Math.min(time, wallTime());
    progress.served = time;
  }

  /** Sends this bank's request, if it has one, and repeats it every Δ for banks that have restarted. */
  #request(period: number): void {
    const { config, schedule, results, isRequested } = this.options.dependencies;
    const requests = this.#requests;
    const known = requests.of(this.#index, period);
    const followed = config.epochs.follow.flatMap(
      (bank) => requests.of(this.#manifest.indexOf(bank), period) ?? [],
    );
    const due = schedule.due(wallTime(), results.progress.served);
    if (!known && due === 0 && followed.length === 0 && !isRequested(period)) return;
    const request = { period, scheduled: Math.max(due, known?.scheduled ?? 0) };
    if (request.scheduled === known?.scheduled && monotonicTime() < this.#repeatAt) return;
    requests.set(this.#index, request);
    this.#repeatAt = monotonicTime() + this.#manifest.parameters.delta;
    const frame = encodeFrame('period-requests', encodeRequest(request));
    for (const bank of this.options.linked()) this.options.send(bank, frame);
  }

  /**
   * Gives the bank its rows for a period. If they cannot be had within `gatherMs`, the bank sits the period out.
   * @param scheduled the time that f + 1 requests have reached. With f = 0 it is one bank's word, which must neither
   * choose the day of this bank's export nor suspend its schedule.
   */
  async #begin(period: number, scheduled: number, signal: AbortSignal): Promise<void> {
    const { config, log, records, report, results } = this.options.dependencies;
    // A bank whose clock is slow must not ask again when its own clock reaches the scheduled time.
    const latest = wallTime() + MAX_AHEAD * this.#manifest.parameters.delta;
    const served = Math.max(wallTime(), Math.min(scheduled, latest));
    const due = this.#requests.of(this.#index, period)?.scheduled || served;
    const giveUpAt = monotonicTime() + (config.epochs.gatherMs ?? 2 * this.#manifest.parameters.delta);
    let pairs: ReadonlyMap<string, PairInput> | null = null;
    while (!pairs) {
      const start = monotonicTime();
      let read: PeriodRows | undefined;
      try {
        read = await this.#read(period, due, signal);
        pairs = await this.#offer(period, read, signal);
        this.#unreadable = null;
      } catch (error) {
        if (signal.aborted) return;
        const { code, reason } = errorFields(error);
        // The message of a failed read is not logged, because it may quote a cell.
        const hint = records ? 'the option onError receives the cause' : '`concordat node check` says why';
        log.alert('error', read ? 'rows not offered' : 'records unreadable', {
          period,
          code,
          reason: read ? reason : hint,
        });
        report(error);
        this.#unreadable = code;
        const retryAt = nextAttemptAt(start);
        if (retryAt > giveUpAt) break;
        await sleep(retryAt - monotonicTime(), signal);
      }
    }
    if (!pairs)
      log.alert('warn', 'sitting out', { period, reason: `this bank has no rows for period ${period}` });
    this.#markServed(served);
    results.save();
    this.#begun = period;
    this.#host.add({ type: 'begin', period, pairs });
  }

  #read(period: number, due: number, signal: AbortSignal): Promise<PeriodRows> {
    const { config, records } = this.options.dependencies;
    signal.throwIfAborted();
    return records
      ? readProgramRows(records, { epoch: period, run: new Date(due), signal }, this.#manifest, config.bank)
      : readExport({ ...config, due }, this.#manifest, period);
  }

  /** Takes the rows and the ledger's approvals into the open items, and stores these: step 1 above. */
  async #offer(
    period: number,
    { rows, ...details }: PeriodRows,
    signal: AbortSignal,
  ): Promise<Map<string, PairInput>> {
    const { config, log } = this.options.dependencies;
    const manifest = this.#manifest;
    const approvals = (await this.#ledger.refresh()).approvals();
    signal.throwIfAborted();
    const pairs = this.store.update({ read: { ...details, period, rows: rows.length } }, (items) => {
      items.add(period, rows, { onlyNew: config.data?.onlyNewRows ?? false });
      return items.offer(
        manifest.banks.map(({ id }) => id),
        approvals,
      );
    });
    if (details.skipped > 0) log.alert('warn', 'rows left out', { period, rows: details.skipped });
    log.write('info', 'period begun', { period, rows: rows.length });
    return pairs;
  }

  #abortRead(reason: string): void {
    this.#reading?.controller.abort(new DOMException(`the records are not needed: ${reason}`, 'AbortError'));
    this.#reading = null;
  }

  #onOutput(output: MatchingOutput): void {
    const { log, monitor, wake } = this.options.dependencies;
    if (output.type === 'refused') {
      monitor.output(output);
      log.throttled('info', 'message refused', {
        peer: this.#manifest.banks[output.from]?.id,
        code: output.code,
      });
      return;
    }
    const { type, period } = output;
    if (type === 'invited' || type === 'started') this.#invited = period;
    if (type === 'started') log.write('info', 'period started', { period });
    if (output.type === 'ended') {
      this.#ended = output;
      this.#abortRead('its period has ended');
      const unconfirmed = output.unconfirmed.map(({ counterparty, reason }) => `${counterparty} (${reason})`);
      log.write('info', 'period ended', {
        period,
        sealed: output.seal !== null,
        confirmed: output.confirmed.length,
      });
      if (unconfirmed.length > 0)
        log.alert('warn', 'pairs unconfirmed', { period, reason: unconfirmed.join(', ') });
    }
    wake();
  }
}

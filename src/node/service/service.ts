/**
 * The long-running service behind `openBank` and `concordat node`.
 *
 * `inspectNode` validates the configuration and yields a setup. {@link NodeService} then runs one `Session`
 * for each manifest. A session waits at the start barrier, reads the bank's export and hands it to the bank,
 * which runs the protocol. The service writes the sealed results, collects the signatures that follow a seal,
 * and carries out reconfigurations. All of this is driven by one loop of ticks.
 */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectCompatibleSuccessor } from '../../protocol/reconfiguration/reconfiguration.js';
import { usageError } from '../../system/errors.js';
import { expectPermissions } from '../../system/input.js';
import { PostgresFeed } from '../feeds/postgres/postgres-feed.js';
import { ProgramFeed, type TableChange } from '../feeds/program-feed.js';
import { expectProver } from '../host/proof-runner.js';
import type { NodePeriods } from '../matching/periods.js';
import { expectCanSucceed, isMatching } from '../matching/terms.js';
import { Monitor, type NodeStatus } from '../operator/monitor.js';
import { expectOprf } from '../oprf/host.js';
import { oprfHostError } from '../oprf/types.js';
import { openConnectedBank, type ServedBank } from '../reconciliation/connected-bank.js';
import { ResultWriter } from '../reconciliation/result-writer.js';
import { Session, TICK_MS } from '../reconciliation/session.js';
import { expectLogCanFollow } from '../replication/log-reconfiguration.js';
import { startingConfiguration } from '../replication/node-replication.js';
import { isMarkedDamaged } from '../storage/base-store.js';
import { diskFailureOf } from '../storage/sqlite.js';
import { basesPath, type LogState } from '../storage/store.js';
import type { NodeConfig } from './config.js';
import { readConfig, storeFolder } from './config.js';
import { errorFields, type NodeLog } from './logger.js';
import {
  type ConsortiumConfiguration,
  configurationsUpTo,
  epochsWith,
  latestConfiguration,
  proposedConfiguration,
  readManifestFile,
} from './reconfiguration.js';
import { cronSchedule, nextAttemptAt } from './schedule.js';
import type { ConnectedBank, NodeSetup, SessionDependencies } from './types.js';

/** The options for one run of a node, which are not part of `node.json`. */
export interface ServiceOptions {
  /** Whether to request one epoch and stop after it. */
  readonly once?: boolean | undefined;
  /** The last epoch to request. The node stops when it is sealed. */
  readonly until?: number | undefined;
  /**
   * Whether a stopping node also waits, for up to `stopMs`, for the banks that are not linked and may lack the last
   * seal. Where nodes run only during an epoch, a bank that restarts would otherwise find nobody to ask for it.
   */
  readonly awaitsAll?: boolean | undefined;
  /** The expected state of the write-ahead log when the store is first opened. */
  readonly log?: LogState | undefined;
  /** Receives the errors that the service waits out or retries. It must not throw. */
  readonly onError?: (error: unknown) => void;
  /** Called whenever the state of the service may have changed. It must not throw. */
  readonly onChange?: () => void;
}

/** The shortest pause between ticks, however many messages a peer sends. */
const PAUSE_MS = 5;
/** The delay before a failed session is reopened. It doubles up to {@link LAST_RETRY_MS}. */
const FIRST_RETRY_MS = 250;
const LAST_RETRY_MS = 8000;
/** The jump of the wall clock against the monotonic clock above which the operator is warned. */
const CLOCK_JUMP_MS = 5000;
/** The codes of errors that clear when disk space is freed. Any other error ends the process. */
const TRANSIENT_ERRORS = /^(LOG_FAILED|OUTPUT_FAILED)$/;

/**
 * Runs a bank's node from start to stop, with a new {@link Session} for each manifest and after each
 * transient error.
 */
export class NodeService {
  readonly monitor: Monitor;
  readonly #results: ResultWriter;
  readonly #schedule: Schedule;
  #config: NodeConfig;
  #consortium: ConsortiumConfiguration;
  /** The verified configuration to which the node switches once its log lets it, with its settings. */
  #next: { readonly consortium: ConsortiumConfiguration; readonly config: NodeConfig } | null = null;
  #logState: LogState | undefined;
  #session: Session | null = null;
  #bank: ServedBank | null = null;
  /** The periods of the latest session, which outlive it for the status. */
  #periods: NodePeriods | null = null;
  /** The feed of a program that has called `apply`. */
  #feed: ProgramFeed | null = null;
  #isResumed = false;
  #failure: string | null = null;
  #requested = -1;
  #stopAt: number | null = null;
  #retryMs = FIRST_RETRY_MS;
  readonly #retryAt = new Map<string, number>();
  #clockOffset = Date.now() - performance.now();
  #isWoken = false;
  #endSleep = (): void => {};

  /** @throws `INPUT_UNREADABLE` */
  constructor(
    private readonly setup: NodeSetup,
    private readonly log: NodeLog,
    private readonly options: ServiceOptions = {},
  ) {
    this.#config = setup.config;
    this.#consortium = startingConfiguration(setup);
    this.#logState = options.log;
    this.#results = new ResultWriter(setup.config);
    this.#schedule = cronSchedule(setup.config.epochs, this.#results.progress.since);
    this.monitor = new Monitor(setup.config.bank, () => this.#status());
    log.onAlert = (level, sentence) => this.monitor.notice(level, sentence);
  }

  /** The latest configuration that the node has switched to. */
  get consortium(): ConsortiumConfiguration {
    return this.#consortium;
  }

  /** The first epoch whose results have not been written. */
  get published(): number {
    return this.#results.progress.published;
  }

  /** Whether the bank is connected, and has recovered its position. */
  get isInService(): boolean {
    return this.#isResumed;
  }

  /** Whether the node has records, and so takes part in epochs. */
  get hasRecords(): boolean {
    return Boolean(this.setup.records ?? this.#config.data);
  }

  /**
   * Requests the next epoch or period. While an epoch runs, the request is for that one, so that requests at several
   * banks lead to a single epoch.
   */
  request(): { epoch: number } | { refused: string } {
    if (!this.hasRecords) return { refused: 'this node has no data, so it takes part in no epoch' };
    if (this.#stopAt !== null || !this.#session || !this.#isResumed)
      return { refused: 'the node is starting or stopping' };
    this.#requested =
      this.#periods?.period ?? Math.max(this.#session.epoch, this.#session.barrier.board.epoch);
    const unit = this.#periods ? 'period' : 'epoch';
    this.log.write('info', `${unit} requested`, { [unit]: this.#requested });
    this.#wake();
    return { epoch: this.#requested };
  }

  /**
   * Takes a program's changes. From the first call on, the node reads its records from them.
   * @throws the errors of `ProgramFeed.apply`
   */
  apply(changes: Iterable<TableChange>, watermark: Date): void {
    this.#feed ??= new ProgramFeed();
    this.#session?.reader.follow(this.#feed);
    this.#feed.apply((this.#session?.consortium ?? this.#consortium).manifest.schema, changes, watermark);
  }

  /**
   * Requests the OPRF transcript for a record's key, which a receipt of absence needs.
   * @throws an error of the OPRF host, or the error that stopped the node
   */
  async transcript(keyDigest: Uint8Array): Promise<Uint8Array> {
    if (!this.#bank || !this.#isResumed)
      throw oprfHostError('OPRF_UNAVAILABLE', 'the node is starting or stopping');
    this.log.write('info', 'transcript requested');
    return expectOprf(this.#bank.oprf).transcript(keyDigest);
  }

  /**
   * Stops the node once the linked banks have finished the current epoch, or after `stopMs`. A second call
   * stops it at once.
   */
  stop(): void {
    this.#stopAt = this.#stopAt === null ? performance.now() + this.#config.stopMs : 0;
    this.log.write('info', 'stopping');
    this.#wake();
  }

  /**
   * Runs until the node is stopped, has sealed the requested epochs, or is no longer in the manifest.
   * @returns false if results remain unwritten, or if the epoch of `once` did not yield the sealed rows
   * @throws any error that is not transient
   */
  async run(): Promise<boolean> {
    this.#eraseShares();
    while (this.#stopAt === null && this.#consortium.manifest.indexOf(this.#config.bank) >= 0) {
      try {
        await this.#runSession();
      } catch (error) {
        const fields = errorFields(error);
        if (this.#stopAt !== null && /_CLOSED$/.test(fields.code)) break;
        if (!TRANSIENT_ERRORS.test(fields.code) && !diskFailureOf(error) && !this.#hasDamagedBases)
          throw error;
        this.#failure = fields.reason;
        this.log.alert('error', 'out of service', fields);
        this.options.onError?.(error);
        this.options.onChange?.();
        this.#isWoken = false;
        if (this.#stopAt === null) await this.#sleep(this.#retryMs);
        this.#retryMs = Math.min(2 * this.#retryMs, LAST_RETRY_MS);
      }
    }
    await this.#session?.reader.close();
    this.#retryAt.clear();
    await this.#publish();
    const unwritten = this.#results.pending.length + Number(this.#periods?.hasUnwritten ?? 0);
    this.log.write(unwritten > 0 ? 'error' : 'info', 'stopped', { unwritten });
    const isComplete = this.#periods ? this.#periods.hasMatched : this.#session?.last?.isComplete === true;
    return unwritten === 0 && (!this.options.once || isComplete);
  }

  /** Whether the store of bases is marked as damaged. The next session sets it aside, and fetches the base. */
  get #hasDamagedBases(): boolean {
    return isMarkedDamaged(basesPath(storeFolder(this.#config.directory, this.#consortium.chain.epoch)));
  }

  async #runSession(): Promise<void> {
    const consortium = this.#consortium;
    const config = this.#config;
    let failure: unknown = null;
    const dependencies: SessionDependencies = {
      config,
      log: this.log,
      monitor: this.monitor,
      results: this.#results,
      schedule: this.#schedule,
      records: this.setup.records,
      report: (error) => this.options.onError?.(error),
      isRequested: (epoch) =>
        this.options.once || epoch <= Math.max(this.#requested, this.options.until ?? -1),
      wake: () => this.#wake(),
      fail: (error) => {
        failure ??= error;
        this.#wake();
      },
    };
    // Some signatures are retried if they fail, so their callers would not stop the node.
    this.setup.keyring.onTokenFailure = dependencies.fail;
    const session = new Session(consortium, dependencies, this.setup.suite);
    // The last session is still open if its bank failed to connect.
    if (this.#session) await this.#session.reader.close();
    this.#session = session;
    if (this.#feed) session.reader.follow(this.#feed);
    else if (config.data?.publication && !this.setup.records)
      session.reader.follow(new PostgresFeed(config, consortium.manifest.schema));
    const connected = await openConnectedBank(this.setup, session, dependencies, this.#logState);
    this.#bank = connected;
    const { periods } = connected;
    this.#periods = periods;
    this.#logState = undefined;
    try {
      if (this.#stopAt !== null) return;
      this.log.write('info', 'listening', {
        listen: this.setup.transport ? null : config.listen,
        consortiumId: toHex(consortium.manifest.consortiumId),
      });
      await session.resume(connected);
      this.#results.save();
      this.#isResumed = true;
      this.#failure = null;
      this.log.write('info', 'in service', periods ? { period: periods.period } : { epoch: session.epoch });
      while (!(await this.#tick(session, connected))) {
        this.options.onChange?.();
        await this.#sleep(TICK_MS);
        if (failure) throw failure;
        // A read of the records, of a result or of a receipt may have found the damage, in any process.
        if (this.#hasDamagedBases)
          throw new Error('the store of bases is damaged, so the table is fetched again');
      }
    } finally {
      this.#bank = null;
      this.#isResumed = false;
      await Promise.all([session.reader.close(), connected.close()]);
    }
  }

  /** Does all work that is due, and returns whether the session is over. */
  async #tick(session: Session, connected: ServedBank): Promise<boolean> {
    const { epoch } = session;
    const { once, until = Number.POSITIVE_INFINITY } = this.options;
    this.#detectClockJump();
    const rejection = connected.rejection();
    if (rejection) this.log.throttled('warn', 'rejected by peers', { reason: rejection });
    const isWritten = await this.#publish();
    await this.#attempt('results not pruned', () => {
      this.#results.prune((old) => this.log.write('info', 'results pruned', { epoch: old }));
      const firstEpochs = configurationsUpTo(session.consortium).map(({ chain }) => chain.epoch);
      this.#results.pruneBases(firstEpochs, session.base?.summary.root ?? null, connected.pruneBases);
    });
    if (connected.periods) return this.#tickPeriods(connected.periods, isWritten);
    // With `once`, a bank that began its epoch only after the others had sealed it keeps running for the
    // epoch that they now request.
    const isOnceDone =
      once && session.last && !(session.last.wasLate && session.barrier.board.wishedRun(epoch) > 0);
    if (this.#stopAt === null && isWritten && (isOnceDone || epoch > until)) this.stop();
    const isSuccessorChecked = await this.#attempt('successor not taken', () =>
      this.#checkSuccessor(session, connected),
    );
    await session.tick(
      connected,
      this.hasRecords && this.#stopAt === null && isWritten && isSuccessorChecked && epoch === session.epoch,
    );
    await connected.collector.tick(session.epoch);
    const isCollecting = connected.collector.isPending(session.epoch);
    if (this.#stopAt !== null) {
      const isAwaiting = this.options.awaitsAll && session.isAnyBankBehind;
      return performance.now() >= this.#stopAt || !(isCollecting || session.isNeeded || isAwaiting);
    }
    // This is the only place where a running node leaves its manifest.
    if (session.mayLeave && !isCollecting)
      await this.#attempt('reconfiguration not applied', () => this.#switchConfiguration(connected));
    return this.#consortium !== session.consortium;
  }

  /** Does the work of bilateral matching, which runs no epochs and never leaves its manifest. */
  async #tickPeriods(periods: NodePeriods, isWritten: boolean): Promise<boolean> {
    const { once, until = Number.POSITIVE_INFINITY } = this.options;
    if (this.#stopAt === null && isWritten && ((once && periods.hasServed) || this.published > until))
      this.stop();
    await this.#attempt('successor not taken', () => {
      if (epochsWith(this.#config.successors, 'manifest').length > 0)
        expectCanSucceed(this.#consortium.manifest.schema);
    });
    periods.tick(this.#stopAt === null);
    return this.#stopAt !== null && (performance.now() >= this.#stopAt || !periods.isNeeded);
  }

  #publish(): Promise<boolean> {
    return this.#attempt('results not written', () => {
      if (this.#bank?.periods?.publish()) this.#retryMs = FIRST_RETRY_MS;
      this.#results.flush((epoch, folder) => {
        this.#retryMs = FIRST_RETRY_MS;
        this.log.write('info', 'results written', { epoch, folder });
      });
    });
  }

  /**
   * Tells the session whether the operator has placed a manifest for this epoch. First checks that the node
   * could run under it.
   */
  async #checkSuccessor(session: Session, connected: ConnectedBank): Promise<void> {
    const { epoch, consortium, proposal } = session;
    const isUnable = !consortium.manifest.hasTable && !this.setup.machine;
    if (isUnable && existsSync(join(this.#config.successors, `${epoch + 1}.manifest.json`)))
      usageError(
        'a consortium without a table changes its manifest through the log: set replication.machine at every bank',
      );
    if (!consortium.manifest.hasTable)
      return connected.replication?.reconfiguration?.propose((file, first) =>
        this.#readSuccessor(file, first),
      );
    const file = join(this.#config.successors, `${epoch}.manifest.json`);
    const modifiedAt = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
    if (proposal?.epoch === epoch && proposal.modifiedAt === modifiedAt) return;
    // The consent to a manifest ends when its file is removed or replaced.
    if (proposal) session.propose(null);
    if (modifiedAt === undefined || epoch === consortium.chain.epoch) return;
    session.propose({ epoch, manifest: await this.#readSuccessor(file, epoch), modifiedAt });
  }

  /** Reads the manifest to which the operator consents, and checks that the node could run under it from `epoch` on. */
  async #readSuccessor(file: string, epoch: number): Promise<Manifest> {
    const consortium = this.#consortium;
    for (const path of [this.#config.successors, file]) expectPermissions(path, 'trusted');
    const manifest = readManifestFile(file, this.setup.suite);
    expectCompatibleSuccessor(consortium.manifest, manifest);
    expectCanSucceed(manifest.schema);
    if (this.setup.machine) expectLogCanFollow(consortium, manifest);
    await this.#prepare(proposedConfiguration(consortium, manifest, epoch));
    return manifest;
  }

  /**
   * Checks that the node has the keys and addresses for a configuration. Returns its settings, with `peers`
   * and `data` reread from `node.json`.
   */
  async #prepare(consortium: ConsortiumConfiguration, onNoShare?: () => void): Promise<NodeConfig> {
    const { bank } = this.#config;
    if (consortium.manifest.indexOf(bank) < 0) return this.#config;
    const checked = readConfig(this.setup.source);
    const { peers, data } = checked.orThrow();
    for (const { id } of consortium.manifest.banks)
      if (id !== bank && !this.setup.transport && !Object.hasOwn(peers, id))
        usageError(`${checked.file}: peers has no address of ${id}`);
    expectProver({ ...this.setup.proving, manifest: consortium.manifest });
    (await this.setup.keyring.shareOf(consortium, onNoShare))?.fill(0);
    return { ...this.#config, peers, data };
  }

  async #switchConfiguration({ replication }: ConnectedBank): Promise<void> {
    const known = this.#next?.consortium ?? this.#consortium;
    const consortium = latestConfiguration(known, this.#config.successors, this.setup.suite);
    // The new manifest is in force even if this bank lacks its OPRF key share.
    if (consortium !== known) this.#next = { consortium, config: await this.#prepare(consortium, () => {}) };
    if (!this.#next) return;
    const { config } = this.#next;
    // If a later manifest has already replaced the successor, the log was closed long ago.
    const log = consortium.previous === this.#consortium ? replication?.reconfiguration : null;
    if (log && !(await log.follow(consortium, config.peers))) {
      this.log.throttled('info', 'waiting for the log to close', { epoch: consortium.chain.epoch });
      return;
    }
    this.#next = null;
    this.#config = config;
    this.#consortium = consortium;
    this.#eraseShares();
    const from = this.#session!.epoch;
    if (consortium.manifest.hasTable && from < consortium.chain.epoch)
      this.log.alert('warn', 'epochs skipped', { from, next: consortium.chain.epoch });
    const member = consortium.manifest.indexOf(this.#config.bank) >= 0;
    this.monitor.notice('info', `Another manifest is in force from epoch ${consortium.chain.epoch}.`);
    this.log.write('info', 'manifest changed', {
      epoch: consortium.chain.epoch,
      consortiumId: toHex(consortium.manifest.consortiumId),
      member,
    });
  }

  /**
   * Runs work whose failure must not stop the node from serving others. A failure is logged as `event`, and
   * retries are rate-limited.
   * @returns whether the work ran and succeeded
   */
  async #attempt(event: string, work: () => void | Promise<void>): Promise<boolean> {
    const start = performance.now();
    if (start < (this.#retryAt.get(event) ?? 0)) return false;
    try {
      await work();
      this.#retryAt.delete(event);
      return true;
    } catch (error) {
      this.#retryAt.set(event, nextAttemptAt(start));
      this.log.alert('error', event, errorFields(error));
      this.options.onError?.(error);
      return false;
    }
  }

  /**
   * Erases the OPRF key shares of earlier manifests. They remain useful to a thief: they are shares of the
   * current key, or of an earlier key under which messages may have been recorded.
   */
  #eraseShares(): void {
    try {
      this.setup.keyring.eraseSharesBefore(this.#consortium);
    } catch (error) {
      this.log.alert('error', 'old share not erased', errorFields(error));
    }
  }

  #detectClockJump(): void {
    const byMs = Math.round(Date.now() - performance.now() - this.#clockOffset);
    this.#clockOffset += byMs;
    if (Math.abs(byMs) > CLOCK_JUMP_MS) this.log.alert('warn', 'clock jumped', { byMs });
  }

  #wake(): void {
    this.#isWoken = true;
    this.#endSleep();
  }

  async #sleep(milliseconds: number): Promise<void> {
    await sleep(PAUSE_MS);
    if (!this.#isWoken)
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, milliseconds);
        this.#endSleep = () => resolve(clearTimeout(timer));
      });
    this.#isWoken = false;
  }

  #status(): NodeStatus {
    const { manifest, chain } = this.#session?.consortium ?? this.#consortium;
    const { next } = this.#schedule;
    const [failedWork] = this.#retryAt.keys();
    const feed = this.#session?.reader.feed ?? null;
    const epochReason = this.hasRecords
      ? (feed?.problem ?? (this.#periods ?? this.#session)?.notReadyReason)
      : null;
    const reason =
      failedWork ?? this.#bank?.rejection() ?? epochReason ?? this.#bank?.replication?.notReadyReason ?? null;
    const notReadyReason = this.#isResumed ? reason : 'it is starting';
    return {
      manifest,
      epoch: isMatching(manifest.schema)
        ? (this.#periods?.period ?? Math.max(1, this.published))
        : (this.#session?.epoch ?? chain.epoch),
      periods: this.#periods,
      linked: this.#bank?.linked().map((bank) => manifest.banks[bank]!.id) ?? [],
      failure: this.#failure ?? this.#bank?.replication?.failure ?? null,
      replication:
        this.#bank?.replication ?? (this.#config.replication || this.setup.machine ? 'unavailable' : null),
      notReadyReason: this.#stopAt === null ? notReadyReason : 'it is stopping',
      nextAt: Number.isFinite(next) ? new Date(next) : null,
      oprf: this.#session?.oprf ?? null,
      feed,
      evidence: this.#session?.evidence ?? [],
    };
  }
}

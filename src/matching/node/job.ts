/** The job of bilateral matching. It opens the book, `NodePeriods` and a `ManifestChange` for each session. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decodeFrame } from '../../host/transport/channels.js';
import type { MainPanel } from '../../node/operator/panel.js';
import { ResultWriter } from '../../node/reconciliation/result-writer.js';
import { storeFolder } from '../../node/service/config.js';
import type {
  JobContext,
  JobProgress,
  MainJob,
  OpenJobOptions,
  StopCondition,
  Tick,
} from '../../node/service/job.js';
import type { ConsortiumConfiguration } from '../../node/service/reconfiguration.js';
import { cronSchedule } from '../../node/service/schedule.js';
import { BankStore, type LogState } from '../../node/storage/store.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import { usageError } from '../../system/errors.js';
import type { SqliteBookStore } from './book-store.js';
import { ManifestChange } from './manifest-change.js';
import { manifestsOf, type PeriodSummary } from './period-folder.js';
import { NodePeriods } from './periods.js';
import { periodsPanel } from './periods-panel.js';
import { openBookStore } from './store.js';
import { expectMatchingManifest } from './terms.js';

/** The parts of a session, as far as they have been opened. */
interface Session {
  readonly options: OpenJobOptions;
  /** Matching signs nothing into the bank's store, but its lock keeps a second process out. */
  lock?: BankStore;
  store?: SqliteBookStore;
  change?: ManifestChange;
}

/** The matching of a node, through all its manifests. */
export class MatchingJob implements MainJob {
  readonly name = 'matching';
  readonly unit = 'period';
  readonly channels = ['matching', 'consents', 'succession'] as const;
  readonly panel: MainPanel;
  readonly schedule: Schedule;
  /** The configuration of the latest session. */
  consortium: ConsortiumConfiguration;
  readonly #results: ResultWriter;
  #session: Session | null = null;
  /** The periods of the latest session, which are kept after its end for the status. */
  #periods: NodePeriods | null = null;
  /** The summary of the last reading that this process has offered. */
  #served: PeriodSummary | null = null;

  /** @throws `INPUT_UNREADABLE` */
  constructor(private readonly context: JobContext) {
    const { config, consortium } = context.setup;
    this.consortium = consortium;
    this.#results = new ResultWriter(config);
    this.schedule = cronSchedule(config.epochs, this.#results.progress.since);
    this.panel = periodsPanel(context.monitor, () => ({
      consortium: this.consortium,
      periods: this.#periods,
    }));
  }

  get progress(): JobProgress {
    const current = this.#periods?.current ?? 1;
    return {
      current,
      requestable: this.#periods?.next ?? current,
      published: current,
      unwritten: this.#periods?.isFolderDue ? 1 : 0,
      hasCompleteResult: this.#served !== null && this.#served.confirmed.length > 0,
      quorum: 2,
    };
  }

  get notReadyReason(): string | null {
    return this.#periods?.notReadyReason ?? null;
  }

  async expectedLog(): Promise<LogState> {
    return 'init';
  }

  async open(options: OpenJobOptions): Promise<void> {
    const { setup } = this.context;
    const { directory, bank } = setup.config;
    const { manifest, chain } = options.consortium;
    const session: Session = { options };
    this.#session = session;
    this.consortium = options.consortium;
    session.lock = await BankStore.open({
      directory: storeFolder(directory, chain.epoch),
      manifest,
      bank,
      chain,
      log: options.bankLog,
    });
    session.store = openBookStore(directory);
    const change = new ManifestChange(setup, options);
    session.change = change;
    const periods = new NodePeriods({
      ...options,
      setup,
      store: session.store,
      results: this.#results,
      schedule: this.schedule,
    });
    this.#periods = periods;
    await options.transport.start((from, bytes) => {
      const { channel, message } = decodeFrame(bytes);
      if (channel === 'matching') periods.receive(from, message);
      else change.receive(from, channel!, message);
    });
    await change.start();
    // Of the stored progress, only the start of the schedule is used. The book counts the readings.
    this.#results.save();
    periods.resume();
  }

  resend(): void {
    this.#periods?.resend();
    this.#session?.change?.resend();
  }

  async tick({ isStopping }: Tick): Promise<boolean> {
    const { change, options } = this.#session!;
    await options.service.attempt('results not pruned', () => this.#prune());
    await change!.tick();
    if (!isStopping) this.#periods!.tick();
    return this.#periods!.isNeeded || change!.isLingering;
  }

  publish(onWritten: () => void): void {
    const summary = this.#periods?.publish();
    if (!summary) return;
    this.#served = summary;
    onWritten();
  }

  #prune(): void {
    this.#results.prune((period) => this.context.log.write('info', 'results pruned', { period }), {
      published: this.progress.published,
      sealNames: /^pair-.+\.json$/,
    });
  }

  hasReached({ once = false, until = Number.POSITIVE_INFINITY }: StopCondition): boolean {
    if (once) return this.#served !== null || this.#periods!.hasFailed;
    return this.progress.published > until;
  }

  expectCanFollow(consortium: ConsortiumConfiguration, successor: Manifest): void {
    expectMatchingManifest(successor);
    // A result names its manifest by id alone, so an id must not come back with retired keys.
    if (manifestsOf(consortium).some(({ consortiumId }) => equalBytes(consortiumId, successor.consortiumId)))
      usageError('the consortium has already run under this manifest');
  }

  propose(successor: Manifest | null): string | null {
    return this.#session!.change!.propose(successor);
  }

  async handOver(): Promise<boolean> {
    return !this.#session!.change!.isLingering;
  }

  async close(): Promise<void> {
    const session = this.#session;
    this.#session = null;
    this.#periods?.close();
    try {
      await session?.change?.close();
      await session?.options.transport.stop();
    } finally {
      session?.store?.close();
      this.#results.state.close();
      await session?.lock?.close();
    }
  }
}

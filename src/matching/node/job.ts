/** The job of bilateral matching. It adapts `NodePeriods` to the service, and never leaves its manifest. */

import { decodeFrame } from '../../host/transport/channels.js';
import type { MainPanel } from '../../node/operator/panel.js';
import { ResultWriter } from '../../node/reconciliation/result-writer.js';
import { storeFolder } from '../../node/service/config.js';
import type { JobContext, MainJob, OpenJobOptions, StopCondition, Tick } from '../../node/service/job.js';
import { epochsWith } from '../../node/service/reconfiguration.js';
import { cronSchedule } from '../../node/service/schedule.js';
import { BankStore, type LogState } from '../../node/storage/store.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import type { ReplicationJob } from '../../replication/node/job.js';
import { NodePeriods } from './periods.js';
import { periodsPanel } from './periods-panel.js';
import { createMatchingStore } from './store.js';
import { refuseSuccession } from './terms.js';

/** The periods of a node, over the replica of another job. */
export class MatchingJob implements MainJob {
  readonly name = 'matching';
  readonly unit = 'period';
  readonly channels = ['matching', 'period-requests'] as const;
  readonly mayLeave = false;
  readonly panel: MainPanel;
  readonly schedule: Schedule;
  readonly #results: ResultWriter;
  /** The open session. Matching signs nothing into the bank's store, but its lock keeps a second process out. */
  #session: { readonly options: OpenJobOptions; readonly store: BankStore } | null = null;
  #running: NodePeriods | null = null;
  /** The periods of the latest session, which are kept after its end for the status. */
  #latest: NodePeriods | null = null;

  /** @throws `INPUT_UNREADABLE` */
  constructor(
    private readonly context: JobContext,
    private readonly replication: ReplicationJob,
  ) {
    const { config } = context.setup;
    this.#results = new ResultWriter(config);
    this.schedule = cronSchedule(config.epochs, this.#results.progress.since);
    this.panel = periodsPanel(context.monitor, () => this.#latest);
    replication.onStateChanged = () => this.#running?.onLogChanged();
  }

  get current(): number {
    return this.#latest?.period ?? Math.max(1, this.published);
  }

  get requestable(): number {
    return this.current;
  }

  get published(): number {
    return this.#results.progress.published;
  }

  get unwritten(): number {
    return this.#latest?.hasUnwritten ? 1 : 0;
  }

  get hasCompleteResult(): boolean {
    return this.#latest?.hasMatched ?? false;
  }

  get notReadyReason(): string | null {
    return this.#latest?.notReadyReason ?? null;
  }

  async expectedLog(): Promise<LogState> {
    return 'existing';
  }

  async open(options: OpenJobOptions): Promise<void> {
    const { config } = options.service;
    const { manifest, chain } = options.consortium;
    const directory = storeFolder(config.directory, chain.epoch);
    const store = await BankStore.open({
      directory,
      manifest,
      bank: config.bank,
      chain,
      log: options.bankLog,
    });
    this.#session = { options, store };
    await options.transport.start((from, bytes) => {
      const { channel, message } = decodeFrame(bytes);
      this.#running?.receive(from, channel!, message);
    });
    if (options.statedLog === 'new') await createMatchingStore({ ...config, manifest });
  }

  async resume(): Promise<void> {
    const { service, secrets, transport, links } = this.#session!.options;
    this.#running = await NodePeriods.open({
      setup: this.context.setup,
      dependencies: { ...service, results: this.#results, schedule: this.schedule },
      secrets,
      replica: this.replication.replica,
      send: transport.send,
      linked: () => links.linked(),
    });
    this.#latest = this.#running;
    await this.#running.start();
    this.#results.save();
  }

  async tick({ isStopping }: Tick): Promise<void> {
    this.#running!.tick(!isStopping);
  }

  publish(onWritten: () => void): void {
    if (this.#running?.publish()) onWritten();
  }

  prune(): void {
    this.#results.prune((epoch) => this.context.log.write('info', 'results pruned', { epoch }));
  }

  hasReached({ once = false, until = Number.POSITIVE_INFINITY }: StopCondition): boolean {
    return (once && this.#running!.hasServed) || this.published > until;
  }

  isNeeded(): boolean {
    return this.#running!.isNeeded;
  }

  async propose(): Promise<void> {
    if (epochsWith(this.context.setup.config.successors, 'manifest').length > 0) refuseSuccession();
  }

  async close(): Promise<void> {
    const periods = this.#running;
    const session = this.#session;
    this.#running = null;
    this.#session = null;
    try {
      await periods?.close();
      await session?.options.transport.stop();
    } finally {
      this.#results.state.close();
      await session?.store.close();
    }
  }
}

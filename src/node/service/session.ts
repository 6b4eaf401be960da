import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode, fixed, struct, u53 } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Dataset } from '../../data/records/dataset.js';
import { type Evidence, evidenceName } from '../../protocol/evidence/evidence.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { missedEpochOutput } from '../../protocol/sync/epoch-sync.js';
import type { Output, SealedOutput } from '../../protocol/wire/effects.js';
import { asInput } from '../../system/errors.js';
import { replaceFile } from '../../system/output.js';
import { datasetCodec } from '../host/signer-requests.js';
import { lingerMs } from '../host/wait.js';
import { describeWait, OprfStatusTracker } from '../operator/oprf-status.js';
import { readRecords } from './data-source.js';
import { errorFields } from './logger.js';
import type { ConsortiumConfiguration, ReconfigurationRound } from './reconfiguration.js';
import { type EpochInfo, resultState } from './result-writer.js';
import { nextAttemptAt } from './schedule.js';
import {
  type BarrierStage,
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
  StartBarrier,
  StragglerTimeout,
} from './start-barrier.js';
import type { ConnectedBank, SessionDependencies } from './types.js';

/** This bank's progress towards entering one epoch. */
interface EpochEntry {
  stage: BarrierStage;
  /** The scheduled time of the epoch in Unix milliseconds, or 0 for none. */
  due: number;
  dataset?: Dataset;
  isCurrent?: () => boolean;
  info?: EpochInfo;
  /** The wait for the remaining banks, which starts when a quorum is ready. */
  timeout?: StragglerTimeout;
  /** The time at which the bank began the epoch, on the monotonic clock. */
  beganAt?: number;
  /** Whether other banks had already sealed the epoch when this one began it. */
  wasLate?: boolean;
  unreadable?: { readonly code: string; readonly retryAt: number };
}

const isoTimeOrNull = (due: number): string | null => (due > 0 ? new Date(due).toJSON() : null);

/**
 * The interval at which an unchanged start barrier status is resent. A status is also resent whenever a link
 * reports a possible loss, so this is a last resort.
 */
const REPEAT_MS = 60_000;
/**
 * The delay before the first resend after a link comes up. It exceeds the four seconds for which a bank that
 * forwards a reconfiguration ignores a peer.
 */
const FIRST_REPEAT_MS = 5000;

/** Takes a node from epoch to epoch under one manifest, for as long as its store and links are open. */
export class Session {
  readonly barrier: StartBarrier;
  /** The OPRF status under the private profile, else null. */
  readonly oprf: OprfStatusTracker | null;
  /** The first epoch not known to be sealed. */
  epoch: number;
  /** The reconfiguration that is pending for this epoch. The epoch does not begin while there is one. */
  reconfiguration: ReconfigurationRound | null = null;
  /** The last reconfiguration that each peer forwarded, not yet verified. */
  readonly forwarded = new Map<number, Uint8Array>();
  evidence: readonly Evidence[] = [];
  /** The last epoch that was begun and sealed in this session. */
  last: { readonly wasLate: boolean; readonly isComplete: boolean; readonly at: number } | null = null;
  #entry: EpochEntry = { stage: 'idle', due: 0 };
  #abstains = false;
  #statusEpoch = -1;
  #announced: Uint8Array = new Uint8Array(0);
  #repeatAt = 0;
  #catchUpAt = 0;

  constructor(
    readonly consortium: ConsortiumConfiguration,
    private readonly dependencies: SessionDependencies,
  ) {
    const { manifest, chain } = consortium;
    this.epoch = chain.epoch;
    this.oprf = manifest.oprf && new OprfStatusTracker(manifest, dependencies);
    this.barrier = new StartBarrier(
      manifest,
      dependencies.config.epochs.follow.map((bank) => manifest.indexOf(bank)),
    );
  }

  /**
   * Whether this bank is bound to the epoch: it has announced `go` at the start barrier, so others may rely
   * on it.
   */
  get isBound(): boolean {
    return this.#entry.stage === 'go';
  }

  /** The reason why this bank could not take part in an epoch now, or null. */
  get notReadyReason(): string | null {
    if (this.#statusEpoch < 0) return 'it is starting';
    if (this.#abstains) return 'it has lost its log, and follows without signing';
    if (this.#entry.unreadable) return `its records cannot be read (${this.#entry.unreadable.code})`;
    if (this.oprf?.wait) return describeWait(this.oprf.wait);
    return this.barrier.epoch > this.epoch + 1 ? 'it is catching up' : null;
  }

  /** Returns whether one of these banks may still need this one to finish the last sealed epoch. */
  isNeededBy(banks: readonly number[]): boolean {
    if (!this.last || performance.now() > this.last.at + lingerMs(this.consortium.manifest)) return false;
    return banks.some((bank) => (this.barrier.statuses.get(bank)?.epoch ?? 0) < this.epoch);
  }

  /** Resends the status at the next tick, because a link has come up or has dropped messages. */
  announceAgain(): void {
    this.#repeatAt = 0;
    this.dependencies.wake();
  }

  onBarrierStatus(from: number, bytes: Uint8Array): void {
    const status = decodeBarrierStatus(bytes);
    if (status) this.barrier.statuses.set(from, status);
    else this.onOutput({ type: 'refused', from, code: 'START_BARRIER_MALFORMED' });
    this.dependencies.wake();
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.dependencies;
    monitor.output(event);
    if (event.type === 'sealed') this.#onSealed(event);
    else if (event.type === 'skipped') {
      const { since } = event;
      const next = event.chain.epoch;
      log.write('warn', 'epochs skipped', { since, next });
      monitor.notice(
        'warn',
        `the others have pruned epochs ${since} to ${next - 1}: this bank has no seals of them`,
      );
      this.#advanceTo(next);
    } else if (event.type === 'view')
      log.write(event.view > 0 ? 'info' : 'debug', 'view', { epoch: event.epoch, view: event.view });
    else if (event.type === 'refused')
      log.throttled('info', 'message refused', { peer: this.#name(event.from), code: event.code });
    else if (event.type === 'evidence')
      log.write('error', 'evidence', {
        peer: this.#name(event.evidence.accused),
        kind: evidenceName(event.evidence),
      });
    else if (event.type === 'suspected' || event.type === 'too-different')
      log.throttled('warn', event.type, { epoch: event.epoch, peer: this.#name(event.bank) });
    else if (event.type === 'amnesia' || event.type === 'recovered') {
      this.#abstains = true;
      log.write('warn', event.type, { epoch: event.epoch });
    }
  }

  /**
   * Recovers after a restart: queues the seals whose results were not written, and reloads the records of an
   * epoch for which the bank had announced `go`.
   */
  async resume(connected: ConnectedBank): Promise<void> {
    const { manifest, chain } = this.consortium;
    const { results, config } = this.dependencies;
    const { next } = await connected.status();
    this.epoch = Math.max(this.epoch, next.epoch);
    for (let epoch = Math.max(chain.epoch, results.progress.published); epoch < next.epoch; ) {
      const page = (await connected.history(epoch)) ?? [];
      for (const bytes of page.slice(0, next.epoch - epoch)) {
        const sealed = missedEpochOutput(decode(sealedEpochCodec(manifest.size), bytes).seal) as SealedOutput;
        results.add({ manifest, bank: config.bank, sealed }, null);
      }
      epoch += Math.max(1, page.length);
    }
    if (!existsSync(this.#recordsFile)) return;
    const bytes = readFileSync(this.#recordsFile);
    // Records stored under another manifest may have another schema.
    if (!equalBytes(bytes.subarray(0, 32), manifest.consortiumId)) return;
    const { epoch, due, dataset } = asInput(this.#recordsFile, () => decode(this.#recordsCodec, bytes));
    if (epoch === this.epoch)
      this.#entry = {
        stage: 'go',
        due,
        dataset,
        info: { scheduled: isoTimeOrNull(due), records: dataset.size },
      };
  }

  /**
   * Catches up if the bank is behind, advances the start barrier, and begins the epoch when the barrier
   * opens.
   * @param mayEnter whether the bank may move towards an epoch for which it has not yet announced `go`
   * @throws the errors of the store, the signer and the file system
   */
  async tick(connected: ConnectedBank, mayEnter: boolean): Promise<void> {
    const { epoch, barrier } = this;
    const entry = this.#entry;
    if (this.#statusEpoch < epoch) {
      this.#statusEpoch = epoch;
      ({ abstains: this.#abstains, evidence: this.evidence } = await connected.status());
    }
    if (connected.oprf) await this.oprf!.poll(connected.oprf);
    const { faults, parameters } = this.consortium.manifest;
    if (barrier.epoch <= epoch) this.#catchUpAt = performance.now() + parameters.delta;
    else if (performance.now() >= this.#catchUpAt) {
      // Leaves time for f banks to time out, because a new catch-up would start over with the first bank.
      this.#catchUpAt = performance.now() + 4 * parameters.delta * (faults + 1);
      await connected.catchUp();
    }
    const isCurrent = (): boolean => epoch === this.epoch && barrier.epoch <= epoch + 1;
    if (entry.stage !== 'go') {
      if (mayEnter && isCurrent() && !this.reconfiguration) await this.#advanceBarrier(connected, entry);
      else if (epoch === this.epoch) this.#entry = { stage: 'idle', due: 0 };
    }
    this.#announce(connected);
    if (isCurrent() && entry.stage === 'go' && entry.beganAt === undefined && barrier.mayBegin(epoch))
      this.#begin(connected, entry);
  }

  async #advanceBarrier(connected: ConnectedBank, entry: EpochEntry): Promise<void> {
    const { epoch, barrier } = this;
    const { schedule, results, config, monitor, log } = this.dependencies;
    const { consortiumId, parameters, banks } = this.consortium.manifest;
    schedule.due(Date.now(), barrier.served);
    const own = schedule.due(Date.now(), results.progress.served);
    // A quorum may take days to form. Until then the records are reread whenever a later scheduled time
    // arrives or the export is stale. A scheduled time does not interrupt OPRF evaluation, because an
    // evaluation that outlasts the schedule's period would then never finish.
    const isLater = own > entry.due && !this.oprf?.isEvaluating;
    const isStale = !entry.timeout && (isLater || !entry.isCurrent?.());
    if (entry.stage === 'idle' || entry.stage === 'requested' || isStale) {
      entry.stage =
        own > 0 || this.dependencies.isRequested(epoch) || barrier.isRequestedByFollowed(epoch)
          ? 'requested'
          : 'idle';
      entry.due = own;
      this.#announce(connected);
      if (entry.stage === 'requested') monitor.phase(epoch, 'asked');
      if (connected.oprf && !barrier.isWanted(epoch))
        await this.oprf!.prefetch(connected.oprf, epoch, () => this.#readRecords(epoch, own));
      if (!barrier.isWanted(epoch) || !(await this.#loadRecords(entry)) || epoch !== this.epoch) return;
      monitor.phase(epoch, 'gathering');
    }
    if (!connected.oprf || this.oprf!.ensureOutputs(connected.oprf, entry.dataset!)) entry.stage = 'ready';
    else entry.stage = this.oprf!.isOutOfBudget ? 'out-of-budget' : 'evaluating';
    if (entry.stage === 'ready') entry.due = Math.max(own, entry.due, barrier.due(epoch));
    this.#announce(connected);
    if (entry.stage !== 'ready') return;
    const { gatherMs = 2 * parameters.delta, oprfWaitMs } = config.epochs;
    if (barrier.hasQuorum(epoch))
      entry.timeout ??= new StragglerTimeout(performance.now(), gatherMs, oprfWaitMs);
    const allowedMs = this.oprf?.allowedWaitMs(barrier.evaluating(epoch, connected.linked())) ?? 0;
    if (!barrier.isWaitOver(epoch) && !entry.timeout?.isOver(performance.now(), allowedMs)) {
      const ready = barrier.reached(epoch, 'ready');
      const short = barrier.outOfBudget(epoch).map((bank) => this.#name(bank));
      log.throttled('info', 'waiting', {
        epoch,
        for: banks.filter((_, bank) => !ready.includes(bank)).map(({ id }) => id),
        ...(short.length > 0 && { outOfOprfBudget: short }),
      });
      return;
    }
    // A bank commits to its records only once in an epoch, so after a crash it needs these very records, even
    // if the export has changed.
    replaceFile(
      this.#recordsFile,
      encode(this.#recordsCodec, { consortiumId, epoch, due: entry.due, dataset: entry.dataset! }),
    );
    entry.stage = 'go';
  }

  #readRecords(epoch: number, due: number) {
    // The name `books` is part of the on-disk format.
    const { config } = this.dependencies;
    return readRecords(
      { ...config, cacheFolder: join(config.directory, 'books'), due },
      this.consortium.manifest,
      epoch,
    );
  }

  async #loadRecords(entry: EpochEntry): Promise<boolean> {
    const { epoch } = this;
    const start = performance.now();
    if (start < (entry.unreadable?.retryAt ?? 0)) return false;
    try {
      const due = Math.max(entry.due, this.barrier.due(epoch));
      const { dataset, isCurrent, notices, skipped } = await this.#readRecords(epoch, due);
      if (!this.#keepsOprfOutputs(entry.dataset, dataset)) entry.dataset = dataset;
      entry.isCurrent = isCurrent;
      entry.info = { scheduled: null, records: dataset.size, notices, skipped };
      delete entry.unreadable;
      if (skipped > 0) this.dependencies.log.alert('warn', 'rows left out', { epoch, rows: skipped });
      return true;
    } catch (error) {
      const { code } = errorFields(error);
      entry.unreadable = { code, retryAt: nextAttemptAt(start) };
      // The reader's message is not logged, because it may quote a cell.
      this.dependencies.log.alert('error', 'records unreadable', {
        epoch,
        code,
        reason: '`concordat node check` says why',
      });
      return false;
    }
  }

  /**
   * Returns whether, under the private profile, a reread dataset equals the previous one. The caller then
   * keeps the previous one, so that its OPRF evaluation need not start over.
   */
  #keepsOprfOutputs(before: Dataset | undefined, now: Dataset): boolean {
    if (!this.oprf || before?.size !== now.size) return false;
    return now.rows.every((row, i) => equalBytes(now.store.bytes(row), before.store.bytes(before.rows[i]!)));
  }

  #begin(connected: ConnectedBank, entry: EpochEntry): void {
    const { epoch, barrier } = this;
    const { results, schedule, log } = this.dependencies;
    const due = barrier.due(epoch);
    entry.beganAt = performance.now();
    entry.wasLate = barrier.epoch > epoch;
    entry.info = { ...entry.info!, scheduled: isoTimeOrNull(due) ?? entry.info!.scheduled };
    if (!entry.wasLate) {
      schedule.clearDue();
      results.progress.since = Date.now();
      if (due > 0) results.progress.served = due;
    }
    log.write('info', 'epoch begun', {
      epoch,
      records: entry.info.records,
      scheduled: entry.info.scheduled,
    });
    // The seal arrives as an output, even if a remote signer began the epoch for an earlier process.
    connected.reconcile(entry.dataset!, { epoch }).catch((error) => {
      if (isConcordatError(error, 'WAL_CONFLICT'))
        log.alert('error', 'epoch left to the others', { epoch, ...errorFields(error) });
      else if (
        !['NODE_BUSY', 'NODE_RUN_REPLACED', 'NODE_EPOCH_OTHER', 'NODE_EPOCH_SKIPPED'].includes(
          errorFields(error).code,
        )
      )
        this.dependencies.fail(error);
    });
  }

  #onSealed(sealed: SealedOutput): void {
    const { epoch, seal } = sealed;
    const { results, config, log } = this.dependencies;
    const { beganAt, info, wasLate = false }: Partial<EpochEntry> = epoch === this.epoch ? this.#entry : {};
    const at = performance.now();
    const ownInfo =
      beganAt === undefined
        ? null
        : { ...info!, durationMs: Math.round(at - beganAt), ...this.oprf?.takeEpochInfo() };
    const state = resultState(sealed);
    results.add({ manifest: this.consortium.manifest, bank: config.bank, sealed }, ownInfo);
    const inputs = sealed.inputs.map((bank) => this.#name(bank));
    log.write('info', 'epoch sealed', {
      epoch,
      state,
      root: toHex(seal.root),
      inputs,
      durationMs: ownInfo?.durationMs,
    });
    if (state === 'differs') log.alert('error', 'result differs from the seal', { epoch });
    if (ownInfo) this.last = { wasLate, isComplete: state === 'complete', at };
    this.#advanceTo(epoch + 1);
  }

  #advanceTo(next: number): void {
    if (next > this.epoch) {
      if (this.reconfiguration)
        this.dependencies.log.alert('error', 'successor passed over', { epoch: this.epoch });
      this.epoch = next;
      this.oprf?.onEpochSealed();
      this.#entry = { stage: 'idle', due: 0 };
      this.reconfiguration = null;
    }
    this.dependencies.wake();
  }

  #announce(connected: ConnectedBank): void {
    const { stage, due } = this.#entry;
    const { results, config } = this.dependencies;
    const status: BarrierStatus = {
      epoch: this.epoch,
      stage,
      due,
      served: results.progress.served,
      consent: this.reconfiguration?.consent ?? null,
    };
    const bytes = encodeBarrierStatus(status);
    if (equalBytes(bytes, this.#announced) && performance.now() < this.#repeatAt) return;
    this.barrier.statuses.set(this.consortium.manifest.indexOf(config.bank), status);
    this.#announced = bytes;
    this.#repeatAt = performance.now() + (this.#repeatAt === 0 ? FIRST_REPEAT_MS : REPEAT_MS);
    connected.announce(bytes);
  }

  #name(bank: number): string {
    return this.consortium.manifest.banks[bank]?.id ?? 'unknown';
  }

  /** The file that holds the records of the epoch for which the bank has announced `go`. */
  get #recordsFile(): string {
    return join(this.dependencies.config.directory, 'records');
  }

  get #recordsCodec() {
    return struct<{ consortiumId: Uint8Array; epoch: number; due: number; dataset: Dataset }>({
      consortiumId: fixed(32, 'consortium'),
      epoch: u53,
      due: u53,
      dataset: datasetCodec(this.consortium.manifest.schema),
    });
  }
}

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode, fixed, struct, u53 } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Dataset } from '../../data/records/dataset.js';
import { type Evidence, evidenceName } from '../../protocol/evidence/evidence.js';
import { sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import { missedEpochOutput } from '../../protocol/sync/epoch-sync.js';
import type { Output } from '../../protocol/wire/effects.js';
import { asInput } from '../../system/errors.js';
import { replaceFile } from '../../system/output.js';
import { datasetCodec } from '../host/signer-requests.js';
import { lingerMs } from '../host/waiting.js';
import { describeWait, OprfStatusTracker } from '../operator/oprf-status.js';
import type { SealedOutput } from '../storage/store.js';
import { readRecords } from './data-source.js';
import { errorFields } from './logger.js';
import type { ConsortiumConfiguration, ReconfigurationRound } from './reconfiguration.js';
import { type EpochInfo, resultState } from './result-writer.js';
import {
  type BarrierStage,
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
  StartBarrier,
  StragglerTimeout,
} from './start-barrier.js';
import type { ConnectedBank, SessionDependencies } from './types.js';

/** This bank's way to one epoch. Times are of the monotonic clock. */
interface EpochEntry {
  stage: BarrierStage;
  due: number;
  dataset?: Dataset;
  isCurrent?: () => boolean;
  info?: EpochInfo;
  /** From when a quorum is ready. */
  timeout?: StragglerTimeout;
  beganAt?: number;
  /** Whether others had sealed it by then. */
  wasLate?: boolean;
  unreadable?: { readonly code: string; readonly retryAt: number };
}

const isoTimeOrNull = (due: number): string | null => (due > 0 ? new Date(due).toJSON() : null);

/** How often a node repeats its call unprompted. Links tell when one may have been lost, so this is a last resort. */
const REPEAT_MS = 60_000;
/** The first time after a link came up: a bank that forwards a succession answers calls, but not two in four seconds. */
const FIRST_REPEAT_MS = 5000;

/** A node under one manifest, from the opening of its store and links to their closing: takes it from epoch to epoch. */
export class Session {
  readonly barrier: StartBarrier;
  /** Under the private profile. */
  readonly oprf: OprfStatusTracker | null;
  /** The first epoch not known to be sealed. */
  epoch: number;
  /** While there is one for this epoch, the epoch is not begun. */
  reconfiguration: ReconfigurationRound | null = null;
  /** The last succession that each peer sent, unchecked. */
  readonly forwarded = new Map<number, Uint8Array>();
  evidence: readonly Evidence[] = [];
  /** The last epoch that was begun and sealed in this term. */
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

  /** Whether others may count on this bank in the epoch. */
  get isBound(): boolean {
    return this.#entry.stage === 'go';
  }

  /** Why it would take no part in an epoch now. */
  get notReadyReason(): string | null {
    if (this.#statusEpoch < 0) return 'it is starting';
    if (this.#abstains) return 'it has lost its log, and follows without signing';
    if (this.#entry.unreadable) return `its records cannot be read (${this.#entry.unreadable.code})`;
    if (this.oprf?.wait) return describeWait(this.oprf.wait);
    return this.barrier.epoch > this.epoch + 1 ? 'it is catching up' : null;
  }

  /** Whether one of these banks may still need this one for the epoch that it has sealed. */
  isNeededBy(banks: readonly number[]): boolean {
    if (!this.last || performance.now() > this.last.at + lingerMs(this.consortium.manifest)) return false;
    return banks.some((bank) => (this.barrier.statuses.get(bank)?.epoch ?? 0) < this.epoch);
  }

  /** A link has come up, or has given messages up: whoever is behind it may know nothing. */
  announceAgain(): void {
    this.#repeatAt = 0;
    this.dependencies.wake();
  }

  onBarrierStatus(from: number, bytes: Uint8Array): void {
    const call = decodeBarrierStatus(bytes);
    if (call) this.barrier.statuses.set(from, call);
    else this.onOutput({ type: 'refused', from, code: 'CALL_MALFORMED' });
    this.dependencies.wake();
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.dependencies;
    monitor.output(event);
    if (event.type === 'sealed') this.#onSealed(event);
    else if (event.type === 'skipped') {
      const [{ since }, next] = [event, event.chain.epoch];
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

  /** Finds where the bank stood: seals that got no folder, and the records of an epoch to which it was bound. */
  async resume(engine: ConnectedBank): Promise<void> {
    const { manifest, chain } = this.consortium;
    const { results, config } = this.dependencies;
    const { next } = await engine.status();
    this.epoch = Math.max(this.epoch, next.epoch);
    for (let epoch = Math.max(chain.epoch, results.progress.published); epoch < next.epoch; ) {
      const page = (await engine.history(epoch)) ?? [];
      for (const bytes of page.slice(0, next.epoch - epoch)) {
        const sealed = missedEpochOutput(decode(sealedEpochCodec(manifest.size), bytes).seal) as SealedOutput;
        results.add({ manifest, bank: config.bank, sealed }, null);
      }
      epoch += Math.max(1, page.length);
    }
    if (!existsSync(this.#recordsFile)) return;
    const bytes = readFileSync(this.#recordsFile);
    // Those of another manifest may be of another schema.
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
   * Does what is due.
   * @param mayEnter whether to go towards an epoch to which the bank is not bound yet
   * @throws what store, signer and disk do
   */
  async tick(engine: ConnectedBank, mayEnter: boolean): Promise<void> {
    const { epoch, barrier: roll } = this;
    const approach = this.#entry;
    if (this.#statusEpoch < epoch) {
      this.#statusEpoch = epoch;
      ({ abstains: this.#abstains, evidence: this.evidence } = await engine.status());
    }
    if (engine.tags) await this.oprf!.poll(engine.tags);
    const patience = 4 * this.consortium.manifest.parameters.delta;
    if (roll.epoch <= epoch) this.#catchUpAt = performance.now() + patience / 4;
    else if (performance.now() >= this.#catchUpAt) {
      // Time for f banks not to answer: asking anew begins with the first again.
      this.#catchUpAt = performance.now() + patience * (this.consortium.manifest.faults + 1);
      await engine.catchUp();
    }
    const isCurrent = (): boolean => epoch === this.epoch && roll.epoch <= epoch + 1;
    if (approach.stage !== 'go') {
      if (mayEnter && isCurrent() && !this.reconfiguration) await this.#advanceBarrier(engine, approach);
      else if (epoch === this.epoch) this.#entry = { stage: 'idle', due: 0 };
    }
    this.#announce(engine);
    if (isCurrent() && approach.stage === 'go' && approach.beganAt === undefined && roll.mayBegin(epoch))
      this.#begin(engine, approach);
  }

  async #advanceBarrier(engine: ConnectedBank, approach: EpochEntry): Promise<void> {
    const { epoch, barrier: roll } = this;
    const { schedule, results, config, monitor, log } = this.dependencies;
    const { consortiumId, parameters, banks } = this.consortium.manifest;
    schedule.due(Date.now(), roll.served);
    const own = schedule.due(Date.now(), results.progress.served);
    // A quorum may take days to come. Until then records are read anew for a later scheduled time, or when the export is out of date.
    // A scheduled time does not break a tagging off, or one that takes longer than the schedule's period would never end.
    const isLater = own > approach.due && !this.oprf?.isEvaluating;
    const isStale = !approach.timeout && (isLater || !approach.isCurrent?.());
    if (approach.stage === 'idle' || approach.stage === 'asks' || isStale) {
      approach.stage =
        own > 0 || this.dependencies.isRequested(epoch) || roll.isRequestedByFollowed(epoch)
          ? 'asks'
          : 'idle';
      approach.due = own;
      this.#announce(engine);
      if (approach.stage === 'asks') monitor.phase(epoch, 'asked');
      if (engine.tags && !roll.isWanted(epoch))
        await this.oprf!.prefetch(engine.tags, epoch, () => this.#readRecords(epoch, own));
      if (!roll.isWanted(epoch) || !(await this.#loadRecords(approach)) || epoch !== this.epoch) return;
      monitor.phase(epoch, 'gathering');
    }
    if (!engine.tags || this.oprf!.ensureOutputs(engine.tags, approach.dataset!)) approach.stage = 'ready';
    else approach.stage = this.oprf!.isOutOfBudget ? 'short' : 'tagging';
    if (approach.stage === 'ready') approach.due = Math.max(own, approach.due, roll.due(epoch));
    this.#announce(engine);
    if (approach.stage !== 'ready') return;
    const { gatherMs = 2 * parameters.delta, oprfWaitMs } = config.epochs;
    if (roll.hasQuorum(epoch))
      approach.timeout ??= new StragglerTimeout(performance.now(), gatherMs, oprfWaitMs);
    const earnedMs = this.oprf?.allowedWaitMs(roll.evaluating(epoch, engine.linked())) ?? 0;
    if (!roll.isWaitOver(epoch) && !approach.timeout?.isOver(performance.now(), earnedMs)) {
      const ready = roll.reached(epoch, 'ready');
      const short = roll.outOfBudget(epoch).map((bank) => this.#name(bank));
      log.throttled('info', 'waiting', {
        epoch,
        for: banks.filter((_, bank) => !ready.includes(bank)).map(({ id }) => id),
        ...(short.length > 0 && { shortOfTags: short }),
      });
      return;
    }
    // A bank commits to its records once in an epoch: after a crash it needs these, whatever has become of the export.
    replaceFile(
      this.#recordsFile,
      encode(this.#recordsCodec, { consortiumId, epoch, due: approach.due, dataset: approach.dataset! }),
    );
    approach.stage = 'go';
  }

  #readRecords(epoch: number, due: number) {
    const { config } = this.dependencies;
    return readRecords(
      { ...config, cacheFolder: join(config.directory, 'books'), due },
      this.consortium.manifest,
      epoch,
    );
  }

  async #loadRecords(approach: EpochEntry): Promise<boolean> {
    const { epoch } = this;
    const start = performance.now();
    if (start < (approach.unreadable?.retryAt ?? 0)) return false;
    try {
      const due = Math.max(approach.due, this.barrier.due(epoch));
      const { dataset, isCurrent, ...how } = await this.#readRecords(epoch, due);
      if (!this.#keepsOprfOutputs(approach.dataset, dataset)) approach.dataset = dataset;
      approach.isCurrent = isCurrent;
      approach.info = { scheduled: null, records: dataset.size, ...how };
      delete approach.unreadable;
      if (how.skipped > 0) this.dependencies.log.alert('warn', 'rows left out', { epoch, rows: how.skipped });
      return true;
    } catch (error) {
      const { code } = errorFields(error);
      approach.unreadable = { code, retryAt: start + Math.max(1000, 10 * (performance.now() - start)) };
      // The reader's own words may quote a cell.
      this.dependencies.log.alert('error', 'records unreadable', {
        epoch,
        code,
        reason: '`concordat node check` says why',
      });
      return false;
    }
  }

  /** Records that were read again, and are the same, keep their tagging, however far it has come. */
  #keepsOprfOutputs(before: Dataset | undefined, now: Dataset): boolean {
    if (!this.oprf || before?.size !== now.size) return false;
    return now.rows.every((row, i) => equalBytes(now.store.bytes(row), before.store.bytes(before.rows[i]!)));
  }

  #begin(engine: ConnectedBank, approach: EpochEntry): void {
    const { epoch, barrier: roll } = this;
    const { results, schedule, log } = this.dependencies;
    const due = roll.due(epoch);
    approach.beganAt = performance.now();
    approach.wasLate = roll.epoch > epoch;
    approach.info = { ...approach.info!, scheduled: isoTimeOrNull(due) ?? approach.info!.scheduled };
    if (!approach.wasLate) {
      schedule.clearDue();
      results.progress.since = Date.now();
      if (due > 0) results.progress.served = due;
    }
    log.write('info', 'epoch begun', {
      epoch,
      records: approach.info.records,
      scheduled: approach.info.scheduled,
    });
    // The seal comes as an output; also that of an epoch which a signer began for an earlier host.
    engine.reconcile(approach.dataset!, { epoch }).catch((error) => {
      if (isConcordatError(error, 'WAL_CONFLICT'))
        log.alert('error', 'epoch left to the others', { epoch, ...errorFields(error) });
      else if (!['NODE_BUSY', 'NODE_EPOCH_OTHER', 'NODE_EPOCH_SKIPPED'].includes(errorFields(error).code))
        this.dependencies.fail(error);
    });
  }

  #onSealed(sealed: SealedOutput): void {
    const { epoch, seal } = sealed;
    const { results, config, log } = this.dependencies;
    const {
      beganAt,
      info: taking,
      wasLate = false,
    }: Partial<EpochEntry> = epoch === this.epoch ? this.#entry : {};
    const at = performance.now();
    const taken = beganAt === undefined ? null : { ...taking!, durationMs: Math.round(at - beganAt) };
    const state = resultState(sealed);
    const tags = taken && this.oprf?.takeEpochInfo();
    results.add(
      { manifest: this.consortium.manifest, bank: config.bank, sealed },
      taken && { ...taken, ...tags },
    );
    const inputs = sealed.inputs.map((bank) => this.#name(bank));
    log.write('info', 'epoch sealed', {
      epoch,
      state,
      root: toHex(seal.root),
      inputs,
      durationMs: taken?.durationMs,
    });
    if (state === 'differs') log.alert('error', 'result differs from the seal', { epoch });
    if (taken) this.last = { wasLate, isComplete: state === 'complete', at };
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

  #announce(engine: ConnectedBank): void {
    const { stage, due } = this.#entry;
    const { results, config } = this.dependencies;
    const call: BarrierStatus = {
      epoch: this.epoch,
      stage,
      due,
      served: results.progress.served,
      consent: this.reconfiguration?.consent ?? null,
    };
    const bytes = encodeBarrierStatus(call);
    if (equalBytes(bytes, this.#announced) && performance.now() < this.#repeatAt) return;
    this.barrier.statuses.set(this.consortium.manifest.indexOf(config.bank), call);
    this.#announced = bytes;
    this.#repeatAt = performance.now() + (this.#repeatAt === 0 ? FIRST_REPEAT_MS : REPEAT_MS);
    engine.announce(bytes);
  }

  #name(bank: number): string {
    return this.consortium.manifest.banks[bank]?.id ?? 'unknown';
  }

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

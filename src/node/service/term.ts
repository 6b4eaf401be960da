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
import { stayUpMs } from '../host/waiting.js';
import { describeWait, TagDesk } from '../operator/oprf-status.js';
import type { SealedOutput } from '../storage/store.js';
import { factsOf } from './logger.js';
import type { Engine, Surroundings } from './parts.js';
import { stateOf, type Taking } from './results.js';
import { type Call, decodeCall, encodeCall, Patience, RollCall, type Stage } from './roll-call.js';
import { readRecords } from './source.js';
import type { Era, Handover } from './succession.js';

/** This bank's way to one epoch. Times are of the monotonic clock. */
interface Approach {
  stage: Stage;
  due: number;
  dataset?: Dataset;
  isCurrent?: () => boolean;
  taking?: Taking;
  /** From when a quorum is ready. */
  patience?: Patience;
  beganAt?: number;
  /** Whether others had sealed it by then. */
  wasLate?: boolean;
  unreadable?: { readonly code: string; readonly retryAt: number };
}

const timeOf = (due: number): string | null => (due > 0 ? new Date(due).toJSON() : null);

/** How often a node repeats its call unprompted. Links tell when one may have been lost, so this is a last resort. */
const REPEAT_MS = 60_000;
/** The first time after a link came up: a bank that forwards a succession answers calls, but not two in four seconds. */
const FIRST_REPEAT_MS = 5000;

/** A node under one manifest, from the opening of its store and links to their closing: takes it from epoch to epoch. */
export class Term {
  readonly roll: RollCall;
  /** Under the private profile. */
  readonly tags: TagDesk | null;
  /** The first epoch not known to be sealed. */
  epoch: number;
  /** While there is one for this epoch, the epoch is not begun. */
  handover: Handover | null = null;
  /** The last succession that each peer sent, unchecked. */
  readonly forwarded = new Map<number, Uint8Array>();
  evidence: readonly Evidence[] = [];
  /** The last epoch that was begun and sealed in this term. */
  last: { readonly wasLate: boolean; readonly isComplete: boolean; readonly at: number } | null = null;
  #approach: Approach = { stage: 'idle', due: 0 };
  #abstains = false;
  #statusOf = -1;
  #said: Uint8Array = new Uint8Array(0);
  #repeatAt = 0;
  #recallAt = 0;

  constructor(
    readonly era: Era,
    private readonly around: Surroundings,
  ) {
    const { manifest, chain } = era;
    this.epoch = chain.epoch;
    this.tags = manifest.oprf && new TagDesk(manifest, around);
    this.roll = new RollCall(
      manifest,
      around.config.epochs.follow.map((bank) => manifest.indexOf(bank)),
    );
  }

  /** Whether others may count on this bank in the epoch. */
  get isBound(): boolean {
    return this.#approach.stage === 'go';
  }

  /** Why it would take no part in an epoch now. */
  get hindrance(): string | null {
    if (this.#statusOf < 0) return 'it is starting';
    if (this.#abstains) return 'it has lost its log, and follows without signing';
    if (this.#approach.unreadable) return `its records cannot be read (${this.#approach.unreadable.code})`;
    if (this.tags?.wait) return describeWait(this.tags.wait);
    return this.roll.epoch > this.epoch + 1 ? 'it is catching up' : null;
  }

  /** Whether one of these banks may still need this one for the epoch that it has sealed. */
  isNeededBy(banks: readonly number[]): boolean {
    if (!this.last || performance.now() > this.last.at + stayUpMs(this.era.manifest)) return false;
    return banks.some((bank) => (this.roll.calls.get(bank)?.epoch ?? 0) < this.epoch);
  }

  /** A link has come up, or has given messages up: whoever is behind it may know nothing. */
  repeat(): void {
    this.#repeatAt = 0;
    this.around.wake();
  }

  onCall(from: number, bytes: Uint8Array): void {
    const call = decodeCall(bytes);
    if (call) this.roll.calls.set(from, call);
    else this.onOutput({ type: 'refused', from, code: 'CALL_MALFORMED' });
    this.around.wake();
  }

  onOutput(event: Output): void {
    const { log, monitor } = this.around;
    monitor.output(event);
    if (event.type === 'sealed') this.#onSealed(event);
    else if (event.type === 'skipped') {
      const [{ since }, next] = [event, event.chain.epoch];
      log.say('warn', 'epochs skipped', { since, next });
      monitor.notice(
        'warn',
        `the others have pruned epochs ${since} to ${next - 1}: this bank has no seals of them`,
      );
      this.#reach(next);
    } else if (event.type === 'view')
      log.say(event.view > 0 ? 'info' : 'debug', 'view', { epoch: event.epoch, view: event.view });
    else if (event.type === 'refused')
      log.seldom('info', 'message refused', { peer: this.#name(event.from), code: event.code });
    else if (event.type === 'evidence')
      log.say('error', 'evidence', {
        peer: this.#name(event.evidence.accused),
        kind: evidenceName(event.evidence),
      });
    else if (event.type === 'suspected' || event.type === 'too-different')
      log.seldom('warn', event.type, { epoch: event.epoch, peer: this.#name(event.bank) });
    else if (event.type === 'amnesia' || event.type === 'recovered') {
      this.#abstains = true;
      log.say('warn', event.type, { epoch: event.epoch });
    }
  }

  /** Finds where the bank stood: seals that got no folder, and the records of an epoch to which it was bound. */
  async resume(engine: Engine): Promise<void> {
    const { manifest, chain } = this.era;
    const { results, config } = this.around;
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
    if (!existsSync(this.#file)) return;
    const bytes = readFileSync(this.#file);
    // Those of another manifest may be of another schema.
    if (!equalBytes(bytes.subarray(0, 32), manifest.consortiumId)) return;
    const { epoch, due, dataset } = asInput(this.#file, () => decode(this.#codec, bytes));
    if (epoch === this.epoch)
      this.#approach = {
        stage: 'go',
        due,
        dataset,
        taking: { scheduled: timeOf(due), records: dataset.size },
      };
  }

  /**
   * Does what is due.
   * @param mayEnter whether to go towards an epoch to which the bank is not bound yet
   * @throws what store, signer and disk do
   */
  async turn(engine: Engine, mayEnter: boolean): Promise<void> {
    const { epoch, roll } = this;
    const approach = this.#approach;
    if (this.#statusOf < epoch) {
      this.#statusOf = epoch;
      ({ abstains: this.#abstains, evidence: this.evidence } = await engine.status());
    }
    if (engine.tags) await this.tags!.look(engine.tags);
    const patience = 4 * this.era.manifest.parameters.delta;
    if (roll.epoch <= epoch) this.#recallAt = performance.now() + patience / 4;
    else if (performance.now() >= this.#recallAt) {
      // Time for f banks not to answer: asking anew begins with the first again.
      this.#recallAt = performance.now() + patience * (this.era.manifest.faults + 1);
      await engine.catchUp();
    }
    const isCurrent = (): boolean => epoch === this.epoch && roll.epoch <= epoch + 1;
    if (approach.stage !== 'go') {
      if (mayEnter && isCurrent() && !this.handover) await this.#gather(engine, approach);
      else if (epoch === this.epoch) this.#approach = { stage: 'idle', due: 0 };
    }
    this.#say(engine);
    if (isCurrent() && approach.stage === 'go' && approach.beganAt === undefined && roll.mayBegin(epoch))
      this.#begin(engine, approach);
  }

  async #gather(engine: Engine, approach: Approach): Promise<void> {
    const { epoch, roll } = this;
    const { schedule, results, config, monitor, log } = this.around;
    const { consortiumId, parameters, banks } = this.era.manifest;
    schedule.due(Date.now(), roll.served);
    const own = schedule.due(Date.now(), results.progress.served);
    // A quorum may take days to come. Until then records are read anew for a later scheduled time, or when the export is out of date.
    // A scheduled time does not break a tagging off, or one that takes longer than the schedule's period would never end.
    const isLater = own > approach.due && !this.tags?.isBuying;
    const isStale = !approach.patience && (isLater || !approach.isCurrent?.());
    if (approach.stage === 'idle' || approach.stage === 'asks' || isStale) {
      approach.stage = own > 0 || this.around.asks(epoch) || roll.isLed(epoch) ? 'asks' : 'idle';
      approach.due = own;
      this.#say(engine);
      if (approach.stage === 'asks') monitor.phase(epoch, 'asked');
      if (engine.tags && !roll.isWanted(epoch))
        await this.tags!.tagAhead(engine.tags, epoch, () => this.#records(epoch, own));
      if (!roll.isWanted(epoch) || !(await this.#read(approach)) || epoch !== this.epoch) return;
      monitor.phase(epoch, 'gathering');
    }
    if (!engine.tags || this.tags!.isTagged(engine.tags, approach.dataset!)) approach.stage = 'ready';
    else approach.stage = this.tags!.isShort ? 'short' : 'tagging';
    if (approach.stage === 'ready') approach.due = Math.max(own, approach.due, roll.due(epoch));
    this.#say(engine);
    if (approach.stage !== 'ready') return;
    const { gatherMs = 2 * parameters.delta, taggingMs } = config.epochs;
    if (roll.hasQuorum(epoch)) approach.patience ??= new Patience(performance.now(), gatherMs, taggingMs);
    const earnedMs = this.tags?.earnedMs(roll.tagging(epoch, engine.linked())) ?? 0;
    if (!roll.isGathered(epoch) && !approach.patience?.isOver(performance.now(), earnedMs)) {
      const ready = roll.at(epoch, 'ready');
      const short = roll.short(epoch).map((bank) => this.#name(bank));
      log.seldom('info', 'waiting', {
        epoch,
        for: banks.filter((_, bank) => !ready.includes(bank)).map(({ id }) => id),
        ...(short.length > 0 && { shortOfTags: short }),
      });
      return;
    }
    // A bank commits to its records once in an epoch: after a crash it needs these, whatever has become of the export.
    replaceFile(
      this.#file,
      encode(this.#codec, { consortiumId, epoch, due: approach.due, dataset: approach.dataset! }),
    );
    approach.stage = 'go';
  }

  #records(epoch: number, due: number) {
    const { config } = this.around;
    return readRecords({ ...config, books: join(config.directory, 'books'), due }, this.era.manifest, epoch);
  }

  async #read(approach: Approach): Promise<boolean> {
    const { epoch } = this;
    const start = performance.now();
    if (start < (approach.unreadable?.retryAt ?? 0)) return false;
    try {
      const due = Math.max(approach.due, this.roll.due(epoch));
      const { dataset, isCurrent, ...how } = await this.#records(epoch, due);
      if (!this.#isTaggedAs(approach.dataset, dataset)) approach.dataset = dataset;
      approach.isCurrent = isCurrent;
      approach.taking = { scheduled: null, records: dataset.size, ...how };
      delete approach.unreadable;
      if (how.skipped > 0) this.around.log.trouble('warn', 'rows left out', { epoch, rows: how.skipped });
      return true;
    } catch (error) {
      const { code } = factsOf(error);
      approach.unreadable = { code, retryAt: start + Math.max(1000, 10 * (performance.now() - start)) };
      // The reader's own words may quote a cell.
      this.around.log.trouble('error', 'records unreadable', {
        epoch,
        code,
        reason: '`concordat node check` says why',
      });
      return false;
    }
  }

  /** Records that were read again, and are the same, keep their tagging, however far it has come. */
  #isTaggedAs(before: Dataset | undefined, now: Dataset): boolean {
    if (!this.tags || before?.size !== now.size) return false;
    return now.rows.every((row, i) => equalBytes(now.store.bytes(row), before.store.bytes(before.rows[i]!)));
  }

  #begin(engine: Engine, approach: Approach): void {
    const { epoch, roll } = this;
    const { results, schedule, log } = this.around;
    const due = roll.due(epoch);
    approach.beganAt = performance.now();
    approach.wasLate = roll.epoch > epoch;
    approach.taking = { ...approach.taking!, scheduled: timeOf(due) ?? approach.taking!.scheduled };
    if (!approach.wasLate) {
      schedule.spend();
      results.progress.since = Date.now();
      if (due > 0) results.progress.served = due;
    }
    log.say('info', 'epoch begun', {
      epoch,
      records: approach.taking.records,
      scheduled: approach.taking.scheduled,
    });
    // The seal comes as an output; also that of an epoch which a signer began for an earlier host.
    engine.reconcile(approach.dataset!, { epoch }).catch((error) => {
      if (isConcordatError(error, 'WAL_CONFLICT'))
        log.trouble('error', 'epoch left to the others', { epoch, ...factsOf(error) });
      else if (!['NODE_BUSY', 'NODE_EPOCH_OTHER', 'NODE_EPOCH_SKIPPED'].includes(factsOf(error).code))
        this.around.fail(error);
    });
  }

  #onSealed(sealed: SealedOutput): void {
    const { epoch, seal } = sealed;
    const { results, config, log } = this.around;
    const {
      beganAt,
      taking,
      wasLate = false,
    }: Partial<Approach> = epoch === this.epoch ? this.#approach : {};
    const at = performance.now();
    const taken = beganAt === undefined ? null : { ...taking!, durationMs: Math.round(at - beganAt) };
    const state = stateOf(sealed);
    const tags = taken && this.tags?.account();
    results.add({ manifest: this.era.manifest, bank: config.bank, sealed }, taken && { ...taken, ...tags });
    const inputs = sealed.inputs.map((bank) => this.#name(bank));
    log.say('info', 'epoch sealed', {
      epoch,
      state,
      root: toHex(seal.root),
      inputs,
      durationMs: taken?.durationMs,
    });
    if (state === 'differs') log.trouble('error', 'result differs from the seal', { epoch });
    if (taken) this.last = { wasLate, isComplete: state === 'complete', at };
    this.#reach(epoch + 1);
  }

  #reach(next: number): void {
    if (next > this.epoch) {
      if (this.handover) this.around.log.trouble('error', 'successor passed over', { epoch: this.epoch });
      this.epoch = next;
      this.tags?.enter();
      this.#approach = { stage: 'idle', due: 0 };
      this.handover = null;
    }
    this.around.wake();
  }

  #say(engine: Engine): void {
    const { stage, due } = this.#approach;
    const { results, config } = this.around;
    const call: Call = {
      epoch: this.epoch,
      stage,
      due,
      served: results.progress.served,
      consent: this.handover?.consent ?? null,
    };
    const bytes = encodeCall(call);
    if (equalBytes(bytes, this.#said) && performance.now() < this.#repeatAt) return;
    this.roll.calls.set(this.era.manifest.indexOf(config.bank), call);
    this.#said = bytes;
    this.#repeatAt = performance.now() + (this.#repeatAt === 0 ? FIRST_REPEAT_MS : REPEAT_MS);
    engine.call(bytes);
  }

  #name(bank: number): string {
    return this.era.manifest.banks[bank]?.id ?? 'unknown';
  }

  get #file(): string {
    return join(this.around.config.directory, 'records');
  }

  get #codec() {
    return struct<{ consortiumId: Uint8Array; epoch: number; due: number; dataset: Dataset }>({
      consortiumId: fixed(32, 'consortium'),
      epoch: u53,
      due: u53,
      dataset: datasetCodec(this.era.manifest.schema),
    });
  }
}

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../crypto/encoding/bytes.js';
import { expectCompatibleSuccessor } from '../../protocol/reconfiguration/reconfiguration.js';
import { usageError } from '../../system/errors.js';
import { expectPermissions } from '../../system/input.js';
import { expectProver } from '../host/proof-work.js';
import { lingerMs } from '../host/waiting.js';
import { Monitor, type NodeStatus } from '../operator/monitor.js';
import { tagHostError } from '../oprf/contract.js';
import { expectTags } from '../oprf/tag-host.js';
import { checkedScheme } from '../post-quantum/schemes.js';
import type { LogState } from '../storage/store.js';
import { readConfig } from './config.js';
import type { NodeConfig } from './config-schema.js';
import { openConnectedBank } from './connected-bank.js';
import { storeForwarded } from './forwarding.js';
import { errorFields, type NodeLog } from './logger.js';
import {
  type ConsortiumConfiguration,
  latestConfiguration,
  ReconfigurationRound,
  readManifestFile,
} from './reconfiguration.js';
import { ResultWriter } from './result-writer.js';
import { Schedule } from './schedule.js';
import { Session } from './session.js';
import type { ConnectedBank, NodeSetup, SessionDependencies } from './types.js';

/** What is said for one run, and not in the configuration. */
export interface ServiceOptions {
  /** Asks for one epoch, and ends after it. */
  readonly once?: boolean;
  /** Asks for epochs, and ends when this one is sealed. */
  readonly until?: number;
  /** What the store is to find at the first opening. */
  readonly log?: LogState;
}

/** A turn comes so often by itself, and no sooner after another than the pause, however many calls a peer sends. */
const [TICK_MS, PAUSE_MS] = [200, 5];
const [FIRST_RETRY_MS, LAST_RETRY_MS] = [250, 8000];
/** Least difference between wall clock and monotonic clock that is told. */
const CLOCK_JUMP_MS = 5000;
/** Failures that pass when space is freed or the signer is back. All others need a person, and end the process. */
const TRANSIENT_ERRORS = /^(LOG_FAILED|OUTPUT_FAILED|SIGNER_(UNREACHABLE|BUSY|CLOSED))$/;

/** A bank's node from start to stop: one {@link Session} after another, a new one after a failure and for each manifest. */
export class NodeService {
  readonly monitor: Monitor;
  readonly #results: ResultWriter;
  readonly #schedule: Schedule;
  #config: NodeConfig;
  #consortium: ConsortiumConfiguration;
  #logState: LogState | undefined;
  #session: Session | null = null;
  #bank: ConnectedBank | null = null;
  #isResumed = false;
  #failure: string | null = null;
  #requested = -1;
  #forwardAt = 0;
  #stopAt: number | null = null;
  #leaveAt: number | null = null;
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
    this.#consortium = setup.consortium;
    this.#logState = options.log;
    this.#results = new ResultWriter(setup.config);
    this.#schedule = new Schedule(setup.config.epochs, this.#results.progress.since);
    this.monitor = new Monitor(setup.config.bank, () => this.#status());
    log.onAlert = (level, sentence) => this.monitor.notice(level, sentence);
  }

  /** Asks for the next epoch. While one is under way, that is the one: requests at several banks make one epoch. */
  request(): { epoch: number } | { refused: string } {
    if (this.#stopAt !== null || !this.#session || !this.#isResumed)
      return { refused: 'the node is starting or stopping' };
    this.#requested = Math.max(this.#session.epoch, this.#session.barrier.epoch);
    this.log.write('info', 'epoch requested', { epoch: this.#requested });
    this.#wake();
    return { epoch: this.#requested };
  }

  /** The transcript of a key's tag, for a receipt of absence. @throws `TagHostError`, or why the node has stopped */
  async transcript(keyDigest: Uint8Array): Promise<Uint8Array> {
    if (!this.#bank || !this.#isResumed)
      throw tagHostError('TAGS_UNAVAILABLE', 'the node is starting or stopping');
    this.log.write('info', 'transcript requested');
    return expectTags(this.#bank.tags).transcript(keyDigest);
  }

  /** Ends the run once the epoch under way is over for the linked banks, or after `stopMs`; at once when called again. */
  stop(): void {
    this.#stopAt = this.#stopAt === null ? performance.now() + this.#config.stopMs : 0;
    this.log.write('info', 'stopping');
    // A signer answers nothing before other banks have confirmed it. The run closes the engine too, and hears how that went.
    if (!this.#isResumed) this.#bank?.close().catch(() => {});
    this.#wake();
  }

  /**
   * Until it is stopped, has done what was asked, or is in the manifest no more.
   * @returns false when results are unwritten, or the epoch of `once` left no rows
   * @throws a failure that does not pass
   */
  async run(): Promise<boolean> {
    this.#eraseShares();
    while (this.#stopAt === null && this.#consortium.manifest.indexOf(this.#config.bank) >= 0) {
      try {
        await this.#runSession();
      } catch (error) {
        const facts = errorFields(error);
        if (this.#stopAt !== null && /_CLOSED$/.test(facts.code)) break;
        if (!TRANSIENT_ERRORS.test(facts.code)) throw error;
        this.#failure = facts.reason;
        this.log.alert('error', 'out of service', facts);
        this.#isWoken = false;
        if (this.#stopAt === null) await this.#sleep(this.#retryMs);
        this.#retryMs = Math.min(2 * this.#retryMs, LAST_RETRY_MS);
      }
    }
    this.#retryAt.clear();
    await this.#publish();
    const unwritten = this.#results.pending.length;
    this.log.write(unwritten > 0 ? 'error' : 'info', 'stopped', { unwritten });
    return unwritten === 0 && (!this.options.once || this.#session?.last?.isComplete === true);
  }

  async #runSession(): Promise<void> {
    const [era, config] = [this.#consortium, this.#config];
    let failure: unknown = null;
    const around: SessionDependencies = {
      ...{ config, log: this.log, monitor: this.monitor, results: this.#results, schedule: this.#schedule },
      isRequested: (epoch) =>
        this.options.once || epoch <= Math.max(this.#requested, this.options.until ?? -1),
      wake: () => this.#wake(),
      fail: (error) => {
        failure ??= error;
        this.#wake();
      },
    };
    const term = new Session(era, around);
    [this.#session, this.#leaveAt] = [term, null];
    const engine = await openConnectedBank(this.setup, term, around, this.#logState);
    [this.#bank, this.#logState] = [engine, undefined];
    try {
      if (this.#stopAt !== null) return;
      this.log.write('info', 'listening', {
        listen: config.listen,
        consortiumId: toHex(era.manifest.consortiumId),
      });
      await term.resume(engine);
      this.#results.save();
      [this.#isResumed, this.#failure] = [true, null];
      this.log.write('info', 'in service', { epoch: term.epoch });
      while (!(await this.#tick(term, engine))) {
        await this.#sleep(TICK_MS);
        if (failure) throw failure;
      }
    } finally {
      [this.#bank, this.#isResumed] = [null, false];
      await engine.close();
    }
  }

  /** @returns whether the term is over */
  async #tick(term: Session, engine: ConnectedBank): Promise<boolean> {
    const { epoch } = term;
    const { once, until = Number.POSITIVE_INFINITY } = this.options;
    this.#detectClockJump();
    const isWritten = await this.#publish();
    await this.#attempt('results not pruned', () =>
      this.#results.prune((old) => this.log.write('info', 'results pruned', { epoch: old })),
    );
    // Who only made up for an epoch stays for the one that the others have come for.
    const hadOne = once && term.last && !(term.last.wasLate && term.barrier.isWanted(epoch));
    if (this.#stopAt === null && isWritten && (hadOne || epoch > until)) this.stop();
    const isClear = await this.#attempt('successor not taken', () =>
      this.#advanceReconfiguration(term, engine),
    );
    await term.tick(engine, this.#stopAt === null && isWritten && isClear && epoch === term.epoch);
    for (const gathering of engine.collectors) await gathering.tick(term.epoch);
    const isGathering = engine.collectors.some((each) => each.isPending(term.epoch));
    if (this.#stopAt !== null)
      return (
        performance.now() >= this.#stopAt ||
        !(isGathering || term.isBound || term.isNeededBy(engine.linked()))
      );
    if (term.barrier.statuses.size === term.consortium.manifest.size) await engine.stopForwarding();
    this.#checkForwarded(term);
    if (!this.#isLingering(term, engine) && !isGathering)
      await this.#attempt('succession not taken', () => this.#switchConfiguration());
    return this.#consortium !== term.consortium;
  }

  #publish(): Promise<boolean> {
    return this.#attempt('results not written', () =>
      this.#results.flush((epoch, folder) => {
        this.#retryMs = FIRST_RETRY_MS;
        this.log.write('info', 'results written', { epoch, folder });
      }),
    );
  }

  /** Takes up the operator's consent to a successor from this epoch on, once sure that the node could run under it. */
  async #advanceReconfiguration(term: Session, engine: ConnectedBank): Promise<void> {
    const { epoch, consortium: era } = term;
    const file = join(this.#config.successors, `${epoch}.manifest.json`);
    if (epoch === era.chain.epoch || !existsSync(file)) {
      if (!term.reconfiguration?.consent.signature) term.reconfiguration = null;
    } else if (term.isBound) this.log.alert('error', 'successor passed over', { epoch });
    else if (!term.reconfiguration) {
      for (const path of [this.#config.successors, file]) expectPermissions(path, 'trusted');
      const manifest = readManifestFile(file, this.setup.suite);
      expectCompatibleSuccessor(era.manifest, manifest);
      await this.#prepare({
        manifest,
        chain: { ...era.chain, epoch },
        earlierEpochs: [...era.earlierEpochs, era.chain.epoch],
      });
      if (epoch !== term.epoch) return;
      term.reconfiguration = new ReconfigurationRound(era.manifest, manifest, epoch, this.setup.suite);
      this.monitor.notice('info', `Epoch ${epoch} waits for a quorum to consent to its manifest.`);
      this.log.write('info', 'successor consented to', { epoch, consortiumId: toHex(manifest.consortiumId) });
    }
    await term.reconfiguration?.advance(term.barrier, engine, this.#config.successors);
  }

  /** Keys and addresses for an era. Of the configuration, `peers` and `data` are read anew. */
  async #prepare(era: ConsortiumConfiguration, onNoShare?: () => void): Promise<NodeConfig> {
    const { bank, keys } = this.#config;
    if (era.manifest.indexOf(bank) < 0) return this.#config;
    const { peers, data } = readConfig(this.setup.file).orThrow();
    for (const { id } of era.manifest.banks)
      if (id !== bank && !Object.hasOwn(peers, id))
        usageError(`${this.setup.file}: peers has no address of ${id}`);
    await checkedScheme(era.manifest.banks);
    if (!keys.signer) {
      expectProver({ ...this.setup.proving, manifest: era.manifest });
      (await this.setup.keyring.shareOf(era, onNoShare))?.fill(0);
    }
    return { ...this.#config, peers, data };
  }

  /** The old links stay until all have the succession, and Δ for that word to arrive; or as long as after any seal. */
  #isLingering(
    { reconfiguration: handover, barrier: roll, consortium: { manifest } }: Session,
    engine: ConnectedBank,
  ): boolean {
    if (!handover?.consent.done) return false;
    // Without a signer, who is away is sent the succession later.
    const awaited = this.#config.keys.signer ? [...manifest.banks.keys()] : engine.linked();
    const isKnown = awaited.every((bank) =>
      handover.matchingConsents(roll).some(([each, { done }]) => each === bank && done),
    );
    const at = performance.now() + (isKnown ? manifest.parameters.delta : lingerMs(manifest));
    this.#leaveAt = Math.min(this.#leaveAt ?? at, at);
    return performance.now() < this.#leaveAt;
  }

  /** The peers in turn, in a tenth of the time at most: the sender chooses how many pairings the check takes. */
  #checkForwarded({ forwarded, consortium: era }: Session): void {
    const [first] = forwarded;
    const start = performance.now();
    if (!first || start < this.#forwardAt) return;
    const [from, bytes] = first;
    forwarded.delete(from);
    try {
      storeForwarded(era, bytes, this.#config.successors, this.setup.suite);
      this.#leaveAt = 0;
    } catch (error) {
      this.log.alert('warn', 'succession refused', {
        peer: era.manifest.banks[from]!.id,
        code: errorFields(error).code,
      });
    }
    this.#forwardAt = start + Math.max(1000, 10 * (performance.now() - start));
  }

  async #switchConfiguration(): Promise<void> {
    const era = latestConfiguration(this.#consortium, this.#config.successors, this.setup.suite);
    if (era === this.#consortium) return;
    // It is in force, whether this bank has a share or not.
    this.#config = await this.#prepare(era, () => {});
    this.#consortium = era;
    this.#eraseShares();
    const from = this.#session!.epoch;
    if (from < era.chain.epoch) this.log.alert('warn', 'epochs skipped', { from, next: era.chain.epoch });
    const member = era.manifest.indexOf(this.#config.bank) >= 0;
    this.monitor.notice('info', `Another manifest is in force from epoch ${era.chain.epoch}.`);
    this.log.write('info', 'manifest changed', {
      epoch: era.chain.epoch,
      consortiumId: toHex(era.manifest.consortiumId),
      member,
    });
  }

  /** Work whose failure is told and tried again, in a tenth of the time at most, while the node goes on serving others. */
  async #attempt(event: string, work: () => void | Promise<void>): Promise<boolean> {
    const start = performance.now();
    if (start < (this.#retryAt.get(event) ?? 0)) return false;
    try {
      await work();
      this.#retryAt.delete(event);
      return true;
    } catch (error) {
      this.#retryAt.set(event, start + Math.max(1000, 10 * (performance.now() - start)));
      this.log.alert('error', event, errorFields(error));
      return false;
    }
  }

  /** Old shares are shares of the key too, or of one that messages were kept under. */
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
    const [trouble] = this.#retryAt.keys();
    const hindrance = this.#isResumed ? (trouble ?? this.#session!.notReadyReason) : 'it is starting';
    return {
      manifest,
      epoch: this.#session?.epoch ?? chain.epoch,
      linked: this.#bank?.linked().map((bank) => manifest.banks[bank]!.id) ?? [],
      failure: this.#failure,
      notReadyReason: this.#stopAt === null ? hindrance : 'it is stopping',
      nextAt: Number.isFinite(next) ? new Date(next) : null,
      oprf: this.#session?.oprf ?? null,
      evidence: this.#session?.evidence ?? [],
    };
  }
}

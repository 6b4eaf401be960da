import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../crypto/encoding/bytes.js';
import { expectCompatibleSuccessor } from '../../protocol/reconfiguration/reconfiguration.js';
import { usageError } from '../../system/errors.js';
import { expectGuarded } from '../../system/input.js';
import { expectProver } from '../host/proof-work.js';
import { stayUpMs } from '../host/waiting.js';
import { Monitor, type NodeStatus } from '../operator/monitor.js';
import { tagHostError } from '../oprf/contract.js';
import { expectTags } from '../oprf/tag-host.js';
import { checkedScheme } from '../post-quantum/schemes.js';
import type { LogState } from '../storage/store.js';
import { readConfig } from './config.js';
import type { NodeConfig } from './config-schema.js';
import { openEngine } from './engine.js';
import { keepForwarded } from './forwarding.js';
import { factsOf, type Log } from './logger.js';
import type { Engine, Setup, Surroundings } from './parts.js';
import { Results } from './results.js';
import { Schedule } from './schedule.js';
import { type Era, Handover, latestEra, manifestIn } from './succession.js';
import { Term } from './term.js';

/** What is said for one run, and not in the configuration. */
export interface RunOptions {
  /** Asks for one epoch, and ends after it. */
  readonly once?: boolean;
  /** Asks for epochs, and ends when this one is sealed. */
  readonly until?: number;
  /** What the store is to find at the first opening. */
  readonly log?: LogState;
}

/** A turn comes so often by itself, and no sooner after another than the pause, however many calls a peer sends. */
const [TURN_MS, PAUSE_MS] = [200, 5];
const [FIRST_RETRY_MS, LAST_RETRY_MS] = [250, 8000];
/** Least difference between wall clock and monotonic clock that is told. */
const JUMP_MS = 5000;
/** Failures that pass when space is freed or the signer is back. All others need a person, and end the process. */
const PASSING = /^(LOG_FAILED|OUTPUT_FAILED|SIGNER_(UNREACHABLE|BUSY|CLOSED))$/;

/** A bank's node from start to stop: one {@link Term} after another, a new one after a failure and for each manifest. */
export class Service {
  readonly monitor: Monitor;
  readonly #results: Results;
  readonly #schedule: Schedule;
  #config: NodeConfig;
  #era: Era;
  #logState: LogState | undefined;
  #term: Term | null = null;
  #engine: Engine | null = null;
  #isResumed = false;
  #failure: string | null = null;
  #requested = -1;
  #forwardAt = 0;
  #stopAt: number | null = null;
  #leaveAt: number | null = null;
  #retryMs = FIRST_RETRY_MS;
  readonly #retryAt = new Map<string, number>();
  #offset = Date.now() - performance.now();
  #isWoken = false;
  #ring = (): void => {};

  /** @throws `INPUT_UNREADABLE` */
  constructor(
    private readonly setup: Setup,
    private readonly log: Log,
    private readonly options: RunOptions = {},
  ) {
    this.#config = setup.config;
    this.#era = setup.era;
    this.#logState = options.log;
    this.#results = new Results(setup.config);
    this.#schedule = new Schedule(setup.config.epochs, this.#results.progress.since);
    this.monitor = new Monitor(setup.config.bank, () => this.#status());
    log.onTrouble = (level, sentence) => this.monitor.notice(level, sentence);
  }

  /** Asks for the next epoch. While one is under way, that is the one: requests at several banks make one epoch. */
  request(): { epoch: number } | { refused: string } {
    if (this.#stopAt !== null || !this.#term || !this.#isResumed)
      return { refused: 'the node is starting or stopping' };
    this.#requested = Math.max(this.#term.epoch, this.#term.roll.epoch);
    this.log.say('info', 'epoch requested', { epoch: this.#requested });
    this.#wake();
    return { epoch: this.#requested };
  }

  /** The transcript of a key's tag, for a receipt of absence. @throws `TagHostError`, or why the node has stopped */
  async transcript(keyDigest: Uint8Array): Promise<Uint8Array> {
    if (!this.#engine || !this.#isResumed)
      throw tagHostError('TAGS_UNAVAILABLE', 'the node is starting or stopping');
    this.log.say('info', 'transcript requested');
    return expectTags(this.#engine.tags).transcript(keyDigest);
  }

  /** Ends the run once the epoch under way is over for the linked banks, or after `stopMs`; at once when called again. */
  stop(): void {
    this.#stopAt = this.#stopAt === null ? performance.now() + this.#config.stopMs : 0;
    this.log.say('info', 'stopping');
    // A signer answers nothing before other banks have confirmed it. The run closes the engine too, and hears how that went.
    if (!this.#isResumed) this.#engine?.close().catch(() => {});
    this.#wake();
  }

  /**
   * Until it is stopped, has done what was asked, or is in the manifest no more.
   * @returns false when results are unwritten, or the epoch of `once` left no rows
   * @throws a failure that does not pass
   */
  async run(): Promise<boolean> {
    this.#eraseShares();
    while (this.#stopAt === null && this.#era.manifest.indexOf(this.#config.bank) >= 0) {
      try {
        await this.#serve();
      } catch (error) {
        const facts = factsOf(error);
        if (this.#stopAt !== null && /_CLOSED$/.test(facts.code)) break;
        if (!PASSING.test(facts.code)) throw error;
        this.#failure = facts.reason;
        this.log.trouble('error', 'out of service', facts);
        this.#isWoken = false;
        if (this.#stopAt === null) await this.#rest(this.#retryMs);
        this.#retryMs = Math.min(2 * this.#retryMs, LAST_RETRY_MS);
      }
    }
    this.#retryAt.clear();
    await this.#publish();
    const unwritten = this.#results.waiting.length;
    this.log.say(unwritten > 0 ? 'error' : 'info', 'stopped', { unwritten });
    return unwritten === 0 && (!this.options.once || this.#term?.last?.isComplete === true);
  }

  async #serve(): Promise<void> {
    const [era, config] = [this.#era, this.#config];
    let failure: unknown = null;
    const around: Surroundings = {
      ...{ config, log: this.log, monitor: this.monitor, results: this.#results, schedule: this.#schedule },
      asks: (epoch) => this.options.once || epoch <= Math.max(this.#requested, this.options.until ?? -1),
      wake: () => this.#wake(),
      fail: (error) => {
        failure ??= error;
        this.#wake();
      },
    };
    const term = new Term(era, around);
    [this.#term, this.#leaveAt] = [term, null];
    const engine = await openEngine(this.setup, term, around, this.#logState);
    [this.#engine, this.#logState] = [engine, undefined];
    try {
      if (this.#stopAt !== null) return;
      this.log.say('info', 'listening', {
        listen: config.listen,
        consortiumId: toHex(era.manifest.consortiumId),
      });
      await term.resume(engine);
      this.#results.save();
      [this.#isResumed, this.#failure] = [true, null];
      this.log.say('info', 'in service', { epoch: term.epoch });
      while (!(await this.#turn(term, engine))) {
        await this.#rest(TURN_MS);
        if (failure) throw failure;
      }
    } finally {
      [this.#engine, this.#isResumed] = [null, false];
      await engine.close();
    }
  }

  /** @returns whether the term is over */
  async #turn(term: Term, engine: Engine): Promise<boolean> {
    const { epoch } = term;
    const { once, until = Number.POSITIVE_INFINITY } = this.options;
    this.#watchClock();
    const isWritten = await this.#publish();
    await this.#attempt('results not pruned', () =>
      this.#results.prune((old) => this.log.say('info', 'results pruned', { epoch: old })),
    );
    // Who only made up for an epoch stays for the one that the others have come for.
    const hadOne = once && term.last && !(term.last.wasLate && term.roll.isWanted(epoch));
    if (this.#stopAt === null && isWritten && (hadOne || epoch > until)) this.stop();
    const isClear = await this.#attempt('successor not taken', () => this.#consider(term, engine));
    await term.turn(engine, this.#stopAt === null && isWritten && isClear && epoch === term.epoch);
    for (const gathering of engine.gatherings) await gathering.turn(term.epoch);
    const isGathering = engine.gatherings.some((each) => each.isPending(term.epoch));
    if (this.#stopAt !== null)
      return (
        performance.now() >= this.#stopAt ||
        !(isGathering || term.isBound || term.isNeededBy(engine.linked()))
      );
    if (term.roll.calls.size === term.era.manifest.size) await engine.endForwarding();
    this.#takeForwarded(term);
    if (!this.#lingers(term, engine) && !isGathering)
      await this.#attempt('succession not taken', () => this.#goOver());
    return this.#era !== term.era;
  }

  #publish(): Promise<boolean> {
    return this.#attempt('results not written', () =>
      this.#results.flush((epoch, folder) => {
        this.#retryMs = FIRST_RETRY_MS;
        this.log.say('info', 'results written', { epoch, folder });
      }),
    );
  }

  /** Takes up the operator's consent to a successor from this epoch on, once sure that the node could run under it. */
  async #consider(term: Term, engine: Engine): Promise<void> {
    const { epoch, era } = term;
    const file = join(this.#config.successors, `${epoch}.manifest.json`);
    if (epoch === era.chain.epoch || !existsSync(file)) {
      if (!term.handover?.consent.signature) term.handover = null;
    } else if (term.isBound) this.log.trouble('error', 'successor passed over', { epoch });
    else if (!term.handover) {
      for (const path of [this.#config.successors, file]) expectGuarded(path, 'trusted');
      const manifest = manifestIn(file, this.setup.suite);
      expectCompatibleSuccessor(era.manifest, manifest);
      await this.#prepare({
        manifest,
        chain: { ...era.chain, epoch },
        earlier: [...era.earlier, era.chain.epoch],
      });
      if (epoch !== term.epoch) return;
      term.handover = new Handover(era.manifest, manifest, epoch, this.setup.suite);
      this.monitor.notice('info', `Epoch ${epoch} waits for a quorum to consent to its manifest.`);
      this.log.say('info', 'successor consented to', { epoch, consortiumId: toHex(manifest.consortiumId) });
    }
    await term.handover?.advance(term.roll, engine, this.#config.successors);
  }

  /** Keys and addresses for an era. Of the configuration, `peers` and `data` are read anew. */
  async #prepare(era: Era, onNoShare?: () => void): Promise<NodeConfig> {
    const { bank, keys } = this.#config;
    if (era.manifest.indexOf(bank) < 0) return this.#config;
    const { peers, data } = readConfig(this.setup.file).whole();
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
  #lingers({ handover, roll, era: { manifest } }: Term, engine: Engine): boolean {
    if (!handover?.consent.done) return false;
    // Without a signer, who is away is sent the succession later.
    const awaited = this.#config.keys.signer ? [...manifest.banks.keys()] : engine.linked();
    const isKnown = awaited.every((bank) =>
      handover.among(roll).some(([each, { done }]) => each === bank && done),
    );
    const at = performance.now() + (isKnown ? manifest.parameters.delta : stayUpMs(manifest));
    this.#leaveAt = Math.min(this.#leaveAt ?? at, at);
    return performance.now() < this.#leaveAt;
  }

  /** The peers in turn, in a tenth of the time at most: the sender chooses how many pairings the check takes. */
  #takeForwarded({ forwarded, era }: Term): void {
    const [first] = forwarded;
    const start = performance.now();
    if (!first || start < this.#forwardAt) return;
    const [from, bytes] = first;
    forwarded.delete(from);
    try {
      keepForwarded(era, bytes, this.#config.successors, this.setup.suite);
      this.#leaveAt = 0;
    } catch (error) {
      this.log.trouble('warn', 'succession refused', {
        peer: era.manifest.banks[from]!.id,
        code: factsOf(error).code,
      });
    }
    this.#forwardAt = start + Math.max(1000, 10 * (performance.now() - start));
  }

  async #goOver(): Promise<void> {
    const era = latestEra(this.#era, this.#config.successors, this.setup.suite);
    if (era === this.#era) return;
    // It is in force, whether this bank has a share or not.
    this.#config = await this.#prepare(era, () => {});
    this.#era = era;
    this.#eraseShares();
    const from = this.#term!.epoch;
    if (from < era.chain.epoch) this.log.trouble('warn', 'epochs skipped', { from, next: era.chain.epoch });
    const member = era.manifest.indexOf(this.#config.bank) >= 0;
    this.monitor.notice('info', `Another manifest is in force from epoch ${era.chain.epoch}.`);
    this.log.say('info', 'manifest changed', {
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
      this.log.trouble('error', event, factsOf(error));
      return false;
    }
  }

  /** Old shares are shares of the key too, or of one that messages were kept under. */
  #eraseShares(): void {
    try {
      this.setup.keyring.eraseSharesBefore(this.#era);
    } catch (error) {
      this.log.trouble('error', 'old share not erased', factsOf(error));
    }
  }

  #watchClock(): void {
    const byMs = Math.round(Date.now() - performance.now() - this.#offset);
    this.#offset += byMs;
    if (Math.abs(byMs) > JUMP_MS) this.log.trouble('warn', 'clock jumped', { byMs });
  }

  #wake(): void {
    this.#isWoken = true;
    this.#ring();
  }

  async #rest(milliseconds: number): Promise<void> {
    await sleep(PAUSE_MS);
    if (!this.#isWoken)
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, milliseconds);
        this.#ring = () => resolve(clearTimeout(timer));
      });
    this.#isWoken = false;
  }

  #status(): NodeStatus {
    const { manifest, chain } = this.#term?.era ?? this.#era;
    const { next } = this.#schedule;
    const [trouble] = this.#retryAt.keys();
    const hindrance = this.#isResumed ? (trouble ?? this.#term!.hindrance) : 'it is starting';
    return {
      manifest,
      epoch: this.#term?.epoch ?? chain.epoch,
      linked: this.#engine?.linked().map((bank) => manifest.banks[bank]!.id) ?? [],
      failure: this.#failure,
      hindrance: this.#stopAt === null ? hindrance : 'it is stopping',
      nextAt: Number.isFinite(next) ? new Date(next) : null,
      tags: this.#term?.tags ?? null,
      evidence: this.#term?.evidence ?? [],
    };
  }
}

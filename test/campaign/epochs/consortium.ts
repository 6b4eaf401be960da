import type { VoteRoute } from '../../../src/consortium/consensus/committee.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { ReconfigurationSignature } from '../../../src/consortium/reconfiguration/reconfiguration.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { MachineInput } from '../../../src/protocol/bank/machine/effects.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import type { SimulatedConsortiumOptions } from '../../../src/sim/hosts/consortium-options.js';
import { DEFAULT_PATIENCE, SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import type { CheckerFacts } from '../../../src/sim/invariants/facts.js';
import type { BankProcess, BankProcessOptions } from '../../../src/virtual/bank-process.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';
import { isTimely } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import type { TraceEvent } from '../../../src/virtual/trace.js';
import type { NodeEffects } from '../../../src/virtual/world.js';
import { CrashingBank } from './crashing-bank.js';
import { withSecretSharing, withVoteRoute } from './routes.js';
import type { StopPlan } from './scenario.js';
import { StorageLossChecker } from './storage-loss-checker.js';

/** The options of a {@link CampaignConsortium}. */
export interface CampaignConsortiumOptions extends SimulatedConsortiumOptions {
  /** Overrides whether votes go to all banks or only to the leader. */
  readonly voteRoute?: VoteRoute | undefined;
  /** True secret-shares statistics even where they would go through the leader. */
  readonly sharesStatistics?: boolean | undefined;
  /**
   * Drops all commit votes of this many first views of each epoch, so that values are locked but
   * not decided. It requires `runs`.
   */
  readonly undecidedViews?: number | undefined;
  /**
   * The planned crashes of honest banks. If there are any, inclusion and timely termination are not checked.
   */
  readonly crashes?: readonly CrashPoint[];
  /**
   * The simulated time in milliseconds from which planned crashes are skipped. By default there is no such
   * limit.
   */
  readonly crashesUntilMs?: number;
}

/** A simulated consortium with the faults that only campaigns and tests plan: crashes, lost disks and changes of manifest. */
export class CampaignConsortium extends SimulatedConsortium {
  declare readonly checker: StorageLossChecker;
  #crashesEnabled = true;
  /** Whether new banks fetch the inherited base before the first epoch starts, so that its bounds on time apply. */
  readonly #fetchesFirst: boolean;
  /** The pairs of honest bank and epoch for which the bank has reported the seal. */
  readonly #reportedSeals = new Set<string>();
  /** The reply to the latest call of `signReconfiguration`. */
  #reconfigurationSignature: ReconfigurationSignature | null = null;
  /** The plan of the current epoch, if the banks are to want a stop before it. */
  #stopPlan: StopPlan | null = null;
  /** The honest banks that have decided to stop. */
  readonly #stopped = new Set<number>();
  /** The epochs in which an honest bank has decided a draft. */
  readonly #agreed = new Set<number>();

  constructor(
    protected override readonly options: CampaignConsortiumOptions,
    previous?: SimulatedConsortium,
  ) {
    super(options, previous);
    this.#fetchesFirst = Boolean(previous && options.chain?.base) && isTimely(options.network);
  }

  protected override adjustManifest(manifest: Manifest): Manifest {
    const { sharesStatistics, voteRoute } = this.options;
    return withVoteRoute(sharesStatistics ? withSecretSharing(manifest) : manifest, voteRoute);
  }

  protected override createChecker(facts: CheckerFacts): StorageLossChecker {
    return new StorageLossChecker({ ...facts, timely: facts.timely && !this.options.crashes?.length });
  }

  protected override createHonestProcess(index: number, options: BankProcessOptions): BankProcess {
    const crashes = this.options.crashes?.filter(({ bank }) => bank === index);
    const mayCrash = () => this.#crashesEnabled && !this.world.isScenarioPaused;
    return new CrashingBank({ ...options, crashes, mayCrash }, (crash, torn) => this.#onCrash(crash, torn));
  }

  protected override startBanks(isFirstStart: boolean): void {
    if (isFirstStart && this.#fetchesFirst) this.#fetchInheritedBase();
    if (!isFirstStart && this.current.oprf?.crashes && isTimely(this.options.network))
      this.#awaitRestartedBanks();
    super.startBanks(isFirstStart && !this.#fetchesFirst);
    for (const [bank, deltas] of this.#stopPlan?.consentsAt.entries() ?? [])
      this.#wantStop(bank, this.epoch, Math.round(deltas * this.options.network.deltaMs));
  }

  protected override startBank(bank: number, dataset?: Dataset, run?: number): void {
    // A barrier never gives run 0. A bank that has joined for a stop is in that run already, and would ignore its start.
    if (this.#stopPlan?.begins !== false) super.startBank(bank, dataset, this.#stopPlan ? run || 1 : run);
  }

  /** Tells a bank to stop before an epoch. It repeats that in every Δ, as a node does, because a restart forgets it. */
  #wantStop(bank: number, epoch: number, afterMs: number): void {
    this.world.schedule(afterMs, () => {
      if (epoch !== this.epoch || !this.#stopPlan) return;
      // A machine takes this input only from its barrier, which these banks lack.
      const input = { type: 'want-stop', epoch, isWanted: true } as unknown as MachineInput;
      if (!this.world.isDown(bank)) this.virtualBanks.step(bank, input);
      this.#wantStop(bank, epoch, this.options.network.deltaMs);
    });
  }

  /**
   * Runs an epoch before which the banks want to stop.
   * @returns null if all honest banks have stopped, and otherwise the record of the epoch
   */
  stopOrRunEpoch(datasets: readonly Dataset[], plan: StopPlan): EpochRecord | null {
    const haveStopped = () => this.honest.every((bank) => this.#stopped.has(bank));
    this.#stopPlan = plan;
    const finish = this.startEpoch(datasets, haveStopped);
    const record = haveStopped() ? null : finish();
    this.#stopPlan = null;
    this.stopBanks(Infinity);
    // A bank may have crashed after its decision, and must be back in order to sign.
    if (!record) this.#runUntil(() => this.honest.every((bank) => !this.world.isDown(bank)));
    return record;
  }

  /** Also ends the crashes at their time limit, and at the end of an epoch, where `elapsed` is infinite. */
  protected override stopBanks(elapsed: number): void {
    const { crashesUntilMs = Infinity } = this.options;
    this.#crashesEnabled = elapsed < Infinity && this.world.scenarioMs < crashesUntilMs;
    super.stopBanks(elapsed);
  }

  /** Banks that lose their storage count towards f too. */
  protected override maxSittingOut(): number {
    const { crashes = [] } = this.options;
    return Math.max(0, super.maxSittingOut() - crashes.filter(({ disk }) => disk).length);
  }

  protected override onTrace(event: TraceEvent): void {
    super.onTrace(event);
    if (event.kind === 'restart') this.checker.onRestart(event.to);
  }

  /**
   * Starts an epoch that need not finish, and runs for `forMs` milliseconds.
   * @returns the honest banks that sealed it
   */
  attemptEpoch(datasets: readonly Dataset[], forMs: number): number[] {
    this.beginEpoch(datasets);
    for (const bank of this.nodes.keys()) this.startBank(bank);
    this.runWorld({ maxTimeMs: this.now + forMs });
    return this.honest.filter((bank) => this.current.finished.has(bank));
  }

  /** Returns the first page of encoded sealed epochs that a bank would send to a bank that is catching up. */
  sealedEpochs(bank: number): readonly Uint8Array[] {
    return this.nodes[bank]!.store.historyPage(this.firstEpoch);
  }

  /**
   * Asks an honest bank to sign that `successor` replaces the manifest from `epoch` on. Returns null if the
   * bank does not sign. A bank that is fetching its base is first given time for that.
   * @throws `WAL_CONFLICT` if the bank has signed a conflicting statement
   */
  signReconfiguration(bank: number, successor: Manifest, epoch: number): ReconfigurationSignature | null {
    this.#awaitBase(bank);
    this.#reconfigurationSignature = null;
    this.virtualBanks.step(bank, { type: 'reconfigure', successor, epoch });
    return this.#reconfigurationSignature;
  }

  /** Runs until a condition holds, or until the patience is used up. Nothing runs if it already holds. */
  #runUntil(until: () => boolean): void {
    const { network, patience = DEFAULT_PATIENCE } = this.options;
    if (!until()) this.runWorld({ until, maxTimeMs: this.now + patience * network.deltaMs });
  }

  /** Runs until a bank has the base of its next epoch. */
  #awaitBase(bank: number): void {
    this.#runUntil(() => this.nodes[bank]!.bank.base !== null);
  }

  /** Lets the banks fetch the inherited base, as nodes do at the start barrier, and restarts the checker's clock. */
  #fetchInheritedBase(): void {
    this.runWorld({ maxTimeMs: this.now + Math.max(0, ...(this.options.startsMs ?? [])) });
    for (const bank of this.honest.filter((each) => !this.nodes[each]!.bank.base)) {
      this.virtualBanks.step(bank, { type: 'catch-up' });
      this.#awaitBase(bank);
    }
    this.world.resetDepths();
    this.beginChecks();
  }

  /**
   * Waits for banks that restarted during the OPRF, as nodes do at the start barrier, and restarts the checker's clock.
   * Such a bank may have to repeat the end of the previous epoch.
   */
  #awaitRestartedBanks(): void {
    const isReady = (bank: number) =>
      this.world.isDown(bank) ||
      (this.chainOf(bank).epoch === this.epoch && this.nodes[bank]!.bank.base !== null);
    if (this.honest.every(isReady)) return;
    this.#runUntil(() => this.honest.every(isReady));
    this.world.resetDepths();
    this.beginChecks();
  }

  protected override onOutput(bank: number, output: Output): void {
    super.onOutput(bank, output);
    if (output.type === 'reconfiguration-signed') this.#reconfigurationSignature = output.signed;
    if (output.type === 'sealed' && this.honest.includes(bank)) this.#noteSealed(bank, output.epoch);
    if ((output.type === 'agreed' || output.type === 'stop-decided') && this.honest.includes(bank))
      this.#checkDecision(bank, output);
  }

  /** Checks that banks stop only if they were told to, and never in an epoch that has a draft decided. */
  #checkDecision(bank: number, { type, epoch }: { readonly type: string; readonly epoch: number }): void {
    const { violations } = this.checker;
    if (type === 'agreed') this.#agreed.add(epoch);
    else if (this.#stopPlan && epoch === this.epoch) this.#stopped.add(bank);
    else if (this.#stopped.size === 0) violations.push(`validity: epoch ${epoch}: a stop has no consent`);
    if (this.#stopped.size > 0 && this.#agreed.has(this.epoch))
      violations.push(`agreement: epoch ${epoch}: both a draft and a stop are decided`);
  }

  /** Records a seal. A bank that first reports the seal of an earlier epoch has caught up. */
  #noteSealed(bank: number, epoch: number): void {
    const name = `${bank}/${epoch}`;
    if (epoch !== this.epoch && !this.#reportedSeals.has(name) && !this.checker.isExcused(bank))
      this.current.caughtUp.add(bank);
    this.#reportedSeals.add(name);
  }

  /** Records a crash, after which the bank must finish the epoch again. */
  #onCrash({ bank, disk }: CrashPoint, torn: boolean): void {
    this.current.finished.delete(bank);
    this.current.crashes++;
    if (torn) this.current.torn++;
    if (disk) this.checker.onBasesLost(bank);
    if (disk !== 'lost') return;
    this.current.lost++;
    this.checker.onStorageLoss(bank);
    this.oprf?.loseStorage(bank);
  }

  protected override observe(index: number, effects: NodeEffects): NodeEffects {
    super.observe(index, effects);
    const { undecidedViews } = this.options;
    if (!undecidedViews) return effects;
    const isLost = (message: Message | null) =>
      message?.type === 'vote' && message.phase === 'commit' && message.slot.view < undecidedViews;
    return {
      ...effects,
      send: effects.send.filter(({ bytes, channel }) => channel || !isLost(this.read(bytes))),
    };
  }
}

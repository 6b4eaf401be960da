import type { ChainState } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { BaseStore } from '../../data/base/base.js';
import { type Claims, claimsOf } from '../../data/base/claims.js';
import type { Dataset } from '../../data/records/dataset.js';
import { recordsRoot } from '../../data/records/records-root.js';
import type { Bank, BankCoreOptions } from '../../protocol/bank.js';
import { BankDriver } from '../../protocol/bank-driver.js';
import type { Reconcile } from '../../protocol/local/result-rules.js';
import type { Effects, Input, Output } from '../../protocol/wire/effects.js';
import type { ProofAnswer, ProofRequest } from '../../protocol/wire/proofs.js';
import type { AdversarialSend, Adversary, ByzantineCore } from '../adversaries/adversary.js';
import { Attacker, type AttackTools } from '../adversaries/attacker.js';
import type { ProcessorMeter } from '../metrics/processor-meter.js';
import { NO_EFFECTS, type NodeEffects } from '../network/world.js';
import { type CrashPoint, HostedProcess, type InputBatch } from './process.js';
import { SimulatedStore } from './simulated-store.js';

/** The options of a {@link BankNode}. */
export interface BankNodeOptions {
  /** Creates the bank's core. After a crash it is given the stored state. */
  readonly create: (restart?: Pick<BankCoreOptions, 'log' | 'chain' | 'bases'>) => Bank;
  /** The planned crashes of an honest bank. */
  readonly crashes: readonly CrashPoint[];
  /** Returns whether crashes are currently enabled. By default they always are. */
  readonly mayCrash?: () => boolean;
  readonly manifest: Manifest;
  /** The chain state at the first epoch. */
  readonly chain: ChainState;
  /** The number of sealed epochs kept for banks that catch up, at least 2. By default all are kept. */
  readonly keepEpochs?: number | undefined;
  /** The bank's store of bases. By default it is a new one in memory. */
  readonly bases?: BaseStore;
  /** The dataset of the first epoch. */
  readonly dataset: Dataset;
  /** Whether the bank does not start the first epoch by itself. */
  readonly sitsOut?: boolean;
  readonly adversary: Adversary | null;
  /** Computes the result when the core requests it. */
  readonly reconcile: Reconcile;
  /** Creates or verifies proofs, and returns the answer with its simulated duration in milliseconds. */
  readonly prove: (request: ProofRequest) => { readonly answer: ProofAnswer; readonly after: number };
  /** The tools of the adversary. Null for an honest bank. */
  readonly tools: AttackTools | null;
  /** Times the steps of the bank's core. */
  readonly meter?: ProcessorMeter | undefined;
  readonly now: () => number;
  readonly onOutput: (bank: number, output: Output) => void;
  /** Called before the bank is told to start a run. */
  readonly onStart?: (epoch: number, run: number) => void;
  /** Called after a crash. `torn` is whether it left a partly written entry in the log. */
  readonly onCrash: (crash: CrashPoint, torn: boolean) => void;
}

/** A run in which the scenario has the bank take part. */
interface PlannedStart {
  readonly run: number;
  readonly dataset: Dataset;
}

type BankStep = Effects & { readonly crash?: CrashPoint };

/** The simulated process of one bank. It gives a {@link BankDriver} storage in memory, and applies crashes and an adversary. */
export class BankNode extends HostedProcess<Input, BankStep> {
  readonly #store: SimulatedStore;
  /** The latest run, with its dataset, of each epoch in which the bank is to take part. */
  readonly #latest = new Map<number, PlannedStart>();
  readonly #attacker: Attacker | null;
  /** The adversary's replacement for the bank's core, if any. */
  readonly #byzantineCore: ByzantineCore | undefined;
  #bank: Bank;
  #driver: BankDriver<PlannedStart>;
  #dataset: Dataset;
  /** Whether the adversary has stopped the bank. That takes effect after the current event. */
  #isHalted = false;
  /** The messages of the current event that the adversary sends later. */
  readonly #delayed: AdversarialSend[] = [];
  /** The errors with which the bank has refused to sign a successor. They concern only the caller. */
  readonly #refusals: unknown[] = [];

  constructor(private readonly options: BankNodeOptions) {
    super({ peers: options.manifest.size, crashes: options.crashes, mayCrash: options.mayCrash });
    const { create, tools, adversary, manifest, chain, dataset } = options;
    this.#dataset = dataset;
    this.#store = new SimulatedStore(this.log, manifest, chain, options.keepEpochs, options.bases);
    this.#bank = create({ bases: this.#store.bases });
    this.#driver = this.#createDriver();
    this.#byzantineCore = (tools && adversary?.core?.({ ...tools, bank: this.#bank, create })) ?? undefined;
    this.#attacker = adversary && tools && new Attacker(adversary, tools);
  }

  /** The bank's core. A restart replaces it. */
  get bank(): Bank {
    return this.#bank;
  }

  /** The bank's store of bases. The loss of the disk replaces it. */
  get bases(): BaseStore {
    return this.#store.bases;
  }

  /** Starts the first epoch. */
  start(): NodeEffects {
    if (this.options.sitsOut) return this.run();
    return this.startEpoch(this.options.chain.epoch, this.options.dataset);
  }

  /** Starts an epoch with this dataset as soon as the earlier epochs are sealed, or moves it to a later run. */
  startEpoch(epoch: number, dataset: Dataset, run = 0): NodeEffects {
    const isMove = this.#latest.has(epoch);
    this.provideDataset(epoch, dataset, run);
    if (!this.#byzantineCore) return this.run();
    // The host cannot tell whether a replaced core is still in the epoch, so that core stays in its first run.
    if (isMove) return NO_EFFECTS;
    this.#dataset = dataset;
    return this.enqueue({ type: 'start', dataset, run });
  }

  /** Stores the dataset of a run without stepping the bank, which may be down. */
  provideDataset(epoch: number, dataset: Dataset, run = 0): void {
    if (run >= (this.#latest.get(epoch)?.run ?? 0)) this.#latest.set(epoch, { run, dataset });
  }

  /** Makes the bank ask the others for their seals, as a real node does when the start barrier shows a later epoch. */
  catchUp(): NodeEffects {
    return this.enqueue({ type: 'catch-up' });
  }

  /** Returns one page of the encoded sealed epochs, starting at `epoch`. */
  historyPage(epoch: number): readonly Uint8Array[] {
    return this.#store.historyPage(epoch);
  }

  /** Asks the bank to sign that `successor` replaces the manifest from `epoch` on. It replies with a `reconfiguration-signed` output. */
  signReconfiguration(successor: Manifest, epoch: number): NodeEffects {
    const effects = this.enqueue({ type: 'reconfigure', successor, epoch });
    if (this.#refusals.length > 0) throw this.#refusals.pop();
    return effects;
  }

  /** Catches up with the other banks, and starts the interrupted epoch again with its latest run. */
  protected onRestart(log: readonly Uint8Array[]): NodeEffects {
    const { chain, bases } = this.#store;
    this.#bank = this.options.create({ log, chain, bases });
    this.#driver = this.#createDriver();
    return this.catchUp();
  }

  /** Handles the queued inputs and the answers to their outputs, and then starts any epoch that is due. */
  protected override runTurns(): void {
    super.runTurns();
    for (let start = this.#dueStart(); start; start = this.#dueStart()) {
      this.host.add(start);
      super.runTurns();
    }
    for (const { to, bytes, after } of this.#delayed.splice(0))
      this.later(after!, () => this.environment.send(to, bytes));
    this.#isHalted = this.#attacker?.hasStopped ?? false;
  }

  protected step([input]: InputBatch<Input>): BankStep | null {
    if (this.#isHalted) return null;
    this.#driver.onInput(input);
    const datasetInUse = () => this.#store.loadRun(this.#bank.run) ?? this.#dataset;
    const context = this.#attacker?.contextOf(input, this.#bank, this.options.now(), datasetInUse);
    if (context && this.options.adversary?.accepts?.(context) === false) return null;
    const crash = this.countStep();
    let effects: Effects;
    try {
      effects = this.#stepCore(input);
    } catch (error) {
      if (input.type !== 'reconfigure') throw error;
      this.#refusals.push(error);
      return null;
    }
    if (crash) return { ...effects, crash };
    const outgoing: readonly AdversarialSend[] = context
      ? this.#attacker!.tamper(context, effects)
      : effects.send;
    this.#delayed.push(...outgoing.filter(({ after }) => after));
    return { ...effects, send: outgoing.filter(({ after }) => !after) };
  }

  #stepCore(input: Input): Effects {
    const core = this.#byzantineCore ?? this.#bank;
    const { meter } = this.options;
    if (!meter) return core.step(input);
    return meter.charge(this.#bank.index, () => {
      if (input.type === 'start' && this.#bank.base?.summary.rows === 0) {
        // Without a base, the core hashes all records into a tree, which banks with the same store share.
        // Building that tree here lets the meter see it.
        const { store, rows } = this.#dataset;
        meter.shared(store, () => recordsRoot(store, rows));
      }
      return core.step(input);
    });
  }

  protected override write(step: BankStep): void {
    this.#store.save(step, this.#bank.chain);
  }

  protected report(step: BankStep): void {
    this.#driver.report(step);
  }

  /**
   * Returns the input that starts the next epoch or a later run, if the bank is ready and has the dataset.
   * Returns null if an adversary has replaced the core, because such a core is started directly.
   */
  #dueStart(): Input | null {
    if (this.#isHalted || this.host.isStopped || this.#byzantineCore) return null;
    const { epoch } = this.#bank.next;
    const latest = this.#latest.get(epoch);
    if (!latest) return null;
    const { started } = this.#driver;
    if (started?.epoch !== epoch || latest.run > started.call.run) this.#driver.offer(latest);
    if (!this.#driver.due) return null;
    this.#driver.onStart(latest, epoch);
    this.#dataset = latest.dataset;
    this.#store.storeRun(latest.run, latest.dataset, this.#bank.neededRuns);
    this.options.onStart?.(epoch, latest.run);
    return { type: 'start', run: latest.run, ...this.#recordsOf(latest.dataset, latest.run) };
  }

  /** Returns the records with which the bank takes part in a run: its dataset, or its adversary's false claims. */
  #recordsOf(dataset: Dataset, run: number): { dataset: Dataset } | { claims: Claims } {
    const { adversary, tools } = this.options;
    const { base, next } = this.#bank;
    if (!adversary?.claims || !tools || !base?.summary.rows) return { dataset };
    const random = tools.random.fork(`claims/${next.epoch}/${run}`);
    return { claims: adversary.claims(claimsOf(base, dataset), { dataset, random }) };
  }

  /** Creates the driver of the current core. Only proofs take simulated time. */
  #createDriver(): BankDriver<PlannedStart> {
    return new BankDriver(this.#bank, {
      reconcile: ({ epoch, request }) =>
        this.host.add({ type: 'reconciled', epoch, outcome: this.options.reconcile(request) }),
      loadRecords: ({ epoch, run }) => {
        const dataset = this.#store.loadRun(run);
        const records = dataset ? this.#recordsOf(dataset, run) : { dataset };
        this.host.add({ type: 'stored-records', epoch, run, ...records });
      },
      readHistory: (request) => this.host.add(this.#store.answerHistoryRequest(request)),
      onOutput: (output) => this.#onOutput(output),
    });
  }

  #onOutput(output: Output): void {
    this.options.onOutput(this.#bank.index, output);
    if (output.type === 'sealed')
      for (const input of this.#store.pruningAfter(output.epoch)) this.host.add(input);
    if (output.type !== 'prove' && output.type !== 'verify') return;
    const { answer, after } = this.options.prove(output);
    this.host.setTimer(output.job, after, answer);
  }

  protected onCrash(effects: BankStep, crash: CrashPoint, isTorn: boolean): void {
    if (crash.disk) this.#store.erase(crash.disk);
    // A real host would lose all outputs, but the checker needs two. It judges the sent messages by whether
    // the core had agreed. It also needs the end of a recovery: once that is in the log, the restarted bank
    // acts on it without reporting it again.
    for (const output of effects.output)
      if (
        (output.type === 'agreed' && effects.send.length > 0) ||
        (output.type === 'recovered' && crash.during === 'send')
      )
        this.options.onOutput(this.#bank.index, output);
    this.options.onCrash(crash, isTorn);
  }
}

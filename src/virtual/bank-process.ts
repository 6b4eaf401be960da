import type { ChainState } from '../consortium/manifest/chain.js';
import type { Manifest } from '../consortium/manifest/manifest.js';
import type { BaseStore } from '../data/base/base.js';
import { claimsOf } from '../data/base/claims.js';
import { type Outcome, reconcileOutcome } from '../data/outcome/outcome.js';
import type { ReconcileRequest } from '../data/outcome/request.js';
import type { Dataset } from '../data/records/dataset.js';
import type { Bank, BankCoreOptions } from '../protocol/bank.js';
import { StartBarrier } from '../protocol/barrier/start-barrier.js';
import { Schedule } from '../protocol/barrier/time.js';
import type { MachineChannel, MachineInput, MachineParts, StartOutput } from '../protocol/machine/effects.js';
import { EpochMachine } from '../protocol/machine/epoch-machine.js';
import { lingerMs } from '../protocol/sync/epoch-sync.js';
import type { CallRequest, Effects, Input, Output } from '../protocol/wire/effects.js';
import type { ProofAnswer, ProofRequest } from '../protocol/wire/proofs.js';
import { type CrashPoint, HostedProcess, type InputBatch } from './process.js';
import type { DelayedAnswer } from './shared-call.js';
import { SimulatedStore } from './simulated-store.js';
import type { NodeEffects } from './world.js';

/** The options of a {@link BankProcess}. */
export interface BankProcessOptions {
  /** Creates the bank's core. After a crash it is given the stored state. */
  readonly create: (restart?: Pick<BankCoreOptions, 'log' | 'chain' | 'bases'>) => Bank;
  /** The planned crashes. */
  readonly crashes?: readonly CrashPoint[];
  /** Returns whether crashes are currently enabled. By default they always are. */
  readonly mayCrash?: () => boolean;
  readonly manifest: Manifest;
  /** The chain state at the first epoch. */
  readonly chain: ChainState;
  /** The number of sealed epochs kept for banks that catch up, at least 2. By default all are kept. */
  readonly keepEpochs?: number | undefined;
  readonly bases: BaseStore;
  /** The dataset with which the process starts the first epoch, or null if it does not start that by itself. */
  readonly dataset: Dataset | null;
  /** Computes the result when the core requests it; `reconcileOutcome` by default. */
  readonly reconcile?: (request: ReconcileRequest) => Outcome;
  /** Calls the reconcile function, if the manifest names one. */
  readonly callFunction?: ((request: CallRequest) => DelayedAnswer) | undefined;
  /** Creates or verifies proofs, and returns the answer with its virtual duration in milliseconds. */
  readonly prove: (request: ProofRequest) => { readonly answer: ProofAnswer; readonly after: number };
  /** Runs a step of the bank's core, to time it. */
  readonly measure?: ((input: Input, bank: Bank, step: () => Effects) => Effects) | undefined;
  readonly onOutput: (bank: number, output: Output) => void;
  /** Called when the bank starts a run. */
  readonly onStart?: (epoch: number, run: number) => void;
  /** Called after a crash. `torn` is whether it left a partly written entry in the log. */
  readonly onCrash?: (crash: CrashPoint, torn: boolean) => void;
}

/** The steps that the machine took for one input. `persist` and `output` are the bank's. */
interface ProcessStep extends Effects {
  readonly startOutput: readonly StartOutput[];
  readonly crash: CrashPoint | undefined;
}

/** A process's time at the start barrier, which has a clock of its own. */
interface Gathering {
  readonly barrier: NonNullable<MachineParts['barrier']>;
  readonly dataset: Dataset;
  readonly now: () => number;
}

/** The pause between an event and the barrier's decision, in milliseconds, as in a node. */
const PAUSE_MS = 5;

/**
 * The virtual process of one honest bank: an {@link EpochMachine} with stores in memory, which crashes where a scenario
 * says so. Its datasets have their OPRF outputs already.
 */
export class BankProcess extends HostedProcess<MachineInput, ProcessStep> {
  protected readonly store: SimulatedStore;
  /** The latest run, with its dataset, of each epoch in which the bank is to take part. */
  readonly #planned = new Map<number, { readonly run: number; readonly dataset: Dataset }>();
  /** The last run that the machine has been given. */
  #offered = { epoch: -1, run: 0 };
  #machine: EpochMachine;
  #gathering: Gathering | null = null;
  /** Whether the barrier has let the bank begin, and the epoch's clock has yet to start it. */
  #holdsStart = false;
  /** The crash that interrupts the current step. */
  #crash: CrashPoint | undefined;

  constructor(protected readonly options: BankProcessOptions) {
    const { manifest, chain, crashes = [], mayCrash } = options;
    super({ peers: manifest.size, crashes, mayCrash });
    this.store = new SimulatedStore(this.log, manifest, chain, options.keepEpochs, options.bases);
    this.#machine = this.#createMachine(options.create({ bases: options.bases }));
  }

  /** The bank's core. A restart replaces it. */
  get bank(): Bank {
    return this.#machine.parts.bank;
  }

  /** The bank's store of bases. The loss of the disk replaces it. */
  get bases(): BaseStore {
    return this.store.bases;
  }

  /** Whether the start barrier has let the bank begin. */
  get hasPassedBarrier(): boolean {
    return this.#machine.state.run.name !== 'none';
  }

  /** Asks for the epoch at the start barrier if the process is there, and otherwise starts the first epoch. */
  start(): NodeEffects {
    const { chain, dataset } = this.options;
    if (this.#gathering) return this.enqueue({ type: 'decide' });
    return dataset ? this.startEpoch(chain.epoch, dataset) : this.run();
  }

  /**
   * Goes to the start barrier of the bank's next epoch. Until {@link BankProcess.leaveBarrier}, all messages and timers
   * are the barrier's. It has no schedule, so the operator's request names the only run.
   */
  enterBarrier(dataset: Dataset, linked: readonly number[], now: () => number): void {
    const { manifest } = this.options;
    const { delta } = manifest.parameters;
    const core = new StartBarrier({
      thresholds: manifest,
      self: this.bank.index,
      firstEpoch: this.bank.next.epoch,
      delta,
      provingTime: manifest.proofs?.provingTime ?? 0,
      lingerMs: lingerMs(manifest),
      pollMs: delta,
      follow: [],
      schedule: new Schedule(() => Number.POSITIVE_INFINITY, 0),
      served: 0,
      verify: () => false,
    });
    const facts = () => ({ linked, mayEnter: true, isRequested: true, successor: null });
    this.#gathering = { barrier: { core, pauseMs: PAUSE_MS, facts }, dataset, now };
    this.#holdsStart = true;
  }

  /** Returns to the epoch's network. The run that the barrier has begun waits for {@link BankProcess.startEpoch}. */
  leaveBarrier(): void {
    this.#gathering = null;
    this.#holdsStart = this.hasPassedBarrier;
  }

  /** Starts an epoch with this dataset as soon as the earlier epochs are sealed, or moves it to a later run. */
  startEpoch(epoch: number, dataset: Dataset, run = 0): NodeEffects {
    this.provideDataset(epoch, dataset, run);
    if (!this.#holdsStart) return this.run();
    this.#holdsStart = false;
    this.#offered = { epoch, run };
    return this.enqueue({ type: 'decide' });
  }

  /** Stores the dataset of a run without stepping the bank, which may be down. */
  provideDataset(epoch: number, dataset: Dataset, run = 0): void {
    if (run >= (this.#planned.get(epoch)?.run ?? 0)) this.#planned.set(epoch, { run, dataset });
  }

  /** Returns one page of the encoded sealed epochs, starting at `epoch`. */
  historyPage(epoch: number): readonly Uint8Array[] {
    return this.store.historyPage(epoch);
  }

  /** Catches up with the other banks, and starts the interrupted epoch again with its latest run. */
  protected onRestart(log: readonly Uint8Array[]): NodeEffects {
    const { chain, bases } = this.store;
    this.#machine = this.#createMachine(this.options.create({ log, chain, bases }));
    this.#offered = { epoch: -1, run: 0 };
    this.#holdsStart = false;
    return this.enqueue({ type: 'catch-up' });
  }

  /** Handles the queued inputs and the answers to their outputs, and then passes the records of any run that is due. */
  protected override runTurns(): void {
    super.runTurns();
    while (!this.host.isStopped && !this.#holdsStart && this.#offerDueRun()) super.runTurns();
  }

  /** Queues the records of the next epoch or of a later run, and returns whether there were any. */
  #offerDueRun(): boolean {
    const { epoch } = this.#machine.state;
    const planned = this.#planned.get(epoch);
    if (!planned || (this.#offered.epoch === epoch && planned.run <= this.#offered.run)) return false;
    this.#offered = { epoch, run: planned.run };
    this.#provide(epoch, planned.run, planned.dataset);
    return true;
  }

  protected step([input]: InputBatch<MachineInput>): ProcessStep | null {
    const channel: MachineChannel = this.#gathering ? 'start-barrier' : 'epochs';
    const now = { elapsed: this.#gathering?.now() ?? 0, wall: 0 };
    this.#crash = undefined;
    const steps = this.#machine.step(
      input.type === 'message' ? { type: 'message', channel, from: input.from, bytes: input.bytes } : input,
      now,
    );
    // Most messages of the barrier have no effect until its next decision.
    if (steps.length === 0) return null;
    const ofBank = steps.filter((step) => step.channel === 'epochs');
    const startOutput = steps.flatMap((step) => (step.channel === 'start-barrier' ? step.output : []));
    // A run's claims are written before the log, so they survive a crash that tears it.
    for (const output of startOutput) if (output.type === 'store') this.store.storeRun(output);
    return {
      persist: ofBank.flatMap((step) => step.persist),
      send: steps.flatMap((step) => step.send),
      timers: steps.flatMap((step) => step.timers),
      output: ofBank.flatMap((step) => step.output),
      startOutput,
      crash: this.#crash,
    };
  }

  /** Steps the bank's core for the machine. */
  protected stepBank(input: Input, core: Pick<Bank, 'step'> = this.bank): Effects {
    const { measure } = this.options;
    this.#crash ??= this.countStep();
    return measure ? measure(input, this.bank, () => core.step(input)) : core.step(input);
  }

  protected override write(step: ProcessStep): void {
    this.store.save(step, this.bank.chain);
  }

  protected report({ startOutput, output }: ProcessStep): void {
    for (const each of startOutput) {
      if (each.type === 'read') this.#provide(each.epoch, each.run, this.#gathering!.dataset);
      if (each.type === 'declined') throw each.error;
    }
    for (const each of output) this.#onOutput(each);
  }

  protected onCrash(effects: ProcessStep, crash: CrashPoint, isTorn: boolean): void {
    if (crash.disk) this.store.erase(crash.disk);
    // A real host would lose all outputs, but the checker needs two. It judges the sent messages by whether
    // the core had agreed. It also needs the end of a recovery: once that is in the log, the restarted bank
    // acts on it without reporting it again.
    for (const output of effects.output)
      if (
        (output.type === 'agreed' && effects.send.length > 0) ||
        (output.type === 'recovered' && crash.during === 'send')
      )
        this.options.onOutput(this.bank.index, output);
    this.options.onCrash?.(crash, isTorn);
  }

  #createMachine(bank: Bank): EpochMachine {
    const process = this;
    return new EpochMachine({
      manifest: this.options.manifest,
      bank,
      oprf: null,
      get barrier() {
        return process.#gathering?.barrier ?? null;
      },
      simulation: {
        get holdsStart() {
          return process.#holdsStart;
        },
        step: (input) => this.stepBank(input.type === 'start' ? this.#onStart(input) : input),
      },
      loadRun: ({ run }) => this.store.loadRun(run),
    });
  }

  /** Starts a run under the number that the scenario gave it. That is 0 if it has only one, which costs no bytes. */
  #onStart(input: Extract<Input, { type: 'start' }>): Input {
    const { epoch, run } = this.#offered;
    if (epoch !== this.#machine.state.epoch) return input;
    this.options.onStart?.(epoch, run);
    return { ...input, run };
  }

  #provide(epoch: number, run: number, dataset: Dataset): void {
    const snapshot = { claims: claimsOf(this.bases.empty, dataset), expiresAt: null, isCurrent: () => true };
    this.host.add({ type: 'records', epoch, run, snapshot });
  }

  /** Passes an output on, and answers it if it is a request. Only proofs and the reconcile function take virtual time. */
  #onOutput(output: Output): void {
    const { host, options, store } = this;
    const { reconcile = reconcileOutcome } = options;
    options.onOutput(this.bank.index, output);
    if (output.type === 'sealed') for (const input of store.pruningAfter(output.epoch)) host.add(input);
    if (output.type === 'history-request') host.add(store.answerHistoryRequest(output.request));
    if (output.type === 'reconcile')
      host.add({ type: 'reconciled', epoch: output.epoch, outcome: reconcile(output.request) });
    if (output.type === 'call-function') {
      const { after, take } = options.callFunction!(output);
      this.later(after, () => host.add({ type: 'function-answer', epoch: output.epoch, answer: take() }));
    }
    if (output.type !== 'prove' && output.type !== 'verify') return;
    const { answer, after } = options.prove(output);
    host.setTimer(output.job, after, answer);
  }
}

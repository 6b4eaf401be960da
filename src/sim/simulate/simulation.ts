import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bankIndexOf, expectKnownOptions, integerOption, throwOptionError } from '../../data/option-error.js';
import { Dataset } from '../../data/records/dataset.js';
import type { ReconcileFunction } from '../../data/resolve/reconcile-function.js';
import type { Schema } from '../../data/schema/schema.js';
import { ConcordatError } from '../../errors/error.js';
import type { BankDataset } from '../../virtual/options.js';
import type { SharedCall } from '../../virtual/shared-call.js';
import type { Outage } from '../hosts/consortium-options.js';
import type { DatasetsPlanOptions } from './datasets-plan.js';
import type { FinishedSimulation, MeasuredConsortium, SimulationPlan } from './measured-consortium.js';
import { refuseInternalOptions, type SimulateDatasetsOptions } from './simulate.js';
import type { SimulationResult } from './simulation-result.js';

/**
 * The options of {@link Simulation.create}, apart from its `reconcileFunction`.
 * @category Simulating
 * @stable
 */
export interface SimulationOptions<S extends Schema = Schema>
  extends Omit<SimulateDatasetsOptions<S>, 'reconcileFunction'> {
  /**
   * The periods in which an honest bank is down: from the start of epoch `from`, counted from 0, until the
   * start of epoch `until`, when it restarts and catches up. A bank that is down counts towards f. With
   * outages, the checker does not require that epochs end in time or that they include every honest bank.
   */
  readonly outages?: readonly { readonly bank: string; readonly from: number; readonly until: number }[];
}

type ResultOf<S extends Schema> = (finished: FinishedSimulation) => SimulationResult<S>;

/**
 * A simulated consortium that you run one epoch at a time, and whose datasets you change in between. Each
 * epoch is checked and measured as by `simulate`.
 *
 * @typeParam Result what `runEpoch` returns: the result, or a promise of it if there is a reconcile function
 * @example
 * ```ts
 * import { generateDatasets, Simulation } from 'concordat/sim';
 *
 * const { schema, datasets, truth } = generateDatasets({
 *   banks: ['a', 'b', 'c', 'd'], records: 50, divergence: 0.1,
 * });
 * const simulation = await Simulation.create({ schema, datasets, seed: 1 });
 * console.log(simulation.runEpoch().breaks.length > 0); // true
 *
 * const { breaks, report } = simulation.runEpoch({ a: truth, b: truth, c: truth, d: truth });
 * console.log(breaks.length, report.epochs); // 0 2
 * ```
 * @category Simulating
 * @stable
 */
export class Simulation<S extends Schema = Schema, Result = SimulationResult<S>> {
  readonly #measured: MeasuredConsortium;
  readonly #resultOf: ResultOf<S>;
  readonly #schema: Schema;
  #banks: readonly BankDataset[];
  /** Whether an epoch is waiting for the reconcile function. */
  #isWaiting = false;

  private constructor(plan: SimulationPlan, measured: MeasuredConsortium, resultOf: ResultOf<S>) {
    // JavaScript has no private constructors.
    if (!Array.isArray(plan?.epochs)) {
      throwOptionError('new Simulation', 'is not supported; await Simulation.create(options)');
    }
    this.#measured = measured;
    this.#resultOf = resultOf;
    this.#schema = plan.schema;
    this.#banks = plan.epochs[0]!;
  }

  /**
   * Creates the keys and the manifest of the banks.
   * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`, `NETWORK_INVALID`
   */
  static create<S extends Schema>(
    options: SimulationOptions<S> & { readonly reconcileFunction?: undefined },
  ): Promise<Simulation<S>>;
  /**
   * Creates a consortium whose disputed keys a reconcile function decides. The function is called once in each
   * epoch that has such keys. It may be asynchronous, so `runEpoch` returns a promise.
   *
   * @example
   * ```ts
   * import { Dataset, defineSchema, perField } from 'concordat';
   * import { Simulation } from 'concordat/sim';
   *
   * const fields = { id: { type: 'integer' }, score: { type: 'integer' } } as const;
   * const scored = (score: number) => [{ id: 1, score }];
   * const schema = defineSchema({ name: 'scores', version: 1, absence: 'vote', key: ['id'], fields });
   * const simulation = await Simulation.create({
   *   schema,
   *   datasets: { north: scored(99), south: scored(98), east: scored(97), west: scored(1) },
   *   reconcileFunction: {
   *     name: 'prudent',
   *     version: 1,
   *     run: perField('score', (scores, { faults }) =>
   *       scores.length > 2 * faults ? scores[faults] : undefined,
   *     ),
   *   },
   * });
   * const monday = await simulation.runEpoch();
   * const tuesday = await simulation.runEpoch({ east: Dataset.fromObjects(schema, scored(90)) });
   * console.log(monday.rows[0]?.score, tuesday.rows[0]?.score); // 97n 90n
   * ```
   */
  static create<S extends Schema>(
    options: SimulationOptions<S> & { readonly reconcileFunction: ReconcileFunction<NoInfer<S>> },
  ): Promise<Simulation<S, Promise<SimulationResult<S>>>>;
  static async create<S extends Schema>(options: SimulationOptions<S>): Promise<Simulation<S, unknown>> {
    refuseInternalOptions(options);
    const { outages = [], ...rest } = options;
    // Loaded on demand, to keep the import of `concordat/sim` fast.
    const { planOnDatasets } = await import('./datasets-plan.js');
    const { MeasuredConsortium } = await import('./measured-consortium.js');
    const { simulationResult } = await import('./simulation-result.js');
    const plan = await planOnDatasets(rest as unknown as DatasetsPlanOptions);
    const measured = new MeasuredConsortium({ ...plan, outages: checkOutages(outages, plan) });
    return new Simulation<S, unknown>(plan, measured, simulationResult);
  }

  /** The simulated time since the start, in milliseconds. */
  get now(): number {
    return this.#measured.consortium.now;
  }

  /**
   * A SHA-256 chain over all events so far, in hexadecimal. Two simulations with the same digest behaved
   * identically.
   */
  get traceDigest(): string {
    return this.#measured.consortium.traceDigest;
  }

  /**
   * Runs the next epoch until all honest banks have sealed it, or until it is clear that they cannot.
   * @param datasets the new records of some banks, by name. The other banks keep theirs. The first epoch
   * takes none.
   * @returns the result. With a reconcile function it is a promise, which you must await before the next epoch.
   * @throws `OPTION_INVALID`; `SIMULATION_STUCK` if the previous epoch did not end
   */
  runEpoch(datasets: Readonly<Record<string, Dataset<S>>> = {}): Result {
    const { call } = this.#measured;
    return (call ? this.#runWithCall(datasets, call) : this.#startEpoch(datasets)()) as Result;
  }

  async #runWithCall(
    datasets: Readonly<Record<string, Dataset<S>>>,
    call: SharedCall,
  ): Promise<SimulationResult<S>> {
    if (this.#isWaiting) throwOptionError('runEpoch', 'was called during an epoch; await each call');
    const runRest = this.#startEpoch(datasets);
    this.#isWaiting = true;
    await call.finish();
    this.#isWaiting = false;
    return runRest();
  }

  /** Runs the next epoch, up to any call of the reconcile function. Returns the function that runs the rest. */
  #startEpoch(datasets: Readonly<Record<string, Dataset<S>>>): () => SimulationResult<S> {
    const { last } = this.#measured;
    if (last && !last.complete) {
      throw new ConcordatError(
        { code: 'SIMULATION_STUCK', epoch: last.epoch },
        `epoch ${last.epoch} did not end, so no further epoch can start`,
      );
    }
    const banks = [...this.#banks];
    for (const [id, dataset] of Object.entries(datasets)) {
      if (!last) {
        throwOptionError('datasets', 'cannot be given for the first epoch, which has those of the options');
      }
      const index = bankIndexOf(banks, id, 'datasets');
      if (!(dataset instanceof Dataset) || !equalBytes(dataset.schema.digest, this.#schema.digest)) {
        throwOptionError('datasets', `has "${id}", which is not a Dataset of the simulation's schema`);
      }
      banks[index] = { id, dataset };
    }
    this.#banks = banks;
    const runRest = this.#measured.startEpoch(banks);
    return () => {
      runRest();
      return this.#resultOf(this.#measured.finish());
    };
  }
}

function checkOutages(outages: NonNullable<SimulationOptions['outages']>, plan: SimulationPlan): Outage[] {
  if (!Array.isArray(outages as unknown)) throwOptionError('outages', 'is not a list');
  return outages.map((outage) => {
    expectKnownOptions(outage, { bank: true, from: true, until: true });
    const bank = bankIndexOf(plan.epochs[0]!, outage.bank, 'outages');
    if (plan.adversaries.has(bank)) {
      throwOptionError('outages', `names "${outage.bank}", which an adversary controls`);
    }
    const from = integerOption('from', outage.from, 0, Number.MAX_SAFE_INTEGER);
    const until = integerOption('until', outage.until, from + 1, Number.MAX_SAFE_INTEGER);
    if (
      outages.some(
        (other) =>
          other !== outage && other.bank === outage.bank && other.from <= from && from <= other.until,
      )
    ) {
      throwOptionError('outages', `has two periods of "${outage.bank}" that overlap or touch; join them`);
    }
    return { bank, from, afterMs: 0, until };
  });
}

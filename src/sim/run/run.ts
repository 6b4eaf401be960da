// Runs a whole consortium in the simulator and reports on it. The report is that of a local dry run, plus what only the
// simulator measures: violated invariants, accuracy against the truth, a timeline, naive broadcast and the lower bound.

import { optionError } from '../../data/option-error.js';
import type { Dataset } from '../../data/records/dataset.js';
import { expectTolerance } from '../../protocol/config/quorum.js';
import { freshBytes, freshKeys } from '../../protocol/local/consortium.js';
import type { EpochRecord } from '../../protocol/local/epoch-record.js';
import { PROGRESS_EVERY } from '../../protocol/local/local-run.js';
import type { BankDataset, DryRunSetup } from '../../protocol/local/options.js';
import { Random } from '../../protocol/local/random.js';
import { dryRunReport, type FinishedRun, wallClock } from '../../report/model/dry-run-report.js';
import { epochReport } from '../../report/model/epoch-report.js';
import type { EpochReport, Report, Timeline } from '../../report/model/report.js';
import type { Adversary } from '../adversaries/adversary.js';
import { type NaiveOptions, runNaive } from '../baseline/naive.js';
import { compressedNaiveBytes } from '../baseline/naive-compressed.js';
import { SimulatedConsortium } from '../hosts/simulated-consortium.js';
import { lowerBounds, measureEpoch } from '../metrics/measure.js';
import { TimelineRecorder } from '../metrics/timeline.js';
import type { NetworkModel } from '../network/network.js';
import { describeNetwork } from '../network/presets.js';

/** The option of a simulation that controls the compressed baseline. */
export interface BaselineOptions {
  /**
   * Selects whether naive broadcast is also measured compressed, for `naive.compressedBytes` of the report. Compression takes about a
   * second for 3 MB, so by default it is done only if the distinct datasets have at most 2 MiB together.
   */
  readonly compress?: boolean;
}

/** The validated options of a simulated run. */
export interface RunOptions extends DryRunSetup {
  /** The banks and their records, for each epoch in turn. */
  readonly epochs: readonly (readonly BankDataset[])[];
  /** The true records of each epoch, where they are known. */
  readonly truths: readonly (Dataset | null)[];
  readonly adversaries: ReadonlyMap<number, Adversary>;
  readonly network: NetworkModel;
  /** True if a bank without an adversary is known to be honest. That holds for generated data, but not for a user's files. */
  readonly honestKnown: boolean;
  /** False skips naive broadcast, the lower bound and the accuracy. */
  readonly baseline?: boolean;
  readonly compress?: boolean | undefined;
}

/** A finished simulated run. */
export interface Run extends FinishedRun {
  readonly report: Report;
  readonly simulation: SimulatedConsortium;
  readonly timeline: Timeline;
}

/**
 * Returns the value of an optional boolean option.
 * @throws `OPTION_INVALID` if it has another type
 */
export function booleanOption(option: string, value: boolean | undefined): boolean | undefined {
  if (value !== undefined && typeof value !== 'boolean') optionError(option, 'is neither true nor false');
  return value;
}

/**
 * Runs the protocol through all epochs under the invariant checker, and then naive broadcast on the same data and network.
 * @throws `TOO_MANY_FAULTS`; `OPTION_INVALID` for result rules that exclude each other
 */
export function runConsortium(options: RunOptions): Run {
  const startedAt = wallClock();
  const { schema, epochs, faults, adversaries, network, suite, baseline = true, onProgress } = options;
  const seed = options.seed ?? freshBytes();
  const banks = epochs[0]!;
  expectTolerance(banks.length, faults);
  onProgress?.(`setting up ${banks.length} banks`);
  const recorder = new TimelineRecorder(banks.length, network.deltaMs);
  const byEpoch: EpochReport[] = [];
  let delivered = 0;
  let oprfMessages = 0;
  const simulation = new SimulatedConsortium({
    schema,
    banks,
    faults,
    adversaries,
    network,
    suite,
    seed,
    // The seeded generator is predictable, so an unseeded run must not derive its keys from it.
    ...(options.seed === null && { keys: banks.map(() => freshKeys(suite.bls)) }),
    parameters: options.manifestParameters,
    ...options.rules,
    proofs: options.prover && { prover: options.prover, clock: wallClock, onProgress },
    oprf: options.oprfLimits && {
      ...options.oprfLimits,
      onSend: () =>
        onProgress?.(
          `requesting OPRF evaluations for epoch ${byEpoch.length + 1}, ${++oprfMessages} messages sent`,
        ),
    },
    onTrace: (event) => {
      recorder.record(event);
      if (event.kind === 'deliver' && ++delivered % PROGRESS_EVERY === 0)
        onProgress?.(`epoch ${byEpoch.length + 1} of ${epochs.length}, ${delivered} messages delivered`);
    },
  });
  const { consortium } = simulation;
  const { manifest } = consortium;
  const honest = [...banks.keys()].filter((bank) => !adversaries.has(bank));
  let last!: EpochRecord;
  for (const [epoch, data] of epochs.entries()) {
    onProgress?.(`epoch ${epoch + 1} of ${epochs.length}`);
    delivered = 0;
    recorder.begin(simulation.now);
    last = simulation.runEpoch(epoch === 0 ? undefined : data.map(({ dataset }) => dataset));
    const truth = options.truths[epoch] ?? null;
    byEpoch.push(
      baseline ? measureEpoch(last, { manifest, honest, truth }) : epochReport(last, manifest, honest),
    );
    if (!last.complete) break;
  }
  const run = { setup: options, consortium, last, adversaries, network: describeNetwork(network), startedAt };
  const measured = baseline ? measureBaseline(options, last, honest, seed) : null;
  const plain = dryRunReport(run, byEpoch);
  const report: Report = {
    ...plain,
    invariantsChecked: true,
    violations: [...simulation.checker.violations],
    naive: measured?.naive ?? null,
    perBank: plain.perBank.map((bank, i) => ({
      ...bank,
      honest: bank.honest ?? (options.honestKnown || null),
      ...measured?.perBank[i],
    })),
  };
  return { ...run, report, simulation, timeline: recorder.timeline };
}

/** Measures naive broadcast of the last epoch's records, and each bank's lower bound. */
function measureBaseline(
  options: RunOptions,
  last: EpochRecord,
  honest: readonly number[],
  seed: number | Uint8Array,
) {
  options.onProgress?.('measuring naive broadcast on the same data');
  const broadcast = (): NaiveOptions => ({
    datasets: last.datasets.map((dataset) => dataset.oprf?.plain ?? dataset),
    faults: options.faults,
    network: options.network,
    random: new Random(seed).fork('naive'),
    // A bank that sent nothing in our protocol is assumed to be silent in the baseline too.
    silent: [...last.datasets.keys()].filter((bank) => last.traffic.sent[bank]!.messages === 0),
  });
  const { messages, bytes, traffic } = runNaive(broadcast());
  return {
    naive: { messages, bytes, compressedBytes: compressedNaiveBytes(broadcast(), options.compress) },
    perBank: lowerBounds(last, honest).map((lowerBoundBytes, bank) => ({
      naiveBytes: traffic.sent[bank]!.bytes + traffic.received[bank]!.bytes,
      lowerBoundBytes,
    })),
  };
}

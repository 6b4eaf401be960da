import type { Dataset } from '../../data/records/dataset.js';
import type { Schema } from '../../data/schema/schema.js';
import type { ProtocolParameters } from '../../protocol/config/parameters.js';
import { expectTolerance, quorum } from '../../protocol/config/quorum.js';
import { type Evidence, evidenceName, verifyEvidence } from '../../protocol/evidence/evidence.js';
import { freshBytes, freshKeys } from '../../protocol/local/consortium.js';
import type { EpochRecord } from '../../protocol/local/epoch-record.js';
import { cryptographyOf } from '../../protocol/local/memoised-suite.js';
import { optionError } from '../../protocol/local/option-error.js';
import { describeGuessing } from '../../protocol/local/options.js';
import type { DryRunProver } from '../../protocol/local/proof-host.js';
import { Random } from '../../protocol/local/random.js';
import type { ResultRules } from '../../protocol/local/result-rules.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { bankStates } from '../../report/model/bank-state.js';
import { lowerBounds, measureEpoch } from '../../report/model/epoch-report.js';
import type { BankReport, EpochReport, Report } from '../../report/model/report.js';
import type { Adversary } from '../adversaries/strategy/adversary.js';
import { type NaiveOptions, type NaiveResult, runNaive } from '../baseline/naive.js';
import { compressedNaiveBytes } from '../baseline/naive-compressed.js';
import { Simulation } from '../hosts/simulation.js';
import type { SimulatedOprfOptions } from '../hosts/tag-options.js';
import { type Timeline, TimelineRecorder } from '../metrics/timeline.js';
import type { NetworkModel } from '../network/network.js';
import { describeNetwork } from '../network/presets.js';
import { describeProofs } from './proof-options.js';

/** What a run needs, from whichever side it was asked for. */
export interface RunOptions {
  readonly schema: Schema;
  /** Names and records of the banks, for each epoch in turn. */
  readonly epochs: readonly (readonly { readonly id: string; readonly dataset: Dataset }[])[];
  readonly truths: readonly (Dataset | null)[];
  readonly faults: number;
  readonly adversaries: ReadonlyMap<number, Adversary>;
  readonly network: NetworkModel;
  readonly rules: ResultRules;
  /** Of the manifest; what is left out has its default. */
  readonly manifestParameters: Pick<ProtocolParameters, 'statistics'> & Partial<ProtocolParameters>;
  readonly suite: Suite;
  /** Where proofs are required. */
  readonly prover?: DryRunProver | undefined;
  /** Under the private profile. */
  readonly guessing?: SimulatedOprfOptions | undefined;
  /** Decides keys, schedule and network; null for keys, and all else, that nobody can guess and no run repeats. */
  readonly seed: number | null;
  /** Whether a bank without an adversary is known to be honest: in a simulation it is, among real banks nobody knows. */
  readonly honestKnown: boolean;
  readonly parameters: Readonly<Record<string, number | string | boolean>>;
  /** Name of the bank to which the result is told; null or left out where the books of all are shown. */
  readonly reportOf?: string | null;
  /** Whether naive broadcast is measured compressed too; left out, where the books are small. */
  readonly compress?: boolean | undefined;
  readonly onProgress?: ((text: string) => void) | undefined;
}

/** A finished run: its report, and what the last epoch left. */
export interface Run {
  readonly report: Report;
  readonly simulation: Simulation;
  readonly last: EpochRecord;
  readonly timeline: Timeline;
}

/** The largest disclosure rate limit that a manifest can state. */
const MAX_RATE_LIMIT = 2 ** 32 - 1;

/**
 * The manifest's parameter for the option `disclosureRateLimit`; empty if the option is left out.
 * @throws `OPTION_INVALID`
 */
export function rateLimitParameter(limit: number | undefined): Partial<ProtocolParameters> {
  if (limit === undefined) return {};
  if (!Number.isSafeInteger(limit) || limit < 0 || limit > MAX_RATE_LIMIT)
    optionError('disclosureRateLimit', `is ${limit}, not a whole number from 0 to ${MAX_RATE_LIMIT}`);
  return { disclosureRateLimit: limit };
}

/**
 * The option `compress`, checked.
 * @throws `OPTION_INVALID`
 */
export function compressOption(compress: boolean | undefined): boolean | undefined {
  if (compress !== undefined && typeof compress !== 'boolean')
    optionError('compress', 'is neither true nor false');
  return compress;
}

/** Deliveries between two reports of progress. */
const PROGRESS_EVERY = 25;

/** Milliseconds for the one figure of a report that is not simulated. */
const wallClock = (): number => globalThis.performance.now();

/**
 * Runs the real protocol through all epochs under the oracle, then naive broadcast on the same data and network, and
 * measures both.
 * @throws `TOO_MANY_FAULTS`, `OPTION_INVALID` for rules that exclude one another
 */
export function runConsortium(options: RunOptions): Run {
  const started = wallClock();
  const { schema, epochs, faults, adversaries, network, suite, onProgress } = options;
  const seed = options.seed ?? freshBytes();
  const banks = epochs[0]!;
  expectTolerance(banks.length, faults);
  onProgress?.(`setting up ${banks.length} banks`);
  const recorder = new TimelineRecorder(banks.length, network.deltaMs);
  let [epochNow, delivered, aboutTags] = [0, 0, 0];
  const simulation = new Simulation({
    schema,
    banks,
    faults,
    adversaries,
    network,
    suite,
    seed,
    // Not from a generator that can be predicted.
    ...(options.seed === null && { keys: banks.map(() => freshKeys(suite.bls)) }),
    parameters: options.manifestParameters,
    ...options.rules,
    proofs: options.prover && { prover: options.prover, clock: wallClock, onProgress },
    oprf: options.guessing && {
      ...options.guessing,
      onSend: () => onProgress?.(`asking for tags of epoch ${epochNow + 1}, ${++aboutTags} messages sent`),
    },
    onTrace: (event) => {
      recorder.record(event);
      if (event.kind === 'deliver' && ++delivered % PROGRESS_EVERY === 0)
        onProgress?.(`epoch ${epochNow + 1} of ${epochs.length}, ${delivered} messages delivered`);
    },
  });
  const honest = banks.map((_, i) => i).filter((i) => !adversaries.has(i));
  const byEpoch: EpochReport[] = [];
  let last: EpochRecord | undefined;
  for (const [epoch, data] of epochs.entries()) {
    onProgress?.(`epoch ${epoch + 1} of ${epochs.length}`);
    [epochNow, delivered] = [epoch, 0];
    recorder.begin(simulation.now);
    last = simulation.runEpoch(epoch === 0 ? undefined : data.map(({ dataset }) => dataset));
    byEpoch.push(
      measureEpoch(last, {
        manifest: simulation.consortium.manifest,
        honest,
        truth: options.truths[epoch] ?? null,
      }),
    );
    if (!last.complete) break;
  }
  onProgress?.('measuring naive broadcast on the same data');
  const broadcast = (): NaiveOptions => ({
    datasets: last!.datasets.map((dataset) => dataset.oprf?.plain ?? dataset),
    faults,
    network,
    random: new Random(seed).fork('naive'),
    // Who sends nothing to us would send nothing there.
    silent: banks.map((_, i) => i).filter((i) => last!.traffic.sent[i]!.messages === 0),
  });
  const naive = runNaive(broadcast());
  const compressedBytes = compressedNaiveBytes(broadcast(), options.compress);
  const { epoch: _, ...figures } = byEpoch[byEpoch.length - 1]!;
  const report: Report = {
    version: 1,
    protocol: 'concordat',
    seed: options.seed,
    epochs: byEpoch.length,
    banks: banks.length,
    faults,
    quorum: quorum(banks.length, faults),
    profile: simulation.consortium.manifest.profile,
    quota: simulation.consortium.manifest.disclosureRateLimit,
    ...figures,
    violations: [...simulation.checker.violations],
    naive: { messages: naive.messages, bytes: naive.bytes, compressedBytes },
    perBank: bankReports(options, simulation, last!, honest, naive),
    byEpoch,
    cryptography: cryptographyOf(suite),
    network: describeNetwork(network),
    parameters: {
      ...options.parameters,
      ...describeProofs(options.prover),
      ...describeGuessing(options.guessing),
    },
    durationMs: Math.round(wallClock() - started),
  };
  return { report, simulation, last: last!, timeline: recorder.timeline };
}

function bankReports(
  options: RunOptions,
  simulation: Simulation,
  last: EpochRecord,
  honest: readonly number[],
  naive: NaiveResult,
): BankReport[] {
  const { manifest } = simulation.consortium;
  const bounds = lowerBounds(last, honest);
  const held = new Map(honest.flatMap((bank) => last.evidence[bank]!.map((e) => [e.accused, e] as const)));
  const states = bankStates(last, honest, new Set([...held.keys(), ...(last.oprf?.proven.keys() ?? [])]));
  return options.epochs[0]!.map(({ id }, bank) => {
    const adversary = options.adversaries.get(bank);
    const evidence = held.get(bank);
    const asServer = last.oprf?.proven.get(bank);
    const work = last.work[bank]!;
    return {
      id,
      honest: adversary ? false : options.honestKnown ? true : null,
      adversary: adversary?.name ?? null,
      state: states[bank]!,
      evidence: [
        ...(evidence ? [{ kind: evidenceName(evidence), verified: verifies(evidence) }] : []),
        ...(asServer ? [{ kind: asServer, verified: true }] : []),
      ],
      disclosed: last.disclosed[bank]!.size,
      resultRoot: last.roots[bank] ?? null,
      bytesSent: last.traffic.sent[bank]!.bytes,
      bytesReceived: last.traffic.received[bank]!.bytes,
      naiveBytes: naive.traffic.sent[bank]!.bytes + naive.traffic.received[bank]!.bytes,
      lowerBoundBytes: bounds[bank]!,
      signatures: work.signatures,
      verifications: work.verifications,
    };
  });

  function verifies(evidence: Evidence): boolean {
    try {
      verifyEvidence(manifest, evidence, options.suite);
      return true;
    } catch {
      return false;
    }
  }
}

import { toHex } from './crypto/encoding/bytes.js';
import type { TreeOpening } from './data/outcome/result-tree.js';
import { Dataset } from './data/records/dataset.js';
import type { Schema } from './data/schema/schema.js';
import { STATISTICS_MODES, type StatisticsMode } from './protocol/config/parameters.js';
import { expectTolerance, maxFaults } from './protocol/config/quorum.js';
import { expectKnownOptions, optionError } from './protocol/local/option-error.js';
import { dryRunStatistics, loadSuite, oprfLimitsOf, type ProfileOptions } from './protocol/local/options.js';
import {
  describeRules,
  expectFunctions,
  type ResultRules,
  resultRulesOf,
} from './protocol/local/result-rules.js';
import {
  type ManifestDocument,
  manifestDocument,
  type SealDocument,
  sealDocument,
} from './protocol/seal/documents.js';
import { type RootSignature, signRoot } from './protocol/seal/receipts/cose.js';
import { type OutcomeDetails, outcomeDetails } from './report/model/outcome-details.js';
import type { Report } from './report/model/report.js';
import { resolveAdversary } from './sim/adversaries/adversaries.js';
import type { Adversary } from './sim/adversaries/strategy/adversary.js';
import { networkPreset } from './sim/network/presets.js';
import { type ProofOptions, proverOf } from './sim/run/proof-options.js';
import { compressOption, type RunOptions, rateLimitParameter, runConsortium } from './sim/run/run.js';

/** Options of {@link reconcile}. */
export interface ReconcileOptions extends ResultRules, ProofOptions, ProfileOptions {
  /** The schema of every data set: another digest is refused. */
  readonly schema: Schema;
  /** Each bank's records by its name. Insertion order is the order of the banks. */
  readonly datasets:
    | Readonly<Record<string, Dataset>>
    | readonly { readonly id: string; readonly dataset: Dataset }[];
  /** f, the faults to bear; ⌊(n − 1)/3⌋ by default. */
  readonly faults?: number;
  /** Banks that are made to misbehave, by name: what the others make of it is the point of a rehearsal. */
  readonly adversaries?: Readonly<Record<string, string | Adversary>>;
  /** What becomes of the column statistics; `aggregate` by default, but `none` under the `private` profile unless proofs are required. */
  readonly statistics?: StatisticsMode;
  /**
   * The most records of disputed or narrowly settled keys that one bank can be made to disclose in an epoch. Keys beyond it stay
   * unresolved. The default is that of a real node: as many records as always fit into one payload.
   */
  readonly disclosureRateLimit?: number;
  /**
   * Decides keys, schedule and network, so that the run can be repeated, and its seal forged by whoever knows the seed. Left
   * out, they are drawn from the platform's cryptographic randomness, and no other run has them.
   */
  readonly seed?: number;
  /**
   * Name of the bank to which breaks and explanations are told: of the others' records it learns what it would as a bank
   * among others, its own, the agreed ones, and what was opened to all. Left out, the books of all are shown, which only a
   * rehearsal has.
   */
  readonly reportOf?: string;
  /**
   * Whether naive broadcast is measured compressed too, for `naive.compressedBytes` of the report. That takes about a second
   * for 3 MB, so by default it is done where the books that differ have 2 MiB together at most.
   */
  readonly compress?: boolean;
  /** Told what is going on. */
  readonly onProgress?: (text: string) => void;
}

const OPTIONS: Readonly<Record<keyof ReconcileOptions, true>> = {
  schema: true,
  datasets: true,
  faults: true,
  adversaries: true,
  statistics: true,
  disclosureRateLimit: true,
  proofs: true,
  prover: true,
  profile: true,
  oprfBudget: true,
  oprfAllowance: true,
  seed: true,
  reportOf: true,
  functions: true,
  decide: true,
  reconcile: true,
  compress: true,
  onProgress: true,
};

/** What {@link reconcile} gives back: the result as the first bank that follows the protocol holds it. */
export interface ReconcileOutcome extends OutcomeDetails {
  /** Figures of the run, as `report.json` has them. */
  readonly report: Report;
  /** The manifest of the rehearsal's consortium, and marked as one; its keys are drawn, or follow from `seed`. */
  readonly manifest: ManifestDocument;
  /** Null when no agreement was reached; `report.agreement` is then false. */
  readonly seal: SealDocument | null;
  /** With `rows`, what receipts are made from; as confidential as they are. Left out without a seal. */
  readonly tree?: TreeOpening;
  /** For receipts: of the executors that follow the protocol and have the seal. */
  readonly rootSignatures?: readonly RootSignature[];
}

/**
 * Runs one epoch among these banks in this process: keys and manifest made for the occasion, real protocol, real
 * cryptography. For banks that do not trust one another each would run its own `Bank` instead; this shows what they
 * would get. Its seal is one of a rehearsal, and says so: all keys were in this process.
 *
 * The result is what `options.functions`, `options.decide` or `options.reconcile` make of the agreed inputs, by default
 * what the rules of the schema make of them; each is any deterministic function of these inputs.
 *
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, `ADVERSARY_UNKNOWN`
 * @example
 * ```ts
 * import { Dataset, defineSchema, reconcile } from 'concordat';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const copyOf = (balance: string) => Dataset.fromObjects(schema, [{ account: 1, balance }]);
 * const datasets = { north: copyOf('12.50'), south: copyOf('12.50'), east: copyOf('12.50'), west: copyOf('99.00') };
 *
 * const { report, rows, breaks } = await reconcile({ schema, datasets });
 * console.log(report.agreement, rows[0]?.values, breaks[0]?.dissenters); // true [ 1n, 1250n ] [ 'west' ]
 * ```
 */
export async function reconcile(options: ReconcileOptions): Promise<ReconcileOutcome> {
  expectKnownOptions(options, OPTIONS);
  const { schema, datasets = {}, seed = null } = options;
  const { statistics = dryRunStatistics(options) } = options;
  const banks = Array.isArray(datasets)
    ? [...(datasets as readonly { id: string; dataset: Dataset }[])]
    : Object.entries(datasets as Readonly<Record<string, Dataset>>).map(([id, dataset]) => ({ id, dataset }));
  const faults = options.faults ?? maxFaults(banks.length);
  expectTolerance(banks.length, faults);
  if (!STATISTICS_MODES.includes(statistics))
    optionError(
      'statistics',
      `is ${JSON.stringify(options.statistics)}, not one of ${STATISTICS_MODES.join(', ')}`,
    );
  if (seed !== null && (!Number.isSafeInteger(seed) || seed < 0))
    optionError('seed', `is ${seed}, not a whole number from 0`);
  for (const { id, dataset } of banks) {
    if (!(dataset instanceof Dataset))
      optionError(
        'datasets',
        `has "${id}" as something else than a Dataset, such as Dataset.fromObjects makes`,
      );
    if (toHex(dataset.schema.digest) !== toHex(schema.digest))
      optionError('datasets', `has "${id}" under another schema`);
  }
  expectFunctions(schema, options.functions);
  const adversaries = new Map<number, Adversary>();
  for (const [id, adversary] of Object.entries(options.adversaries ?? {})) {
    const index = banks.findIndex((bank) => bank.id === id);
    if (index < 0)
      optionError('adversaries', `names "${id}", which is none of ${banks.map((b) => b.id).join(', ')}`);
    adversaries.set(index, resolveAdversary(adversary));
  }
  const { reportOf = null } = options;
  const told = banks.findIndex(({ id }) => id === reportOf);
  if (reportOf !== null && told < 0)
    optionError('reportOf', `names "${reportOf}", which is none of ${banks.map((b) => b.id).join(', ')}`);
  if (adversaries.has(told)) optionError('reportOf', `names "${reportOf}", which is made to lie`);
  const asked: RunOptions = {
    schema,
    epochs: [banks],
    truths: [null],
    faults,
    adversaries,
    network: networkPreset('synchronous', { banks: banks.length }),
    manifestParameters: {
      statistics,
      ...rateLimitParameter(options.disclosureRateLimit),
    },
    prover: proverOf(options, schema, { statistics }),
    guessing: oprfLimitsOf(options, faults, [banks.map(({ dataset }) => dataset)]),
    rules: resultRulesOf(options),
    suite: await loadSuite(options),
    seed,
    honestKnown: false,
    reportOf,
    parameters: {
      banks: banks.length,
      faults,
      adversaries:
        [...adversaries].map(([bank, { name }]) => `${banks[bank]!.id}=${name}`).join(',') || 'none',
      statistics,
      ...(options.disclosureRateLimit === undefined ? {} : { quota: options.disclosureRateLimit }),
      ...describeRules(options),
      seed: seed ?? 'random',
    },
    compress: compressOption(options.compress),
    onProgress: options.onProgress,
  };
  const run = runConsortium(asked);
  const { report, simulation, last } = run;
  const { manifest, secrets } = simulation.consortium;
  const sealed = last.sealed.find((output, bank) => output?.outcome && !adversaries.has(bank));
  return {
    report,
    manifest: manifestDocument(manifest),
    seal: sealed ? sealDocument(manifest, sealed.seal) : null,
    ...(sealed?.outcome?.tree && { tree: sealed.outcome.tree }),
    rootSignatures: last.sealed.flatMap((output, bank) =>
      output && !adversaries.has(bank)
        ? (signRoot(manifest, output.seal, bank, secrets[bank]!, asked.suite) ?? [])
        : [],
    ),
    ...outcomeDetails(run, asked),
  };
}

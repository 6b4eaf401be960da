// The runs of `concordat simulate` whose figures docs/generated/measurements.md lists.
import { type GeneratedPlanOptions, simulationReport } from '../../src/sim/simulate/generated-plan.js';

/** The options of each run. The tests repeat the runs of four banks under the `shared` profile. */
export const CASES: readonly GeneratedPlanOptions[] = [
  { banks: 4, records: 1000 },
  { banks: 4, records: 1000, statistics: 'none' },
  { banks: 4, records: 1000, epochs: 2, churn: 0.01 },
  { banks: 10, records: 1000 },
  { banks: 10, records: 1000, statistics: 'none' },
  { banks: 10, records: 10000 },
  { banks: 31, records: 1000 },
  { banks: 10, records: 1000, disputed: 0.005 },
  { banks: 10, records: 1000, disputed: 0.02 },
  { banks: 4, records: 200 },
  { banks: 4, records: 200, adversaries: ['silent'], seed: 2 },
  { banks: 4, records: 200, adversaries: ['censor'], seed: 2 },
  { banks: 4, records: 200, profile: 'private' },
  { banks: 4, records: 200, profile: 'private', epochs: 2, churn: 0.01 },
];

export const COLUMNS = [
  'options',
  'rounds',
  'views',
  'messages',
  'bytes',
  'bytes of the busiest bank',
  'bytes of the start barrier',
  'bytes of the OPRF',
  'naive bytes',
  'disputed keys',
  'records disclosed',
];

/** Returns the options as they are written on the command line. */
const commandLine = (options: GeneratedPlanOptions): string =>
  Object.entries(options)
    .map(([name, value]) => `--${name === 'adversaries' ? 'adversary' : name} ${value}`)
    .join(' ');

/** Runs a simulation, and returns one cell for each of `COLUMNS`. */
export async function measureCase(options: GeneratedPlanOptions): Promise<string[]> {
  const { rounds, views, messages, bytes, naive, keys, disclosed } = await simulationReport(options);
  const figures = [
    rounds,
    views,
    messages.total,
    bytes.total,
    bytes.maxPerBank,
    bytes.byStep['start-barrier'] ?? 0,
    bytes.byStep.oprf ?? 0,
    naive.bytes,
    keys.disputed,
    disclosed.rawRecords,
  ];
  return [`\`${commandLine(options)}\``, ...figures.map((figure) => figure.toLocaleString('en-US'))];
}

// The runs of `concordat simulate` whose figures the page on costs lists.
import { type GeneratedPlanOptions, simulationReport } from '../../src/sim/simulate/generated-plan.js';

/** The options of each run. The tests repeat the run of four banks. */
export const CASES: readonly GeneratedPlanOptions[] = [
  { banks: 4, records: 200 },
  { banks: 16, records: 200 },
  { banks: 31, records: 200 },
  { banks: 100, records: 200 },
];

export const COLUMNS = ['options', 'rounds', 'messages', 'bytes', 'bytes of the busiest bank', 'naive bytes'];

/** Returns the options as they are written on the command line. */
const commandLine = (options: GeneratedPlanOptions): string =>
  Object.entries(options)
    .map(([name, value]) => `--${name} ${value}`)
    .join(' ');

/** Runs a simulation, and returns one cell for each of `COLUMNS`. */
export async function measureCase(options: GeneratedPlanOptions): Promise<string[]> {
  const { rounds, messages, bytes, naive } = await simulationReport(options);
  const figures = [rounds, messages.total, bytes.total, bytes.maxPerBank, naive.bytes];
  return [`\`${commandLine(options)}\``, ...figures.map((figure) => figure.toLocaleString('en-US'))];
}

// Prints the bytes of a second epoch, beside those of a broadcast of compressed changes.
//
//   node tools/run.mjs tools/measurements/later-epochs.ts [--trial]
//
// With `--trial`, it runs only the smallest case.

import { byteSize, comparison, grouped } from '../../src/report/text/numbers.js';
import { DEFAULT_CHURN } from '../../src/sim/datasets/generate.js';
import { planOnGeneratedData } from '../../src/sim/simulate/generated-plan.js';
import { runConsortium } from '../../src/sim/simulate/measured-consortium.js';
import { printHeader, printRow } from './markdown.js';

/** The first epoch under `private` takes milliseconds for each row and bank, so it has few and small cases. */
const SERIES = [
  { profile: 'guarded', banks: 4, sizes: [1000, 1500, 10_000, 100_000] },
  { profile: 'guarded', banks: 10, sizes: [500, 1000, 10_000, 100_000] },
  { profile: 'private', banks: 4, sizes: [1000, 10_000] },
] as const;
const CASES = SERIES.flatMap(({ sizes, ...options }) => sizes.map((records) => ({ ...options, records })));

printHeader(['profile', 'banks', 'rows', 'changed', 'Concordat', 'compressed changes', 'Concordat sends']);
for (const options of process.argv.includes('--trial') ? CASES.slice(0, 1) : CASES) {
  const { profile, banks, records } = options;
  console.error(`${banks} banks with ${records} rows under ${profile}`);
  const plan = await planOnGeneratedData({ ...options, epochs: 2 });
  // As in a sweep, the accuracy and the slowest checks are left out. Neither changes a message.
  const { report } = await runConsortium({ ...plan, truths: [], skipsRecomputation: true });
  if (!report.agreement || report.violations.length > 0) throw new Error('The run failed.');

  const own = report.bytes.total;
  const rival = report.naive!.compressedChangesBytes!;
  const [verdict] = comparison(own, rival)!;
  const rows = [records, Math.round(records * DEFAULT_CHURN)].map(grouped);
  printRow([`\`${profile}\``, banks, ...rows, byteSize(own), byteSize(rival), verdict]);
}

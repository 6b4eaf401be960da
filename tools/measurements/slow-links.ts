// Prints what whole nodes send on slow links, beside what they send on links without a limit.
//
//   node tools/run.mjs tools/measurements/slow-links.ts [--trial]
//
// With `--trial`, it runs only the last case.

import { grouped } from '../../src/report/text/numbers.js';
import { printHeader, printRow } from './markdown.js';
import { shareKeyProofs } from './shared-key-proofs.js';
import { advisedDelta, runCase, type SlowLinkCase } from './slow-link-cases.js';

const SHORT_DELTA = 1000;
const CASES: readonly SlowLinkCase[] = [
  { task: 'new bank', profile: 'shared', banks: 4, rows: 10_000, kbit: 64, delta: advisedDelta(64) },
  { task: 'disputes', profile: 'shared', banks: 4, rows: 1000, kbit: 64, delta: advisedDelta(64) },
  { task: 'first epoch', profile: 'private', banks: 4, rows: 500, kbit: 64, delta: SHORT_DELTA },
  { task: 'first epoch', profile: 'private', banks: 4, rows: 200, kbit: 32, delta: SHORT_DELTA },
];

shareKeyProofs();
printHeader([
  'task',
  'profile',
  'banks',
  'rows',
  'kbit/s',
  'Δ in ms',
  'bytes',
  'bytes on fast links',
  'ratio',
  'warnings',
]);
for (const each of process.argv.includes('--trial') ? CASES.slice(-1) : CASES) {
  const { task, profile, banks, rows, kbit, delta } = each;
  const fast = await runCase({ ...each, kbit: Infinity, delta: SHORT_DELTA });
  const { bytes, warnings } = await runCase(each);
  const numbers = [banks, rows, kbit, delta, bytes, fast.bytes].map(grouped);
  const added = [...warnings.keys()].filter((event) => !fast.warnings.has(event));
  printRow([task, profile, ...numbers, (bytes / fast.bytes).toFixed(2), added.join(', ') || '–']);
}

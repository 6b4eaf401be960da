// Prints the bytes on the wire of whole days with one epoch, beside those of two compressed broadcasts.
//
//   node tools/run.mjs tools/measurements/whole-day.ts [--trial]
//
// With `--trial`, it runs only four banks.

import { byteSize, grouped } from '../../src/report/text/numbers.js';
import { bankBranches, broadcastBytes, changesBytes, daysOf, generated } from './day-cases.js';
import { printHeader, printRow } from './markdown.js';
import { shareKeyProofs } from './shared-key-proofs.js';

const RECORDS = 1000;
const CASES = [
  ...[4, 7, 31].map((banks) => ({
    table: `${grouped(RECORDS)} rows`,
    create: () => generated(banks, RECORDS),
  })),
  { table: '`npm start`', create: bankBranches },
];

shareKeyProofs();
printHeader([
  'banks',
  'table',
  'first day',
  'second day',
  'of which its epoch',
  'compressed',
  'ratio',
  'compressed changes',
  "first day's epoch",
]);
for (const { table, create } of process.argv.includes('--trial') ? CASES.slice(0, 1) : CASES) {
  const consortium = create();
  const { firstDay, secondDay, firstEpoch, epoch } = await daysOf(consortium);
  const broadcast = broadcastBytes(consortium);
  const sizes = [firstDay, secondDay, epoch, broadcast].map(byteSize);
  const ratio = (secondDay / broadcast).toFixed(2);
  const changes = byteSize(changesBytes(consortium));
  printRow([consortium.datasets.length, table, ...sizes, ratio, changes, byteSize(firstEpoch)]);
}

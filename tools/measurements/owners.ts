// Prints the bytes of an epoch in which only owners have changed rows, beside those of their compressed broadcast.
//
//   node tools/run.mjs tools/measurements/owners.ts [--trial]
//
// With `--trial`, it runs only the smallest case.

import { byteSize, grouped } from '../../src/report/text/numbers.js';
import { printHeader, printRow } from './markdown.js';
import { ownedNight } from './owned-night.js';

const CASES = [4, 7].flatMap((banks) => [10, 100, 1000].map((changes) => ({ banks, changes })));

printHeader(['banks', 'changed rows', 'Concordat', 'the owners’ broadcast', 'ratio']);
for (const { banks, changes } of process.argv.includes('--trial') ? CASES.slice(0, 1) : CASES) {
  const { bytes, broadcast } = await ownedNight(banks, changes);
  printRow([banks, grouped(changes), byteSize(bytes), byteSize(broadcast), (bytes / broadcast).toFixed(1)]);
}

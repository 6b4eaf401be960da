// Prints the bytes of an epoch on good and bad days beside naive and compressed broadcast, and the costliest attacks.
//
//   node tools/run.mjs tools/measurements/bad-days.ts

import { byteSize } from '../../src/report/text/numbers.js';
import { resolveAdversary } from '../../src/sim/adversaries/adversaries.js';
import {
  attackDay,
  COLUMNS,
  DIVERGENT_DAYS,
  MILD_DAYS,
  measureAttacks,
  measureDay,
} from './bad-day-cases.js';
import { printHeader, printRow } from './markdown.js';

const BANKS = [7, 31] as const;
const EPOCHS = 2;
/** The titles of the attacks that get rows. */
const RANKS = ['costliest attack', 'second attack', 'third attack'];
/** The number of strategies that are described below the table. */
const LISTED = 8;

const costs = await measureAttacks(BANKS[0], EPOCHS);
const attacks = RANKS.map((title, i) => attackDay(title, costs[i]!));

printHeader(COLUMNS);
for (const banks of BANKS)
  for (const day of [...MILD_DAYS, ...attacks, ...DIVERGENT_DAYS]) {
    const cells = await measureDay(day, banks);
    console.error(cells.join(', '));
    printRow(cells);
  }

console.log(`\nOf all ${costs.length} strategies, these drew the most bytes among ${BANKS[0]} banks:\n`);
printHeader(['strategy', 'epoch', 'from honest banks', 'what it does']);
for (const { epoch, strategy, bytes } of costs.slice(0, LISTED))
  printRow([`\`${strategy}\``, epoch, byteSize(bytes), resolveAdversary(strategy).description ?? '']);

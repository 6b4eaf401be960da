// Prints the bytes of an epoch on good and bad days beside naive and compressed broadcast, and the costliest attacks.
//
//   node tools/run.mjs tools/measurements/bad-days.ts [--trial]
//
// With `--trial`, it runs three strategies, and only among four banks.

import { adversaries, OWNER_STRATEGIES, resolveAdversary } from '../../src/sim/adversaries/adversaries.js';
import {
  attackDay,
  COLUMNS,
  DIVERGENT_DAYS,
  MILD_DAYS,
  measureAttacks,
  measureDay,
} from './bad-day-cases.js';
import { printHeader, printRow } from './markdown.js';

const isTrial = process.argv.includes('--trial');
const BANKS = isTrial ? ([4] as const) : ([7, 31] as const);
const EPOCHS = 2;
/** The titles of the attacks that get rows. */
const RANKS = ['costliest attack', 'second attack', 'third attack'];

const strategies = Object.keys(adversaries)
  .filter((name) => !OWNER_STRATEGIES.includes(name))
  .slice(0, isTrial ? RANKS.length : undefined);
const costs = await measureAttacks(strategies, BANKS[0], EPOCHS);
const attacks = RANKS.map((title, i) => attackDay(title, costs[i]!));

printHeader(COLUMNS);
for (const banks of BANKS)
  for (const day of [...MILD_DAYS, ...attacks, ...DIVERGENT_DAYS]) {
    const cells = await measureDay(day, banks);
    console.error(cells.join(', '));
    printRow(cells);
  }

console.log(
  `\nOf all ${costs.length} strategies for a table without owners, these drew the most bytes among ${BANKS[0]} banks:\n`,
);
for (const { strategy } of costs.slice(0, RANKS.length))
  console.log(`- \`${strategy}\` ${resolveAdversary(strategy).description}.`);

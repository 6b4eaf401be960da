// Measures how often f Byzantine banks lead the first view when they try to bias the leader schedule. It runs only
// the schedule, not whole epochs.
//
//   node tools/run.mjs tools/measurements/leader-schedule.ts [--epochs N] [--runs N]
import { parseArgs } from 'node:util';
import { firstPlaces, STRATEGIES } from '../../test/protocol/fixtures/leader-order.js';
import { printHeader, printRow } from './markdown.js';

const { values } = parseArgs({
  options: { epochs: { type: 'string', default: '10000' }, runs: { type: 'string', default: '3' } },
});
const epochs = Number(values.epochs);
const runs = Number(values.runs);

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;
const strategies = Object.keys(STRATEGIES);
printHeader(['n', 'f', 'f / n', ...strategies]);
for (const faults of [1, 2, 3]) {
  const banks = 3 * faults + 1;
  const shares = strategies.map((strategy) => {
    let firsts = 0;
    for (let seed = 1; seed <= runs; seed++) firsts += firstPlaces({ banks, faults, strategy, epochs, seed });
    return percent(firsts / runs / epochs);
  });
  printRow([banks, faults, percent(faults / banks), ...shares]);
}

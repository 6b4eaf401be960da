// Prints the rounds, messages and bytes of selected runs of `concordat simulate`.
//
//   node tools/run.mjs tools/measurements/simulations.ts
import { printHeader, printRow } from './markdown.js';
import { COLUMNS, measureRun, RUNS } from './simulated-runs.js';

printHeader(COLUMNS);
for (const options of RUNS) printRow(await measureRun(options));

// Prints the rounds, messages and bytes of selected runs of `concordat simulate`.
//
//   node tools/run.mjs tools/measurements/simulations.ts
import { printHeader, printRow } from './markdown.js';
import { CASES, COLUMNS, measureCase } from './simulation-cases.js';

printHeader(COLUMNS);
for (const options of CASES) printRow(await measureCase(options));

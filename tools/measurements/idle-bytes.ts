// Prints the simulated bytes on the wire of idle banks, from their second minute to the given one.
//
//   node tools/run.mjs tools/measurements/idle-bytes.ts BANKS MINUTES

import { idleBytes } from './day-cases.js';

const MINUTE_MS = 60_000;
const [banks, minutes] = process.argv.slice(2).map(Number) as [number, number];
console.log(await idleBytes(banks, MINUTE_MS, minutes * MINUTE_MS));

// Prints the simulated bytes and packets of idle banks as JSON, from their second minute to the given one.
//
//   node tools/run.mjs tools/measurements/idle-bytes.ts BANKS MINUTES

import { idleTraffic } from './day-cases.js';

const MINUTE_MS = 60_000;
const [banks, minutes] = process.argv.slice(2).map(Number) as [number, number];
console.log(JSON.stringify(await idleTraffic(banks, MINUTE_MS, minutes * MINUTE_MS)));

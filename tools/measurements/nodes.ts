// Prints what whole nodes send on all channels, in an epoch and while they are idle.
//
//   node tools/run.mjs tools/measurements/nodes.ts BANKS…

import { printNodeTable } from './node-cases.js';
import { shareKeyProofs } from './shared-key-proofs.js';

shareKeyProofs();
await printNodeTable(process.argv.slice(2).map(Number));

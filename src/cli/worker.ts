import { parentPort, workerData } from 'node:worker_threads';
import { run } from './program.js';
import { redirectProgress } from './progress.js';
import type { Surroundings } from './supervised.js';

/** The thread of a command that `supervised` runs. */
const { args, isTerminal } = workerData as Surroundings;
// Streams of a thread do not know what they end in.
Object.assign(process.stdout, { isTTY: isTerminal });
redirectProgress((text) => parentPort!.postMessage(text));
process.exitCode = await run(args);

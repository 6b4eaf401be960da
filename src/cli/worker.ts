/** The program of the thread that `runInThread` starts. */

import { parentPort, workerData } from 'node:worker_threads';
import { run } from './program.js';
import { redirectProgress } from './progress.js';
import type { CommandThreadData } from './run-in-thread.js';

const { args, isTerminal } = workerData as CommandThreadData;
// A thread's streams do not know whether they lead to a terminal.
Object.assign(process.stdout, { isTTY: isTerminal });
redirectProgress((text) => parentPort!.postMessage(text));
process.exitCode = await run(args);

/** The program of a thread of `measureInThreads`. It answers each point with its row. */

import { parentPort, workerData } from 'node:worker_threads';
import type { SweepPoint } from '../../report/model/sweep.js';
import { PointRunner } from '../../sim/sweep/point-runner.js';

const runner = new PointRunner(workerData as number);
parentPort!.on('message', async (point: SweepPoint) => parentPort!.postMessage(await runner.measure(point)));

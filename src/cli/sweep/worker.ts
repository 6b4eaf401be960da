/** The program of a thread of `measureInThreads`. It answers each point with its rows. */

import { parentPort, workerData } from 'node:worker_threads';
import type { SweepPoint } from '../../report/model/sweep.js';
import type { PointSettings } from '../../sim/sweep/grid.js';
import { PointRunner } from '../../sim/sweep/point-runner.js';

const runner = new PointRunner(workerData as PointSettings);
parentPort!.on('message', async (point: SweepPoint) => parentPort!.postMessage(await runner.measure(point)));

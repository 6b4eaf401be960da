/** The program of a thread of `measureInThreads`. It answers each point with its rows. */

import { parentPort, workerData } from 'node:worker_threads';
import { buildSchema } from '../../data/schema/schema.js';
import type { SweepPoint } from '../../report/model/sweep.js';
import type { PointSettings } from '../../sim/sweep/grid.js';
import { PointRunner } from '../../sim/sweep/point-runner.js';

const { table, ...settings } = workerData as PointSettings;
// A schema loses its methods on the way into a thread.
const runner = new PointRunner({
  ...settings,
  ...(table && { table: { ...table, schema: buildSchema(table.schema) } }),
});
parentPort!.on('message', async (point: SweepPoint) => parentPort!.postMessage(await runner.measure(point)));

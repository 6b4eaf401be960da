import { availableParallelism } from 'node:os';
import type { SweepRow } from '../../report/model/sweep.js';
import { estimatedSeconds, type Grid } from '../../sim/sweep/grid.js';
import { PointRunner } from '../../sim/sweep/point-runner.js';
import { builtProgram, Thread } from '../../system/thread.js';

/** A run creates many short-lived objects, so a larger young generation saves garbage collections. */
const HEAP = { maxYoungGenerationSizeMb: 192 };

/** The estimated work that justifies one more thread, which takes about three seconds to load and compile the simulator. */
const SECONDS_PER_THREAD = 10;

/** Returns the number of threads that suits a grid: one for a small grid, and at most one for each core. */
export function defaultThreads({ points, ...settings }: Grid, cores = availableParallelism()): number {
  const seconds = points.reduce((sum, point) => sum + estimatedSeconds(point, settings), 0);
  return Math.min(cores, Math.ceil(seconds / SECONDS_PER_THREAD));
}

/**
 * Measures the points of a grid in at most `count` threads, and returns the rows in the grid's order. A row depends
 * only on its point and the settings, so the number of threads does not change the result.
 * @param onRow called with the number of finished points
 */
export async function measureInThreads(
  { points, ...settings }: Grid,
  count: number,
  onRow: (done: number) => void,
): Promise<SweepRow[]> {
  // Points with the same number of records share a generated table. Long runs go first, so that threads end together.
  const queue = [...points.entries()]
    .sort(
      ([, a], [, b]) =>
        b.records - a.records || estimatedSeconds(b, settings) - estimatedSeconds(a, settings),
    )
    .values();
  const rows: SweepRow[][] = [];
  let done = 0;
  const drain = async (measure: PointRunner['measure']): Promise<void> => {
    for (const [index, point] of queue) {
      rows[index] = await measure(point);
      onRow(++done);
    }
  };
  const needed = Math.min(count, points.length);
  if (needed === 1) {
    const runner = new PointRunner(settings);
    await drain((point) => runner.measure(point));
    return rows.flat();
  }
  const program = builtProgram('cli/sweep/worker.js');
  const threads = Array.from(
    { length: needed },
    () => new Thread(program, { workerData: settings, resourceLimits: HEAP }),
  );
  try {
    await Promise.all(threads.map((thread) => drain((point) => thread.request(point))));
  } finally {
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
  return rows.flat();
}

import { availableParallelism } from 'node:os';
import type { SweepPoint, SweepRow } from '../../report/model/sweep.js';
import { estimatedSeconds, type Grid } from '../../sim/sweep/grid.js';
import { measureGrid } from '../../sim/sweep/point-runner.js';
import { builtProgram, Thread } from '../../system/thread.js';

/** A run creates many short-lived objects, so a larger young generation saves garbage collections. */
const HEAP = { maxYoungGenerationSizeMb: 192 };

/**
 * The estimated work that justifies one more thread, which takes about three seconds to load and compile the
 * simulator.
 */
const SECONDS_PER_THREAD = 10;

/** Returns the number of threads that suits a grid: one for a small grid, and at most one for each core. */
export function defaultThreads({ points, ...settings }: Grid, cores = availableParallelism()): number {
  const seconds = points.reduce((sum, point) => sum + estimatedSeconds(point, settings), 0);
  return Math.min(cores, Math.ceil(seconds / SECONDS_PER_THREAD));
}

/** Runs {@link measureGrid} in at most `count` threads. */
export async function measureInThreads(grid: Grid, count: number, onProgress: (done: number) => void) {
  const length = Math.min(count, grid.points.length);
  if (length === 1) return measureGrid(grid, onProgress);
  const options = { workerData: grid, resourceLimits: HEAP };
  const threads = Array.from({ length }, () => new Thread(builtProgram('cli/sweep/worker.js'), options));
  const runners = threads.map((each) => ({
    measure: (point: SweepPoint) => each.request<SweepRow[]>(point),
  }));
  const terminate = () => Promise.all(threads.map((each) => each.terminate()));
  return measureGrid(grid, onProgress, runners).finally(terminate);
}

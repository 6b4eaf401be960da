// A sweep runs the simulator at every point of a grid. `grid.ts` lists the points and `point-runner.ts`
// measures them.
import { type SweepResult, sweepResult } from '../../report/model/sweep.js';
import type { SweepOptions } from './grid.js';

/**
 * Simulates one or more epochs for every combination of the given settings, and compares the bytes with naive
 * broadcast, compressed broadcast, a broadcast of changed rows, a trusted hub and the lower bound. The result
 * names the break-even points within the grid, and the epoch in which each run has paid for itself.
 *
 * Each row has the figures of {@link simulate} for the same settings and seed. Every run is checked
 * for agreement, integrity and termination. Runs with an adversary get all checks of `simulate`, which also
 * recompute the result from the records. The runs occupy the calling thread one after another; the command
 * `concordat sweep` spreads a large grid over all cores.
 *
 * @throws `OPTION_INVALID`, also for a grid that is too large without `force`; `TOO_MANY_FAULTS`,
 * `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`, `NETWORK_INVALID`
 * @example Find the size of a table below which naive broadcast sends less
 * ```ts
 * import { sweep } from 'concordat/sim';
 *
 * const { rows, breakEvens } = await sweep({ banks: [4], records: [10, 100] });
 * console.log(rows.map((row) => row.bytes < row.naiveBytes)); // [ false, true ]
 * console.log(breakEvens[0]?.loses.records, breakEvens[0]?.wins.records); // 10 100
 * ```
 * @category Simulating
 * @stable
 */
export async function sweep(options: SweepOptions = {}): Promise<SweepResult> {
  // Loaded on demand, to keep the import of `concordat/sim` fast.
  const { planGrid } = await import('./grid.js');
  const { measureGrid } = await import('./point-runner.js');
  const grid = planGrid(options);
  return sweepResult(grid, await measureGrid(grid, (done) => options.onProgress?.(done, grid.points.length)));
}

// A sweep runs the simulator at every point of a grid. `grid.ts` lists the points, `table.ts` samples a
// table that the user gives, and `point-runner.ts` measures the points.
import type { Schema } from '../../data/schema/schema.js';
import { type SweepResult, sweepResult } from '../../report/model/sweep.js';
import type { SweepOptions } from './grid.js';

/**
 * Simulates one or more epochs for every combination of the given settings, and compares the bytes with naive
 * broadcast, compressed broadcast, a broadcast of changed rows with and without compression, a trusted hub and
 * the lower bound. The result names the break-even points within the grid, and the epoch in which each run
 * has paid for itself.
 *
 * The banks hold copies of generated payments, or of your own `table`. On payments, each row has the figures
 * of {@link simulate} for the same settings and seed. Every run is checked
 * for agreement, integrity and termination. Runs with an adversary get all checks of `simulate`, which also
 * recompute the result from the records. The runs occupy the calling thread one after another; the command
 * `concordat sweep` spreads a large grid over all cores.
 *
 * @throws `OPTION_INVALID`, also for a grid that is too large without `force`; `TOO_MANY_FAULTS`,
 * `ADVERSARY_UNKNOWN`, `ADVERSARY_INVALID`, `NETWORK_INVALID`; `DATASET_ROW_INVALID` or
 * `DATASET_DUPLICATE_KEY` for a row of `table`
 * @example Find the size of a table below which naive broadcast sends less
 * ```ts
 * import { sweep } from 'concordat/sim';
 *
 * const { rows, breakEvens } = await sweep({ banks: [4], records: [10, 100] });
 * console.log(rows.map((row) => row.bytes < row.naiveBytes)); // [ false, true ]
 * console.log(breakEvens[0]?.loses.records, breakEvens[0]?.wins.records); // 10 100
 * ```
 * @example Derive the banks' copies from a table of your own
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { sweep } from 'concordat/sim';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'vote',
 *   key: ['account'],
 *   fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
 * });
 * const table = Array.from({ length: 50 }, (_, account) => ({ account, balance: `${account}.50` }));
 *
 * const { rows } = await sweep({ schema, table, banks: [4], divergence: [0.1] });
 * console.log(rows.map((row) => row.records)); // [ 10, 50 ]
 * ```
 * @category Simulating
 * @stable
 */
export async function sweep<S extends Schema = Schema>(options: SweepOptions<S> = {}): Promise<SweepResult> {
  // Loaded on demand, to keep the import of `concordat/sim` fast.
  const { planGrid } = await import('./grid.js');
  const { measureGrid } = await import('./point-runner.js');
  const grid = planGrid(options as SweepOptions);
  return sweepResult(grid, await measureGrid(grid, (done) => options.onProgress?.(done, grid.points.length)));
}

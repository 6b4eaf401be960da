// Finds where Concordat's line crosses that of a broadcast in a plot of bytes.

import { type Baseline, beats, comparableRows, type SweepRow } from '../model/sweep.js';

/** A break-even point against a broadcast, between two neighbouring points of a plot. */
export interface Crossing {
  readonly baseline: Baseline;
  /** The index of the point before the crossing. */
  readonly index: number;
  /** True if Concordat sends less at the next point. */
  readonly overtakes: boolean;
  /**
   * How far towards the next point the two lines meet on a logarithmic scale, from 0 to 1. This and `bytes`
   * place a mark, and are no measurements.
   */
  readonly share: number;
  readonly bytes: number;
}

/** Returns the crossings with some baselines along a line. A run without agreement is no end of a crossing. */
export function crossingsOf(line: readonly SweepRow[], baselines: readonly Baseline[]): Crossing[] {
  return baselines.flatMap((baseline) =>
    line.slice(1).flatMap((after, index) => {
      const before = line[index]!;
      if (comparableRows([before, after], baseline).length < 2) return [];
      const overtakes = beats(after, baseline);
      if (overtakes === beats(before, baseline)) return [];

      const gap = (row: SweepRow): number => Math.log(row.bytes / row[baseline]!);
      const share = gap(before) / (gap(before) - gap(after));
      return {
        baseline,
        index,
        overtakes,
        share,
        bytes: before.bytes * (after.bytes / before.bytes) ** share,
      };
    }),
  );
}

// Compares the processor time that `sweep` estimates for a point with the time that the point takes.
//
//   npm run bench -- sweep-estimate
//
// It exits with 1 if an estimate is off by more than the factor that `estimatedSeconds` promises.
import { estimatedSeconds, planGrid, type SweepOptions } from '../../../src/sim/sweep/grid.js';
import { measureGrid } from '../../../src/sim/sweep/point-runner.js';
import { describeHost } from '../machine.js';

const MAX_FACTOR = 3;

/** Grids of one point each. Every term of the estimate is the largest in at least one of them. */
const GRIDS: readonly SweepOptions[] = [
  { banks: [7], records: [1000] },
  { banks: [64], records: [100] },
  { banks: [256], records: [100] },
  { banks: [64], records: [100], disputed: [0.01] },
  { banks: [100], records: [100], disputed: [0.01] },
  { banks: [256], records: [100], disputed: [0.01] },
  { banks: [100], records: [100], disputed: [0.01], profile: ['guarded'] },
  { banks: [64], records: [100], adversaries: ['equivocate'] },
  { banks: [64], records: [100], adversaries: ['silent'] },
  { banks: [10], records: [2000], disputed: [0.5] },
  { banks: [64], records: [1000], disputed: [0.1] },
  { banks: [10], records: [50_000] },
  { banks: [64], records: [1000], divergence: [0.5] },
  { banks: [4], records: [1000], profile: ['private'] },
  { banks: [16], records: [50], profile: ['private'] },
  { banks: [4], records: [10_000], epochs: 10 },
];

/** Returns the estimated and the measured processor time of a grid of one point, in seconds. */
async function secondsOf(options: SweepOptions): Promise<{ estimated: number; measured: number }> {
  const grid = planGrid(options);
  const before = process.cpuUsage();
  await measureGrid(grid, () => {});
  const { user, system } = process.cpuUsage(before);
  return { estimated: estimatedSeconds(grid.points[0]!, grid), measured: (user + system) / 1e6 };
}

// The estimate leaves out the time in which the simulator's code is compiled.
await secondsOf({ banks: [7], records: [1000], epochs: 3 });

console.log(describeHost());
console.log('\n| point | estimated | measured | ratio |\n|---|--:|--:|--:|');
for (const options of GRIDS) {
  const { estimated, measured } = await secondsOf(options);
  const point = Object.entries(options).map(([name, value]) => `${name} ${value}`);
  const ratio = estimated / measured;
  console.log(
    `| ${point.join(', ')} | ${estimated.toFixed(1)} s | ${measured.toFixed(1)} s | ${ratio.toFixed(2)} |`,
  );
  if (ratio > MAX_FACTOR || ratio < 1 / MAX_FACTOR) process.exitCode = 1;
}

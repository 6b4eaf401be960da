// Compares honest epochs under protocols 15 and 14, which take turns on the same records. Both allow
// unreadable rows, but no bank has one.
//
//   npm run bench -- protocols
//
// Each protocol has other sketch keys, so chance decides whether a leader asks for more symbols. Rounds and messages are therefore
// the fewest of several seeds. The ratio of the bytes is that of the medians. That of the times is the median over the seeds,
// whose two runs follow each other, because a shared machine's speed drifts. The command exits with 1 if protocol 15 takes more rounds
// or messages, over 1.01 times the bytes, or over 1.03 times the processor time.
import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { describeHost } from '../machine.js';
import { datasetsOf, type EpochCost, runEpoch, type Workload } from './run.js';

const MAX_BYTES = 1.01;
const MAX_TIME = 1.03;
const OLDER = 14;
const NEWER = 15;

const WORKLOADS: readonly (Workload & { readonly seeds: number })[] = [
  { banks: 4, records: 1000, seeds: 81 },
  { banks: 4, records: 1000, disputed: 0.05, seeds: 81 },
  { banks: 7, records: 1000, seeds: 61 },
  { banks: 7, records: 1000, disputed: 0.05, seeds: 41 },
  { banks: 31, records: 1000, disputed: 0.01, seeds: 81 },
  { banks: 4, records: 50_000, isLastEmpty: true, seeds: 15 },
];

type Measured = EpochCost & { readonly seconds: number };

const suite = await loadSuite();
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

function measure(workload: Workload, protocol: number, seed: number): Measured {
  // A dataset keeps what an epoch has computed from it, so each run gets its own.
  const datasets = datasetsOf(workload);
  const before = process.cpuUsage();
  const cost = runEpoch(suite, datasets, protocol, seed);
  const { user, system } = process.cpuUsage(before);
  return { ...cost, seconds: (user + system) / 1e6 };
}

/** Prints one line, and returns whether the newer protocol is within its limits. */
function compare({ seeds, ...workload }: (typeof WORKLOADS)[number]): boolean {
  const runs = new Map<number, Measured[]>([
    [OLDER, []],
    [NEWER, []],
  ]);
  measure(workload, NEWER, 0);
  for (let seed = 1; seed <= seeds; seed++) {
    for (const protocol of seed % 2 === 0 ? [OLDER, NEWER] : [NEWER, OLDER]) {
      runs.get(protocol)!.push(measure(workload, protocol, seed));
    }
  }

  const all = (protocol: number, figure: keyof Measured) => runs.get(protocol)!.map((run) => run[figure]);
  const least = (protocol: number, figure: keyof Measured) => Math.min(...all(protocol, figure));
  const bytes = median(all(NEWER, 'bytes')) / median(all(OLDER, 'bytes'));
  const olderSeconds = all(OLDER, 'seconds');
  const time = median(all(NEWER, 'seconds').map((seconds, i) => seconds / olderSeconds[i]!));
  const figures = [
    `rounds ${least(NEWER, 'rounds')}/${least(OLDER, 'rounds')}`,
    `messages ${least(NEWER, 'messages')}/${least(OLDER, 'messages')}`,
    `bytes ${bytes.toFixed(3)}`,
    `processor time ${time.toFixed(3)}`,
  ];
  console.log(`${JSON.stringify(workload)}: ${figures.join(', ')}`);
  const isEqual =
    least(NEWER, 'rounds') <= least(OLDER, 'rounds') && least(NEWER, 'messages') <= least(OLDER, 'messages');
  return isEqual && bytes <= MAX_BYTES && time <= MAX_TIME;
}

console.log(describeHost());
process.exitCode = WORKLOADS.map(compare).every(Boolean) ? 0 : 1;

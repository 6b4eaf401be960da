// The rows of the comparison and their goals. The goals were set relative to commit 7a9596e.
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import type { GeneratedPlanOptions } from '../../../src/sim/simulate/generated-plan.js';
import { duration } from '../table.js';
import { exponent, type Figure, type Goal, type Row, type Section } from './comparison.js';
import type { Figures, Run } from './jobs.js';
import type { Latency, LatencyOptions } from './latency.js';

const atMost = (limit: number): Goal => ({ of: 'now', atMost: limit });
const ratioAtMost = (limit: number): Goal => ({ of: 'ratio', atMost: limit });
const size = (bytes: number): string => byteSize(Math.round(bytes));

const CALM: LatencyOptions = {
  banks: 10,
  records: 1000,
  parameters: { statistics: 'on' },
};

function delayRows(
  id: string,
  what: string,
  [toCommit, toSeal]: readonly [number, number],
  latency: (run: Run) => Promise<Latency>,
): Row[] {
  const row = (end: string, figure: 'toCommit' | 'toSeal', limit: number): Row => ({
    id,
    what: `${what}: to the ${end}`,
    format: String,
    goal: atMost(limit),
    measure: async (run) => ({ value: (await latency(run))[figure] }),
  });
  return [row('commit certificate', 'toCommit', toCommit), row('seal', 'toSeal', toSeal)];
}

const silentRow = (count: number, what: string, limit: number): Row => ({
  id: `silent-${count}`,
  what,
  format: (deltas) => `${deltas.toFixed(1)}Δ`,
  goal: atMost(limit),
  measure: async (run) => {
    const calm = await run('latency', CALM);
    const { deltas } = await run('latency', {
      ...CALM,
      fault: { kind: 'silent', banks: calm.schedule.slice(0, count) },
    });
    return { value: deltas - calm.deltas, note: `${deltas.toFixed(1)}Δ in all` };
  },
});

const delays: Section = {
  title: 'Epochs: delays',
  about: `Ten banks with 1,000 records and 1% divergence, on the synchronous network, in the second epoch, after the start barrier. Delays are the length of
the longest message chain from the start of the epoch to the slowest honest bank. The slices carry statistics. In "lists differ", the last
bank in the leader schedule sends its slices only to every second bank. The cost of silent leaders is the extra simulated time to the
commit certificate.`,
  rows: [
    ...delayRows('nothing-dealt', 'nothing is dealt', [4, 8], (run) =>
      run('latency', { ...CALM, parameters: { statistics: 'none' } }),
    ),
    ...delayRows('slices', 'with slices', [5, 8], (run) => run('latency', CALM)),
    ...delayRows('lists-differ', 'lists differ', [6, 9], async (run) => {
      const { schedule } = await run('latency', CALM);
      return run('latency', { ...CALM, fault: { kind: 'partial', banks: schedule.slice(-1) } });
    }),
    silentRow(1, 'the first leader is silent', 6),
    silentRow(3, 'the first three leaders are silent', 20),
  ],
};

type Shape = readonly [banks: number, records: number];

const idOf = (shape: Shape): string => shape.join('x');
const nameOf = (shape: Shape): string => shape.map((count) => grouped(count)).join(' × ');
const twoEpochs = (run: Run, [banks, records]: Shape, more: GeneratedPlanOptions = {}): Promise<Figures> =>
  run('simulate', { banks, records, epochs: 2, ...more });

const bytesRow = (shape: Shape, limit: number, more: GeneratedPlanOptions = {}): Row => ({
  id: idOf(shape),
  what: nameOf(shape),
  format: size,
  goal: atMost(limit),
  measure: async (run) => {
    const [first, second] = (await twoEpochs(run, shape, more)).epochs;
    return { value: second!.bytes, note: `first ${size(first!.bytes)}` };
  },
});

const ofNaive = (ratio: number): string => `${ratio.toFixed(2)} × naive`;

function overNaive({ epochs, naiveBytes }: Figures): Figure {
  const { bytes } = epochs.at(-1)!;
  const first = epochs.length > 1 ? `, first ${size(epochs[0]!.bytes)}` : '';
  return { value: bytes / naiveBytes, note: `${size(bytes)}${first}` };
}

const disputedRow: Row = {
  id: 'disputed',
  what: 'a disputed key, 10 banks, 50 of 1,000',
  format: size,
  goal: atMost(8e3),
  measure: async (run) => {
    const calm = (await twoEpochs(run, [10, 1000])).epochs;
    const { epochs } = await twoEpochs(run, [10, 1000], { disputed: 0.05 });
    const [first, second] = epochs.map(
      ({ bytes, disputed }, i) => (bytes - calm[i]!.bytes) / (disputed - calm[i]!.disputed),
    );
    return { value: second!, note: `first ${size(first!)}` };
  },
};

const flightsRow: Row = {
  id: 'flights',
  what: 'the flights of 2011-12-01',
  format: ofNaive,
  goal: atMost(1.5),
  measure: async (run, { flights }) =>
    flights ? overNaive(await run('flights', { folder: flights })) : null,
};

const bytes: Section = {
  title: 'Epochs: bytes',
  about: `Banks × records: bytes on the wire in the second of two epochs, with the first in parentheses. Unless stated otherwise, runs use
seed 1, 1% divergence, statistics and no Byzantine bank. Between epochs 1% of the records change; a build too old for that
generates all of them again. The cost of a disputed key is the extra bytes over the run without disputes, divided by their number. The flights
(Li, Dong, Lyons, Meng and Srivastava, PVLDB 2013) are one epoch among their sources, with every claim kept as text.`,
  rows: [
    {
      id: '4x24',
      what: '4 × 24, no differences',
      format: ofNaive,
      goal: atMost(1),
      measure: async (run) => overNaive(await twoEpochs(run, [4, 24], { divergence: 0 })),
    },
    bytesRow([10, 1000], 75e3),
    bytesRow([10, 10_000], 100e3),
    {
      ...bytesRow([10, 10_000], 550e3, { adversaries: ['falsify'] }),
      id: 'falsify',
      what: '10 × 10,000, three `falsify`',
    },
    bytesRow([31, 1000], 600e3),
    bytesRow([100, 1000], 2.5e6),
    disputedRow,
    flightsRow,
  ],
};

/** The label and the format of each member of a cost. */
const COSTS = { ms: { name: 'processor', format: duration }, peakBytes: { name: 'memory', format: size } };

const simulateRow = (shape: Shape, figure: keyof typeof COSTS, goal?: Goal): Row => ({
  id: `simulate-${idOf(shape)}`,
  what: `simulate ${nameOf(shape)}: ${COSTS[figure].name}`,
  format: COSTS[figure].format,
  ...(goal && { goal }),
  measure: async (run) => ({
    value: (await run('simulate', { banks: shape[0], records: shape[1] }))[figure],
  }),
});

const work: Section = {
  title: 'Epochs: work',
  about: `Processor time over all threads, and peak resident memory, of one run in its own process. Goals for long runs are ratios,
since machines differ. A simulation is one epoch, including the invariant checker and uncompressed naive broadcast.`,
  rows: [
    simulateRow([100, 1000], 'ms', ratioAtMost(35 / 110)),
    simulateRow([100, 1000], 'peakBytes'),
    simulateRow([4, 100_000], 'ms', ratioAtMost(25 / 90)),
    simulateRow([4, 100_000], 'peakBytes', atMost(1.2e9)),
    {
      id: 'verify',
      what: 'verify a seal of 100 banks, keys checked before',
      format: duration,
      goal: atMost(500),
      measure: async (run) => {
        const { keys, seal } = await run('verify', await run('seal', { banks: 100 }));
        return { value: seal.ms, note: `keys ${duration(keys.ms)}` };
      },
    },
  ],
};

const BY_BANKS = [4, 10, 31, 100].map((banks): Shape => [banks, 1000]);
const BY_RECORDS = [1000, 3000, 10_000].map((records): Shape => [10, records]);
const SCALED_FIGURES: Readonly<Record<string, (figures: Figures) => number>> = {
  bytes: ({ epochs }) => epochs.at(-1)!.bytes,
  messages: ({ messages }) => messages,
  processor: ({ ms }) => ms,
};

/** Returns the rows with the growth exponents along one axis of the shapes: 0 for banks, 1 for records. */
const scalingRows = (of: string, shapes: readonly Shape[], axis: 0 | 1): Row[] =>
  Object.entries(SCALED_FIGURES).map(([name, figure]) => ({
    id: `in-${of}`,
    what: `${name}, in ${of}`,
    format: (power) => power.toFixed(2).replace('-0.00', '0.00'),
    hasNoRatio: true,
    measure: async (run, { skipped }) => {
      const kept = shapes.filter((shape) => !skipped.has(idOf(shape)));
      if (kept.length < 2) return null;
      const points: [number, number][] = [];
      for (const shape of kept) points.push([shape[axis], figure(await twoEpochs(run, shape))]);
      return { value: exponent(points), note: `at ${points.map(([x]) => x).join(', ')}` };
    },
  }));

const scaling: Section = {
  title: 'Epochs: scaling',
  about: `The exponent k of c · x^k, fitted by least squares on logarithms: over banks with 1,000 records each, and over records with ten
banks. The runs are those of the table of bytes. Bytes and messages are those of the second epoch, and time is that of the whole simulation.
An exponent describes only its range: fixed costs lower it, and so does a default that changes with the size.`,
  rows: [...scalingRows('banks', BY_BANKS, 0), ...scalingRows('records', BY_RECORDS, 1)],
};

/** The sections, by their names for `--only`. */
export const SECTIONS = { delays, bytes, work, scaling };

/** The values that `--skip` accepts: row ids, and points of the scaling fits. */
export const SKIPPABLE: readonly string[] = [
  ...new Set([
    ...Object.values(SECTIONS).flatMap(({ rows }) => rows.map(({ id }) => id)),
    ...[...BY_BANKS, ...BY_RECORDS].map(idOf),
  ]),
];

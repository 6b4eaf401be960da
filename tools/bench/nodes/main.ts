// Measures whole epochs of real nodes and `concordat reconcile`. It needs Linux.
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command, Option } from 'commander';
import { PROFILES } from '../../../src/consortium/manifest/parameters.js';
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import { buildOf } from '../epochs/build.js';
import type { Cost } from '../epochs/cost.js';
import { describeHost } from '../machine.js';
import { duration, line, times } from '../table.js';
import { Consortium, type EpochCost, NAMES, PATIENT, type Setup } from './consortium.js';
import { Directory } from './directory.js';
import { CHANGES, UNREADABLE_ROWS, WRONG_ROWS } from './payments.js';
import { fourFiles, wrongColumn } from './reconcile.js';
import { soak } from './soak.js';
import { median, resetPeak } from './usage.js';

interface Flags {
  readonly build?: string;
  readonly records: number;
  readonly profiles: readonly string[];
  readonly privateRecords: number;
  readonly pairs: number;
  readonly minutes: number;
  readonly keep?: boolean;
}

const command = new Command('npm run bench -- nodes')
  .description('Measure whole epochs of four real nodes, and `concordat reconcile`.')
  .addArgument(
    new Argument('[part...]', 'the sections to measure').choices([
      'profiles',
      'feeds',
      'busy-days',
      'unreadable',
      'owners',
      'reconcile',
      'differences',
      'soak',
    ]),
  )
  .option('--build <commit|folder>', 'the build to measure (default: the working tree)')
  .option(
    '--records <n>',
    'the size of the table in the parts `profiles`, `feeds` and `soak`; the others scale with it',
    Number,
    1_000_000,
  )
  .addOption(
    new Option('--profiles <name...>', 'the profiles in the part `profiles`')
      .choices(PROFILES)
      .default(PROFILES),
  )
  .option('--private-records <n>', 'the size of the table under the profile `private`', Number, 5000)
  .option('--pairs <n>', 'the pairs of epochs for each share in the part `busy-days`', Number, 3)
  .option('--minutes <n>', 'the length of the soak', Number, 30)
  .option('--keep', 'keep the folders and logs of the nodes')
  .parse(process.argv.slice(3), { from: 'user' });
const flags = command.opts<Flags>();
const { records, privateRecords } = flags;
if (![records, privateRecords].every((size) => Number.isInteger(size) && size >= 2 * CHANGES))
  command.error(`A table needs at least ${2 * CHANGES} records, because ${CHANGES} change in each epoch.`);
if (!Number.isInteger(flags.pairs) || flags.pairs < 1) command.error('--pairs must be a positive integer.');

const scratch = mkdtempSync(join(tmpdir(), 'concordat-nodes-'));
process.on('exit', () => flags.keep || rmSync(scratch, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
const build = buildOf(flags.build ?? '.', join(scratch, 'build'));

async function withConsortium<T>(name: string, setup: Setup, use: (consortium: Consortium) => Promise<T>) {
  const consortium = new Consortium(join(scratch, name), setup);
  await consortium.create();
  try {
    await consortium.start();
    return await use(consortium);
  } finally {
    await consortium.stop();
    if (!flags.keep) rmSync(consortium.folder, { recursive: true });
  }
}

const LATER_EPOCHS = 3;
/** This Δ covers the hashing of four nodes on two cores, and still lets a node repeat a lost OPRF request soon. */
const PRIVATE_DELTA = 30_000;

/** Measures a first epoch and some later ones. Returns a row for the first, and one for the medians of the others. */
function epochRows(name: string, setup: Setup): Promise<string[]> {
  return withConsortium('epochs', setup, async (consortium) => {
    const costs: (Cost & { readonly sent: number })[] = [];
    let sentBefore = 0;
    for (let epoch = 0; epoch <= LATER_EPOCHS; epoch++) {
      const { ms, peakBytes } = await consortium.measureEpoch(epoch);
      const sent = await consortium.sentBytes();
      costs.push({ ms, peakBytes, sent: sent - sentBefore });
      console.error(`${name}, epoch ${epoch}: ${JSON.stringify(costs.at(-1))}`);
      sentBefore = sent;
      for (const { pid } of consortium.processes) resetPeak(pid!);
    }

    return Object.entries({ first: costs.slice(0, 1), later: costs.slice(1) }).map(([epoch, some]) => {
      const ms = median(some.map((cost) => cost.ms));
      const perRow = epoch === 'first' ? duration(ms / setup.records) : '';
      const sent = median(some.map((cost) => cost.sent));
      const peak = Math.max(...some.map((cost) => cost.peakBytes));
      return line(name, grouped(setup.records), epoch, duration(ms), perRow, byteSize(sent), byteSize(peak));
    });
  });
}

/** Returns the method and the table of some runs of {@link epochRows}, whose names fill the first column. */
const epochsTable = (column: string, rows: readonly string[]): string[] => [
  `Four nodes share ${availableParallelism()} cores, and are linked by TLS. Their rows have eight fields, and each bank is wrong in ${WRONG_ROWS} rows. The first epoch includes the node's start. Before each of ${LATER_EPOCHS} later epochs, ${grouped(CHANGES)} rows change. Times and bytes are medians, and memory is the highest peak. The bytes count every message, without framing and TLS.`,
  [
    line(
      column,
      'rows',
      'epoch',
      'processor time of a node',
      'for each row',
      'bytes of all nodes',
      'memory of a node',
    ),
    line('---', '--:', '---', '--:', '--:', '--:', '--:'),
    ...rows,
  ].join('\n'),
];

async function profilesSection(): Promise<string[]> {
  const rows: string[] = [];
  for (const profile of flags.profiles) {
    const isPrivate = profile === 'private';
    const terms = { ...PATIENT, profile, ...(isPrivate && { delta: PRIVATE_DELTA }) };
    const setup = { build, records: isPrivate ? privateRecords : records, input: 'export', terms } as const;
    rows.push(...(await epochRows(`\`${profile}\``, setup)));
  }
  return epochsTable('profile', rows);
}

async function feedsSection(): Promise<string[]> {
  const terms = { ...PATIENT, profile: 'shared' };
  const rows: string[] = [];
  for (const input of ['export', 'feed'] as const) {
    rows.push(...(await epochRows(input, { build, records, input, terms })));
  }
  return epochsTable('input', rows);
}

/** The percentages of the rows that change between the two epochs of a pair. */
const BUSY_PERCENTAGES = [0.1, 1, 5, 20, 100];

/** The costs of a new consortium's first epoch, and of the one that follows it at once. */
interface EpochPair {
  readonly first: EpochCost;
  readonly later: EpochCost;
}

function measurePair(name: string, setup: Setup, percentage: number): Promise<EpochPair> {
  return withConsortium(name, setup, async (consortium) => {
    const first = await consortium.measureEpoch(0);
    for (const { pid } of consortium.processes) resetPeak(pid!);
    const later = await consortium.measureEpoch(1, Math.ceil((setup.records * percentage) / 100));
    return { first, later };
  });
}

/** Returns the row for one epoch of these pairs. Each time is divided by that of its own pair's first epoch. */
function busyDayRow(name: string, pairs: readonly EpochPair[], epoch: keyof EpochPair): string {
  const kinds = [(cost: EpochCost): Cost => cost, (cost: EpochCost): Cost => cost.job!];
  const ratios = kinds.map((of) => median(pairs.map((pair) => of(pair[epoch]).ms / of(pair.first).ms)));
  const peaks = kinds.map((of) => Math.max(...pairs.map((pair) => of(pair[epoch]).peakBytes)));
  return line(name, String(pairs.length), ...ratios.map(times), ...peaks.map((bytes) => byteSize(bytes)));
}

async function busyDaysSection(): Promise<string[]> {
  const size = Math.ceil(records / 5);
  const terms = { ...PATIENT, profile: 'guarded' };
  const setup = { build, records: size, input: 'export', hasJob: true, terms } as const;
  const cases = BUSY_PERCENTAGES.map((percentage) => ({ percentage, pairs: [] as EpochPair[] }));
  // The cases take turns, because a machine's speed drifts.
  for (let round = 0; round < flags.pairs; round++) {
    for (const { percentage, pairs } of cases) {
      pairs.push(await measurePair(`busy-days-${percentage}-${round}`, setup, percentage));
      console.error(busyDayRow(`${percentage}%`, pairs.slice(-1), 'later'));
    }
  }

  const allPairs = cases.flatMap(({ pairs }) => pairs);
  return [
    `Four nodes under \`guarded\` read exports of ${grouped(size)} rows. Three are services, which keep running, and the fourth is a job, which runs \`concordat node --once\`. Each measurement is a pair: a new consortium seals its first epoch, a share of the amounts changes at all banks, and the second epoch follows at once. The shares take turns. A time is the median ratio of the two epochs' processor times, and memory is the highest peak.`,
    [
      line(
        'changed rows',
        'pairs',
        'time of a service',
        'time of a job',
        'memory of a service',
        'memory of a job',
      ),
      line('---', '--:', '--:', '--:', '--:', '--:'),
      busyDayRow('the first epoch', allPairs, 'first'),
      ...cases.map(({ percentage, pairs }) => busyDayRow(`${percentage}%`, pairs, 'later')),
    ].join('\n'),
  ];
}

const QUIET_EPOCHS = 7;

async function unreadableSection(): Promise<string[]> {
  const size = Math.ceil(records / 5);
  const terms = { ...PATIENT, profile: 'guarded', maxUnreadableRows: 20 };
  const quietEpochMs = (hasUnreadableRows: boolean): Promise<number> =>
    withConsortium(
      'unreadable',
      { build, records: size, input: 'export', hasUnreadableRows, terms },
      async (consortium) => {
        await consortium.measureEpoch(0);
        const costs: number[] = [];
        for (let epoch = 1; epoch <= QUIET_EPOCHS; epoch++)
          costs.push((await consortium.measureEpoch(epoch, 0)).ms);
        return median(costs);
      },
    );
  const clean = await quietEpochMs(false);
  const dirty = await quietEpochMs(true);
  return [
    `Four services under \`guarded\` read exports of ${grouped(size)} rows, which are written again without a change before each epoch. No bank can read the unreadable rows, so their keys are disputed in every epoch. Times are medians of ${QUIET_EPOCHS} epochs.`,
    [
      line('unreadable rows', 'processor time of a node', 'ratio'),
      line('--:', '--:', '--:'),
      line('0', duration(clean), times(1)),
      line(String(UNREADABLE_ROWS), duration(dirty), times(dirty / clean)),
    ].join('\n'),
  ];
}

const OWNED_CHANGES = 9000;

async function ownersSection(): Promise<string[]> {
  const size = Math.max(OWNED_CHANGES, Math.ceil(records / 20));
  const nightMs = (input: Setup['input'], hasOwners: boolean): Promise<number> => {
    const table = new Directory(NAMES, size, OWNED_CHANGES, hasOwners);
    const terms = { ...PATIENT, profile: 'guarded', disclosureRateLimit: OWNED_CHANGES, ...table.terms };
    return withConsortium('owners', { build, records: size, input, table, terms }, async (consortium) => {
      await consortium.measureEpoch(0);
      const costs: number[] = [];
      for (let epoch = 1; epoch <= LATER_EPOCHS; epoch++)
        costs.push((await consortium.measureEpoch(epoch)).ms);
      return median(costs);
    });
  };

  const rows: string[] = [];
  for (const [input, name] of [
    ['export', '`concordat node`'],
    ['program', '`openBank`'],
  ] as const) {
    const voted = await nightMs(input, false);
    const owned = await nightMs(input, true);
    rows.push(line(name, duration(voted), duration(owned), times(owned / voted)));
  }
  return [
    `Four services under \`guarded\` read exports of ${grouped(size)} rows, of which ${grouped(OWNED_CHANGES)} change each night. Without owners, all banks make every change. With owners, only a row's home bank does, and the others follow a night later. The programs also read their changes and corrections. Times are a node's processor time, as the median of ${LATER_EPOCHS} nights.`,
    [line('bank', 'without owners', 'with owners', 'ratio'), line('---', '--:', '--:', '--:'), ...rows].join(
      '\n',
    ),
  ];
}

async function reconcileSection(): Promise<string[]> {
  const size = Math.ceil(records / 4);
  const { ours, peer } = await fourFiles(build, size, join(scratch, 'four'));
  const row = (what: string, { ms, peakBytes }: Cost) =>
    line(what, duration(ms), times(ms / peer.ms), byteSize(peakBytes));
  return [
    `Four files have ${grouped(size)} rows of eight fields, and each is wrong in 0.1% of them. DuckDB, on one thread, takes a trusted vote on whole rows, and writes the sorted table and the breaks. Times are medians of three alternating runs, from the command to the written result.`,
    [
      line('program', 'processor time', 'ratio', 'peak memory'),
      line('---', '--:', '--:', '--:'),
      row('`concordat reconcile`', ours),
      row('DuckDB', peer),
    ].join('\n'),
  ];
}

async function differencesSection(): Promise<string[]> {
  const keys = Math.ceil(0.02 * records);
  const table = [
    line('files', 'time for each differing key', 'memory for each differing key'),
    line('---', '--:', '--:'),
  ];
  for (const [banks, name] of [
    [2, 'two, so the keys are disputed'],
    [4, 'four, so the keys are settled'],
  ] as const) {
    const { equal, wrong } = await wrongColumn(build, banks, keys, join(scratch, 'differences'));
    const time = duration((wrong.ms - equal.ms) / keys);
    const memory = byteSize(Math.round((wrong.peakBytes - equal.peakBytes) / keys));
    table.push(line(name, time, memory));
    console.error(table.at(-1));
  }
  return [
    `The files have ${grouped(keys)} rows of eight fields, and one has all its amounts wrong. The cost of a key is the excess in processor time and peak memory over a run with the right amounts, divided by the number of rows.`,
    table.join('\n'),
  ];
}

async function soakSection(): Promise<string[]> {
  const terms = { profile: 'shared', delta: 5000, epochs: { cron: '* * * * *', gatherMs: 10_000 } };
  const { delays, resident, kills, peakBytes } = await withConsortium(
    'soak',
    { build, records, input: 'export', terms },
    (consortium) => soak(consortium, flags.minutes),
  );
  const sealed = delays.filter((delay) => delay !== null);
  const third = Math.ceil(resident.length / 3);
  const thirds = [0, 1, 2].map((part) => byteSize(median(resident.slice(part * third, (part + 1) * third))));
  return [
    `Four processes of \`concordat node\` have ${grouped(records)} records each, a schedule of every minute and a Δ of five seconds. Before each
epoch their exports are replaced, with ${grouped(CHANGES)} changes. Three of them are killed in turn during epochs, and started again at once.
All four have the same seals and the last result at the end.`,
    [
      line('what', 'measured'),
      line('---', '---'),
      line('minutes with a seal', `${sealed.length} of ${delays.length}`),
      line('kills', String(kills)),
      line(
        'seconds from the scheduled time to the written result',
        `median ${median(sealed).toFixed(1)}, at most ${Math.max(...sealed).toFixed(1)}`,
      ),
      line('resident memory of the fourth, as the median in each third of the time', thirds.join(', ')),
      line('highest peak of any process', byteSize(peakBytes)),
    ].join('\n'),
  ];
}

const PARTS = {
  profiles: profilesSection,
  feeds: feedsSection,
  'busy-days': busyDaysSection,
  unreadable: unreadableSection,
  owners: ownersSection,
  reconcile: reconcileSection,
  differences: differencesSection,
  soak: soakSection,
};
console.error(`${describeHost()}\n- Build: ${build.name}`);
for (const [name, measure] of Object.entries(PARTS)) {
  if (command.args.length === 0 || command.args.includes(name))
    console.log(`${(await measure()).join('\n\n')}\n`);
}

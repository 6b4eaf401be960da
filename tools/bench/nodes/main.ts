// Measures whole epochs of real nodes and `concordat reconcile`, and writes their sections of docs/generated/benchmarks.md.
// It needs Linux.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command, Option } from 'commander';
import { PROFILES } from '../../../src/consortium/manifest/parameters.js';
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import { buildHere, buildOf } from '../epochs/build.js';
import type { Cost } from '../epochs/cost.js';
import { describeHost } from '../machine.js';
import { RESULTS, writeSection } from '../sections.js';
import { duration, times } from '../table.js';
import { Consortium, type EpochCost, PATIENT, type Setup } from './consortium.js';
import { ADDING_EPOCHS, changeAllRows, FIRST_PERCENT, ROUNDS } from './old-table.js';
import { CHANGES, WRONG_ROWS } from './payments.js';
import { fourFiles, snapshots, wrongColumn } from './reconcile.js';
import { soak } from './soak.js';
import { bytesRead, median, resetPeak } from './usage.js';

interface Flags {
  readonly build?: string;
  readonly records: number;
  readonly profiles: readonly string[];
  readonly profileRecords: number;
  readonly largeBanks: number;
  readonly minutes: number;
  readonly out: string;
  readonly keep?: boolean;
}

const command = new Command('npm run bench -- nodes')
  .description('Measure whole epochs of four real nodes, and `concordat reconcile`.')
  .addArgument(
    new Argument('[part...]', 'the sections to measure').choices([
      'epochs',
      'large',
      'busy-days',
      'old-table',
      'reconcile',
      'differences',
      'wrong-bank',
      'profiles',
      'soak',
    ]),
  )
  .option('--build <commit|folder>', 'the build to measure (default: the working tree, built first)')
  .option(
    '--records <n>',
    'the size of the table in the part `epochs`; most others scale with it',
    Number,
    1_000_000,
  )
  .addOption(
    new Option('--profiles <name...>', 'the profiles in the part `profiles`')
      .choices(PROFILES)
      .default(PROFILES),
  )
  .option('--profile-records <n>', 'the size of the table in the part `profiles`', Number, 100_000)
  .option('--large-banks <n>', 'the number of banks in the largest run: 4, or 1 to save time', Number, 4)
  .option('--minutes <n>', 'the length of the soak', Number, 30)
  .option('--out <file>', 'the file to write the sections to', RESULTS)
  .option('--keep', 'keep the folders and logs of the nodes')
  .parse(process.argv.slice(3), { from: 'user' });
const flags = command.opts<Flags>();
const { records, profileRecords } = flags;
if (!Number.isInteger(profileRecords) || profileRecords < CHANGES)
  command.error(`--profile-records must be an integer of at least ${CHANGES}, because so many rows change`);

const scratch = mkdtempSync(join(tmpdir(), 'concordat-nodes-'));
process.on('exit', () => flags.keep || rmSync(scratch, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
const build = flags.build === undefined ? buildHere() : buildOf(flags.build, join(scratch, 'build'));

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

/** Returns the cost of the first epoch, the median time of the later ones, and the peak of memory over all. */
function runEpochs(name: string, epochs: number, { terms, ...setup }: Setup) {
  return withConsortium(name, { ...setup, terms: { ...PATIENT, ...terms } }, async (consortium) => {
    const costs: Cost[] = [];
    for (let epoch = 0; epoch < epochs; epoch++) {
      costs.push(await consortium.measureEpoch(epoch));
      console.error(`${name}, epoch ${epoch}: ${JSON.stringify(costs.at(-1))}`);
    }
    const later = costs.slice(1).map(({ ms }) => ms);
    return {
      first: costs[0]!.ms,
      next: median(later),
      slowest: Math.max(...later),
      peak: costs.at(-1)!.peakBytes,
    };
  });
}

const line = (...cells: string[]): string => `| ${cells.join(' | ')} |`;
const EPOCHS_HEAD = [
  line('run', 'first epoch', 'later epochs', 'the slowest of those', 'memory'),
  line('---', '--:', '--:', '--:', '--:'),
];

function epochsRow(name: string, { first, next, slowest, peak }: Awaited<ReturnType<typeof runEpochs>>) {
  return line(name, duration(first), duration(next), duration(slowest), byteSize(peak));
}

/** Puts a part's measured text between its two markers in a page, unless `--out` names another file. */
function copyToPage(page: string, part: string, paragraphs: readonly string[]): void {
  if (flags.out !== RESULTS) return;
  const measured = new RegExp(`(?<=nodes ${part}\`\\. -->\n).*?(?=<!-- End)`, 's');
  const text = readFileSync(page, 'utf8');
  if (!measured.test(text)) throw new Error(`${page} has no markers for the measured costs`);
  writeFileSync(page, text.replace(measured, `\n${paragraphs.join('\n\n')}\n\n`));
}

const current = { build, records, terms: { profile: 'shared' } };

async function epochsSection(): Promise<string[]> {
  const byExport = await runEpochs('export', 10, { ...current, input: 'export' });
  const byFeed = await runEpochs('feed', 10, { ...current, input: 'feed' });
  return [
    `Four nodes with ${grouped(records)} records each are linked by TLS on one machine. Each is wrong in ${WRONG_ROWS} rows throughout.
Between epochs ${grouped(CHANGES)} rows change all over the table: 60% are updated, 30% appended and 10% removed. Times are a node's processor
time, from the change until its results are written and it is idle, as the median over nodes and epochs. The first epoch includes the node's start.
Memory is the highest peak of resident memory at any node. Each run has ten epochs under the \`shared\` profile.`,
    [...EPOCHS_HEAD, epochsRow('from whole exports', byExport), epochsRow('by feed', byFeed)].join('\n'),
  ];
}

async function largeSection(): Promise<string[]> {
  // A bank that is alone waits out some timers.
  const terms = { ...current.terms, ...(flags.largeBanks === 1 && { delta: 1000 }) };
  const setup = { ...current, banks: flags.largeBanks, input: 'feed', terms } as const;
  const small = await runEpochs('small', 10, setup);
  const large = await runEpochs('large', 10, { ...setup, records: 10 * records });
  return [
    `Ten epochs by feed with ${grouped(10 * records)} records, measured like [the smaller ones](#scale-epochs). The number of banks is
${flags.largeBanks} in both runs.${flags.largeBanks === 1 ? ' A bank that is alone exchanges no messages and has no breaks.' : ''}`,
    [
      ...EPOCHS_HEAD,
      epochsRow(`${grouped(records)} records`, small),
      epochsRow(`${grouped(10 * records)} records`, large),
    ].join('\n'),
  ];
}

/** The percentages of the rows that change before each later epoch. */
const BUSY_PERCENTAGES = [0.1, 1, 5, 20, 100];
const COSTS_PAGE = 'docs/explanation/costs.md';

/** Measures ever busier days. Unless `--out` names another file, it also copies the table to the page on costs. */
async function busyDaysSection(): Promise<string[]> {
  const size = Math.ceil(records / 5);
  const terms = { ...PATIENT, profile: 'guarded' };
  const setup = { build, records: size, input: 'export', hasJob: true, terms } as const;
  const table = [
    line(
      'changed rows',
      'time of a service',
      'time of a job',
      'memory of a service',
      'memory of a job',
      'sent by the services',
    ),
    line('---', '--:', '--:', '--:', '--:', '--:'),
  ];
  await withConsortium('busy-days', setup, async (consortium) => {
    let sentBefore = 0;
    async function addRow(name: string, service: EpochCost, first: EpochCost): Promise<void> {
      const job = service.job!;
      const timeOf = ({ ms }: Cost, firstMs: number) => `${duration(ms)} (${times(ms / firstMs)})`;
      const sent = await consortium.sentBytes();
      const sizes = [service.peakBytes, job.peakBytes, sent - sentBefore].map((bytes) => byteSize(bytes));
      table.push(line(name, timeOf(service, first.ms), timeOf(job, first.job!.ms), ...sizes));
      console.error(table.at(-1));
      sentBefore = sent;
      for (const { pid } of consortium.processes) resetPeak(pid!);
    }

    const first = await consortium.measureEpoch(0);
    await addRow('the first epoch', first, first);
    for (const [day, percentage] of BUSY_PERCENTAGES.entries()) {
      const updates = Math.ceil((size * percentage) / 100);
      await addRow(`${percentage}%`, await consortium.measureEpoch(day + 1, updates), first);
    }
  });

  const summary = [
    `These are [a node's processor time and peak memory](../generated/benchmarks.md#scale-busy-days) for exports of ${grouped(size)} rows and eight fields.`,
    'A service keeps running between the epochs.',
    "The brackets compare each time with the first epoch's.",
    `Each bank is wrong in ${WRONG_ROWS} rows, and the bytes rise if those change, because it must then be sent their agreed values.`,
  ].join(' ');
  copyToPage(COSTS_PAGE, 'busy-days', [summary, table.join('\n')]);
  return [
    `Four nodes under \`guarded\` read exports of ${grouped(size)} rows and eight fields, and each is wrong in ${WRONG_ROWS} rows throughout. Three are services, which keep
running. The fourth is a job, which runs \`concordat node --once\` for each epoch. Before each later epoch, a share of the amounts changes at all banks.`,
    table.join('\n'),
    `Times are processor time, and the brackets compare each with the first epoch's. That epoch includes the services' start, and every epoch includes the job's.
The services' time is their median, and their memory the highest peak. The bytes count every message of the three, without framing and TLS.`,
  ];
}

async function oldTableSection(): Promise<string[]> {
  const size = Math.ceil(records / 10);
  const { fresh, old } = await changeAllRows(build, size, scratch);
  return [
    `The processor time in which the store on disk writes a base, if all ${grouped(size)} rows of eight fields have changed. The first epoch wrote all rows of the new
table, but only ${FIRST_PERCENT}% of the old one, and ${ADDING_EPOCHS} later epochs added the rest. Times are medians of ${ROUNDS} alternating runs.`,
    [
      line('table', 'time', 'ratio'),
      line('---', '--:', '--:'),
      line('new', duration(fresh.median), '1'),
      line('old', duration(old.median), times(old.ratio)),
    ].join('\n'),
  ];
}

/** This Δ covers the hashing of four nodes on two cores, and still lets a node repeat a lost OPRF request soon. */
const PROFILES_DELTA = 30_000;
const PROFILES_GUIDE = 'docs/guides/privacy.md';

/** Measures two epochs under a profile. Returns their rows of the table, and prints each as soon as it is known. */
function profileRows(profile: string): Promise<string[]> {
  const terms = { ...PATIENT, delta: PROFILES_DELTA, profile };
  const setup = { build, records: profileRecords, input: 'export', terms } as const;
  return withConsortium(`profile-${profile}`, setup, async (consortium) => {
    const rows: string[] = [];
    let sentBefore = 0;
    for (const [epoch, name] of ['first', 'second'].entries()) {
      const { wallMs, ms, peakBytes } = await consortium.measureEpoch(epoch);
      const sent = await consortium.sentBytes();
      const costs = [duration(wallMs), duration(ms), byteSize(sent - sentBefore), byteSize(peakBytes)];
      rows.push(line(`\`${profile}\``, name, ...costs));
      console.error(rows.at(-1));
      sentBefore = sent;
      for (const { pid } of consortium.processes) resetPeak(pid!);
    }
    return rows;
  });
}

/** Compares the profiles. Unless `--out` names another file, it also copies the result into the guide. */
async function profilesSection(): Promise<string[]> {
  const table = [
    line(
      'profile',
      'epoch',
      'wall time',
      'processor time of a node',
      'bytes of all nodes',
      'peak memory of a node',
    ),
    line('---', '---', '--:', '--:', '--:', '--:'),
  ];
  for (const profile of flags.profiles) table.push(...(await profileRows(profile)));
  const paragraphs = [
    `Four processes of \`concordat node\` share one machine with ${availableParallelism()} cores. Each reads an export of ${grouped(profileRecords)} rows, of which ${WRONG_ROWS} are wrong
and outvoted. Before the second epoch, ${grouped(CHANGES)} rows change. Only \`private\` pays to limit guessing; \`guarded\` does not stop it.`,
    table.join('\n'),
    `The first epoch includes the nodes' start. Processor time is the median over the nodes, and memory the maximum. The bytes count every message,
without framing and TLS. Because the nodes compete for the cores, Δ is ${duration(PROFILES_DELTA)} and an epoch waits for all four. The other terms are each profile's defaults.`,
  ];
  copyToPage(PROFILES_GUIDE, 'profiles', paragraphs);
  return paragraphs;
}

async function reconcileSection(): Promise<string[]> {
  const four = await fourFiles(build, records / 4, join(scratch, 'four'));
  const seven = await snapshots(build, join(scratch, 'seven'));
  const files = `4 × ${grouped(records / 4)} rows`;
  const row = (what: string, { ms, peakBytes }: Cost) => line(what, duration(ms), byteSize(peakBytes));
  return [
    `The processor time and peak memory of \`concordat reconcile\`, from the command to the written result. Each of the four files is wrong in
0.1% of its rows. DuckDB, on one thread, takes a trusted vote on whole rows, and writes the sorted table and the breaks. Times are medians of three
alternating runs. Concordat takes ${times(four.ours.ms / four.peer.ms)} the time of DuckDB.`,
    [
      line('what', 'time', 'memory'),
      line('---', '--:', '--:'),
      row(files, four.ours),
      row('the same by DuckDB', four.peer),
      row('the seven files of `npm start`', seven.plain),
      row('the same with `--baseline`', seven.withBaseline),
    ].join('\n'),
  ];
}

async function differencesSection(): Promise<string[]> {
  const keys = Math.ceil(0.03 * records);
  const table = [
    line('files', 'time', 'memory', 'time for each differing key', 'memory for each differing key'),
    line('---', '--:', '--:', '--:', '--:'),
  ];
  for (const [banks, name] of [
    [2, 'two, so the keys are disputed'],
    [4, 'four, so the keys are settled'],
  ] as const) {
    const { equal, wrong } = await wrongColumn(build, banks, keys, join(scratch, 'differences'));
    const time = duration((wrong.ms - equal.ms) / keys);
    const memory = byteSize(Math.round((wrong.peakBytes - equal.peakBytes) / keys));
    table.push(line(name, duration(wrong.ms), byteSize(wrong.peakBytes), time, memory));
  }
  return [
    `The processor time and peak memory of \`concordat reconcile\` on files of ${grouped(keys)} rows and eight columns, of which one has its amounts wrong.
The cost of a key is the excess over a run with the right amounts, divided by the number of rows.`,
    table.join('\n'),
  ];
}

async function wrongBankSection(): Promise<string[]> {
  const terms = { ...PATIENT, ...current.terms };
  const setup = {
    build,
    records: Math.ceil(records / 4),
    spoiled: Math.ceil(0.012 * records),
    input: 'export',
    terms,
  } as const;
  const table = [
    line('epoch', 'processor time', 'bytes read', 'peak memory'),
    line('---', '--:', '--:', '--:'),
  ];
  await withConsortium('wrong-bank', setup, async (consortium) => {
    const pids = consortium.processes.map(({ pid }) => pid!);
    for (const [epoch, name] of ['first', 'second'].entries()) {
      const before = pids.map(bytesRead);
      const { ms, peakBytes } = await consortium.measureEpoch(epoch);
      const read = Math.max(...pids.map((pid, index) => bytesRead(pid) - before[index]!));
      table.push(line(name, duration(ms), byteSize(read), byteSize(peakBytes)));
      for (const pid of pids) resetPeak(pid);
    }
  });
  return [
    `Four nodes under \`shared\` read exports of ${grouped(setup.records)} rows, of which one bank has ${grouped(setup.spoiled)} wrong in both epochs. Processor
time is the median over the nodes, and the other figures are the maxima.`,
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
  epochs: epochsSection,
  large: largeSection,
  'busy-days': busyDaysSection,
  'old-table': oldTableSection,
  reconcile: reconcileSection,
  differences: differencesSection,
  'wrong-bank': wrongBankSection,
  profiles: profilesSection,
  soak: soakSection,
};
for (const [name, measure] of Object.entries(PARTS)) {
  if (command.args.length > 0 && !command.args.includes(name)) continue;
  const origin = `\`npm run bench -- nodes ${name}\` measured this. The build is ${build.name}. The machine:`;
  const section = [`# Scale: ${name}`, origin, describeHost(), ...(await measure())].join('\n\n');
  console.log(`${section}\n`);
  writeSection(flags.out, section);
}

// Runs measurements, and replaces their sections of docs/generated/measurements.md with the output.
//
//   npm run measure -- NAME…
//
// Without a name it lists the measurements. A measurement that fails leaves its section as it was.

import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { writeSection } from '../bench/sections.js';
import { COSTS_PAGE, withBadDays } from './bad-days-excerpt.js';

const FILE = 'docs/generated/measurements.md';

interface Measurement {
  readonly title: string;
  /** Explains the setting and the columns. */
  readonly legend: string;
  /** The arguments of `node`, separated by spaces. */
  readonly program: string;
  /** Marks output that is not Markdown, and so goes into a code block. */
  readonly isPlainText?: boolean;
  /** Returns the page on costs with its excerpt of the new section. */
  readonly updateCostsPage?: (page: string, section: string) => string;
}

const MEASUREMENTS: Readonly<Record<string, Measurement>> = {
  nodes: {
    title: 'Whole nodes',
    legend: [
      'Whole nodes run on simulated computers, with 20 equal records under the `shared` profile. Every message takes Δ/2, so a wait of Δ counts as two delays. Delays run from the request for an epoch until the last honest node has sealed it. Every message on every channel counts until six seconds after that, with the byte that names its channel. Framing, acknowledgements, [heartbeats](../explanation/costs.md#an-idle-day) and TLS do not count.',
      'The cases follow each other in one consortium, after its first epoch. In the idle minute, no epoch runs. In the dispute, half of the banks have another value for one key. A mute leader keeps its links up and sends nothing. None of the *f* banks that are down leads first, and messages that are queued for them count.',
    ].join('\n\n'),
    program: 'tools/run.mjs tools/measurements/nodes.ts 4 7 31',
  },
  simulations: {
    title: 'Simulated epochs',
    legend:
      'Each row is the last epoch of `concordat simulate` with these options. The rounds, messages and bytes include the start barrier and the OPRF.',
    program: 'tools/run.mjs tools/measurements/simulations.ts',
  },
  'bad-days': {
    title: 'Bad days',
    legend: [
      'Each row is one epoch of `simulate` with its defaults: the `shared` profile, seed 1, a synchronous network, and an error at one bank on 1% of the keys. The random halves have no errors, and a missing record is a vote. The days on which most keys differ have fewer records, to keep the measurement short; fixed costs weigh more there.',
      '"Concordat" counts the messages of every bank, including the start barrier. In naive broadcast, every bank that is not silent sends its table to all others; "compressed" adds brotli. Nobody attacks the broadcasts. An open key is unresolved or unvouched.',
      'To find the costliest attacks, *f* of seven banks ran each built-in strategy for two epochs, between which 1% of the records changed. Strategies are ranked by the bytes that honest banks sent in the costlier epoch, because an attacker can itself send as many as it likes. The first three then ran among 31 banks. This is no upper bound: another size, seed or mix of strategies may cost more, and some strategies act only on disputed keys, as leaders, or with features that are off by default.',
    ].join('\n\n'),
    program: 'tools/run.mjs tools/measurements/bad-days.ts',
    updateCostsPage: withBadDays,
  },
  'after-seal': {
    title: 'Requests after the seal',
    legend:
      "The table of [bad days](#bad-days) stops counting at the seal. Here *f* banks run a strategy in a first epoch with 1,000 records, under the same settings. For 1,030Δ more, in which no epoch is due, they ask every honest bank for the draft, the slices, the records, the table and the result's list whenever the rate limits allow it. The banks release the epoch and serve its result as nodes do. Only the bytes of honest banks count, and after the seal only their answers to the attackers. This is a measurement and no upper bound: a longer wait, a larger table or another strategy may draw more.",
    program: 'tools/run.mjs tools/measurements/after-seal.ts 31 dispute-storm',
  },
  'hidden-decision': {
    title: 'A hidden decision',
    legend:
      'One of 100 keys is disputed. The *f* Byzantine banks, one of which leads, withhold the commit certificate and the seal from some honest banks, and otherwise follow the protocol. The time runs from the request for the epoch.',
    program: 'tools/run.mjs tools/measurements/hidden-decision.ts',
  },
  'late-dealers': {
    title: 'Dealers that never deal',
    legend:
      'Every bank holds its own version of one of 100 keys, and every message takes Δ/10. Some banks send no slices, and otherwise follow the protocol. The bytes and the time cover the phases after the start barrier.',
    program: 'tools/run.mjs tools/measurements/late-dealers.ts',
  },
  'slow-links': {
    title: 'Slow links',
    legend:
      'Whole nodes run on simulated computers, and each bank sends and receives at the given rate. The first epoch runs at a Δ of one second, and the other tasks at [the advised one](../guides/deploy.md#choose-the-delay-for-a-slow-link). Each is compared with unlimited links at one second. The new bank joins after one epoch and fetches the table. In the disputes, half of the banks have another value for every key. Every message between two banks counts when it is queued, until 20 s after the task; framing and TLS do not. The warnings are those that fast links do not cause.',
    program: 'tools/run.mjs tools/measurements/slow-links.ts',
  },
  formulas: {
    title: 'Formulas and measurements',
    legend:
      'All banks hold the same 24 records, and every message takes Δ/10. Votes go to the leader, except in the table of votes to all. The tables show the phases after the start barrier.',
    program: 'tools/run.mjs tools/measurements/analysis.ts --max-banks 31',
  },
  engines: {
    title: 'Replication engines',
    legend: 'The three engines order the same operations in the simulator.',
    program: 'dist/cli/main.js compare --banks 4,10,31 --records 0 --faults-up-to 4',
    isPlainText: true,
  },
  oprf: {
    title: 'OPRF evaluations at a node',
    legend:
      'One client and three servers run in four processes. Times are processor time, except the column "wall".',
    program: 'tools/measurements/oprf-costs.mjs --records 2000',
  },
  attacks: {
    title: 'Costs of attacks',
    legend:
      'One of four banks with 200 records is Byzantine for two epochs. It either follows, in the place of a bank that leads neither epoch of the honest run, or leads the first view. The bytes of the honest banks and the time of a view are multiples of those in an honest run. The tables are the most that it draws from one bank in an epoch.',
    program: 'tools/run.mjs tools/measurements/attack-costs.ts',
  },
  privacy: {
    title: 'What attackers learn',
    legend:
      'Seven banks run 20 epochs on data that is easy to guess. The columns count records by the number of honest banks that hold them.',
    program: 'tools/run.mjs tools/measurements/privacy.ts',
  },
  'leader-schedule': {
    title: 'Bias of the leader schedule',
    legend: 'The table gives the share of epochs in which a Byzantine bank leads first, for each strategy.',
    program: 'tools/run.mjs tools/measurements/leader-schedule.ts',
  },
};

/** Runs a measurement and returns its section, or null if it failed. */
function measure(name: string, { title, legend, program, isPlainText }: Measurement): string | null {
  const { status, stdout } = spawnSync(process.execPath, program.split(' '), {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  console.log(stdout);
  if (status !== 0) return null;
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim();
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const date = new Date().toISOString().slice(0, 10);
  const output = stdout.replace(/^\n+/, '').trimEnd();
  return [
    `# ${title}`,
    `\`npm run measure -- ${name}\` ran \`node ${program}\` for ${version}, at commit ${commit} on ${date}.`,
    legend,
    isPlainText ? `\`\`\`text\n${output}\n\`\`\`` : output,
  ].join('\n\n');
}

const names = process.argv.slice(2);
if (names.length === 0 || names.some((name) => !Object.hasOwn(MEASUREMENTS, name))) {
  console.error(`usage: npm run measure -- NAME…\nnames: ${Object.keys(MEASUREMENTS).join(', ')}`);
  process.exit(2);
}
for (const name of names) {
  const section = measure(name, MEASUREMENTS[name]!);
  if (section === null) {
    console.error(`measure: ${name} failed, so its section is unchanged`);
    process.exitCode = 1;
    continue;
  }
  writeSection(FILE, section);
  const { updateCostsPage } = MEASUREMENTS[name]!;
  if (updateCostsPage) writeFileSync(COSTS_PAGE, updateCostsPage(readFileSync(COSTS_PAGE, 'utf8'), section));
}

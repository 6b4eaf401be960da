import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { ENGINE_NAMES } from '../../../src/replication/index.js';
import { byteSize, grouped, percent } from '../../../src/report/text/numbers.js';
import { compare } from '../../../src/sim/comparison/compare.js';
import { describeHost } from '../machine.js';
import { RESULTS, writeSection } from '../sections.js';

function job<T>(kind: string, engine: string): T {
  const file = fileURLToPath(new URL('./job.js', import.meta.url));
  return JSON.parse(
    execFileSync(process.execPath, ['--expose-gc', '--single-threaded-gc', file, kind, engine], {
      encoding: 'utf8',
    }),
  );
}

const table = (heads: readonly string[], rows: readonly (readonly string[])[]): string =>
  [heads, heads.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
const whole = (value: number): string => grouped(Math.round(value));
const goal = (isMet: boolean): string => (isMet ? 'met' : '**missed**');

async function traffic(): Promise<string[]> {
  const { operations } = await compare({ banks: [31], records: 0 });
  const of = (name: string) => operations.find(({ protocol }) => protocol === name)!;
  const linear = of('linear');
  const pbft = of('pbft');
  const raft = of('raft');
  const ratio = (what: string, value: number, most: number): string[] => [
    what,
    value.toFixed(3),
    `${most}: ${goal(value <= most)}`,
  ];
  return [
    '1,000 operations in batches of 100 among 31 banks, as `concordat compare` measures them.',
    table(
      ['engine', 'messages', 'bytes', 'bytes of the operations, once'],
      operations.map((row) => [row.protocol, ...[row.messages, row.bytes, row.payloadBytes].map(whole)]),
    ),
    table(
      ['linear', 'ratio', 'at most'],
      [
        ratio('messages to those of PBFT', linear.messages / pbft.messages, 0.2),
        ratio(
          'bytes, less the operations once, to those of Raft',
          (linear.bytes - linear.payloadBytes) / raft.bytes,
          1.2,
        ),
      ],
    ),
  ];
}

interface Speed {
  readonly perCore: number;
  readonly perSecond: number;
  readonly profile: Readonly<Record<string, number>>;
}

function throughput(): string[] {
  const runs = ENGINE_NAMES.map((name) => ({
    name,
    ...job<Speed>('memory', name),
    files: job<Speed>('sqlite', name),
  }));
  const share = (folder: string): number => Math.max(...runs.map(({ profile }) => profile[folder] ?? 0));
  const folders = [...new Set(runs.flatMap(({ profile }) => Object.keys(profile)))].filter(
    (folder) => share(folder) >= 0.01,
  );
  return [
    'Operations per second through four banks in one process: 20,000 payments among 100 accounts in batches of 100, after 10,000 to warm up. Each bank has 16 batches in flight.\nEvery bank executes everything, and makes and checks its own signatures. Processor time is summed over all four banks and all threads.\nTimers are 30 times as long as usual, so that other load on the machine causes no retries. The garbage collector is single-threaded, as on one core.',
    table(
      [
        'engine',
        'in memory, by processor time',
        'at least 5,000',
        'by the clock',
        'SQLite files, by processor time',
        'by the clock',
      ],
      runs.map(({ name, perCore, perSecond, files }) => [
        name,
        whole(perCore),
        goal(perCore >= 5000),
        ...[perSecond, files.perCore, files.perSecond].map(whole),
      ]),
    ),
    'The profile of the in-memory run, by folder of `src/`. Ed25519 is in `crypto/keys`, and the state machine in `sim/replication`.',
    table(
      ['where', ...ENGINE_NAMES],
      folders
        .sort((a, b) => share(b) - share(a))
        .map((folder) => [folder, ...runs.map(({ profile }) => percent(profile[folder] ?? 0))]),
    ),
  ];
}

function heap(): string[] {
  const rows = ENGINE_NAMES.map((name) => {
    const [early, late] = job<[NodeJS.MemoryUsage, NodeJS.MemoryUsage]>('heap', name);
    const ratio = late.heapUsed / early.heapUsed;
    return [
      name,
      ...[early.heapUsed, late.heapUsed].map(byteSize),
      `${ratio.toFixed(3)}: ${goal(ratio <= 1.1)}`,
      ...[early.arrayBuffers, late.arrayBuffers].map(byteSize),
    ];
  });
  return [
    'Seven banks in one process on SQLite files, after garbage collection. Buffers are outside the heap.',
    table(
      [
        'engine',
        'heap at 20,000 operations',
        'at 100,000',
        'ratio, at most 1.1',
        'buffers at 20,000',
        'at 100,000',
      ],
      rows,
    ),
  ];
}

const PARTS = new Map(Object.entries({ traffic, throughput, heap }));
const named = process.argv.slice(3);
if (named.some((name) => !PARTS.has(name))) {
  console.error(`usage: npm run bench -- operations [${[...PARTS.keys()].join('] [')}]`);
  process.exit(2);
}
for (const name of named.length > 0 ? named : PARTS.keys()) {
  const section = [
    `# Operations: ${name}`,
    `\`npm run bench -- operations ${name}\``,
    describeHost(),
    ...(await PARTS.get(name)!()),
  ].join('\n\n');
  console.log(`${section}\n`);
  writeSection(RESULTS, section);
}

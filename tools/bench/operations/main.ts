import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { ENGINE_NAMES } from '../../../src/extensions/replication/core/setup.js';
import { byteSize } from '../../../src/report/text/numbers.js';
import { describeHost } from '../machine.js';
import { compareWithEtcd } from './etcd/comparison.js';
import { table } from './format.js';

function heapOf(engine: string): [NodeJS.MemoryUsage, NodeJS.MemoryUsage] {
  const file = fileURLToPath(new URL('./heap.js', import.meta.url));
  return JSON.parse(
    execFileSync(process.execPath, ['--expose-gc', '--single-threaded-gc', file, engine], {
      encoding: 'utf8',
    }),
  );
}

function heap(): string[] {
  const rows = ENGINE_NAMES.map((name) => {
    const [early, late] = heapOf(name);
    const ratio = late.heapUsed / early.heapUsed;
    return [
      name,
      ...[early.heapUsed, late.heapUsed].map(byteSize),
      ratio.toFixed(3),
      ...[early.arrayBuffers, late.arrayBuffers].map(byteSize),
    ];
  });
  return [
    'Seven banks in one process on SQLite files, after garbage collection. Buffers are outside the heap.',
    table(
      ['engine', 'heap at 20,000 operations', 'at 100,000', 'ratio', 'buffers at 20,000', 'at 100,000'],
      rows,
    ),
  ];
}

const PARTS = new Map(Object.entries({ etcd: compareWithEtcd, heap }));
const named = process.argv.slice(3);
if (named.some((name) => !PARTS.has(name))) {
  console.error(`usage: npm run bench -- operations [${[...PARTS.keys()].join('] [')}]`);
  process.exit(2);
}
for (const name of named.length > 0 ? named : PARTS.keys()) {
  const paragraphs = await PARTS.get(name)!();
  if (!paragraphs) {
    process.exitCode = 2;
    continue;
  }
  const section = [
    `# Operations: ${name}`,
    `\`npm run bench -- operations ${name}\``,
    describeHost(),
    ...paragraphs,
  ].join('\n\n');
  console.log(`${section}\n`);
}

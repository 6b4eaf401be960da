// Compares the cryptography with other packages and writes its section of docs/generated/benchmarks.md.
//
// `npm run bench` measures everything, in about seven minutes. `npm run bench -- sketch merkle` measures only
// these subjects, and only prints the result.
import { fork } from 'node:child_process';
import { describeMachine } from './machine.js';
import { RESULTS, writeSection } from './sections.js';
import { isSubject, SUBJECTS } from './subjects.js';
import { formatTable, type Table } from './table.js';

const INTRODUCTION = `# What the cryptography costs

Each section names the version at which it was measured. The speed of the machine varied by up to a factor of two between runs, so compare times only within one table.

\`npm run bench\` measured this and wrote this section. The machine:

${describeMachine()}

Compare ratios, not times: the machine was shared, and yours is different. Times are processor time over all threads, so
they exclude waiting for other processes. Implementations of the same operation alternate in one process, A B C A B C …,
after a warm-up. The median is over samples of at least 10 ms, and n is the number of calls in them. A ratio is the median,
over the rounds, of a row's time divided by that of the first row of its group. The middle half is the interquartile
range. If it is wide, something else was running.
`;

/** Runs one subject in its own process and returns its tables. */
function runInProcess(subject: string): Promise<Table[]> {
  return new Promise((resolve, reject) => {
    const child = fork(new URL('./run-subject.js', import.meta.url), [subject]);
    let tables: Table[] | undefined;
    child.on('message', (message) => {
      tables = message as Table[];
    });
    child.on('error', reject);
    child.on('exit', (code) => {
      if (code === 0 && tables) resolve(tables);
      else reject(new Error(`the measurement of ${subject} ended with ${code}`));
    });
  });
}

const asked = process.argv.slice(2);
const unknown = asked.filter((name) => !isSubject(name));
if (unknown.length > 0) {
  console.error(
    `bench: no subject is called ${unknown.join(', ')}; there are ${Object.keys(SUBJECTS).join(', ')}`,
  );
  process.exit(2);
}

const texts: string[] = [];
for (const subject of asked.length > 0 ? asked : Object.keys(SUBJECTS)) {
  for (const table of await runInProcess(subject)) {
    texts.push(formatTable(table));
    console.log(texts.at(-1));
  }
}
if (asked.length === 0) {
  writeSection(RESULTS, [INTRODUCTION, ...texts].join('\n'));
  console.log(`written to ${RESULTS}`);
}

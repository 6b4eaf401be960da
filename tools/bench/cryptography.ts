// Compares the cryptography with other packages.
//
// `npm run bench` measures everything, which takes several minutes. `npm run bench -- sketch merkle` measures only
// these subjects.
import { fork } from 'node:child_process';
import { describeMachine } from './machine.js';
import { isSubject, SUBJECTS } from './subjects.js';
import { formatTable, type Table } from './table.js';

const INTRODUCTION = `# What the cryptography costs

${describeMachine()}

Times are processor time over all threads, so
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

console.log(INTRODUCTION);
for (const subject of asked.length > 0 ? asked : Object.keys(SUBJECTS)) {
  for (const table of await runInProcess(subject)) console.log(formatTable(table));
}

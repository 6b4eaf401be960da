// Prints one line for each comparison of BLS signatures and of Shamir sharing, and the cost of a guess.
//
//   npm run bench -- primitives
import { measureGuess } from './guess.js';
import { describeMachine } from './machine.js';
import { SUBJECTS } from './subjects.js';
import { line, type Row } from './table.js';

/** Splits the description of a compared row into its operation and its implementation. */
const partsOf = ({ what }: Row) => what.split(': ') as [operation: string, by: string];

console.error(describeMachine());
console.log(
  'Two implementations alternate in one process. Times are medians of processor time, and the ratio is the time of the second over that of the first.\n',
);
console.log(line('subject', 'operation', 'first', 'its time', 'second', 'ratio'));
console.log(line('---', '---', '---', '--:', '---', '--:'));
for (const subject of [SUBJECTS.bls, SUBJECTS.shamir]) {
  for (const { title, rows } of await subject()) {
    for (const [index, first] of rows.entries()) {
      const second = rows[index + 1];
      if (!second) continue;
      const [operation, by] = partsOf(first);
      const [nextOperation, peer] = partsOf(second);
      if (operation === nextOperation)
        console.log(line(title, operation, by, first.median, peer, second.ratio));
    }
  }
}

const { median } = await measureGuess();
console.log(`\nUnder \`shared\` and \`guarded\`, a member tests one guess of an IBAN in ${median}.`);

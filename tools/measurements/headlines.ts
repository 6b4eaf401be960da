// The rows of the README's table of figures that follow from measured passages. A row is found by its first cell.

import { byteSize } from '../../src/report/text/numbers.js';
import { COSTS_PAGE, SIMULATOR_GUIDE } from './passages.js';

export const README = 'README.md';

/** The cells of one row of the README's table. */
export type Headline = readonly [measure: string, concordat: string, rival: string, conditions: string];

/**
 * Returns the cells of the last row of a passage that matches a pattern.
 * @throws if none does
 */
function cellsOf(passage: string, pattern: RegExp): string[] {
  const row = passage.split('\n').findLast((line) => line.startsWith('| ') && pattern.test(line));
  if (!row) throw new Error(`the measured table has no row that matches ${pattern}`);
  return row.slice('| '.length, -' |'.length).split(' | ');
}

const onCostsPage = (measure: string, anchor: string): string => `[${measure}](${COSTS_PAGE}#${anchor})`;

function wholeDay(passage: string): Headline[] {
  const [, , , secondDay, , compressed, , changes] = cellsOf(passage, /`npm start`/);
  const conditions = [
    '`shared`; no honest bank changes a row.',
    "Only Concordat's figure includes the attacker, heartbeats, and the headers of TLS and TCP/IP.",
  ];
  return [
    [
      onCostsPage('Its whole second day', 'a-whole-day'),
      secondDay!,
      `Compressed: ${compressed}. **Changes: ${changes}.**`,
      conditions.join(' '),
    ],
  ];
}

function badDays(passage: string): Headline[] {
  const [banks, rows, , bytes, , , compressed] = cellsOf(passage, /^\| 7 .* every amount differs/);
  return [
    [
      onCostsPage('Heavy disputes', 'bytes-against-broadcast'),
      bytes!,
      `**Compressed: ${compressed}.**`,
      `\`shared\`; ${banks} banks, ${rows} rows, and every amount differs.`,
    ],
  ];
}

function laterEpochs(passage: string): Headline[] {
  const [, banks, rows, changed, bytes, changes] = cellsOf(passage, /^\| `guarded` \| 4 .* less/);
  const [, , , few, fewBytes, fewChanges] = cellsOf(passage, /^\| `guarded` \| 4 .* more/);
  const [, , allRows, allChanged, privateBytes, privateChanges] = cellsOf(passage, /^\| `private` \| 4 /);
  return [
    [
      `[A later epoch](${SIMULATOR_GUIDE}#later-epochs)`,
      bytes!,
      `Changes: ${changes}.`,
      `\`guarded\`; ${banks} banks, and ${changed} of ${rows} rows change. **If ${few} rows of a small table change, it loses: ${fewBytes} against ${fewChanges}.**`,
    ],
    [
      `[The same under \`private\`](${SIMULATOR_GUIDE}#later-epochs)`,
      privateBytes!,
      `**Changes: ${privateChanges}.**`,
      `${banks} banks, and ${allChanged} of ${allRows} rows change. It lost at every measured size.`,
    ],
  ];
}

function ownedChanges(passage: string): Headline[] {
  const [banks, changed, bytes, broadcast] = cellsOf(passage, /^\| 4 \| 100 \|/);
  return [
    [
      onCostsPage('Rows with owners', 'tables-with-owners'),
      bytes!,
      `**The owners' changes: ${broadcast}.**`,
      `\`guarded\`; ${banks} banks, whose owners change ${changed} rows.`,
    ],
  ];
}

function manyBanks(passage: string): Headline[] {
  const [options, rounds, , ...sizes] = cellsOf(passage, /`--banks/);
  const [banks, rows] = options!.match(/\d+/g)!;
  const [total, busiest, naive] = sizes.map((cell) => byteSize(Number(cell.replaceAll(',', ''))));
  return [
    [
      onCostsPage('Many banks', 'more-banks'),
      `${total} in ${rounds} rounds`,
      `Uncompressed: ${naive}.`,
      `\`shared\`; a first epoch of ${banks} honest banks with ${rows} rows. The leader handles ${busiest}.`,
    ],
  ];
}

function processorTime(passage: string): Headline[] {
  const [, rows, , first] = cellsOf(passage, /^\| `guarded` .* first /);
  const [, , , later] = cellsOf(passage, /^\| `guarded` .* later /);
  const changed = /([\d,]+) rows change/.exec(passage)![1];
  return [
    [
      onCostsPage("A node's processor time", 'what-each-profile-costs'),
      `${first} for the first epoch, then ${later}`,
      'Not measured.',
      `\`guarded\`; 4 nodes with ${rows} rows, of which ${changed} change.`,
    ],
  ];
}

/** The functions that derive rows of the README from the passage of a section, by the section's name. */
export const HEADLINES: Readonly<Record<string, (passage: string) => Headline[]>> = {
  'whole-day': wholeDay,
  'bad-days': badDays,
  'later-epochs': laterEpochs,
  'owned-changes': ownedChanges,
  banks: manyBanks,
  profiles: processorTime,
};

/**
 * Returns the README with these rows replaced.
 * @throws if it has no row with the first cell of one of them
 */
export function withHeadlines(readme: string, headlines: readonly Headline[]): string {
  const lines = readme.split('\n');
  for (const cells of headlines) {
    const index = lines.findIndex((line) => line.startsWith(`| ${cells[0]} |`));
    if (index < 0) throw new Error(`the README has no row that begins with ${cells[0]}`);
    lines[index] = `| ${cells.join(' | ')} |`;
  }
  return lines.join('\n');
}

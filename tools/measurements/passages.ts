// The passages of the documents that `npm run measure` writes. Each stands between two comments.

import { byteSize } from '../../src/report/text/numbers.js';

export const COSTS_PAGE = 'docs/explanation/costs.md';
export const README = 'README.md';
export const SIMULATOR_GUIDE = 'docs/guides/simulator.md';

const passagePattern = (name: string): RegExp =>
  new RegExp(`(?<=<!-- Written by \`npm run measure -- ${name}\`\\. -->\n).*?(?=<!-- End of )`, 's');

/**
 * Returns the passage of a section.
 * @throws if the page has none
 */
export function passageOf(page: string, name: string): string {
  const match = passagePattern(name).exec(page);
  if (!match) throw new Error(`the page has no passage that \`npm run measure -- ${name}\` writes`);
  return match[0].trim();
}

/**
 * Returns the page with the passage of a section replaced.
 * @throws if the page has none
 */
export function withPassage(page: string, name: string, passage: string): string {
  passageOf(page, name);
  return page.replace(passagePattern(name), () => `\n${passage}\n\n`);
}

/** Returns the comment that ends a passage, with the build and the machine that it was measured on. */
export const originComment = (origin: string): string => `<!-- Measured at ${origin}. -->`;

/** The passage that names the origins of all others. */
const ORIGINS = /(?<=<!-- Written by `npm run measure`\. -->\n).*?(?=<!-- End of )/s;

/** Returns the page with a passage that names each origin of these sections once. */
export function withOrigins(page: string, names: readonly string[]): string {
  const namesByOrigin = new Map<string, string[]>();
  for (const name of names) {
    const origin = /<!-- Measured at (.+)\. -->$/.exec(passageOf(page, name))![1]!;
    namesByOrigin.set(origin, [...(namesByOrigin.get(origin) ?? []), `\`${name}\``]);
  }
  const lines = Array.from(namesByOrigin, ([origin, sections]) =>
    namesByOrigin.size === 1
      ? `All tables were measured at ${origin}.`
      : `- At ${origin}: ${sections.join(', ')}.`,
  );
  return page.replace(ORIGINS, () => `\n${lines.join('\n')}\n\n`);
}

const cellsOf = (row: string): string[] =>
  row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim());

/** Returns the README's sentence on the cost of an epoch, from the passage of the section `profiles`. */
function epochHeadlineOf(profiles: string): string {
  const rowOf = (epoch: string) => {
    const match = new RegExp(`^\\| \`guarded\` \\| (\\S+) \\| ${epoch} \\| (.+?) \\|`, 'm').exec(profiles);
    if (!match) throw new Error(`the table of profiles has no ${epoch} epoch under \`guarded\``);
    return { rows: match[1], time: match[2] };
  };
  const changes = /([\d,]+) rows change/.exec(profiles)![1];
  const [first, later] = [rowOf('first'), rowOf('later')];
  return `With ${first.rows} rows under \`guarded\`, each of four nodes needs ${first.time} of processor time for its first epoch, and ${later.time} for a later one in which ${changes} rows change.`;
}

/** Returns the README's sentence on the bytes of a day, from the passage of the section `whole-day`. */
function dayHeadlineOf(days: string): string {
  const row = days.split('\n').find((line) => line.includes('`npm start`'));
  if (!row) throw new Error('the table of days has no row for `npm start`');
  const [, , , secondDay, , compressed, ratio, changes] = cellsOf(row);
  return [
    `Their whole second day under \`shared\`, simulated with heartbeats and the headers of TLS and TCP/IP, takes ${secondDay}: ${ratio} of that broadcast's ${compressed}.`,
    `But no honest bank changes a row on that day, so **broadcasting only compressed changes would take ${changes}**, without headers or an attacker.`,
  ].join(' ');
}

/** Returns the README's sentence on the largest consortium, from the passage of the section `banks`. */
function banksHeadlineOf(runs: string): string {
  const row = runs.split('\n').findLast((line) => line.startsWith('| `--banks'));
  if (!row) throw new Error('the table of banks has no row');
  const [options, rounds, , ...sizes] = cellsOf(row);
  const [banks, records] = options!.match(/\d+/g)!;
  const [total, busiest, naive] = sizes.map((cell) => byteSize(Number(cell.replaceAll(',', ''))));
  return `${banks} honest banks with ${records} rows agree on a first epoch under \`shared\` in ${rounds} rounds and ${total}, of which the leader handles ${busiest}. Uncompressed broadcast takes ${naive}.`;
}

/** The functions that derive a passage of the README from that of a section, by the section's name. */
export const HEADLINES: Readonly<Record<string, (passage: string) => string>> = {
  profiles: epochHeadlineOf,
  'whole-day': dayHeadlineOf,
  banks: banksHeadlineOf,
};

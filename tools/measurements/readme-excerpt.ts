// Copies three rows of the table of bad days into the README.

/** Matches the README's table, which follows its marker. */
const EXCERPT = /(?<=^<!-- Written by `npm run measure -- bad-days`\. -->\n\n)(\|.*\n)+/m;
/** The words by which the rows of 31 banks are chosen. */
const DAYS = ['are silent', 'costliest attack', 'by cents'];
/** The README leaves out the columns after those on bytes. */
const COLUMNS = 8;

/**
 * Returns the README with its rows replaced by the measured ones.
 * @param measurements a text that has the section "Bad days"
 */
export function withBadDays(readme: string, measurements: string): string {
  if (!EXCERPT.test(readme)) throw new Error('the README has no marked table of bad days');
  const table = measurements.split('# Bad days\n')[1]?.match(/^\|.*/gm) ?? [];
  const rows = DAYS.map((day) => {
    const row = table.find((line) => line.startsWith('| 31 |') && line.includes(day));
    if (!row) throw new Error(`the table of bad days has no row with "${day}"`);
    return row;
  });
  const lines = [...table.slice(0, 2), ...rows].map(
    (line) => `${line.split(' | ', COLUMNS).join(' | ')} |\n`,
  );
  return readme.replace(EXCERPT, () => lines.join(''));
}

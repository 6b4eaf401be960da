// Copies three rows of the table of bad days into the page on costs.

export const COSTS_PAGE = 'docs/explanation/costs.md';

/** Matches the page's table, which follows its marker. */
const EXCERPT = /(?<=^<!-- Written by `npm run measure -- bad-days`\. -->\n\n)(\|.*\n)+/m;
/** The words by which the rows of 31 banks are chosen. */
const DAYS = ['are silent', 'costliest attack', 'by cents'];
/** The excerpt leaves out the columns after those on bytes. */
const COLUMNS = 8;

/**
 * Returns the page with its rows replaced by the measured ones.
 * @param measurements a text that has the section "Bad days"
 */
export function withBadDays(page: string, measurements: string): string {
  if (!EXCERPT.test(page)) throw new Error(`${COSTS_PAGE} has no marked table of bad days`);
  const table = measurements.split('# Bad days\n')[1]?.match(/^\|.*/gm) ?? [];
  const rows = DAYS.map((day) => {
    const row = table.find((line) => line.startsWith('| 31 |') && line.includes(day));
    if (!row) throw new Error(`the table of bad days has no row with "${day}"`);
    return row;
  });
  const lines = [...table.slice(0, 2), ...rows].map(
    (line) => `${line.split(' | ', COLUMNS).join(' | ')} |\n`,
  );
  return page.replace(EXCERPT, () => lines.join(''));
}

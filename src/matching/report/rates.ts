/** The plots of one party's match rates and ages. */

import { type Figure, legendItem } from '../../report/html/figures.js';
import { type Html, html } from '../../report/html/html.js';
import { type ColumnHead, dataTable, numberCell } from '../../report/html/table.js';
import { grouped } from '../../report/text/numbers.js';
import { ALONE, FACING, OPEN, rateText } from './counts.js';
import { hasAges, maskedRole, type PartyFindings } from './party-period.js';

/** The oldest age in days of each band of open items. One more band holds the items that are older still. */
const AGE_BANDS = [7, 30, 90] as const;
/** The most counterparties in the plot. Its table has all. */
const MAX_BARS = 15;

/** A bar of a plot, with its count in each series, and with the cells of its row in the table. */
interface Bar {
  readonly name: string;
  readonly counts: readonly number[];
  readonly cells: readonly Html[];
}

/**
 * Returns a plot of the first bars, with the table of all.
 * @param colours the colour of each series, by its name
 */
function barFigure(id: string, colours: Record<string, string>, heads: ColumnHead[], all: Bar[]): Figure {
  // A plot has the same few bars each time, except that of the counterparties.
  const isLong = id === 'counterparties' && all.length > MAX_BARS;
  const bars = isLong ? all.slice(0, MAX_BARS) : all;
  const countsAt = (i: number) => bars.map(({ counts }) => counts[i]!);
  const series = Object.entries(colours).map(([name, colour], i) => ({ name, colour, counts: countsAt(i) }));
  const inWords = ({ name, counts }: Bar): string =>
    `${name}: ${series.map((each, i) => `${grouped(counts[i]!)} ${each.name}`).join(', ')}`;
  const rows = all.map(({ name, cells }) => html`<tr><td>${name}</td>${cells}</tr>`);
  return {
    name: `rows-${id}`,
    finding: `${bars.map(inWords).join('; ')}.`,
    data: { bars: bars.map(({ name }) => name), series },
    legend: html`<ul class="legend">${series.map((each) => legendItem('■', each.colour, each.name))}</ul>`,
    table: dataTable(heads, rows, `Rows by ${String(heads[0]).toLowerCase()}`, { isLong }),
  };
}

const shareCell = (part: number, whole: number): Html =>
  html`<td class="number" data-value="${whole === 0 ? 0 : part / whole}">${rateText(part, whole)}</td>`;

/** Returns the plot of the rows that each pass reconciled. */
export function passesFigure({ counts: { rows, byPass } }: PartyFindings): Figure {
  const cellsOf = (count: number) => [numberCell(count), shareCell(count, rows.sum(...FACING))];
  const open = rows.sum(...OPEN);
  const bars = [...byPass].map(([name, count]) => ({ name, counts: [count, 0], cells: cellsOf(count) }));
  bars.push({ name: 'still open', counts: [0, open], cells: cellsOf(open) });
  return barFigure('passes', { reconciled: 'green', open: 'red' }, ['Pass', ['Our rows'], ['Share']], bars);
}

/** Returns the plot of the counterparties with the most open rows, or null if there is no choice of counterparties. */
export function counterpartiesFigure({ rules, members, counts }: PartyFindings): Figure | null {
  if (members.length <= 2 || counts.byCounterparty.size === 0) return null;
  const bars = [...counts.byCounterparty]
    .sort(([, a], [, b]) => b.sum(...OPEN, 'theirs') - a.sum(...OPEN, 'theirs'))
    .map(([counterparty, rows]) => {
      const own = [rows.sum('reconciled'), rows.sum('with-differences'), rows.sum(...ALONE)];
      const rate = shareCell(own[0]!, rows.sum(...FACING));
      const cells = [rate, ...own.map(numberCell), numberCell(rows.sum('theirs'))];
      return { name: maskedRole(rules, rules.counterparty, counterparty), counts: own, cells };
    });
  const titles = ['Match rate', 'Reconciled', 'With differences', 'Only ours', 'Only theirs'];
  const heads = ['Counterparty', ...titles.map((title) => [title] as const)];
  const colours = { reconciled: 'green', 'with differences': 'amber', 'without a partner': 'red' };
  return barFigure('counterparties', colours, heads, bars);
}

/** Returns the plot of the open rows by age, or null if there are none or the rules have no date. */
export function agesFigure({ rules, breaks, today }: PartyFindings): Figure | null {
  if (!hasAges(rules) || breaks.length === 0) return null;
  const bands = [...AGE_BANDS, null].map((): [ours: number, theirs: number] => [0, 0]);
  const bandOf = (day: unknown) => bands[AGE_BANDS.filter((days) => today - (day as bigint) > days).length]!;
  for (const each of breaks.filter(({ match }) => !match)) {
    for (const { values } of each.ours) bandOf(values[rules.date!])[0]++;
    for (const values of each.theirs) bandOf(values[rules.date!])[1]++;
  }
  const bars = bands.map((counts, i) => {
    const younger = AGE_BANDS[i - 1] ?? -1;
    const name = i < AGE_BANDS.length ? `${younger + 1} to ${AGE_BANDS[i]} days` : `over ${younger} days`;
    return { name, counts, cells: counts.map(numberCell) };
  });
  return barFigure('ages', { ours: 'blue', theirs: 'amber' }, ['Age', ['Our rows'], ['Their rows']], bars);
}

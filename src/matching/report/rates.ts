/** The match rates of one party, with their plots. They count the party's own rows. */

import { type Figure, legendItem } from '../../report/html/figures.js';
import { type Html, html } from '../../report/html/html.js';
import { dataTable, numberCell } from '../../report/html/table.js';
import { counted, grouped, percent } from '../../report/text/numbers.js';
import { isReconciling } from '../core/matcher/candidates.js';
import { hasAges, maskedRole, type PartyFindings, passName } from './party-period.js';

/** The oldest age in days of each band of open items. One more band holds the items that are older still. */
const AGE_BANDS = [7, 30, 90] as const;
/** The most counterparties in the plot. The table has all. */
const MAX_BARS = 15;

/** A party's rows with one counterparty, by their fate. */
export interface CounterpartyRate {
  readonly counterparty: string;
  readonly reconciled: number;
  readonly withDifferences: number;
  /** The party's other open rows. */
  readonly open: number;
  /** The counterparty's rows without a partner. */
  readonly theirOpen: number;
}

/** Returns the number of the party's own rows. */
export const rowsOf = (rate: Omit<CounterpartyRate, 'counterparty'>): number =>
  rate.reconciled + rate.withDifferences + rate.open;

/** Formats a share of rows, or a dash if there are none. */
export const rateText = (part: number, whole: number): string => (whole === 0 ? '–' : percent(part / whole));

/** Returns the number of the party's rows that a result has reconciled, by the name of the pass. */
function rowsByPass({ rules, side, matches }: PartyFindings['outcomes'][number]): Map<string, number> {
  const { length } = matches.equal[side];
  const counts = new Map(length > 0 ? [['exact', length]] : []);
  for (const match of matches.matches.filter(isReconciling)) {
    const name = passName(rules, match);
    counts.set(name, (counts.get(name) ?? 0) + match[side].length);
  }
  return counts;
}

/** Returns the rates with each member with which there are rows, those with the most open rows first. */
export function ratesByCounterparty({ outcomes, breaks }: PartyFindings): CounterpartyRate[] {
  const rates = new Map<string, { -readonly [K in keyof CounterpartyRate]: CounterpartyRate[K] }>();
  const rateOf = (counterparty: string) => {
    if (!rates.has(counterparty))
      rates.set(counterparty, { counterparty, reconciled: 0, withDifferences: 0, open: 0, theirOpen: 0 });
    return rates.get(counterparty)!;
  };
  for (const outcome of outcomes)
    for (const rows of rowsByPass(outcome).values()) rateOf(outcome.counterparty).reconciled += rows;
  for (const { kind, counterparty, ours, theirs, match } of breaks) {
    if (kind === 'outside' || kind === 'missing-statement' || match) continue;
    const rate = rateOf(counterparty);
    rate[kind === 'with-differences' ? 'withDifferences' : 'open'] += ours.length;
    if (kind !== 'with-differences') rate.theirOpen += theirs.length;
  }
  const openOf = (rate: CounterpartyRate): number => rate.withDifferences + rate.open + rate.theirOpen;
  return [...rates.values()].sort((a, b) => openOf(b) - openOf(a) || rowsOf(b) - rowsOf(a));
}

/** One colour of a bar chart, with its count in each bar. */
interface Series {
  readonly name: string;
  readonly colour: string;
  readonly counts: readonly number[];
}

function barFigure(name: string, bars: readonly string[], series: readonly Series[], table: Html): Figure {
  const inWords = (bar: string, i: number): string =>
    `${bar}: ${series.map((each) => `${grouped(each.counts[i]!)} ${each.name}`).join(', ')}`;
  return {
    name: `rows-${name}`,
    finding: `${bars.map(inWords).join('; ')}.`,
    data: { bars, series },
    legend: html`<ul class="legend">${series.map((each) => legendItem('■', each.colour, each.name))}</ul>`,
    table,
  };
}

const shareCell = (part: number, whole: number): Html =>
  html`<td class="number" data-value="${whole === 0 ? 0 : part / whole}">${rateText(part, whole)}</td>`;

/** Returns the plot of the rows that each pass reconciled, out of `total` rows. */
export function passesFigure({ rules, outcomes }: PartyFindings, total: number): Figure {
  const names = ['exact', ...rules.passes.map(({ name }) => name)];
  const passes = new Map(names.map((name) => [name, 0]));
  let open = total;
  for (const [name, rows] of outcomes.flatMap((outcome) => [...rowsByPass(outcome)])) {
    passes.set(name, (passes.get(name) ?? 0) + rows);
    open -= rows;
  }
  const counts = [...passes.values()];
  const rows = [...passes, ['still open', open] as const].map(
    ([name, count]) => html`<tr><td>${name}</td>${numberCell(count)}${shareCell(count, total)}</tr>`,
  );
  return barFigure(
    'passes',
    [...passes.keys(), 'still open'],
    [
      { name: 'reconciled', colour: 'green', counts: [...counts, 0] },
      { name: 'open', colour: 'red', counts: [...counts.map(() => 0), open] },
    ],
    dataTable(['Pass', ['Our rows'], ['Share']], rows, `The fate of our ${counted(total, 'row')}, by pass`),
  );
}

/** Returns the plot of the first counterparties, with the table of all. */
export function counterpartiesFigure({ rules }: PartyFindings, rates: readonly CounterpartyRate[]): Figure {
  const nameOf = ({ counterparty }: CounterpartyRate) => maskedRole(rules, rules.counterparty, counterparty);
  const shown = rates.slice(0, MAX_BARS);
  const rows = rates.map(
    (rate) =>
      html`<tr><td><b>${nameOf(rate)}</b></td>${shareCell(rate.reconciled, rowsOf(rate))}${[rate.reconciled, rate.withDifferences, rate.open, rate.theirOpen].map(numberCell)}</tr>`,
  );
  return barFigure(
    'counterparties',
    shown.map(nameOf),
    [
      { name: 'reconciled', colour: 'green', counts: shown.map(({ reconciled }) => reconciled) },
      { name: 'with differences', colour: 'amber', counts: shown.map((rate) => rate.withDifferences) },
      { name: 'without a partner', colour: 'red', counts: shown.map(({ open }) => open) },
    ],
    dataTable(
      ['Counterparty', ['Match rate'], ['Reconciled'], ['With differences'], ['Only ours'], ['Only theirs']],
      rows,
      'Rows by counterparty',
      { isLong: rows.length > MAX_BARS },
    ),
  );
}

/** Returns the plot of the open rows by age, or null if there are none or the rules have no date. */
export function agesFigure({ rules, breaks, today }: PartyFindings): Figure | null {
  if (!hasAges(rules) || breaks.length === 0) return null;
  const bars = [
    ...AGE_BANDS.map((days, i) => `${(AGE_BANDS[i - 1] ?? -1) + 1} to ${days} days`),
    `over ${AGE_BANDS.at(-1)} days`,
  ];
  const ours = bars.map(() => 0);
  const theirs = bars.map(() => 0);
  const bandOf = (day: unknown): number => AGE_BANDS.filter((days) => today - (day as bigint) > days).length;
  for (const each of breaks.filter(({ match }) => !match)) {
    for (const { values } of each.ours) ours[bandOf(values[rules.date!])]!++;
    for (const values of each.theirs) theirs[bandOf(values[rules.date!])]!++;
  }
  const rows = bars.map(
    (bar, i) => html`<tr><td>${bar}</td>${numberCell(ours[i]!)}${numberCell(theirs[i]!)}</tr>`,
  );
  return barFigure(
    'ages',
    bars,
    [
      { name: 'ours', colour: 'blue', counts: ours },
      { name: 'theirs', colour: 'amber', counts: theirs },
    ],
    dataTable(['Age', ['Our rows'], ['Their rows']], rows, 'Open rows by age'),
  );
}

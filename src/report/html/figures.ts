import type { BankReport, Report } from '../model/report.js';
import { STATE_MARK } from '../text/bank-words.js';
import { CLASS_WORD, classWords } from '../text/findings.js';
import { byteSize, comparedWith, counted, grouped, percent, ratio } from '../text/numbers.js';
import { type Html, html } from './html.js';
import { stepOf } from './phases.js';
import { bytesCell, dataTable, numberCell, tableRow } from './table.js';

/** A chart of a page, with a text alternative and the same data as a table. */
export interface Figure {
  /** The name under which the page's script finds the chart's data and drawing function. */
  readonly name: 'timeline' | 'keys' | 'steps' | 'banks' | `curves-${string}`;
  /** A sentence that summarises the chart for readers who cannot see it. */
  readonly finding: string;
  /** The data that the page's script draws. */
  readonly data: unknown;
  readonly legend: Html;
  readonly table: Html;
}

/** Renders a figure: its legend, its canvas and its table, which is folded away. */
export function figureMarkup({ name, finding, legend, table }: Figure): Html {
  return html`${legend}<div class="chart"><canvas data-figure="${name}" role="img" aria-label="${finding}"></canvas></div>
<noscript><p class="soft">${finding}</p></noscript>
<details><summary>The figures as a table</summary>${table}</details>`;
}

/** Renders one entry of a legend: a coloured mark and a text. */
export const legendItem = (mark: string, colour: string, text: string | Html): Html =>
  html`<li><span class="mark ${colour}" aria-hidden="true">${mark}</span>${text}</li>`;

/**
 * Returns the labels for a chart with one row per bank: the names, and a mark for every state except
 * `agreed`.
 */
export const bankAxis = (
  banks: readonly BankReport[],
): { readonly names: readonly string[]; readonly marks: readonly string[] } => ({
  names: banks.map(({ id }) => id),
  marks: banks.map(({ state }) => (state === 'agreed' ? '' : STATE_MARK[state])),
});

/** Returns the chart of keys by class, or null if no key was classified. */
export function keysFigure({ keys, owners }: Pick<Report, 'keys' | 'owners'>): Figure | null {
  const parts = [
    { name: CLASS_WORD.unanimous, count: keys.unanimous, colour: 'green' },
    { name: classWords(owners !== undefined).settled, count: keys.settled, colour: 'blue' },
    { name: 'disputed, decided', count: keys.disputed - keys.unresolved, colour: 'teal' },
    { name: 'disputed, unresolved', count: keys.unresolved, colour: 'amber' },
    { name: CLASS_WORD.unvouched, count: keys.unvouched, colour: 'red' },
  ];
  const total = parts.reduce((sum, { count }) => sum + count, 0);
  if (total === 0) return null;
  const differing = total - keys.unanimous;
  const share = (count: number, of: number): number => (of === 0 ? 0 : (count / of) * 100);
  const all = { name: 'not identical', count: differing, colour: 'line' };
  const bars = differing === 0 || differing === total ? ['all keys'] : ['all keys', 'not identical'];
  const shown = bars.length === 1 ? parts : [parts[0]!, all, ...parts.slice(1)];
  const legendItems = parts.map(({ name, count, colour }) =>
    legendItem('■', colour, html`${name} <b>${grouped(count)}</b>`),
  );
  return {
    name: 'keys',
    finding: `Of ${counted(total, 'key')}: ${parts.map(({ name, count }) => `${name} ${grouped(count)}`).join('; ')}.`,
    data: {
      bars,
      parts: shown.map((part, i) => ({
        colour: part.colour,
        shares:
          bars.length === 1
            ? [share(part.count, total)]
            : i < 2
              ? [share(part.count, total), 0]
              : [0, share(part.count, differing)],
        texts: bars.map(
          () => `${part.name}: ${counted(part.count, 'key')}, ${percent(part.count / total)} of all`,
        ),
      })),
    },
    legend: html`<ul class="legend">${legendItems}</ul>`,
    table: dataTable(
      ['Class', ['Keys'], ['Share']],
      parts.map(
        ({ name, count }) =>
          html`<tr><td>${name}</td>${numberCell(count)}<td class="number">${percent(count / total)}</td></tr>`,
      ),
      'Keys by class',
    ),
  };
}

/** Returns the chart of bytes by message type, with any baselines, or null if nothing was sent. */
export function stepsFigure(report: Report): Figure | null {
  const { bytes, messages, naive, lowerBoundBytes, protocol, agreement } = report;
  if (bytes.total <= 0) return null;
  const steps = Object.entries(bytes.byStep)
    .sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1))
    .map(([name, bytes]) => ({ name, bytes, count: messages.byStep[name] ?? 0, ...stepOf(name, protocol) }));
  const naiveBytes = protocol === 'naive' ? 0 : (naive?.bytes ?? 0);
  const lines = [
    { bytes: naiveBytes, colour: 'amber', name: 'naive broadcast' },
    { bytes: lowerBoundBytes ?? 0, colour: 'green', name: 'lower bound' },
  ].filter(({ bytes }) => bytes > 0);
  const all = { name: 'all messages', bytes: bytes.total, count: messages.total, phase: 'ink' };
  const largest = steps[0];
  const compared = [
    comparedWith(bytes.total, naiveBytes, 'naive broadcast'),
    ratio(bytes.total, lowerBoundBytes ?? 0)?.concat(' the lower bound'),
  ].filter((part) => agreement && part);
  return {
    name: 'steps',
    finding: [
      `${byteSize(bytes.total)} in all${compared.length > 0 ? `, ${compared.join(' and ')}` : ''}.`,
      `The largest message type is ${largest?.name ?? 'none'} with ${byteSize(largest?.bytes ?? 0)}.`,
    ].join(' '),
    data: {
      rows: [all, ...steps].map(({ name, bytes, count, phase: colour }) => ({
        name,
        bytes,
        colour,
        text: byteSize(bytes),
        tooltip: `${name}: ${byteSize(bytes)} in ${counted(count, 'message')}`,
      })),
      lines: lines.map(({ bytes, colour }) => ({ bytes, colour })),
    },
    legend: html`<ul class="legend">${legendItem('●', 'ink', html`all messages <b>${byteSize(bytes.total)}</b>`)}\
${lines.map(({ bytes, colour, name }) => legendItem('┆', colour, html`${name} <b>${byteSize(bytes)}</b>`))}\
${protocol === 'naive' ? html`` : html`<li class="soft">message types are coloured by phase</li>`}</ul>`,
    table: dataTable(
      ['Message type', 'What it carries', ['Messages'], ['Bytes']],
      steps.map(
        ({ name, bytes, count, meaning }) =>
          html`<tr><td><b>${name}</b></td><td>${meaning}</td>${numberCell(count)}${bytesCell(bytes)}</tr>`,
      ),
      'Messages and bytes of every message type',
    ),
  };
}

/** Returns the chart of bytes by bank, with any baselines, or null if nothing was sent. */
export function banksFigure({ perBank, protocol, naive }: Report): Figure | null {
  const totals = perBank.map(({ bytesSent, bytesReceived }) => bytesSent + bytesReceived);
  if (!totals.some((bytes) => bytes > 0)) return null;
  const most = totals.indexOf(Math.max(...totals));
  const series = [
    {
      name: protocol,
      mark: '●',
      point: 'circle',
      colour: 'blue',
      sizes: totals,
      tooltips: perBank.map(
        ({ id, bytesSent, bytesReceived }) =>
          `${id}: ${byteSize(bytesSent)} sent, ${byteSize(bytesReceived)} received`,
      ),
    },
    {
      name: 'naive broadcast',
      mark: '◆',
      point: 'rectRot',
      colour: 'amber',
      sizes: protocol === 'naive' ? [] : perBank.map(({ naiveBytes }) => naiveBytes ?? 0),
      tooltips: perBank.map(({ id, naiveBytes }) => `${id}: ${byteSize(naiveBytes ?? 0)} by naive broadcast`),
    },
    {
      name: 'lower bound',
      mark: '▲',
      point: 'triangle',
      colour: 'green',
      sizes: perBank.map(({ lowerBoundBytes }) => lowerBoundBytes ?? 0),
      tooltips: perBank.map(
        ({ id, lowerBoundBytes }) => `${id}: had to receive ${byteSize(lowerBoundBytes ?? 0)} at least`,
      ),
    },
  ].filter(({ sizes }) => sizes.some((bytes) => bytes > 0));
  return {
    name: 'banks',
    finding: [
      `${perBank[most]!.id} sent and received the most, ${byteSize(totals[most]!)};`,
      `the average bank ${byteSize(Math.round(totals.reduce((sum, bytes) => sum + bytes, 0) / totals.length))}.`,
    ].join(' '),
    data: {
      ...bankAxis(perBank),
      series: series.map(({ colour, point, sizes, tooltips }) => ({ colour, point, sizes, tooltips })),
    },
    legend: html`<ul class="legend">${series.map(({ mark, colour, name }) => legendItem(mark, colour, name))}</ul>`,
    table: dataTable(
      [
        'Bank',
        ['Sent'],
        ['Received'],
        ...(naive ? ([['By naive broadcast'], ['Lower bound']] as const) : []),
      ],
      perBank.map(({ id, bytesSent, bytesReceived, naiveBytes, lowerBoundBytes }) =>
        tableRow(
          html`<td><b>${id}</b></td>`,
          bytesCell(bytesSent),
          bytesCell(bytesReceived),
          naive ? [naiveBytes, lowerBoundBytes].map(optionalBytesCell) : [],
        ),
      ),
      'Bytes of every bank',
    ),
  };
}

const optionalBytesCell = (bytes: number | null): Html =>
  bytes === null ? html`<td class="number">none</td>` : bytesCell(bytes);

import { type Figure, figureMarkup, legendItem } from '../html/figures.js';
import { bulletList, type Html, html } from '../html/html.js';
import { pageShell, type Section } from '../html/page-shell.js';
import { bytesCell, type ColumnHead, dataTable, numberCell } from '../html/table.js';
import {
  baselinesOf,
  comparableRows,
  cumulative,
  hasLaterEpochs,
  isNumeric,
  NUMERIC_AXES,
  type NumericAxis,
  runsOf,
  runTotals,
  type SweepAxis,
  type SweepResult,
  type SweepRow,
  seriesAlong,
} from '../model/sweep.js';
import { isSound } from '../text/findings.js';
import { byteSize, counted, ratio } from '../text/numbers.js';
import {
  BASELINE_NAMES,
  baselineFindings,
  CHANGES_NOTE,
  epochFindings,
  failureInWords,
  gridInWords,
  settingsInWords,
  settingValue,
  sweepNotes,
  varyingAxes,
} from './words.js';

/** The lines of a plot. Their shapes differ as well as their colours. */
const LINES = [
  { key: 'bytes', name: 'Concordat', colour: 'blue', mark: '●', point: 'circle' },
  { key: 'naiveBytes', name: 'Naive broadcast', colour: 'red', mark: '■', point: 'rect' },
  {
    key: 'naiveCompressedBytes',
    name: 'Compressed broadcast',
    colour: 'amber',
    mark: '▲',
    point: 'triangle',
  },
  { key: 'naiveChangesBytes', name: 'Changed rows', colour: 'ink', mark: '+', point: 'cross' },
  { key: 'hubBytes', name: 'Trusted hub', colour: 'green', mark: '◆', point: 'rectRot' },
  { key: 'lowerBoundBytes', name: 'Lower bound', colour: 'soft', mark: '×', point: 'crossRot' },
] as const;

const linesOf = (rows: readonly SweepRow[]) =>
  LINES.filter(({ key }) => key !== 'naiveChangesBytes' || hasLaterEpochs(rows));

/** A setting or the epoch, by which plots and tables tell rows apart. */
type Axis = SweepAxis | 'epoch';

const axisValue = (row: SweepRow, axis: Axis): string =>
  axis === 'epoch' ? String(row.epoch) : settingValue(row, axis);

const AXIS_TITLES: Readonly<Record<Axis, string>> = {
  epoch: 'Epoch',
  statistics: 'Statistics',
  profile: 'Profile',
  adversary: 'Adversary',
  banks: 'Banks',
  records: 'Records',
  divergence: 'Divergence',
  disputed: 'Disputed keys',
};

/** The most plots along one axis. A page with more would be slow, and the table has every run. */
const MAX_PLOTS = 24;

const DEFINITIONS = [
  'Concordat: every message of every bank, including signatures and retransmissions, but without transport headers and the signatures for receipts.',
  'Naive broadcast: every bank sends its whole dataset, and then a digest of its result, to every other bank. Nothing is signed.',
  'Compressed broadcast: the same, with each dataset compressed by brotli at quality 9.',
  'Changed rows: naive broadcast in the first epoch. In later ones, every bank sends only its changed rows and the digests of its removed keys, uncompressed. Here and for the hub, no message is lost.',
  'Trusted hub: every bank uploads its compressed dataset in each epoch, and the hub returns to each bank only the records that it lacks. The hub sees all data, and nobody can check it.',
  'Lower bound: the encoded size of the records of the result that the banks lacked. A logarithmic plot cannot show it where it is zero.',
  'Divergence: the share of keys on which one honest bank has an error.',
  'Disputed keys: the share of further keys on which so many banks differ that no version settles, so the banks open their records.',
  'Churn: the share of records that change between epochs. Banks also fix their old errors and make new ones.',
  'Rounds: the message delays until every honest bank has the commit certificate.',
];

/** Renders a sweep as one self-contained HTML page. */
export function sweepPage(result: SweepResult, command: string): string {
  const { rows } = result;
  const totals = runTotals(rows);
  const epochAxis = hasLaterEpochs(rows) ? (['epoch'] as const) : [];
  const varying = varyingAxes(rows);
  const plotted = [...epochAxis, ...NUMERIC_AXES.filter((axis) => varying.includes(axis))].map((axis) =>
    plotsAlong(rows, axis),
  );
  const failed = rows.filter((row) => !isSound(row));
  const verdict =
    failed.length === 0
      ? html`<p class="verdict good">✔ Agreed in every run</p>`
      : html`<p class="verdict bad">✘ ${counted(runsOf(failed).length, 'run')} failed</p>${bulletList(failed.map(failureInWords))}`;
  const findings = baselineFindings(result).map(
    ({ summary, breakEvens }) =>
      html`<p>${summary}</p>${breakEvens.length > 0 ? bulletList(breakEvens) : ''}`,
  );
  const note = sweepNotes(rows).map((text) => html`<p>${text}</p>`);
  return pageShell({
    title: 'Message sizes compared',
    first: html`<h1>Message sizes compared</h1><p class="soft">${gridInWords(result)}</p>${verdict}${note}${tiles(totals)}`,
    sections: [
      ...plotted.slice(0, 1).map(({ section }) => section),
      {
        id: 'break-even',
        title: 'Break-even points',
        content: html`${findings}<p class="soft">Each break-even point is given as the two measured values between which it lies. To narrow it down, sweep more values between them.</p>`,
      },
      ...plotted.slice(1).map(({ section }) => section),
      {
        id: 'runs',
        title: 'All runs',
        content: rowsTable(rows, [...varying, ...epochAxis], 'Table of all runs', true),
      },
      { id: 'counted', title: 'What is counted', content: bulletList(DEFINITIONS) },
      { id: 'again', title: 'Run it again', content: html`<pre>${command}</pre>` },
    ],
    figures: plotted.flatMap(({ figures }) => figures),
    drawing: new URL('./plots.js', import.meta.url),
  });
}

/** Shows the best and the worst run against each baseline. */
function tiles(rows: readonly SweepRow[]): Html {
  const shown = baselinesOf(rows).flatMap((baseline) => {
    const saving = (row: SweepRow): number => row[baseline]! / row.bytes;
    const sorted = comparableRows(rows, baseline).sort((a, b) => saving(b) - saving(a));
    if (sorted.length === 0) return [];
    const factor = ({ bytes, [baseline]: other }: SweepRow): string =>
      bytes < other! ? `${ratio(other!, bytes)} less` : `${ratio(bytes, other!)} more`;
    const range = sorted.length > 1 ? ` in the best run, and ${factor(sorted.at(-1)!)} in the worst` : '';
    return html`<div class="tile"><dt>than ${BASELINE_NAMES[baseline]}${range}</dt><dd>${factor(sorted[0]!)}</dd></div>`;
  });
  return shown.length === 0 ? html`` : html`<dl class="tiles">${shown}</dl>`;
}

/** Returns a section with one plot for each combination of the other settings. Bytes are summed over the epochs. */
function plotsAlong(
  rows: readonly SweepRow[],
  axis: NumericAxis | 'epoch',
): { section: Section; figures: Figure[] } {
  const others = varyingAxes(rows).filter((other) => other !== axis);
  const runs = runsOf(rows);
  const all = axis === 'epoch' ? runs.map(cumulative) : seriesAlong(runTotals(rows), axis);
  // The lower bound lies so far below the other lines that it would hide where they cross.
  const lines = linesOf(rows).filter(({ key }) => axis !== 'epoch' || key !== 'lowerBoundBytes');
  const title = `${hasLaterEpochs(rows) ? 'Cumulative bytes' : 'Bytes'} by ${AXIS_TITLES[axis].toLowerCase()}`;
  // All plots of a section have the same vertical scale, so that they can be compared.
  const values = all
    .flat()
    .flatMap((row) => lines.map(({ key }) => row[key] ?? 0))
    .filter((bytes) => bytes > 0);
  const range = [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
  const plots = all.slice(0, MAX_PLOTS).map((series, i) => {
    const heading = settingsInWords(series[0]!, others);
    const last = series.at(-1)!;
    const sizes = lines.flatMap(({ key, name }) =>
      last[key] === null ? [] : `${name} ${byteSize(last[key])}`,
    );
    const caption = heading === '' ? title : `${title}: ${heading}`;
    const end = axis === 'epoch' ? `epoch ${last.epoch}` : settingsInWords(last, [axis]);
    const findings = axis === 'epoch' ? epochFindings(runs[i]!) : [];
    const figure: Figure = {
      name: `curves-${axis}-${i}`,
      finding: `${caption}. At ${end}: ${sizes.join('; ')}.`,
      data: {
        title: AXIS_TITLES[axis].toLowerCase(),
        values: series.map((row) => row[axis]),
        labels: series.map((row) => axisValue(row, axis)),
        isLinear: axis === 'epoch',
        range,
        lines: lines.map((line) => ({ ...line, bytes: series.map((row) => row[line.key]) })),
      },
      legend: html``,
      table: rowsTable(series, [axis], `${caption}, as a table`, false),
    };
    return {
      figure,
      markup: html`<div>${heading && html`<h3>${heading}</h3>`}${figureMarkup(figure)}${findings.length > 0 ? bulletList(findings) : ''}</div>`,
    };
  });
  const legend = html`<ul class="legend">${lines.map(({ mark, colour, name }) => legendItem(mark, colour, name))}</ul>`;
  const markup = plots.map((plot) => plot.markup);
  const omitted =
    all.length > MAX_PLOTS
      ? html`<p class="soft">These are the first ${MAX_PLOTS} of ${all.length} plots. The table has all runs.</p>`
      : '';
  const note = axis === 'epoch' ? html`<p>${CHANGES_NOTE}</p>` : '';
  const content = html`${legend}${plots.length === 1 ? markup : html`<div class="plots">${markup}</div>`}${omitted}${note}`;
  return { section: { id: `by-${axis}`, title, content }, figures: plots.map(({ figure }) => figure) };
}

function rowsTable(rows: readonly SweepRow[], axes: readonly Axis[], caption: string, isLong: boolean): Html {
  const hasOprf = rows.some(({ oprfBytes }) => oprfBytes > 0);
  const isName = (axis: Axis): boolean => axis !== 'epoch' && !isNumeric(axis);
  const measures = linesOf(rows);
  const heads: ColumnHead[] = [
    ...axes.map((axis): ColumnHead => (isName(axis) ? AXIS_TITLES[axis] : [AXIS_TITLES[axis]])),
    ...measures.map(({ name }): ColumnHead => [name]),
    ...(hasOprf ? [['OPRF'] as const] : []),
    ['Messages'],
    ['Rounds'],
  ];
  const lines = rows.map((row) => {
    const settings = axes.map((axis) =>
      isName(axis)
        ? html`<td>${row[axis]}</td>`
        : html`<td class="number" data-value="${row[axis]}">${axisValue(row, axis)}</td>`,
    );
    const sizes = measures.map(({ key }) => (row[key] === null ? html`<td></td>` : bytesCell(row[key])));
    return html`<tr>${settings}${sizes}${hasOprf ? bytesCell(row.oprfBytes) : ''}${numberCell(row.messages)}${numberCell(row.rounds)}</tr>`;
  });
  return dataTable(heads, lines, caption, { isLong });
}

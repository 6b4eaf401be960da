import { type Figure, figureMarkup, legendItem } from '../../../../report/html/figures.js';
import { type Html, html } from '../../../../report/html/html.js';
import { pageShell, type Section } from '../../../../report/html/page-shell.js';
import { dataTable, numberCell, tableRow } from '../../../../report/html/table.js';
import { isSound } from '../../../../report/text/findings.js';
import { byteSize, counted } from '../../../../report/text/numbers.js';
import type { Comparison } from './model.js';
import {
  type AnyRow,
  behaviour,
  type ComparisonPart,
  distinct,
  type FaultDescriptions,
  faultInWords,
  type Measure,
  partsOf,
  textbookValue,
} from './words.js';

/** The style of each protocol's line in a chart. Shapes differ as well as colours. */
const LOOKS = [
  { colour: 'blue', mark: '●', point: 'circle' },
  { colour: 'amber', mark: '■', point: 'rect' },
  { colour: 'green', mark: '▲', point: 'triangle' },
] as const;

/** Renders a comparison of protocols as one self-contained HTML page. */
export function comparisonPage(comparison: Comparison, faults: FaultDescriptions, command: string): string {
  const parts = partsOf(comparison);
  const figures = parts.map((part) => part.measures.map((measure) => figureOf(part, measure)));
  const sections = parts.flatMap((part, i): Section[] => {
    const plots = figures[i]!.map(
      (figure, j) => html`<div><h3>${part.measures[j]!.title}</h3>${figureMarkup(figure)}</div>`,
    );
    const content = html`<p>${part.setting} Points are measured; dashed lines are the textbook’s formulas.</p>\
<div class="plots">${plots}</div><p class="soft">${part.note}</p>`;
    const faultsSection = {
      id: `${part.id}-faults`,
      title: `${part.title}, under faults`,
      content: underFaults(part, faults),
    };
    return [{ id: part.id, title: part.title, content }, ...(part.faulty.length > 0 ? [faultsSection] : [])];
  });
  const rows = [...comparison.operations, ...comparison.reconciliation];
  const broken = rows.filter((row) => row.promised && !isSound(row)).length;
  const tiles = parts[0]!.faultFree.slice(-parts[0]!.protocols.length).map(
    (row) =>
      html`<div class="tile"><dt>${row.protocol} among ${row.banks} banks: ${counted(row.messages, 'message')}, \
${counted(row.delays, 'delay')}; ${toleranceOf(row)}</dt><dd>${byteSize(row.bytes)}</dd></div>`,
  );
  return pageShell({
    title: 'Protocols side by side',
    first: html`<h1>Protocols side by side</h1><p class="soft">${counted(rows.length, 'run')} in one simulator, with real signatures.</p>
<p class="verdict ${broken === 0 ? 'good' : 'bad'}">\
${broken === 0 ? '✔ Every protocol kept its guarantees' : `✘ A guarantee was broken in ${counted(broken, 'run')}`}</p>\
<dl class="tiles">${tiles}</dl>`,
    sections: [...sections, { id: 'again', title: 'Run it again', content: html`<pre>${command}</pre>` }],
    figures: figures.flat(),
    drawing: new URL('./curves.js', import.meta.url),
  });
}

/** Describes the faults that a protocol tolerates. */
function toleranceOf({ protocol, faults }: AnyRow): string {
  if (protocol === 'naive') return 'no guarantee against Byzantine banks';
  if (protocol === 'raft') return `tolerates ${counted(faults, 'crash', 'crashes')}, but no Byzantine bank`;
  return `tolerates ${counted(faults, 'Byzantine bank')}`;
}

function figureOf({ id, faultFree, protocols }: ComparisonPart, measure: Measure): Figure {
  const { key, title, format: shown } = measure;
  const last = faultFree.slice(-protocols.length);
  const labels = last.map(
    (row) => html`${row.protocol} <span class="soft">${row.textbook[key]!.formula}</span>`,
  );
  const legendItems = labels.map((label, i) => legendItem(LOOKS[i]!.mark, LOOKS[i]!.colour, label));
  const rows = faultFree.map((row) =>
    tableRow(
      html`<td>${row.protocol}</td>`,
      numberCell(row.banks),
      html`<td class="number" data-value="${row[key]!}">${shown(row[key]!)}</td>`,
      html`<td class="number" data-value="${row.textbook[key]!.value ?? 0}">\
${textbookValue(row, measure) || row.textbook[key]!.formula}</td>`,
    ),
  );
  return {
    name: `curves-${id}-${key}`,
    finding: `${title} among ${last[0]!.banks} banks: ${last.map((row) => `${row.protocol} ${shown(row[key]!)}`).join('; ')}.`,
    data: {
      banks: distinct(faultFree, 'banks'),
      isLinear: key === 'delays',
      isBytes: key === 'bytes' || key === 'certificateBytes',
      series: protocols.map((name, i) => {
        const own = faultFree.filter(({ protocol }) => protocol === name);
        return {
          name,
          ...LOOKS[i],
          measured: own.map((row) => row[key]),
          textbook: own.map((row) => row.textbook[key]!.value),
        };
      }),
    },
    legend: html`<ul class="legend">${legendItems}</ul>`,
    table: dataTable(['Protocol', ['Banks'], ['Measured'], ['Textbook']], rows, title),
  };
}

function underFaults({ faulty, protocols, title }: ComparisonPart, faults: FaultDescriptions): Html {
  const cell = (row: AnyRow): Html => {
    const facts = [
      counted(row.messages, 'message'),
      row.viewChanges && counted(row.viewChanges, 'view change'),
      row.proven && 'fault proven',
    ];
    return html`<td data-title="${row.protocol}"><div>\
<b class="${isSound(row) ? 'good' : 'bad'}">${behaviour(row)}</b><br>\
<span class="soft">${row.violations[0] ?? facts.filter(Boolean).join(', ')}</span></div></td>`;
  };
  const rows = faulty.map((trials) => {
    const { fault, banks } = trials[0]!;
    return tableRow(
      html`<td><b>${fault}</b>, ${banks} banks<br><span class="soft">${faultInWords(fault, faults)}</span></td>`,
      trials.map(cell),
    );
  });
  const modest = distinct(
    faulty.flat().filter(({ promised }) => !promised),
    'protocol',
  );
  return html`${dataTable(['Fault', ...protocols], rows, `${title}, under faults`, { stacks: true })}\
<p class="soft">Each cell is one run. Its duration depends more on the default timeouts than on the protocol. \
There is no guarantee for ${modest.join(', ')} under Byzantine faults.</p>`;
}

import { isSound } from '../../../../report/text/findings.js';
import { type Cell, type Column, drawTable, wrapped } from '../../../../report/text/layout.js';
import type { Paint } from '../../../../report/text/paint.js';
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

const WIDTH = 78;
const left = (title: string): Column => ({ title, align: 'left' });
const right = (title: string): Column => ({ title, align: 'right' });

/** Returns a comparison of protocols as lines for a terminal of 80 columns. */
export function comparisonLines(comparison: Comparison, faults: FaultDescriptions, paint: Paint): string[] {
  return partsOf(comparison)
    .flatMap((part) => [
      '',
      paint.bold(part.title),
      ...wrapped(`${part.setting} The values in brackets are predicted by the formulas.`, WIDTH),
      ...part.measures.flatMap((measure) => ['', ...measured(part, measure, paint)]),
      ...wrapped(part.note, WIDTH).map((line) => paint.dim(line)),
      ...(part.faulty.length > 0
        ? ['', paint.bold('Under faults'), ...underFaults(part, faults, paint)]
        : []),
    ])
    .map((line) => line && `  ${line}`);
}

function measured({ faultFree, protocols }: ComparisonPart, measure: Measure, paint: Paint): string[] {
  const formulas = faultFree
    .slice(0, protocols.length)
    .map((row) => `${row.protocol}: ${row.textbook[measure.key]!.formula}`);
  const cell = (row: AnyRow): Cell => {
    const textbook = textbookValue(row, measure);
    return { text: measure.format(row[measure.key]!) + (textbook && ` (${textbook})`) };
  };
  const rows = distinct(faultFree, 'banks').map((banks) => [
    { text: String(banks) },
    ...faultFree.filter((row) => row.banks === banks).map(cell),
  ]);
  return [
    ...formulas.map(
      (formula, i) => paint.bold((i === 0 ? measure.title : '').padEnd(14)) + paint.dim(formula),
    ),
    ...drawTable(['n', ...protocols].map(right), rows, WIDTH, paint),
  ];
}

function underFaults(
  { faulty, protocols }: ComparisonPart,
  faults: FaultDescriptions,
  paint: Paint,
): string[] {
  const rows = faulty.map((trials) => [
    { text: trials[0]!.fault },
    { text: String(trials[0]!.banks) },
    ...trials.map((row) => ({ text: behaviour(row), paint: isSound(row) ? paint.green : paint.red })),
  ]);
  return [
    ...drawTable([left('fault'), right('n'), ...protocols.map(left)], rows, WIDTH, paint),
    ...distinct(faulty.flat(), 'fault').map((fault) =>
      paint.dim(fault.padEnd(16) + faultInWords(fault, faults)),
    ),
  ];
}

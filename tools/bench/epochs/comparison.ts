import { times } from '../table.js';
import type { Run } from './jobs.js';

/** What one build came to in one row. */
export interface Figure {
  readonly value: number;
  /** Shown beside it. */
  readonly note?: string;
}

/** What the build of now must keep to: a figure, or a ratio to the build before. */
export interface Goal {
  readonly of: 'now' | 'ratio';
  readonly atMost: number;
}

/** One line of a comparison. */
export interface Row {
  /** What it is left out by; rows that stand on one run share it. */
  readonly id: string;
  readonly what: string;
  readonly format: (value: number) => string;
  readonly goal?: Goal;
  /** Of figures such as exponents, whose ratio means nothing. */
  readonly hasNoRatio?: true;
  /** Null when what it takes is not there. */
  readonly measure: (run: Run, context: Context) => Promise<Figure | null>;
}

/** A section of the results. */
export interface Section {
  readonly title: string;
  /** What one has to know to read it. */
  readonly about: string;
  readonly rows: readonly Row[];
}

/** What rows are measured with. */
export interface Context {
  readonly before: Run;
  readonly now: Run;
  /** Ids of what is left out. */
  readonly skipped: ReadonlySet<string>;
  /** A folder for files that nobody keeps. */
  readonly scratch: string;
  /** The folder of the flights, if there is one. */
  readonly flights: string | undefined;
  readonly onFailure: (row: Row, error: unknown) => void;
}

const NOT_MEASURED = 'not measured';
const FAILED = '**failed**';
type Cell = Figure | typeof NOT_MEASURED | typeof FAILED;

/** Measures each row with one build, then with the other, and gives the table in Markdown. */
export async function compareRows(rows: readonly Row[], context: Context): Promise<string> {
  const lines = [
    ['row', 'what', 'before', 'now', 'ratio', 'goal', 'met'],
    ['---', '---', '--:', '--:', '--:', '--:', '---'],
  ];
  for (const row of rows)
    lines.push(
      cellsOf(row, await measure(row, context.before, context), await measure(row, context.now, context)),
    );
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

async function measure(row: Row, run: Run, context: Context): Promise<Cell> {
  if (context.skipped.has(row.id)) return NOT_MEASURED;
  try {
    const figure = await row.measure(run, context);
    if (figure && !Number.isFinite(figure.value)) throw new Error(`the figure is ${figure.value}`);
    return figure ?? NOT_MEASURED;
  } catch (error) {
    context.onFailure(row, error);
    return FAILED;
  }
}

function cellsOf({ id, what, format, goal, hasNoRatio }: Row, before: Cell, now: Cell): string[] {
  const shown = (cell: Cell): string =>
    typeof cell === 'string' ? cell : `${format(cell.value)}${cell.note ? ` (${cell.note})` : ''}`;
  const [was = null, is = null] = [before, now].map((cell) => (typeof cell === 'string' ? null : cell.value));
  const ratio = was && is !== null && !hasNoRatio ? is / was : null;
  const cells = [`\`${id}\``, what, shown(before), shown(now), ratio === null ? '' : times(ratio)];
  if (!goal) return [...cells, '', ''];
  const [judged, limit] =
    goal.of === 'ratio' ? [ratio, `ratio ≤ ${times(goal.atMost)}`] : [is, `≤ ${format(goal.atMost)}`];
  return [...cells, limit, judged === null ? NOT_MEASURED : judged <= goal.atMost ? 'met' : '**not met**'];
}

/** The k of y = c · x^k that fits best: least squares on the logarithms. It takes two different x. */
export function exponent(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = points.reduce((sum, [x]) => sum + Math.log(x), 0) / points.length;
  const covariance = points.reduce((sum, [x, y]) => sum + (Math.log(x) - mean) * Math.log(y), 0);
  return covariance / points.reduce((sum, [x]) => sum + (Math.log(x) - mean) ** 2, 0);
}

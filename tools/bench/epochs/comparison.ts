import { times } from '../table.js';
import type { Run } from './jobs.js';

/** One build's result in one row. */
export interface Figure {
  readonly value: number;
  /** A remark that is shown in parentheses after the value. */
  readonly note?: string;
}

/** An upper limit for the current build's value, or for its ratio to the earlier build's. */
export interface Goal {
  readonly of: 'now' | 'ratio';
  readonly atMost: number;
}

/** One line of a comparison. */
export interface Row {
  /** The name for `--skip`. Rows that come from the same run share it. */
  readonly id: string;
  readonly what: string;
  readonly format: (value: number) => string;
  readonly goal?: Goal;
  /** Set for values such as exponents, whose ratio is meaningless. */
  readonly hasNoRatio?: true;
  /** Measures the row. Resolves to null if its input data is not available. */
  readonly measure: (run: Run, context: Context) => Promise<Figure | null>;
}

/** A section of the results. */
export interface Section {
  readonly title: string;
  /** The paragraph that explains the table. */
  readonly about: string;
  readonly rows: readonly Row[];
}

/** The builds and resources that measurements use. */
export interface Context {
  readonly before: Run;
  readonly now: Run;
  /** The ids of the rows to skip. */
  readonly skipped: ReadonlySet<string>;
  /** A temporary folder. */
  readonly scratch: string;
  /** The folder of the flights dataset, if there is one. */
  readonly flights: string | undefined;
  readonly onFailure: (row: Row, error: unknown) => void;
}

const NOT_MEASURED = 'not measured';
const FAILED = '**failed**';
type Cell = Figure | typeof NOT_MEASURED | typeof FAILED;

/** Measures each row with both builds in turn, and returns the table as Markdown. */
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
  const was = typeof before === 'string' ? null : before.value;
  const is = typeof now === 'string' ? null : now.value;
  const ratio = was && is !== null && !hasNoRatio ? is / was : null;
  const cells = [`\`${id}\``, what, shown(before), shown(now), ratio === null ? '' : times(ratio)];
  if (!goal) return [...cells, '', ''];
  const [judged, limit] =
    goal.of === 'ratio' ? [ratio, `ratio ≤ ${times(goal.atMost)}`] : [is, `≤ ${format(goal.atMost)}`];
  return [...cells, limit, judged === null ? NOT_MEASURED : judged <= goal.atMost ? 'met' : '**not met**'];
}

/** Fits y = c · x^k by least squares on the logarithms, and returns k. Needs at least two different x. */
export function exponent(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = points.reduce((sum, [x]) => sum + Math.log(x), 0) / points.length;
  const covariance = points.reduce((sum, [x, y]) => sum + (Math.log(x) - mean) * Math.log(y), 0);
  return covariance / points.reduce((sum, [x]) => sum + (Math.log(x) - mean) ** 2, 0);
}

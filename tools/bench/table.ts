import { type Contestant, compare, type Effort } from './measure.js';

/** One line of a table, as text. */
export interface Row {
  /** The description of the measurement. */
  readonly what: string;
  /** The number of calls or cases behind the median. */
  readonly n: number;
  readonly median: string;
  /** The range from the lower to the upper quartile. */
  readonly middle: string;
  readonly ratio: string;
}

/** The rows of one subject. */
export interface Table {
  readonly title: string;
  /** The paragraph that explains the table. */
  readonly about: string;
  readonly rows: readonly Row[];
}

/** A part of the benchmark. Each runs in its own process, so that it starts with a clean heap. */
export type Subject = () => Promise<Table[]>;

/** Formats a number with three significant digits. */
const digits = (value: number): string =>
  value >= 100 ? value.toFixed(0) : value.toPrecision(3).replace(/^(\d+)\.0*$/, '$1');

/** Formats milliseconds in a suitable unit. */
export function duration(ms: number): string {
  if (ms >= 1000) return `${digits(ms / 1000)} s`;
  return ms >= 0.1 ? `${digits(ms)} ms` : `${digits(1000 * ms)} µs`;
}

const span = (from: string, to: string): string => (from === to ? from : `${from} – ${to}`);

/** Formats a ratio, for example as "× 2.5". */
export const times = (ratio: number): string => `× ${digits(ratio)}`;

/** Times the entries against each other. Returns a row for each, with its ratio to the first. */
export async function timedRows(
  what: string,
  entries: readonly Contestant[],
  effort?: Effort,
): Promise<Row[]> {
  const timings = await compare(entries, effort);
  return timings.map((timing, i) => ({
    what: `${what}: ${timing.by}`,
    n: timing.calls,
    median: duration(timing.median),
    middle: span(duration(timing.lowerQuartile), duration(timing.upperQuartile)),
    ratio: i === 0 ? '1' : times(timing.ratio),
  }));
}

/** Times a single operation. */
export async function timedRow(what: string, run: () => unknown, effort?: Effort): Promise<Row> {
  const [timing] = await compare([{ by: '', run }], effort);
  const { median, lowerQuartile, upperQuartile, calls } = timing!;
  return {
    what,
    n: calls,
    median: duration(median),
    middle: span(duration(lowerQuartile), duration(upperQuartile)),
    ratio: '',
  };
}

/** Formats one line of a Markdown table. */
export const line = (...cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;

/** Formats a table as Markdown. */
export function formatTable({ title, about, rows }: Table): string {
  return [
    `## ${title}`,
    '',
    about,
    '',
    line('what', 'n', 'median', 'middle half', 'ratio'),
    line('---', '--:', '--:', '--:', '--:'),
    ...rows.map(({ what, n, median, middle, ratio }) => line(what, n, median, middle, ratio)),
    '',
  ].join('\n');
}

import { type Contestant, compare, type Effort, type Timing } from './measure.js';

/** A row's performance target, and whether it was met. */
export interface Target {
  readonly text: string;
  readonly met: boolean;
}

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
  readonly target: Target | null;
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

/** Returns a target of at most `limit` milliseconds. */
export const atMost =
  (limit: number) =>
  ({ median }: Timing): Target => ({ text: `≤ ${duration(limit)}`, met: median <= limit });

/** A contestant with an optional target. */
export interface Entry extends Contestant {
  readonly target?: (timing: Timing) => Target;
}

/** Times the entries against each other. Returns a row for each, with its ratio to the first. */
export async function timedRows(what: string, entries: readonly Entry[], effort?: Effort): Promise<Row[]> {
  const timings = await compare(entries, effort);
  return timings.map((timing, i) => ({
    what: `${what}: ${timing.by}`,
    n: timing.calls,
    median: duration(timing.median),
    middle: span(duration(timing.lowerQuartile), duration(timing.upperQuartile)),
    ratio: i === 0 ? '1' : times(timing.ratio),
    target: entries[i]!.target?.(timing) ?? null,
  }));
}

/** Times a single operation. */
export async function timedRow(
  what: string,
  run: () => unknown,
  options: Effort & { readonly target?: (timing: Timing) => Target } = {},
): Promise<Row> {
  const [timing] = await compare([{ by: '', run }], options);
  const { median, lowerQuartile, upperQuartile, calls } = timing!;
  return {
    what,
    n: calls,
    median: duration(median),
    middle: span(duration(lowerQuartile), duration(upperQuartile)),
    ratio: '',
    target: options.target?.(timing!) ?? null,
  };
}

const verdict = ({ text, met }: Target): string => `${text}: ${met ? 'met' : '**not met**'}`;

/** Formats a table as Markdown. */
export function formatTable({ title, about, rows }: Table): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [
    `## ${title}`,
    '',
    about,
    '',
    line(['what', 'n', 'median', 'middle half', 'ratio', 'target']),
    line(['---', '--:', '--:', '--:', '--:', '---']),
    ...rows.map(({ what, n, median, middle, ratio, target }) =>
      line([what, String(n), median, middle, ratio, target ? verdict(target) : '']),
    ),
    '',
  ].join('\n');
}

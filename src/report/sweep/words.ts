// The names and sentences that the terminal summary and the page of a sweep have in common, and its CSV file.

import {
  BASELINES,
  type Baseline,
  type BreakEven,
  beats,
  comparableRows,
  SWEEP_AXES,
  type SweepAxis,
  type SweepPoint,
  type SweepResult,
  type SweepRow,
} from '../model/sweep.js';
import { csvLine } from '../text/formats.js';
import { counted, grouped } from '../text/numbers.js';

/** The name of each baseline within a sentence. */
export const BASELINE_NAMES: Readonly<Record<Baseline, string>> = {
  naiveBytes: 'naive broadcast',
  naiveCompressedBytes: 'compressed broadcast',
  hubBytes: 'a trusted hub',
};

/** The caveat for a sweep that has runs under the private profile. */
export const OPRF_NOTE =
  'Under the private profile, banks evaluate an oblivious pseudorandom function (OPRF) on every record before the first epoch. Concordat’s bytes include this traffic, and the column OPRF shows it alone. Later epochs need it only for changed records.';

/** The order in which a sentence names all settings. */
const READING_ORDER = ['banks', 'records', 'divergence', 'disputed', 'profile', 'adversary'] as const;

/** Formats a share as a percentage with as many digits as it needs: `0.5%`. */
const percentage = (share: number): string => `${Number((share * 100).toPrecision(12))}%`;

/** Formats the value of one setting for a table. */
export function settingValue(point: SweepPoint, axis: SweepAxis): string {
  if (axis === 'profile' || axis === 'adversary') return point[axis];
  return axis === 'banks' || axis === 'records' ? grouped(point[axis]) : percentage(point[axis]);
}

/** Describes some settings of a point: `7 banks, 1,000 records, 1% divergence`. */
export function settingsInWords(point: SweepPoint, axes: readonly SweepAxis[]): string {
  const words: Readonly<Record<SweepAxis, string>> = {
    profile: `${point.profile} profile`,
    adversary: point.adversary === 'none' ? 'no adversary' : `adversary ${point.adversary}`,
    banks: counted(point.banks, 'bank'),
    records: counted(point.records, 'record'),
    divergence: `${percentage(point.divergence)} divergence`,
    disputed: `${percentage(point.disputed)} disputed keys`,
  };
  return axes.map((axis) => words[axis]).join(', ');
}

/** Returns the settings that have more than one value in a sweep. */
export const varyingAxes = (rows: readonly SweepRow[]): SweepAxis[] =>
  SWEEP_AXES.filter((axis) => rows.some((row) => row[axis] !== rows[0]![axis]));

/** Describes the size of a sweep, and the settings that all its runs share. */
export function gridInWords({ rows, seed }: SweepResult): string {
  const varying = varyingAxes(rows);
  const fixed = READING_ORDER.filter((axis) => !varying.includes(axis));
  const settings = [settingsInWords(rows[0]!, fixed), `seed ${seed}`].filter(Boolean).join(', ');
  return `${counted(rows.length, 'run')} of one epoch on generated payments: ${settings}.`;
}

/** The comparison with one baseline over a whole sweep. */
export interface BaselineFinding {
  /** A sentence that says in how many runs the protocol sends less. */
  readonly summary: string;
  /** One sentence for each break-even point. */
  readonly breakEvens: readonly string[];
}

/** Compares the protocol with each baseline that was measured. */
export function baselineFindings({ rows, breakEvens }: SweepResult): BaselineFinding[] {
  const varying = varyingAxes(rows);
  return BASELINES.flatMap((baseline) => {
    const compared = comparableRows(rows, baseline);
    if (compared.length === 0) return [];
    const wins = compared.filter((row) => beats(row, baseline)).length;
    const own = breakEvens.filter((each) => each.baseline === baseline);
    const tally = `Concordat sends less than ${BASELINE_NAMES[baseline]} in ${grouped(wins)} of ${counted(compared.length, 'run')}.`;
    return {
      summary:
        own.length === 0 ? `${tally} This grid contains no break-even point.` : `${tally} It breaks even:`,
      breakEvens: own.map((each) => breakEvenInWords(each, varying)),
    };
  });
}

function breakEvenInWords({ axis, wins, loses }: BreakEven, varying: readonly SweepAxis[]): string {
  const winsAbove = wins[axis] > loses[axis];
  const [low, high] = winsAbove ? [loses, wins] : [wins, loses];
  const others = settingsInWords(
    wins,
    varying.filter((other) => other !== axis),
  );
  const range = `between ${settingValue(low, axis)} and ${settingsInWords(high, [axis])}`;
  return `${range}${others && ` (${others})`}, and sends less ${winsAbove ? 'above' : 'below'} that`;
}

/** Describes a run that reached no agreement or violated a guarantee. */
export const failureInWords = (row: SweepRow): string =>
  `${settingsInWords(row, READING_ORDER)}: ${row.violations[0] ?? 'agreement was not reached'}`;

const CSV_COLUMNS = [
  'banks',
  'records',
  'divergence',
  'agreement',
  'bytes',
  'messages',
  'naiveBytes',
  'naiveCompressedBytes',
  'lowerBoundBytes',
  'hubBytes',
  'oprfBytes',
  'rounds',
  'disputed',
  'profile',
  'adversary',
] as const;

/** Returns the rows as CSV. The columns are named as in the JSON, and `violations` is their number. */
export function sweepCsv({ rows }: SweepResult): string {
  const lines = rows.map((row) => [...CSV_COLUMNS.map((column) => row[column] ?? ''), row.violations.length]);
  return [[...CSV_COLUMNS, 'violations'], ...lines].map((cells) => csvLine(cells.map(String))).join('');
}

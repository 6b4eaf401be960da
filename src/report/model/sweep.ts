// The result of a sweep, and the search for its break-even points.
import type { Profile } from '../../consortium/manifest/parameters.js';

/**
 * The settings of one run of a sweep. They mean the same as the options of `simulate`.
 *
 * @category Reports
 * @stable
 */
export interface SweepPoint {
  /** The number of banks. */
  readonly banks: number;
  /** The number of records in the generated table. */
  readonly records: number;
  /** The share of keys on which one honest bank has an error. */
  readonly divergence: number;
  /** The share of further keys on which so many honest banks have different errors that no version settles. */
  readonly disputed: number;
  /** The privacy profile. */
  readonly profile: Profile;
  /** The strategy of the f Byzantine banks, or `none` if all banks are honest. */
  readonly adversary: string;
}

/**
 * The measurements at one point of a sweep. Bytes are those of all messages of all banks in one epoch, without
 * transport headers.
 * @category Reports
 * @stable
 */
export interface SweepRow extends SweepPoint {
  /** True if all honest banks sealed the same result. */
  readonly agreement: boolean;
  /** The violations of guarantees that the checker found. */
  readonly violations: readonly string[];
  /** The bytes that the protocol sent, as in `report.bytes.total` of `simulate`. */
  readonly bytes: number;
  /** The number of messages that the protocol sent. */
  readonly messages: number;
  /** The number of message delays until every honest bank had the commit certificate. */
  readonly rounds: number;
  /** Under `private`, the bytes of the OPRF evaluations before this first epoch; otherwise 0. `bytes` excludes them. */
  readonly oprfBytes: number;
  /** The bytes of naive broadcast: every bank sends its dataset, and then a digest of the result, to every other bank. */
  readonly naiveBytes: number;
  /** The same with datasets compressed by brotli at quality 9. Null in a runtime without brotli, such as a browser. */
  readonly naiveCompressedBytes: number | null;
  /**
   * The bytes with a trusted hub: every bank uploads its compressed dataset once, and the hub returns
   * `lowerBoundBytes` of corrections. No signatures or digests are counted. Null in a runtime without brotli.
   */
  readonly hubBytes: number | null;
  /** The encoded size of the records of the result that honest banks lacked, and so had to receive. */
  readonly lowerBoundBytes: number;
}

/** The settings of a point, in the order in which the rows are sorted. */
export const SWEEP_AXES = ['profile', 'adversary', 'banks', 'records', 'divergence', 'disputed'] as const;
export type SweepAxis = (typeof SWEEP_AXES)[number];

/** The settings that are numbers, so that a break-even point can lie between two of their values. */
export const NUMERIC_AXES = ['records', 'divergence', 'disputed', 'banks'] as const;
export type NumericAxis = (typeof NUMERIC_AXES)[number];

/** The members of a row that hold the bytes of an alternative to the protocol. */
export const BASELINES = ['naiveBytes', 'naiveCompressedBytes', 'hubBytes'] as const;
export type Baseline = (typeof BASELINES)[number];

/**
 * A break-even point, given as the two neighbouring measured points between which it lies. Nothing is interpolated.
 *
 * @category Reports
 * @stable
 */
export interface BreakEven {
  /** The member of a row with which the sum of `bytes` and `oprfBytes` is compared. */
  readonly baseline: 'naiveBytes' | 'naiveCompressedBytes' | 'hubBytes';
  /** The only setting in which the two points differ. */
  readonly axis: 'records' | 'divergence' | 'disputed' | 'banks';
  /** The point at which the protocol sends fewer bytes than the baseline. */
  readonly wins: SweepPoint;
  /** The point at which the protocol sends at least as many bytes as the baseline. */
  readonly loses: SweepPoint;
}

/**
 * The result of {@link sweep}. It is the document that `concordat sweep --json` prints.
 * @category Simulating
 * @stable
 */
export interface SweepResult {
  /** The version of this format. */
  readonly version: 1;
  /** The seed of every run. */
  readonly seed: number;
  /** One row for each point, sorted by profile and adversary as given, then by banks, records, divergence and disputed. */
  readonly rows: readonly SweepRow[];
  /** The break-even points within the grid. Runs without agreement are left out of the search. */
  readonly breakEvens: readonly BreakEven[];
}

/** Returns the result for the rows of a grid, in the grid's order. */
export function sweepResult(seed: number, rows: readonly SweepRow[]): SweepResult {
  const breakEvens = BASELINES.flatMap((baseline) =>
    NUMERIC_AXES.flatMap((axis) => breakEvensAlong(comparableRows(rows, baseline), axis, baseline)),
  );
  return { version: 1, seed, rows, breakEvens };
}

/** Returns the rows that can be compared with a baseline. A run without agreement may have stopped early. */
export const comparableRows = (rows: readonly SweepRow[], baseline: Baseline): SweepRow[] =>
  rows.filter((row) => row.agreement && row[baseline] !== null);

/** Returns the bytes that are compared with the baselines. The epoch cannot begin without the OPRF, so that counts too. */
export const totalBytes = (row: SweepRow): number => row.bytes + row.oprfBytes;

/** Returns whether the protocol sent fewer bytes than a baseline that was measured. */
export const beats = (row: SweepRow, baseline: Baseline): boolean => totalBytes(row) < row[baseline]!;

/** Groups rows into series whose rows differ only in `axis`. The order of the rows is kept. */
export function seriesAlong(rows: readonly SweepRow[], axis: SweepAxis): SweepRow[][] {
  const series = new Map<string, SweepRow[]>();
  for (const row of rows) {
    const name = JSON.stringify(SWEEP_AXES.map((other) => (other === axis ? null : row[other])));
    if (!series.has(name)) series.set(name, []);
    series.get(name)!.push(row);
  }
  return [...series.values()];
}

function breakEvensAlong(rows: readonly SweepRow[], axis: NumericAxis, baseline: Baseline): BreakEven[] {
  return seriesAlong(rows, axis).flatMap((series) =>
    series.slice(1).flatMap((row, i) => {
      const before = series[i]!;
      if (beats(before, baseline) === beats(row, baseline)) return [];
      const [wins, loses] = beats(row, baseline) ? [row, before] : [before, row];
      return [{ baseline, axis, wins: pointOf(wins), loses: pointOf(loses) }];
    }),
  );
}

function pointOf({ banks, records, divergence, disputed, profile, adversary }: SweepPoint): SweepPoint {
  return { banks, records, divergence, disputed, profile, adversary };
}

import { FIGURES } from './statistics.js';

/** The statistic of a column that is unusual: the number of its values, or their mean. */
export type OutlierFigure = 'count' | 'mean';

/** A statistic of one bank that lies far from those of the other banks. */
export interface StatisticsOutlier {
  /** The bank's index in the given statistics. */
  readonly bank: number;
  /** The name of the field. */
  readonly field: string;
  /** The statistic that is unusual. */
  readonly figure: OutlierFigure;
}

/** The fraction n / d, with positive d. Means are kept exact, so that every machine gets the same result. */
interface Fraction {
  readonly n: bigint;
  readonly d: bigint;
}

/**
 * The outlier threshold: the number of spreads by which a count or mean may differ from the median. The
 * spread is the median absolute deviation (MAD), subject to the two lower bounds below.
 */
const SPREADS = 5n;
/**
 * The spread is at least the median divided by this number, because nearly identical datasets have a MAD of
 * zero.
 */
const TOLERANCE = 1000n;
/** The smallest spread, whatever the median. */
const MIN_SPREAD: Readonly<Record<OutlierFigure, bigint>> = { count: 2n, mean: 1n };

/**
 * Finds the banks whose column statistics are outliers. A count or mean is an outlier if it differs from the
 * median of all banks by more than five times the median absolute deviation (MAD). The MAD is taken to be at
 * least a thousandth of the median, and at least 2 for counts or one unit of the last digit for means. The
 * result is exact and deterministic, and is sorted by field, then count before mean, then bank.
 *
 * With figures from at least 2f + 1 banks, both medians lie between those of honest banks; with fewer,
 * Byzantine banks can choose them. Nothing is flagged among fewer than three figures. A bank with no values
 * in a column has no mean for it.
 *
 * The result is only for reports: an outlier may be honest, and a Byzantine bank need not be an outlier.
 *
 * @param each the statistics of every bank, in the order of `columnStatistics`; missing numbers count as 0
 * @param fields the fields that the statistics describe, see `statisticsFields`
 */
export function statisticsOutliers(
  each: readonly (readonly bigint[])[],
  fields: readonly { readonly name: string }[],
): StatisticsOutlier[] {
  return fields.flatMap(({ name }, f) => {
    const count = each.map((own): Fraction => ({ n: own[FIGURES * f] ?? 0n, d: 1n }));
    const mean = each.map((own, bank): Fraction | null => {
      const { n: values } = count[bank]!;
      return values > 0n ? { n: own[FIGURES * f + 1] ?? 0n, d: values } : null;
    });
    const flag = (figures: readonly (Fraction | null)[], figure: OutlierFigure): StatisticsOutlier[] =>
      farFromMedian(figures, MIN_SPREAD[figure]).map((bank) => ({ bank, field: name, figure }));
    return [...flag(count, 'count'), ...flag(mean, 'mean')];
  });
}

/** Returns the ascending indexes of the figures that are unusually far from the median. */
function farFromMedian(figures: readonly (Fraction | null)[], least: bigint): number[] {
  const present = figures.filter((figure) => figure !== null);
  if (present.length < 3) return [];
  const middle = median(present);
  const deviations = figures.map((figure) => figure && distance(figure, middle));
  const spread = [
    median(deviations.filter((deviation) => deviation !== null)),
    { n: middle.n < 0n ? -middle.n : middle.n, d: middle.d * TOLERANCE },
    { n: least, d: 1n },
  ].reduce((a, b) => (compare(a, b) < 0 ? b : a));
  const bound = { n: SPREADS * spread.n, d: spread.d };
  return deviations.flatMap((deviation, i) => (deviation && compare(deviation, bound) > 0 ? [i] : []));
}

/** Returns the median, or the lower of the two middle fractions. */
const median = (fractions: readonly Fraction[]): Fraction =>
  [...fractions].sort(compare)[(fractions.length - 1) >> 1]!;

function compare(a: Fraction, b: Fraction): number {
  const left = a.n * b.d;
  const right = b.n * a.d;
  return left === right ? 0 : left < right ? -1 : 1;
}

function distance(a: Fraction, b: Fraction): Fraction {
  const n = a.n * b.d - b.n * a.d;
  return { n: n < 0n ? -n : n, d: a.d * b.d };
}

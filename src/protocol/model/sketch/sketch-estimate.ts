import { density } from './sketch-mapping.js';
import { MAX_SKETCH_SYMBOLS } from './sketch-symbols.js';

/**
 * Estimates the size d of a symmetric difference from the counts of its coded symbols, before any peeling.
 *
 * Symbol i holds each differing item independently with probability ρ(i). Let d₁ be the difference of the set
 * sizes, which is the count of symbol 0. Then (count − d₁·ρ)² has mean d·ρ(1 − ρ). Averaging that square
 * divided by ρ(1 − ρ) over symbols 1 … m − 1 gives an unbiased estimate. Its relative standard error is about
 * √(2/(m − 1)): 18% at 64 symbols and 9% at 256.
 *
 * @param counts the counts, starting at symbol 0
 * @returns at least |d₁|, and exactly that for fewer than two symbols
 */
export function estimateDifferences(counts: ArrayLike<number>): number {
  const surplus = counts[0] ?? 0;
  let sum = 0;
  for (let i = 1; i < counts.length; i++) {
    const share = density(i);
    const deviation = counts[i]! - surplus * share;
    sum += (deviation * deviation) / (share * (1 - share));
  }
  return Math.max(Math.abs(surplus), counts.length > 1 ? Math.ceil(sum / (counts.length - 1)) : 0);
}

/**
 * The number of symbols (7.5 kB) that a bank sends before any are requested. They decode 150 differences 997
 * times in 1000, and estimate larger differences to within 9%. Fewer symbols give worse estimates, which
 * occasionally make the receiver request more than 3.5 times the bytes of the differing items.
 */
export const FIRST_SYMBOLS = 256;

/**
 * The number of symbols that decoding needs for each difference. With about 200 differences or more, it is
 * 1.36 to 1.42 in the median, and 1.6 in unlucky runs.
 */
const SYMBOLS_PER_DIFFERENCE = 1.4;
/**
 * The number of extra symbols for small differences, whose cost varies widely: two items may share every
 * symbol up to the 50th, and cannot be separated before then.
 */
const SMALL_DIFFERENCE_SYMBOLS = 32;
/**
 * The safety margin, in standard errors, against an estimate that is too low. One in 700 estimates falls
 * short by more.
 */
const UNDERESTIMATE_SIGMAS = 3;
/**
 * The number of standard errors by which an estimate may be too high before a bank is judged to differ or
 * send too much.
 */
const OVERESTIMATE_SIGMAS = 6;

/**
 * Returns the total number of symbols with which decoding succeeds with probability above 99.8%, allowing for
 * the error of the estimate. The caller requests this number minus those already received.
 *
 * The ratio of the estimate to the true number follows χ² divided by its `received − 1` degrees of freedom,
 * and the Wilson-Hilferty approximation gives its low quantile. With the default `received` and at least 150
 * differences, the result is 1.7 to 2.1 symbols (51 to 62 bytes) for each difference in the median, and at
 * most 2.8 in all but one run in 10,000. A Byzantine sender can force any estimate, so bound the result
 * before requesting.
 *
 * @param estimate the decoder's estimate
 * @param received the number of symbols on which the estimate is based
 * @param margin the standard errors by which the estimate may be too low. The figures above are for the
 * default, 3.
 * @returns a number from `received` to {@link MAX_SKETCH_SYMBOLS}
 */
export function symbolsFor(
  estimate: number,
  received: number = FIRST_SYMBOLS,
  margin: number = UNDERESTIMATE_SIGMAS,
): number {
  const differences = estimate / quantile(received, -margin);
  const wanted = Math.ceil(SYMBOLS_PER_DIFFERENCE * differences) + SMALL_DIFFERENCE_SYMBOLS;
  return Math.min(MAX_SKETCH_SYMBOLS, Math.max(received, wanted));
}

/**
 * Returns the number of symbols to send before any are requested, given the number of differences in the
 * previous reconciliation. It assumes that differences arise at random and allows for three standard
 * deviations more. It is never below what small differences need.
 */
export function symbolsForRepeat(differences: number): number {
  const wanted = SYMBOLS_PER_DIFFERENCE * (differences + UNDERESTIMATE_SIGMAS * Math.sqrt(differences));
  return Math.max(SMALL_DIFFERENCE_SYMBOLS, Math.ceil(wanted) + SMALL_DIFFERENCE_SYMBOLS / 2);
}

/**
 * Returns a lower bound on the number of differences. Fewer differences give this estimate only with
 * negligible probability.
 *
 * @param estimate the decoder's estimate
 * @param received the number of symbols on which the estimate is based
 */
export function minDifferences(estimate: number, received: number): number {
  return estimate / quantile(received, OVERESTIMATE_SIGMAS);
}

/**
 * Returns an upper bound on the estimate for a known number of differences, which is exceeded only with
 * negligible probability.
 *
 * @param differences the size of the difference
 * @param received the number of symbols on which the estimate is based
 */
export function maxEstimate(differences: number, received: number): number {
  return differences * quantile(received, OVERESTIMATE_SIGMAS);
}

/**
 * The number of symbols allowed for each difference when an upper bound on the differences is known instead
 * of an estimate. It is about 1.5 times what decoding needs.
 */
const BOUNDED_SYMBOLS_PER_DIFFERENCE = 2;
/**
 * The number of symbols added to every such allowance, which matters for small bounds. Eight keys, or sixteen
 * differences, thus get 160 symbols.
 */
const BOUNDED_EXTRA_SYMBOLS = 128;

/**
 * Returns the number of symbols that decodes the differences of at most `keys` keys, except with negligible
 * probability. A key that both sides hold in different versions counts as two differences.
 */
export function symbolsForBound(keys: number): number {
  return Math.min(MAX_SKETCH_SYMBOLS, 2 * BOUNDED_SYMBOLS_PER_DIFFERENCE * keys + BOUNDED_EXTRA_SYMBOLS);
}

/**
 * Returns the ratio of the estimate to the true number at `errors` standard errors from the mean
 * (Wilson-Hilferty).
 */
function quantile(received: number, errors: number): number {
  const spread = 2 / (9 * Math.max(8, received - 1));
  const root = 1 - spread + errors * Math.sqrt(spread);
  return root * root * root;
}

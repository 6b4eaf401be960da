import type { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import { minDifferences, symbolsFor, symbolsForBound } from '../../data/sketch/sketch-estimate.js';

/** The most requests for more symbols that a leader may send to one bank in a view. */
export const MAX_PARTS = 3;
/** The most symbols in one part for each symbol that the leader has revealed so far. */
const MAX_GROWTH = 16;
/**
 * The symbols that one part may always have, 120 kB. With them the difference can be estimated to a few per
 * cent.
 */
const ALWAYS_ALLOWED = 1 << 12;
/** The most symbols in total for each estimated difference. */
const MAX_PER_DIFFERENCE = 3;
/** The symbols allowed on top of that, because a low estimate from few symbols would cost another round. */
const MAX_EXTRA = 64;
/**
 * The smallest part, as a fraction of the symbols received so far. A sketch that did not decode may lack very
 * few.
 */
const MIN_GROWTH = 1 / 4;

/**
 * Returns the size of the next part of a sketch that has not decoded yet, or null if the two banks differ on
 * too many keys. Both sides compute it from the same symbols, so the leader cannot ask for more, nor the bank
 * send fewer.
 *
 * A part has at most 16 times as many symbols as the leader revealed, or 4,096. The total is at most three
 * for each estimated difference plus 64, or a quarter more than before. Starting from 8 symbols, three parts
 * decode 2^18 changed keys.
 *
 * @param keys the most keys on which a bank may differ from the leader
 */
export function furtherSymbols(
  { estimate, surplus, received }: { estimate: number; surplus: number; received: number },
  keys: number,
): number | null {
  const limit = symbolsForBound(keys);
  if (minDifferingKeys({ estimate, surplus, received }) > keys || received >= limit) return null;
  const wanted = Math.min(symbolsFor(estimate, received), MAX_PER_DIFFERENCE * estimate + MAX_EXTRA);
  const least = Math.ceil(received * (1 + MIN_GROWTH));
  return (
    Math.min(Math.max(wanted, least), limit, received + Math.max(ALWAYS_ALLOWED, MAX_GROWTH * received)) -
    received
  );
}

/**
 * The further symbols allowed beyond one for each record before a list is sent instead. Small differences
 * have a long tail.
 */
const LIST_MARGIN = 128;

/**
 * Whether a bank sends the list of its items in place of the next part, and nothing after it. A leader can
 * inflate the estimate by claiming records that nobody has, but both sides know the bank's record count from
 * its commitment.
 *
 * @param further the number of symbols after part 0, including the next part
 */
export const shouldSendList = (further: number, records: number): boolean => further > records + LIST_MARGIN;

/** Returns a decoder's current estimate of the difference. */
export function observedDifference(decoder: SketchDecoder): {
  readonly estimate: number;
  readonly surplus: number;
  readonly received: number;
} {
  return { estimate: decoder.estimate(), surplus: decoder.surplus, received: decoder.received };
}

/** Returns a lower bound on the number of differing keys that allows for the error of the estimate. */
export const minDifferingKeys = (seen: { estimate: number; surplus: number; received: number }): number =>
  estimateDifferingKeys({ estimate: minDifferences(seen.estimate, seen.received), surplus: seen.surplus });

/**
 * Returns the fewest keys that explain an estimated number of differing items. A key with two different
 * versions counts as two items.
 */
export function estimateDifferingKeys({ estimate, surplus }: { estimate: number; surplus: number }): number {
  return Math.ceil((Math.max(estimate, surplus) + surplus) / 2);
}

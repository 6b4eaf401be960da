import { fixed, list, nullable, struct, u32 } from '../../crypto/encoding/encoding.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';

/** The default period of OPRF budgets, in seconds: one day. */
export const DEFAULT_BUDGET_PERIOD = 86_400;

/**
 * The optional limits on the OPRF budget. Each server keeps a token bucket for each bank, which follows the size and
 * the changes of the table. An evaluation costs one token: a new record takes two, and a changed record one.
 */
export interface OprfLimits {
  /** The least table size that servers assume, for banks of very unequal size. From 0, the default, to 10^9. */
  readonly minTableSize?: number | undefined;
  /**
   * The most tokens that a bucket gains in one period, from 1 to 2^32 − 1, for a consortium that prefers stopping to
   * more guesses. Capacity that a growing table adds is exempt. The default, null, sets no ceiling.
   */
  readonly maxDailyGain?: number | null | undefined;
  /** The length of the budget's day in seconds, by each server's own clock, from 1 to 2^32 − 1. The default is 86,400. */
  readonly period?: number | undefined;
}

/** The OPRF terms of a manifest with the `private` profile. */
export interface OprfTerms extends OprfLimits {
  /** The version of the OPRF key, from 1. Resharing keeps the version and all OPRF outputs. */
  readonly version: number;
  /** The least table size that servers assume. */
  readonly minTableSize: number;
  /** The most tokens that a bucket gains in one period, or null for no ceiling. */
  readonly maxDailyGain: number | null;
  /** The length of the budget's day in seconds. */
  readonly period: number;
  /**
   * The Feldman VSS commitments to the key's polynomial: 2f + 1 ristretto255 elements of 32 bytes, starting
   * with the public key. The bank with index i holds the polynomial's value at i + 1.
   */
  readonly commitments: readonly Uint8Array[];
}

/** The largest `minTableSize`. The capacity of its bucket fits into 32 bits. */
export const MAX_TABLE_SIZE = 1_000_000_000;

/** The smallest daily floor, so that a tiny table can still change. */
const MIN_FLOOR = 16;

/** Returns the three limits with their defaults, and no other property. */
export function oprfLimitsOf(limits: OprfLimits): Pick<OprfTerms, keyof OprfLimits> {
  const { minTableSize = 0, maxDailyGain = null, period = DEFAULT_BUDGET_PERIOD } = limits;
  return { minTableSize, maxDailyGain, period };
}

/** Returns the tokens that a bucket gains each period, for rows that only its bank holds: 5% of the table. */
export const dailyFloor = (tableSize: number): number => Math.max(MIN_FLOOR, Math.ceil(tableSize / 20));

/** Returns the tokens that a bucket gains for `need` evaluations that the servers need themselves: 1.05 for each. */
export const tokensForNeed = (need: number): number => need + Math.ceil(need / 20);

/** Returns the most tokens that a bucket holds: one full evaluation of the table, and at least the floor. */
export const bucketCapacity = (tableSize: number): number =>
  Math.max(dailyFloor(tableSize), tokensForNeed(2 * tableSize));

/**
 * Returns the most evaluations that one server grants one bank in a period: a full bucket and the period's gain.
 * @param tableSize the largest table of an honest bank
 * @param need the largest need of an honest bank in the period
 */
export function dailyGrantBound(limits: OprfLimits, tableSize: number, need: number): number {
  const size = Math.max(tableSize, limits.minTableSize ?? 0);
  const gain = tokensForNeed(need) + dailyFloor(size);
  return bucketCapacity(size) + Math.min(gain, limits.maxDailyGain ?? gain);
}

/** Returns the number of key shares that an OPRF evaluation needs: t = 2f + 1. */
export const oprfThreshold = (faults: number): number => 2 * faults + 1;

/**
 * Returns the maximum number of guesses that f Byzantine banks of n can test if each server grants each of
 * them B evaluations: ⌊f(n − f)B/(t − f)⌋. A guess needs t = 2f + 1 shares. They hold f themselves, so t − f
 * of the n − f honest servers must evaluate it.
 */
export const guessBound = (banks: number, faults: number, evaluations: number): number =>
  Math.floor((faults * (banks - faults) * evaluations) / (oprfThreshold(faults) - faults));

/** The encoding of the commitments to a polynomial. It does not validate them as group elements. */
export const commitmentsCodec = list(fixed(32, 'commitment'), 256, 'commitments');

/** The encoding of the OPRF terms in a manifest. */
export const oprfTermsCodec = struct<OprfTerms>({
  version: u32,
  minTableSize: u32,
  maxDailyGain: nullable(u32),
  period: u32,
  commitments: commitmentsCodec,
});

/** Returns why the version or a limit is out of range, or null. */
export function oprfNumbersFault(terms: Omit<OprfTerms, 'commitments'>): string | null {
  for (const [name, least, most] of [
    ['version', 1, 2 ** 32 - 1],
    ['minTableSize', 0, MAX_TABLE_SIZE],
    ['maxDailyGain', 1, 2 ** 32 - 1],
    ['period', 1, 2 ** 32 - 1],
  ] as const) {
    const value = terms[name];
    if (name === 'maxDailyGain' && value === null) continue;
    if (value === null || !Number.isInteger(value) || value < least || value > most)
      return `the OPRF ${name} is ${value}, but must be from ${least} to ${most}`;
  }
  return null;
}

/**
 * Returns why these OPRF terms are invalid for a manifest that tolerates `faults` Byzantine banks, or null.
 */
export function oprfTermsFault(terms: OprfTerms | undefined, faults: number): string | null {
  if (!terms) return null;
  if (terms.commitments.length !== oprfThreshold(faults))
    return `the OPRF key has ${terms.commitments.length} commitments, not 2f + 1`;
  // The identity is rejected too: as the first commitment it would make the key 0, and as the last it would
  // lower the threshold.
  if (!terms.commitments.every((each) => nobleRistretto.isElement(each)))
    return 'a commitment to the OPRF key is not a group element, or is the identity';
  return oprfNumbersFault(terms);
}

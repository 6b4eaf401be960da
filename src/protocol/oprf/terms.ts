import { type Codec, fixed, list, struct, u32 } from '../../crypto/encoding/encoding.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';

/** The default renewal period of OPRF budgets, in seconds: one day. */
export const DEFAULT_BUDGET_PERIOD = 86_400;

/** How many evaluations a server grants each bank. A record takes two, a changed one takes one. */
export interface OprfLimits {
  /** In one period, not saved up; 1 to 2^32 − 1. */
  readonly budget: number;
  /** More, once for each key, for the first tagging of a book, and drawn on until it is used; 0 to 2^32 − 1. */
  readonly allowance: number;
  /** Seconds after which a server renews the budget, by its own clock; 1 to 2^32 − 1. One day when left out. */
  readonly period?: number | undefined;
}

/** The OPRF terms of a manifest with the `private` profile. */
export interface OprfTerms extends OprfLimits {
  /** Of the key, from 1. It stays when the key is shared anew, and so do all tags. */
  readonly version: number;
  /** Seconds after which a server renews the budget, by its own clock; 1 to 2^32 − 1. */
  readonly period: number;
  /**
   * Feldman's commitments to the sharing: 2f + 1 elements of ristretto255, 32 bytes each, the public key first. The bank of
   * index i has the value at i + 1.
   */
  readonly commitments: readonly Uint8Array[];
}

/** t = 2f + 1 shares make a tag. */
export const oprfThreshold = (faults: number): number => 2 * faults + 1;

/**
 * The most guesses that f of n banks test with so many evaluations granted to each by each server: ⌊f(n − f)B/(t − f)⌋. They
 * have f shares themselves, and need t − f of the n − f others for each guess.
 */
export const guessBound = (banks: number, faults: number, evaluations: number): number =>
  Math.floor((faults * (banks - faults) * evaluations) / (oprfThreshold(faults) - faults));

/** Commitments to a polynomial; not checked to be elements. */
export const commitmentsCodec = list(fixed(32, 'commitment'), 256, 'commitments') as Codec<
  readonly Uint8Array[]
>;

/** The terms in a manifest. */
export const oprfTermsCodec = struct<OprfTerms>({
  version: u32,
  budget: u32,
  allowance: u32,
  period: u32,
  commitments: commitmentsCodec,
});

/** Why no manifest takes these numbers, or null. */
export function oprfNumbersFault(terms: Omit<OprfTerms, 'commitments'>): string | null {
  for (const [name, least] of [
    ['version', 1],
    ['budget', 1],
    ['allowance', 0],
    ['period', 1],
  ] as const)
    if (!Number.isInteger(terms[name]) || terms[name] < least || terms[name] >= 2 ** 32)
      return `the ${name} of guessing is ${terms[name]}, not from ${least} to 2^32 − 1`;
  return null;
}

/** Why no manifest that bears so many faults takes these terms, or null. */
export function oprfTermsFault(terms: OprfTerms | undefined, faults: number): string | null {
  if (!terms) return null;
  if (terms.commitments.length !== oprfThreshold(faults))
    return `the key of tags has ${terms.commitments.length} commitments, not 2f + 1`;
  // Neutral, the first would be the key 0, and the last a lower threshold.
  if (!terms.commitments.every((each) => nobleRistretto.isElement(each)))
    return 'a commitment of the key of tags is no element, or the neutral one';
  return oprfNumbersFault(terms);
}

import { fixed, list, struct, u32 } from '../../crypto/encoding/encoding.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';

/** The default renewal period of OPRF budgets, in seconds: one day. */
export const DEFAULT_BUDGET_PERIOD = 86_400;

/**
 * The number of evaluations that each OPRF server grants each bank. A new record costs two evaluations, and a
 * changed record one.
 */
export interface OprfLimits {
  /** The evaluations per period, from 1 to 2^32 − 1. Unused ones lapse. */
  readonly budget: number;
  /**
   * Extra evaluations, granted once per OPRF key to cover the initial dataset, from 0 to 2^32 − 1. They do
   * not lapse.
   */
  readonly allowance: number;
  /**
   * The seconds after which a server renews the budget by its own clock, from 1 to 2^32 − 1. The default is
   * one day.
   */
  readonly period?: number | undefined;
}

/** The OPRF terms of a manifest with the `private` profile. */
export interface OprfTerms extends OprfLimits {
  /** The version of the OPRF key, from 1. Resharing keeps the version and all OPRF outputs. */
  readonly version: number;
  /** The seconds after which a server renews the budget by its own clock, from 1 to 2^32 − 1. */
  readonly period: number;
  /**
   * The Feldman VSS commitments to the key's polynomial: 2f + 1 ristretto255 elements of 32 bytes, starting
   * with the public key. The bank with index i holds the polynomial's value at i + 1.
   */
  readonly commitments: readonly Uint8Array[];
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
  budget: u32,
  allowance: u32,
  period: u32,
  commitments: commitmentsCodec,
});

/** Returns why the version, budget, allowance or period is out of range, or null. */
export function oprfNumbersFault(terms: Omit<OprfTerms, 'commitments'>): string | null {
  for (const [name, least] of [
    ['version', 1],
    ['budget', 1],
    ['allowance', 0],
    ['period', 1],
  ] as const)
    if (!Number.isInteger(terms[name]) || terms[name] < least || terms[name] >= 2 ** 32)
      return `the OPRF ${name} is ${terms[name]}, but must be from ${least} to 2^32 − 1`;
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

import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Value } from '../schema/value.js';

/** One value of a field, and the banks that claim it. */
export interface FieldClaim {
  /** The claimed value, or null for an empty field. */
  readonly value: Value;
  /** The input indexes of the banks. */
  readonly banks: readonly number[];
}

/** The information that a rule may use besides the claims. */
export interface ResolveContext {
  /** The fault tolerance f: at most this many holders of the record are Byzantine. */
  readonly faults: number;
  /**
   * The number of banks that hold the record in versions that were not opened, and so appear in no claim.
   * They count as voters, but support no known value. Byzantine banks can withhold versions that only they
   * hold, and the network may have delayed those of honest banks.
   */
  readonly withheld: number;
  /**
   * The largest difference at which two numbers still support each other, in the unit of the values. Null
   * requires equality.
   */
  readonly tolerance: bigint | null;
  /** The names of the inputs, by index. */
  readonly bankIds: readonly string[];
  /** Returns the date that a bank gives its record, or null if it gives none. Only `latest` uses this. */
  readonly instants?: (bank: number) => bigint | null;
  /**
   * Returns whether a bank holds a version that was not opened. If this is omitted, no bank does. Only
   * `authority` uses this.
   */
  readonly withholds?: (bank: number) => boolean;
}

/** The result of applying a rule to the claims about one field. */
export type Resolution =
  /** The field is decided. */
  | {
      readonly state: 'decided';
      readonly value: Value;
      /** The rule that decided. */
      readonly rule: string;
      /**
       * The ascending indexes of the banks whose value equals the decided one or is within tolerance of it.
       */
      readonly supporters: readonly number[];
      /** The ascending indexes of all other banks that made a claim. */
      readonly dissenters: readonly number[];
      /** The number of votes beyond those that the rule requires. */
      readonly margin: number;
    }
  /** The field remains unresolved. */
  | {
      readonly state: 'unresolved';
      /** A human-readable reason why the rule did not decide. */
      readonly reason: string;
    };

/**
 * A rule that resolves one field of a disputed record. It must be deterministic and independent of the order
 * of the claims, because every bank must compute the same result.
 */
export type Resolver = (claims: readonly FieldClaim[], context: ResolveContext) => Resolution;

/** The error that {@link canonicalClaims} throws if a bank claims two values. */
export type ClaimError = {
  /** A bank claims two values of one field. */
  readonly code: 'CLAIM_BANK_TWICE';
  readonly bank: number;
};

/** Returns the sort rank of a value's type. */
const TYPE_ORDER = ['boolean', 'bigint', 'string'];
const rank = (value: Value): number => (value === null ? 0 : TYPE_ORDER.indexOf(typeof value) + 1);

/**
 * Compares values in a total order: null, false, true, numbers, then strings by UTF-16 code units. It ignores
 * the locale, which differs between machines.
 */
export function compareValues(a: Value, b: Value): number {
  if (a === b) return 0;
  if (a === null || b === null || typeof a !== typeof b) return rank(a) - rank(b);
  return a < b ? -1 : 1;
}

/**
 * Returns the claims in canonical form: claims of equal values are merged, claims without banks are dropped,
 * the banks of each claim ascend, and the claims are sorted by {@link compareValues}.
 * @throws `CLAIM_BANK_TWICE` if a bank claims two values, which would give it two votes
 */
export function canonicalClaims(claims: readonly FieldClaim[]): FieldClaim[] {
  const values = new Map<Value, Set<number>>();
  const seen = new Map<number, Value>();
  for (const { value, banks } of claims)
    for (const bank of banks) {
      if (seen.has(bank) && seen.get(bank) !== value)
        throw new ConcordatError<ClaimError>(
          { code: 'CLAIM_BANK_TWICE', bank },
          `bank ${bank} claims two values of one field`,
        );
      seen.set(bank, value);
      values.set(value, (values.get(value) ?? new Set()).add(bank));
    }
  return [...values]
    .map(([value, banks]) => ({ value, banks: [...banks].sort((a, b) => a - b) }))
    .sort((a, b) => compareValues(a.value, b.value));
}

/** Returns the number of banks that make a claim. */
export const countClaimants = (claims: readonly FieldClaim[]): number =>
  claims.reduce((sum, { banks }) => sum + banks.length, 0);

/**
 * Returns whether two values support each other: they are equal, or are numbers at most `tolerance` apart.
 */
export function agree(a: Value, b: Value, tolerance: bigint | null): boolean {
  if (tolerance === null || typeof a !== 'bigint' || typeof b !== 'bigint') return a === b;
  return a - b <= tolerance && b - a <= tolerance;
}

/** Returns the ascending indexes of the banks whose claim supports `value`. */
export const supportersOf = (
  value: Value,
  claims: readonly FieldClaim[],
  tolerance: bigint | null,
): number[] =>
  claims
    .filter((claim) => agree(claim.value, value, tolerance))
    .flatMap(({ banks }) => banks)
    .sort((a, b) => a - b);

/** Returns a decision for `value`, with its supporters and dissenters. */
export function decided(
  rule: string,
  value: Value,
  margin: number,
  claims: readonly FieldClaim[],
  { tolerance }: Pick<ResolveContext, 'tolerance'>,
): Resolution {
  const supporters = supportersOf(value, claims, tolerance);
  const dissenters = claims
    .filter((claim) => !agree(claim.value, value, tolerance))
    .flatMap(({ banks }) => banks)
    .sort((a, b) => a - b);
  return { state: 'decided', value, rule, supporters, dissenters, margin };
}

/** Returns an unresolved result with the given reason. */
export const unresolved = (reason: string): Resolution => ({ state: 'unresolved', reason });

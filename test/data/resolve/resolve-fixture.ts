import { canonicalClaims } from '../../../src/data/resolve/field-claims.js';
import type { FieldClaim, ResolveContext, Resolver } from '../../../src/data/resolve/resolve.js';
import type { Value } from '../../../src/data/schema/value.js';

/** Returns the canonical claims of banks 0, 1, …, one for each value. */
export const claim = (...values: Value[]): FieldClaim[] =>
  canonicalClaims(values.map((value, bank) => ({ value, banks: [bank] })));

export const context = (faults: number, more: Partial<ResolveContext> = {}): ResolveContext => ({
  faults,
  withheld: 0,
  tolerance: null,
  bankIds: Array.from({ length: 40 }, (_, i) => `bank-${i}`),
  ...more,
});

export const dated = (faults: number, ...instants: (bigint | null)[]): ResolveContext =>
  context(faults, { instants: (bank) => instants[bank] ?? null });

export const decidedBy = (
  rule: Resolver,
  claims: readonly FieldClaim[],
  given: ResolveContext,
): Value | undefined => {
  const resolution = rule(claims, given);
  return resolution.state === 'decided' ? resolution.value : undefined;
};

const sorted = (values: readonly bigint[]): bigint[] => [...values].sort((a, b) => Number(a - b));

export const least = (values: readonly bigint[]): bigint => sorted(values)[0]!;

export const greatest = (values: readonly bigint[]): bigint => sorted(values).at(-1)!;

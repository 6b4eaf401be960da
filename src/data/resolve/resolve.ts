/**
 * The rules that resolve one field of a disputed record from the banks' claims. Each rule has its own file,
 * which states what it guarantees against f Byzantine banks. To add a rule, extend `ResolveRule` in
 * `data/schema` (its type, JSON form and codec) and dispatch to it in {@link resolveField}.
 */

import type { ResolveRule } from '../schema/field.js';
import { authority } from './authority.js';
import type { FieldClaim, Resolution, ResolveContext } from './field-claims.js';
import { latest } from './latest.js';
import { majority } from './majority.js';
import { median, trimmedMean } from './order-statistics.js';

export type { FieldClaim, Resolution, ResolveContext, Resolver } from './field-claims.js';
export { authority, latest, majority, median, trimmedMean };

/** The information, besides the claims, that is needed to resolve the fields of one record. */
export interface ResolveEnvironment extends Omit<ResolveContext, 'tolerance' | 'instants'> {
  /**
   * Takes the name of a date field, and returns a function from a bank's index to its value in that field, or
   * null if it has none.
   */
  readonly instants: (field: string) => (bank: number) => bigint | null;
}

/**
 * Resolves one field with the built-in rule that its schema specifies. Fields are resolved separately, so that two
 * banks with different errors in one record do not leave all of it unresolved. The decided record may
 * therefore be one that no bank holds.
 *
 * The caller must check that a decided value is valid for the field.
 *
 * @throws `CLAIM_BANK_TWICE` if a bank claims two values
 */
export function resolveField(
  field: {
    readonly resolve: ResolveRule;
    readonly tolerance: bigint | null;
  },
  claims: readonly FieldClaim[],
  environment: ResolveEnvironment,
): Resolution {
  const { resolve, tolerance } = field;
  const { instants, ...shared } = environment;
  const context: ResolveContext = { ...shared, tolerance };
  if (resolve === 'majority') return majority(claims, context);
  if (resolve === 'median') return median(claims, context);
  if (resolve === 'trimmed-mean') return trimmedMean(claims, context);
  if ('latest' in resolve) return latest(claims, { ...context, instants: instants(resolve.latest) });
  return authority(resolve.authority)(claims, context);
}

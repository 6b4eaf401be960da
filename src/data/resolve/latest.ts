import {
  compareValues,
  decided,
  electable,
  type FieldClaim,
  type Resolver,
  supportersOf,
  supports,
  unresolved,
} from './field-claims.js';

interface Dated extends FieldClaim {
  readonly instant: bigint;
  /** The number of banks that support the value and whose record has a date. */
  readonly support: number;
}

/** Sorts the newest first, then by most supporters, then by most exact claimants. */
const byNewest = (a: Dated, b: Dated): number =>
  compareValues(b.instant, a.instant) || b.support - a.support || b.banks.length - a.banks.length;

/**
 * Decides for the newest value that at least f + 1 banks vouch for, by claiming it (or a number within
 * tolerance) with a date. Their dates need not be equal. The value must be {@link electable}.
 *
 * The date of a value is the (f + 1)-th newest date among its supporters. One of those f + 1 is honest, so
 * with at most f Byzantine banks:
 * - an honest bank supports the decided value with at least that date, so Byzantine banks can neither push
 *   their own value nor make an old one look newer;
 * - a value that f + 1 honest banks date t or later has a date of at least t, so Byzantine banks cannot make
 *   it look older. A value with fewer honest supporters has no such lower bound.
 *
 * A newer value with at most f supporters loses to an older one, or leaves the field unresolved. That is the
 * price of not trusting any single bank's clock. Ties go to more supporters, then to more exact claimants; a
 * remaining tie is unresolved, unless the numbers are within tolerance: then the smallest wins.
 * Undated claims count for nothing, and null is an ordinary value.
 *
 * Withheld versions count for nothing either. Up to f withheld holders may all be Byzantine, so the field is
 * still decided, or they could block it. The second guarantee then covers only the honest banks whose
 * versions are opened. More than f withheld holders include an honest one, whose value may be the newest. The
 * field is then unresolved, or whoever delays messages could select an older value.
 *
 * The margin is the number of dated supporters beyond f + 1.
 */
export const latest: Resolver = (claims, context) => {
  const needed = context.faults + 1;
  if (context.withheld > context.faults) {
    return unresolved(`${context.withheld} holders are withheld, and one of them may have a newer value`);
  }
  const dated: Dated[] = [];
  for (const claim of electable(claims, context)) {
    const instants = supportersOf(claim, claims, context.tolerance)
      .map((bank) => context.instants?.(bank) ?? null)
      .filter((instant) => instant !== null)
      .sort((a, b) => compareValues(b, a));
    const instant = instants[needed - 1];
    if (instant !== undefined) dated.push({ ...claim, instant, support: instants.length });
  }
  const [newest] = dated.sort(byNewest);
  if (!newest) return unresolved(`no value is dated by ${needed} banks`);
  if (dated.some((other) => byNewest(newest, other) === 0 && !supports(newest, other, context.tolerance))) {
    return unresolved('two values are equally new and supported');
  }
  const { value, tied, support, instant } = newest;
  return { ...decided('latest', value, support - needed, claims, context, tied), instant };
};

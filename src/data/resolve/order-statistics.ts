import { canonicalClaims, decided, type Resolution, type Resolver, unresolved } from './field-claims.js';
import { majority } from './majority.js';

/**
 * Builds a rule that picks a value from the sorted numbers, one from each claiming bank.
 *
 * If `majority` decides for null, that is the result. Otherwise nulls are ignored. Null is therefore decided
 * only if an honest bank claims it, and a number is picked only from at least 2f + 1. Byzantine banks
 * that claim null may leave the field unresolved, but 2f + 1 honest numbers always decide it.
 * The guard for composed rows may apply the rule again, to the banks that agree with the rest of the row.
 *
 * A withheld version contributes no number, and counts against null as in `majority`. The opened numbers are
 * still at least 2f + 1 with at most f Byzantine ones, which is all that the argument at {@link median}
 * needs. Withholding can narrow the honest range, but cannot move the result outside it.
 *
 * With fewer numbers, `majority` decides over all claims, so that one outlier cannot veto what f + 1 banks
 * hold. That vote has no tolerance, under which a Byzantine 95 could beat an honest 100. The tolerance still
 * says who supports the winner.
 *
 * Numbers with different tied fields, such as amounts in two currencies, cannot be compared. A majority of
 * the numbers' holders then decides the tied fields, and only the numbers of that majority count.
 */
function orderRule(rule: string, pick: (sorted: readonly bigint[], faults: number) => bigint): Resolver {
  return (claims, context): Resolution => {
    const numbers = claims.filter(({ value }) => value !== null);
    if (numbers.some(({ value }) => typeof value !== 'bigint')) return unresolved(`${rule} needs numbers`);
    const absence = numbers.length < claims.length ? majority(claims, context) : null;
    if (absence?.state === 'decided' && absence.value === null) return absence;
    let tied = numbers[0]?.tied;
    if (numbers.some((claim) => claim.tied !== tied)) {
      const vote = majority(canonicalClaims(numbers.map((claim) => ({ ...claim, value: null }))), context);
      if (vote.state === 'unresolved') return vote;
      tied = vote.tied;
    }
    const sorted = numbers.flatMap((claim) =>
      claim.tied === tied ? claim.banks.map(() => claim.value as bigint) : [],
    );
    // With fewer numbers, half of them could be Byzantine.
    const bound = 2 * context.faults + 1;
    if (sorted.length >= bound) {
      return decided(rule, pick(sorted, context.faults), sorted.length - bound, claims, context, tied);
    }
    const exact = majority(claims, { ...context, tolerance: null });
    if (exact.state === 'decided') {
      return decided(exact.rule, exact.value, exact.margin, claims, context, exact.tied);
    }
    return unresolved(`${rule} needs ${bound} numbers, ${sorted.length} are claimed`);
  };
}

/**
 * Decides for the median of the claimed numbers. With an even count it takes the lower middle number, so the
 * result is always a claimed one.
 *
 * The median lies between the smallest and the largest honest number. Among h ≥ 2f + 1 sorted numbers it has
 * index ⌊(h − 1)/2⌋, with at least f numbers on each side. If it were below every honest number, it and the f
 * numbers below it would be f + 1 Byzantine ones; the same holds above. Byzantine banks can move it within
 * the honest range, by claiming or withholding a number.
 *
 * Null claims are handled as in {@link trimmedMean}. The margin is the count of numbers beyond 2f + 1.
 */
export const median: Resolver = orderRule('median', (sorted) => sorted[(sorted.length - 1) >> 1]!);

/**
 * Decides for the mean of the claimed numbers without the f smallest and the f largest, rounded half to even.
 *
 * The result lies between the smallest and the largest honest number. Each of the remaining numbers does, by
 * the argument at {@link median}, and neither averaging nor rounding to an integer leaves their range.
 * Byzantine banks can move the result within that range.
 *
 * If the `majority` rule decides for null, that is the result, and `rule` says `majority`. Otherwise null
 * claims are ignored. The margin is the count of numbers beyond 2f + 1.
 */
export const trimmedMean: Resolver = orderRule('trimmed-mean', (sorted, faults) => {
  const kept = sorted.slice(faults, sorted.length - faults);
  return divideHalfEven(
    kept.reduce((sum, value) => sum + value, 0n),
    BigInt(kept.length),
  );
});

/** Divides and rounds half to even. The divisor must be positive. */
export function divideHalfEven(dividend: bigint, divisor: bigint): bigint {
  const remainder = ((dividend % divisor) + divisor) % divisor;
  const floor = (dividend - remainder) / divisor;
  const roundsUp = 2n * remainder > divisor || (2n * remainder === divisor && floor % 2n !== 0n);
  return roundsUp ? floor + 1n : floor;
}

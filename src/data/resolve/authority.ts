import { listedNames } from './bank-names.js';
import { decided, type Resolver, unresolved } from './field-claims.js';

/**
 * Returns a rule that takes the value of the first listed bank that claims one. The resolution's `rule` names
 * that bank, and its margin is 0 because no votes are counted.
 *
 * The listed banks are trusted: a false value from one of them wins, however many banks contradict it. A bank
 * that does not take part, or lacks the record, defers to the next one. A bank that holds the record with an
 * empty field claims null.
 *
 * If a listed bank's version is withheld (was not opened), the field is unresolved unless an earlier bank
 * claims a value. Deferring to the next bank would let whoever delays a version choose which bank is
 * believed. A trusted bank can thus leave the field unresolved, but it could equally have decided it.
 *
 * @param banks the names of the banks, most trusted first
 */
export function authority(banks: readonly string[]): Resolver {
  return (claims, context) => {
    for (const name of banks) {
      const claim = claims.find((one) => one.banks.some((bank) => context.bankIds[bank] === name));
      if (claim) return decided(`authority: ${name}`, claim.value, 0, claims, context, claim.tied);
      if (context.withholds?.(context.bankIds.indexOf(name))) {
        return unresolved(`${name} holds it, but its version is withheld`);
      }
    }
    return unresolved(`none of ${listedNames(banks)} holds it`);
  };
}

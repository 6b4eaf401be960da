/** Tells which banks a break concerns. The script of a report also runs this module. */

import type { Break, BreakSide } from '../protocol/model/outcome/breaks.js';

type Side = Pick<BreakSide, 'banks' | 'holds'>;

/** The members of a break that say whose it is. */
interface BreakParties<EachSide extends Side = Side> extends Pick<Break, 'state' | 'dissenters'> {
  readonly about?: Break['about'] | null | undefined;
  readonly sides: readonly EachSide[];
}

/**
 * Returns the banks that differ, or may differ, in a break that was decided. Besides the dissenters, those are
 * the banks whose version is hidden or unreadable. Numbers near the agreed one count only if nobody dissents,
 * because the break then says that they are too far from each other.
 */
export function differingBanks(dissenters: readonly string[], sides: readonly Side[]): string[] {
  const doubtful = sides.filter(
    ({ holds }) => holds === 'hidden' || (holds === 'near' && dissenters.length === 0),
  );
  return [...new Set([...dissenters, ...doubtful.flatMap(({ banks }) => banks)])];
}

/**
 * Returns whether a break is one of a bank's own. A decided break concerns its {@link differingBanks}. An open
 * one concerns the holders of its key and, if it is unresolved whether the key exists, the other inputs too.
 */
export function concerns(
  { state, about, dissenters, sides }: BreakParties<Side & { readonly hasRecord: boolean }>,
  bank: string,
): boolean {
  if (state === 'divergent') return differingBanks(dissenters, sides).includes(bank);
  const isExistenceOpen = state === 'unresolved' && about === 'existence';
  return sides.some(({ banks, hasRecord }) => (hasRecord || isExistenceOpen) && banks.includes(bank));
}

/** Like {@link concerns}, for a break that lists the holders of its key. */
export function outlineConcerns(outline: BreakParties & Pick<Break, 'holders'>, bank: string): boolean {
  const { state, about, holders, dissenters } = outline;
  const sides = outline.sides.map(({ banks, holds }) => ({
    banks,
    holds,
    hasRecord: banks.some((each) => holders.includes(each)),
  }));
  return concerns({ state, about, dissenters, sides }, bank);
}

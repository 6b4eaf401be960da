/** The model of a break that `report.html` and the node's page share. */

import { shownKey } from './break-order.js';
import type { NamedBreak, NamedRecord, NamedSide } from './named-break.js';

/**
 * A break as a page shows it. It is plain JSON, and has no fact that the break's line in `breaks.csv` lacks.
 * Its texts are exact: they are neither cut nor escaped.
 */
export interface ShownBreak extends Pick<NamedBreak, 'field' | 'state' | 'reason' | 'dissenters' | 'owner'> {
  /** The key's text, or null if the reader may not know it. */
  readonly key: string | null;
  /** The key's id, if other banks know the key only by it. */
  readonly id: string | null;
  readonly about: NonNullable<NamedBreak['about']> | null;
  /** The agreed value. Null if none was agreed, or the break is about a whole record. */
  readonly agreed: string | null;
  /** The agreed record, if the break is about a whole record and the reader knows it. */
  readonly agreedRecord: NamedRecord | null;
  /** The sides of the break. A side that holds the agreed record does not repeat it. */
  readonly sides: readonly NamedSide[];
  /** The spread of the known values, such as `0.05` or `3 days`. */
  readonly difference: string | null;
  /** True if the break is an exact copy of a row in the dissenters' files. */
  readonly isRepeat: boolean;
}

/** Reduces a break, which must already be redacted, to what a page shows. */
export function shownBreak(named: NamedBreak): ShownBreak {
  const commonKey = shownKey(named);
  const isId = commonKey === named.id;
  return {
    key: named.keyText ?? (isId ? null : commonKey),
    id: isId ? commonKey : null,
    field: named.field,
    about: named.about ?? null,
    state: named.state,
    reason: named.reason,
    agreed: named.agreed ?? null,
    agreedRecord: named.agreedRecord ?? null,
    dissenters: named.dissenters,
    sides: named.sides.map(({ record, ...side }) =>
      record && side.holds !== 'agreed' ? { ...side, record } : side,
    ),
    difference: named.difference?.text ?? null,
    isRepeat: named.isRepeat ?? false,
    ...(named.owner && { owner: named.owner }),
  };
}

/** The members of a break that say whose it is. */
interface BreakParties extends Pick<NamedBreak, 'state' | 'dissenters'> {
  readonly about?: ShownBreak['about'];
  readonly sides: readonly Pick<NamedSide, 'banks' | 'holds' | 'hasRecord'>[];
}

/**
 * Returns the banks that differ, or may differ, in a break that was decided. Besides the dissenters, those are
 * the banks whose version is hidden or unreadable. Numbers near the agreed one count only if nobody dissents,
 * because the break then says that they are too far from each other.
 */
export function differingBanks(
  dissenters: readonly string[],
  sides: readonly Pick<NamedSide, 'banks' | 'holds'>[],
): string[] {
  const doubtful = sides.filter(
    ({ holds }) => holds === 'hidden' || (holds === 'near' && dissenters.length === 0),
  );
  return [...new Set([...dissenters, ...doubtful.flatMap(({ banks }) => banks)])];
}

/**
 * Returns whether a break is one of a bank's own. A decided break concerns its {@link differingBanks}. An open
 * one concerns the holders of its key and, if it is unresolved whether the key exists, the other inputs too.
 */
export function concerns({ state, about, dissenters, sides }: BreakParties, bank: string): boolean {
  if (state === 'divergent') return differingBanks(dissenters, sides).includes(bank);
  const isExistenceOpen = state === 'unresolved' && about === 'existence';
  return sides.some(({ banks, hasRecord }) => (hasRecord || isExistenceOpen) && banks.includes(bank));
}

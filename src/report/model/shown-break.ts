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

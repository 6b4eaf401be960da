/** The little of a break that decides whether a page shows it, and where. */

import { toHex } from '../../crypto/encoding/bytes.js';
import { formatKey } from '../../data/schema/record.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { Break, BreakSide } from '../../protocol/model/outcome/breaks.js';
import type { OrderedBreak } from './break-order.js';
import type { Redactor } from './redaction.js';

/** A stored break of which only the kind, the banks and the key have been decoded. */
export interface BreakOutline extends Pick<Break, 'state' | 'field' | 'holders' | 'dissenters'> {
  readonly about?: Break['about'] | undefined;
  readonly sides: readonly Pick<BreakSide, 'banks' | 'holds'>[];
  /** The values of a record that has the key, or null if this bank does not know the key. */
  readonly values: readonly Value[] | null;
  /** Returns the whole break. */
  decode(): Break;
}

/**
 * Returns what orders a break among others. A redactor numbers the keys as it meets them, so it must be given
 * every break in turn.
 */
export function orderOf(schema: Schema, outline: BreakOutline, redactor: Redactor | null): OrderedBreak {
  const { state, field, values } = outline;
  if (values) {
    const keyText = formatKey(schema, values);
    return { state, field, keyText: redactor?.key(keyText) ?? keyText, key: null, id: '' };
  }
  const unknown = { state, field, keyText: null, key: null, id: toHex(outline.decode().id) };
  return redactor?.relabel(unknown) ?? unknown;
}

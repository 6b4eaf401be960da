/** The breaks and explanations of an epoch, as `openBank` returns them. */

import { hasSensitive } from '../../data/schema/redaction.js';
import { withJsonForm } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { unquotedReason } from '../../protocol/model/outcome/breaks.js';
import type { NotCompared } from '../../protocol/model/outcome/not-compared.js';
import {
  type Break,
  type ReconciledTable,
  reconciledTable,
} from '../../protocol/model/outcome/reconciled-table.js';
import type { ReportedOutcome } from '../../report/model/outcome-details.js';

type Differences = Pick<ReconciledTable, 'breaks' | 'explanations'>;

/**
 * Returns the breaks and explanations with the types of their values.
 * @param isUnmasked whether to keep the values of sensitive fields
 */
export function typedDifferences(
  schema: Schema,
  outcome: ReportedOutcome,
  notCompared: NotCompared[],
  isUnmasked: boolean,
) {
  const isRedacted = hasSensitive(schema) && !isUnmasked;
  const shown = isRedacted
    ? outcome.breaks.map((each) => ({ ...each, reason: unquotedReason(each) }))
    : outcome.breaks;
  // No rows are converted, because the table may have millions.
  const table = reconciledTable(
    schema,
    { breaks: shown, explanations: outcome.explanations },
    [],
    notCompared,
  );
  const { breaks, explanations } = isRedacted ? redact(schema, table) : table;
  const { isClean, composedKeys } = table;
  return { isClean, isRedacted, composedKeys, breaks, notCompared, explanations };
}

/** Leaves out every value, record and key that contains a sensitive field. */
function redact(schema: Schema, { breaks, explanations }: Differences): Differences {
  const isSensitive = (field: string): boolean =>
    schema.fields.some(({ name, sensitive }) => name === field && sensitive);
  const hidesKeys = schema.key.some(isSensitive);
  // An id is a hash of the key, against which guesses could be tested, so it is replaced by a number.
  const keyIds = new Set(breaks.map(({ keyId }) => keyId));
  const numbers = new Map([...keyIds].map((keyId, i) => [keyId, `#${i + 1}`]));
  const redactBreak = ({ agreed, sides, ...each }: Break): Break => {
    const hidesValues = each.field === null || isSensitive(each.field);
    return withJsonForm({
      ...each,
      ...(hidesKeys && { key: null, keyId: numbers.get(each.keyId)! }),
      ...(!hidesValues && agreed !== undefined && { agreed }),
      sides: hidesValues ? sides.map(({ banks, holds }) => ({ banks, holds })) : sides,
    }) as Break;
  };
  return {
    breaks: breaks.map(redactBreak),
    explanations: explanations.filter(({ field }) => !hidesKeys && !isSensitive(field)),
  };
}

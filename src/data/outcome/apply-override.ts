import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { ConflictRow } from '../conflict/conflict.js';
import type { Break, RowDecision } from './breaks.js';
import type { FieldDecision, KeyDecision } from './decide.js';
import { readOverride } from './override.js';
import type { ReconcileRequest } from './request.js';

const RULE = 'override';

/**
 * Applies a row's override, if it has one. An override fills in what the rules left unresolved and never
 * changes what they decided.
 * @param ruled the decision of the rules alone
 * @returns `ruled` itself if the override adds nothing
 */
export function applyOverride(request: ReconcileRequest, row: ConflictRow, ruled: RowDecision): RowDecision {
  const override = request.overrides?.get(row);
  if (!override || row.classification.class !== 'disputed' || row.classification.exists === false)
    return ruled;
  if (!override.exists) return row.classification.exists === null ? { type: 'absent' } : ruled;
  const { schema, banks } = request;
  const given = readOverride(schema, override);
  const before: KeyDecision =
    ruled.type === 'decided'
      ? ruled.decision
      : {
          keyDigest: given.keyDigest,
          values: [],
          fields: [],
          unresolved: schema.fields.map(({ name }) => ({
            field: name,
            reason: `override ${override.number} gives it no value`,
          })),
        };
  // Two different keys may share an id.
  if (!equalBytes(before.keyDigest, given.keyDigest)) return ruled;
  const values = given.values.map((value, f) => (before.values[f] === undefined ? value : before.values[f]));
  if (values.every((value, f) => value === before.values[f])) return ruled;
  const opened = row.column.map((version) => request.versions.get(row)?.[version - 1]);
  const fields = schema.fields.flatMap(({ name: field }, f): FieldDecision[] => {
    const value = values[f];
    if (value === undefined) return [];
    const who = (agrees: boolean) =>
      banks.filter((_, i) => opened[i] && (opened[i].values[f] === value) === agrees);
    return [
      before.fields.find((each) => each.field === field) ?? {
        field,
        value,
        rule: RULE,
        supporters: who(true),
        dissenters: who(false),
        margin: 0,
      },
    ];
  });
  const unresolved = before.unresolved.filter(({ field }) => !fields.some((each) => each.field === field));
  const { oprfElement } = override;
  return {
    type: 'decided',
    decision: {
      keyDigest: given.keyDigest,
      ...(oprfElement && { oprfElement }),
      values,
      fields,
      unresolved,
    },
  };
}

/** Adds the override's number to a break and its reason, if an override decided the break. */
export function annotateOverride(
  request: ReconcileRequest,
  row: ConflictRow,
  result: RowDecision,
  found: Break,
): Break {
  const override = request.overrides?.get(row)?.number;
  if (override === undefined) return found;
  const decides =
    found.about === 'existence'
      ? row.classification.exists === null && result.type !== 'open'
      : result.type === 'decided' &&
        result.decision.fields.some(({ field, rule }) => rule === RULE && field === (found.field ?? field));
  return decides ? { ...found, override, reason: `decided by override ${override}; ${found.reason}` } : found;
}

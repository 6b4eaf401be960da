/**
 * Advice for people who investigate breaks. This file suggests values for unresolved cells by truth discovery
 * (see `accu-copy.ts`), and `patterns.ts` finds systematic errors. Advice is computed locally from an outcome
 * and is never agreed or sealed.
 */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Break, Outcome } from '../outcome/outcome.js';
import { canonicalClaims, type FieldClaim, supportersOf } from '../resolve/field-claims.js';
import { isAbstention, mayAbstain } from '../schema/field.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';
import { AccuCopy, type DataItem } from './accu-copy.js';

/**
 * A suggestion of which banks to believe about an unresolved cell. It is not agreed or sealed, and has no
 * guarantee.
 */
export interface Advice {
  /** The method that produced the advice. */
  readonly rule: 'truth-discovery';
  /** Names of the banks that hold exactly the advised value. */
  readonly banks: readonly string[];
  /**
   * Whether more than f banks hold the value, or a number within the field's tolerance of it. If not, all of
   * its holders may be Byzantine.
   */
  readonly vouched: boolean;
}

/** Advice together with the cell that it applies to. */
export interface AdvisedCell extends Advice {
  /** The id of the key, as in its break. */
  readonly id: Uint8Array;
  /** The name of the field. */
  readonly field: string;
  /** The advised value. Null advises an empty field. */
  readonly value: Value;
}

/**
 * The approximate limit on the pairs of banks' answers that one training round compares. If the breaks would
 * exceed it, only every k-th key is used for training.
 */
const MAX_PAIRS = 1 << 24;

/**
 * Suggests values for the unresolved fields of opened keys, by truth discovery (AccuCopy: Dong, Berti-Equille
 * and Srivastava, PVLDB 2009). The value with the most votes wins. Banks are weighted by their accuracy, and
 * banks that share their errors count as little more than one; both are learned from the breaks of this
 * outcome. A tie gives no advice. Numbers within a tolerance of each other do not pool their votes.
 *
 * No guarantee of the protocol covers the advice: a Byzantine bank that is right elsewhere can get its value
 * advised. The result depends on floating point and on what this bank knows, so it may differ between banks
 * and must not be used in a reconcile function. See docs/explanation/accuracy.md for how often it is right.
 *
 * @param faults the fault tolerance f
 * @internal
 */
export function discoverTruth(
  schema: Schema,
  { breaks, explanations }: Pick<Outcome, 'breaks' | 'explanations'>,
  faults: number,
): AdvisedCell[] {
  const open = breaks.filter(({ state, field }) => state === 'unresolved' && field !== null);
  if (open.length === 0) return [];
  const names = open[0]!.sides.flatMap(({ banks }) => banks).sort();
  const positions = new Map(names.map((name, position) => [name, position]));
  const placed = (banks: readonly string[]): number[] => banks.map((name) => positions.get(name)!);
  const claimsOf = ({ sides }: Break, f: number): FieldClaim[] =>
    canonicalClaims(
      sides.flatMap(({ entry, holds, banks }) =>
        !entry || holds === 'hidden' || isAbstention(schema.fields[f]!, entry.values[f])
          ? []
          : [{ value: entry.values[f]!, banks: placed(banks) }],
      ),
    );
  const classes = new Map(explanations.map((each) => [toHex(each.keyDigest), each.class]));
  const isExact = !mayAbstain(schema) && schema.fields.every(({ tolerance }) => tolerance === null);
  const itemsOf = (row: Break): DataItem[] => {
    const keyClass = row.entry && classes.get(toHex(row.entry.keyDigest));
    // For a settled key, the losing records are not disclosed, so their fields cannot be compared. Every bank
    // sees who holds which version, however, and that shows who is wrong unless tolerances or abstentions let
    // correct versions differ.
    if (keyClass === 'settled' && isExact)
      return [
        {
          field: null,
          answers: row.sides.filter(({ holds }) => holds !== 'none').map(({ banks }) => placed(banks)),
        },
      ];
    if (keyClass !== 'disputed') return [];
    return schema.fields.flatMap((_, f) =>
      schema.keyIndexes.includes(f)
        ? []
        : [{ field: f, answers: claimsOf(row, f).map(({ banks }) => banks) }],
    );
  };
  const rows = [...new Map(breaks.map((each) => [toHex(each.id), each])).values()];
  const stride = Math.ceil((rows.length * schema.fields.length * names.length ** 2) / MAX_PAIRS);
  const items = rows.filter((_, i) => i % stride === 0).flatMap(itemsOf);
  const model = new AccuCopy(
    names.length,
    items.filter((item) => item.answers.length > 0),
  );

  return open.flatMap((each): AdvisedCell[] => {
    const f = schema.fields.findIndex(({ name }) => name === each.field);
    const { name: field, tolerance } = schema.fields[f]!;
    const claims = claimsOf(each, f);
    const [best, second] = claims
      .map(({ value, banks }) => ({ value, votes: model.votes(f, banks) }))
      .sort((a, b) => b.votes - a.votes);
    if (!best || best.votes - (second?.votes ?? 0) < 1e-6) return [];
    const { value } = best;
    const banks = supportersOf(value, claims, null).map((position) => names[position]!);
    return [
      {
        rule: 'truth-discovery',
        id: each.id,
        field,
        value,
        banks,
        vouched: supportersOf(value, claims, tolerance).length > faults,
      },
    ];
  });
}

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Break, Outcome } from '../outcome/outcome.js';
import { canonicalClaims, type FieldClaim, supportersOf } from '../resolve/claims.js';
import { isAbstention, mayAbstain } from '../schema/field.js';
import type { Schema } from '../schema/schema.js';
import type { Value } from '../schema/value.js';
import { AccuCopy, type DataItem } from './accu-copy.js';

/** Whom to believe about a cell that stays open. Not agreed, not sealed, and bounded by nothing. */
export interface Advice {
  /** What gives it. */
  readonly rule: 'trust';
  /** Names of the banks that hold exactly the advised value. */
  readonly banks: readonly string[];
  /** Whether more than f banks hold it or a number within its tolerance. If not, all of them may be lying. */
  readonly vouched: boolean;
}

/** Advice with its cell. */
export interface AdvisedCell extends Advice {
  /** The key's id, as its break has it. */
  readonly id: Uint8Array;
  /** Name of the field. */
  readonly field: string;
  /** The value that is advised; null for an empty field, where that is a claim. */
  readonly value: Value;
}

/** Pairs of claims that are learned from in a round, about: of more keys, one in so many is taken. */
const MAX_PAIRS = 1 << 24;

/**
 * Advice for the unresolved fields of opened keys, and for nothing else: the value with the most votes when banks count by
 * their accuracy, and those that share their errors count as little more than one (after AccuCopy: Dong, Berti-Equille and
 * Srivastava, PVLDB 2009). Both are learned from the breaks of this outcome. Where two values weigh the same there is none.
 * Values count as they are written: numbers within a tolerance of each other do not pool their votes.
 *
 * No guarantee of the protocol holds for it: one liar that is right elsewhere can have its value advised. It uses floating
 * point and what this bank knows, so it may differ between banks, and must not be used in a reconcile function.
 *
 * @param faults f
 */
export function discoverTruth(
  schema: Schema,
  { breaks, explanations }: Pick<Outcome, 'breaks' | 'explanations'>,
  faults: number,
): AdvisedCell[] {
  const open = breaks.filter(({ state, field }) => state === 'unresolved' && field !== null);
  if (open.length === 0) return [];
  const names = open[0]!.sides.flatMap(({ banks }) => banks).sort();
  const places = new Map(names.map((name, place) => [name, place]));
  const placed = (banks: readonly string[]): number[] => banks.map((name) => places.get(name)!);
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
    // Of a settled key a bank sees its own wrong fields and nobody else's. All see who holds which version, which says who
    // errs unless versions can differ without an error.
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
    const banks = supportersOf(value, claims, null).map((place) => names[place]!);
    return [
      {
        rule: 'trust',
        id: each.id,
        field,
        value,
        banks,
        vouched: supportersOf(value, claims, tolerance).length > faults,
      },
    ];
  });
}

/**
 * Custom rules: functions of the host application that decide disputed keys. They see and return values in the
 * forms of a row, which are not normalised again. They receive copies, and an error in one leaves fields unresolved instead of stopping the epoch.
 */

import { unlessRefused } from '../../crypto/encoding/error.js';
import type { ConflictRow } from '../conflict/conflict.js';
import type { Entry } from '../records/dataset.js';
import {
  compareValues,
  decided,
  type FieldClaim,
  type Resolution,
  unresolved,
} from '../resolve/field-claims.js';
import type { Field } from '../schema/field.js';
import {
  fromFieldValue,
  type Row,
  type RowInput,
  type RowKey,
  type TypesOf,
  toFieldValue,
  toKey,
  toRow,
  typeName,
} from '../schema/row.js';
import type { FieldValue, Schema } from '../schema/schema-types.js';
import { didYouMean } from '../schema/spelling.js';
import type { Value } from '../schema/value.js';
import { type ColumnStatistics, statisticsByName } from './named-statistics.js';
import { banksWithVersion, type ReconcileRequest } from './request.js';

/**
 * Functions that decide disputed keys in place of the schema's built-in rules.
 *
 * They are called only for disputed keys that are agreed to exist. Within such a key nothing constrains them:
 * the function itself must make sure that f Byzantine banks cannot sway it.
 *
 * A function must be synchronous, deterministic and the same at every bank. It may depend only on its argument:
 * no clock, randomness, locale or state kept between calls. Otherwise banks compute different results, and the
 * epoch gets no seal if too few agree. Two different results are never sealed.
 *
 * @category Custom rules
 * @experimental
 */
export interface CustomRules<S extends Schema = Schema> {
  /** The rule for each field whose definition says `resolve: { function: NAME }`, by that name. */
  readonly functions?: {
    readonly [Name in keyof TypesOf<S>['functions']]: FieldRule<TypesOf<S>['functions'][Name]>;
  };
  /** A function that is asked about every disputed key before the rules of its fields. */
  readonly decide?: KeyRule<S>;
}

/**
 * The facts about a disputed key that every custom rule receives.
 *
 * @category Custom rules
 * @experimental
 */
export interface Dispute {
  /** The fault tolerance f: at most this many of the banks are Byzantine. */
  readonly faults: number;
  /** The names of the banks that hold the key in versions that were not opened. Their values are unknown. */
  readonly withheld: readonly string[];
  /** The names of the banks that lack the key. If absence is a vote they were outvoted; otherwise they abstain. */
  readonly lacking: readonly string[];
}

/**
 * The argument of a {@link FieldRule}: the values that the banks claim for one field of a disputed key.
 *
 * @category Custom rules
 * @experimental
 */
export interface DisputedField<T = FieldValue> extends Dispute {
  /** The name of the field. */
  readonly field: string;
  /** The distinct values in ascending order, null first, each with the names of the banks that claim it. */
  readonly claims: readonly { readonly value: T; readonly banks: readonly string[] }[];
  /** One value for each bank that claims one, without nulls, in ascending order. Decimals are ordered as numbers. */
  readonly sorted: readonly NonNullable<T>[];
}

/**
 * A custom rule that decides one field of a disputed key. The field stays unresolved if the rule returns undefined
 * or an invalid value, or throws; the break then says why. {@link CustomRules} states what a rule must not do.
 *
 * @category Custom rules
 * @experimental
 */
export type FieldRule<T = FieldValue> = (dispute: DisputedField<T>) => T | undefined;

/**
 * The argument of a {@link KeyRule}: a disputed key with the versions of its record that were opened.
 *
 * @category Custom rules
 * @experimental
 */
export interface DisputedKey<S extends Schema = Schema> extends Dispute {
  /** The key fields. */
  readonly key: RowKey<S>;
  /** The opened versions of the record by descending support, each with the names of the banks that hold it. */
  readonly versions: readonly { readonly row: Row<S>; readonly banks: readonly string[] }[];
  /** For each field, one value for each bank of `versions`, without nulls, in ascending order. */
  readonly sorted: { readonly [Name in keyof Row<S>]: readonly NonNullable<Row<S>[Name]>[] };
  /** The opened column statistics, or null if none were opened. */
  readonly statistics: ColumnStatistics | null;
}

/**
 * A custom rule that sees a whole disputed key, and returns values by field name. The schema's rules decide the
 * fields that it leaves out or undefined, and all fields if it returns undefined.
 *
 * An invalid value leaves its field unresolved. If the rule throws, names an unknown field or changes the key, all
 * fields outside the key are unresolved. {@link CustomRules} states what a rule must not do.
 *
 * @category Custom rules
 * @experimental
 */
export type KeyRule<S extends Schema = Schema> = (
  dispute: DisputedKey<S>,
) => { readonly [Name in keyof RowInput<S>]?: RowInput<S>[Name] | undefined } | undefined;

/** The answer of a {@link KeyRule}: unchecked values by field name, or the reason why it was discarded. */
export type KeyAnswer = ReadonlyMap<string, unknown> | string;

/** A disputed key with the versions that were opened, of which there is at least one. */
export interface OpenedKey {
  readonly request: ReconcileRequest;
  readonly row: ConflictRow;
  readonly open: readonly (Entry | null)[];
}

/** Calls the host's `decide` function about a disputed key. */
export function askKeyRule(rule: KeyRule, opened: OpenedKey): KeyAnswer {
  const { request, row, open } = opened;
  const { schema } = request;
  const held = row.column.flatMap((version) => open[version - 1] ?? []);
  const { values } = held[0]!;
  const sortedValuesOf = (field: Field, f: number) => {
    const all = held.map((entry) => entry.values[f]!);
    return [field.name, sortedValues(field, all)] as const;
  };
  const dispute: DisputedKey = {
    ...disputeOf(opened),
    key: toKey(schema, values),
    versions: open.flatMap((entry, v) => {
      const banks = banksWithVersion(request, row, (version) => version === v + 1);
      return entry ? [{ row: toRow(schema, entry.values), banks }] : [];
    }),
    sorted: Object.fromEntries(schema.fields.map(sortedValuesOf)),
    statistics: statisticsByName(schema, request.statistics),
  };
  try {
    return readKeyAnswer(rule(dispute), schema, values);
  } catch (error) {
    return `function failed: ${messageOf(error)}`;
  }
}

/**
 * Resolves a field with the host's function of that name.
 * @param claims in canonical form
 */
export function askFieldRule(
  name: string,
  functions: CustomRules['functions'] = {},
  opened: OpenedKey,
  field: Field,
  claims: readonly FieldClaim[],
): Resolution {
  if (!Object.hasOwn(functions, name)) return unresolved(`no function "${name}" is registered`);
  const dispute: DisputedField = {
    ...disputeOf(opened),
    field: field.name,
    claims: claims.map(({ value, banks }) => ({
      value: toFieldValue(field, value),
      banks: banks.map((input) => opened.request.banks[input]!),
    })),
    sorted: sortedValues(
      field,
      claims.flatMap(({ value, banks }) => banks.map(() => value)),
    ),
  };
  try {
    const answer = functions[name]!(dispute);
    if (answer === undefined) return unresolved(`function "${name}" decided no value`);
    return resolveToAnswer(name, field, answer, claims);
  } catch (error) {
    return unresolved(`function "${name}" failed: ${messageOf(error)}`);
  }
}

/** Returns the decision for a value that a custom rule gave, or says why it is no value of the field. */
export function resolveToAnswer(
  rule: string,
  field: Field,
  answer: unknown,
  claims: readonly FieldClaim[],
): Resolution {
  try {
    return decided(rule, fromFieldValue(field, answer, false), 0, claims, field);
  } catch (error) {
    return unresolved(`decided by ${rule}, but ${messageOf(error)}`);
  }
}

function disputeOf({ request, row, open }: OpenedKey): Dispute {
  return {
    faults: request.faults,
    withheld: banksWithVersion(request, row, (version) => version > 0 && !open[version - 1]),
    lacking: banksWithVersion(request, row, (version) => version === 0),
  };
}

function sortedValues(field: Field, values: readonly Value[]): NonNullable<FieldValue>[] {
  return values
    .filter((value) => value !== null)
    .sort(compareValues)
    .map((value) => toFieldValue(field, value)!);
}

/** Validates the shape of an answer, whose getters may throw. The values are checked later, field by field. */
function readKeyAnswer(answer: unknown, schema: Schema, values: readonly Value[]): KeyAnswer {
  if (answer === undefined) return new Map();
  // A promise, map or array has no field properties, and would otherwise pass as an empty answer.
  if (typeName(answer) !== 'Object') return 'function did not return an object of values';
  const names = schema.fields.map(({ name }) => name);
  const read = new Map<string, unknown>();
  for (const [name, value] of Object.entries(answer as object)) {
    const f = names.indexOf(name);
    if (f < 0)
      return `function names an unknown field: ${JSON.stringify(name.slice(0, 64))}${didYouMean(name, names)}`;
    if (value === undefined) continue;
    if (schema.keyIndexes.includes(f) && !isSameValue(schema.fields[f]!, value, values[f]!))
      return `function changes the key field "${name}"`;
    read.set(name, value);
  }
  return read;
}

function isSameValue(field: Field, given: unknown, value: Value): boolean {
  return unlessRefused(() => fromFieldValue(field, given, false)) === value;
}

/** The length, in UTF-16 units, to which the message of an error in a custom rule is cut. */
const MAX_MESSAGE = 200;

function messageOf(error: unknown): string {
  try {
    const message = error instanceof Error ? error.message : String(error);
    return String(message).slice(0, MAX_MESSAGE).toWellFormed();
  } catch {
    return 'it threw a value that cannot be converted to text';
  }
}

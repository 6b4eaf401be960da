import * as v from 'valibot';
import {
  DEFAULT_PIVOT,
  DEFAULT_STRING_BYTES,
  type Field,
  type FieldCommon,
  type FieldKind,
  MAX_SCALE,
} from './field.js';
import { defineStep, isPlainObject, plainObject, stepsShape } from './normalise-json.js';
import { buildSchema, DEFAULT_REASONS, type Schema, schemaError } from './schema.js';
import { parseDecimal } from './value.js';

const strings = v.array(v.string());

const schemaShape = v.strictObject({
  name: v.string(),
  version: v.number(),
  absence: v.picklist(['vote', 'abstain']),
  key: strings,
  asOf: v.optional(v.string()),
  questions: v.optional(v.array(v.unknown()), []),
  partition: v.exactOptional(
    v.strictObject({ index: v.number(), count: v.number(), bounds: v.optional(strings, []) }),
  ),
  breaks: v.exactOptional(
    v.strictObject({
      reasons: v.optional(strings, () => DEFAULT_REASONS),
      overrideBanks: v.optional(v.number(), 1),
    }),
  ),
  fields: plainObject,
});

const common = {
  columns: v.optional(strings),
  optional: v.optional(v.boolean(), false),
  empty: v.optional(v.picklist(['value', 'abstain'])),
  sensitive: v.optional(v.boolean(), false),
  normalise: v.optional(stepsShape, []),
  resolve: v.optional(
    v.union(
      [
        v.picklist(['majority', 'median', 'trimmed-mean']),
        v.strictObject({ latest: v.string() }),
        v.strictObject({ authority: strings }),
        v.strictObject({ function: v.string() }),
      ],
      'is none of majority, median, trimmed-mean, { latest }, { authority }, { function }',
    ),
    'majority',
  ),
  tolerance: v.optional(v.string()),
  min: v.optional(v.string()),
  max: v.optional(v.string()),
};

const fieldShape = v.variant('type', [
  v.strictObject({ type: v.literal('integer'), ...common }),
  v.strictObject({ type: v.literal('decimal'), scale: v.number(), ...common }),
  v.strictObject({
    type: v.literal('string'),
    maxLength: v.optional(v.number(), DEFAULT_STRING_BYTES),
    ...common,
  }),
  v.strictObject({
    type: v.literal('date'),
    formats: v.optional(strings, []),
    pivot: v.optional(v.number(), DEFAULT_PIVOT),
    ...common,
  }),
  v.strictObject({ type: v.literal('timestamp'), ...common }),
  v.strictObject({ type: v.literal('boolean'), ...common }),
  v.strictObject({ type: v.literal('enum'), values: strings, ...common }),
]);
type FieldJson = v.InferOutput<typeof fieldShape>;

/**
 * Creates a schema from the parsed JSON of a `schema.json` document. Unknown members are refused, so that a
 * misspelt one is not silently ignored.
 *
 * Members of the schema:
 * - `name`, `version`, `absence` (`vote` or `abstain`), `key` (field names) and `fields` (by name) are required.
 * - `asOf` names the date field by which records are selected as of a given day.
 * - `partition` has `index`, `count` and optionally `bounds`, as the function `partition` produces them.
 * - `breaks` has `reasons`, the reason codes of the break ledger, and `overrideBanks`, the number of banks
 *   that must sign an override (always at least f + 1).
 * - `questions` is left by `concordat schema infer`. A schema with a remaining question is refused.
 *
 * Members of a field:
 * - `type` is required. A decimal needs `scale`, and an enum needs `values`. A string may have `maxLength`
 *   (default 1024 bytes). A date may have `formats` besides `yyyy-MM-dd`, and `pivot` (default 69).
 * - `columns` lists the accepted column headers; the default is the field's name.
 * - `optional` and `sensitive` default to false, `normalise` to no steps, and `resolve` to `majority`.
 * - `empty` is `value` (the default), or `abstain` if an empty field makes no claim.
 * - `tolerance` is a number as text: in the field's own unit, in days for a date, or in milliseconds for a
 *   timestamp.
 * - `min` and `max` are numbers as text, which bound an integer or decimal.
 *
 * @throws {@link SchemaError} `SCHEMA_INVALID` with the path of the first problem
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 *
 * const schema = defineSchema({
 *   name: 'accounts',
 *   version: 1,
 *   absence: 'abstain',
 *   key: ['account'],
 *   fields: {
 *     account: { type: 'integer' },
 *     owner: { type: 'string', normalise: ['trim', 'upper'] },
 *     balance: { type: 'decimal', scale: 2, resolve: 'median', tolerance: '0.01' },
 *   },
 * });
 * console.log(schema.fields.map(({ name }) => name), schema.digest.length); // [ 'account', 'owner', 'balance' ] 32
 * ```
 */
export function defineSchema(json: unknown): Schema {
  const { fields, asOf, questions, ...rest } = parseShape(schemaShape, json, '');
  if (questions.length > 0)
    schemaError(
      'questions',
      `${questions.length} still open: settle each in the schema, then delete it from the list`,
    );
  if (asOf !== undefined && !Object.hasOwn(fields, asOf))
    schemaError('asOf', `${JSON.stringify(asOf)} is not a field`);
  return buildSchema({
    ...rest,
    fields: Object.entries(fields).map(([name, field]) => ({
      ...defineField(name, parseShape(fieldShape, field, `fields.${name}`)),
      ...(name === asOf && { asOf: true }),
    })),
  });
}

function parseShape<S extends v.GenericSchema>(shape: S, input: unknown, root: string): v.InferOutput<S> {
  if (!isPlainObject(input)) schemaError(root, 'is not an object');
  const result = v.safeParse(shape, input, { abortEarly: true });
  if (result.success) return result.output;
  const first = result.issues[0];
  return schemaError(pathOf(root, first.path ?? []), describeIssue(first));
}

/** Rephrases a valibot type error in plain words. Custom messages are returned unchanged. */
function describeIssue({ expected, received, message }: v.BaseIssue<unknown>): string {
  if (!/^Invalid (key|type)/.test(message) || expected === null) return message;
  if (received === 'undefined') return 'is missing';
  if (expected === 'never') return 'is unknown';
  const choices = expected.replace(/^\(|\)$/g, '').split(' | ');
  const known = choices.length > 1 ? `none of ${choices.join(', ')}` : `not ${NOUNS[expected] ?? expected}`;
  return `is ${known}`;
}

const NOUNS: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  Array: 'a list',
  Object: 'an object',
};

/** Formats a valibot path in the style of other schema errors, such as `fields.name.columns[1]`. */
function pathOf(root: string, items: readonly v.IssuePathItem[]): string {
  return items.reduce((path, { type, key }) => {
    if (type === 'array') return `${path}[${String(key)}]`;
    return path === '' ? String(key) : `${path}.${String(key)}`;
  }, root);
}

function defineField(name: string, json: FieldJson): Field {
  if (json.empty !== undefined && !json.optional)
    schemaError(`fields.${name}.empty`, 'applies only to optional fields');
  const min = defineNumber(name, json, 'min');
  const max = defineNumber(name, json, 'max');
  const common: FieldCommon = {
    name,
    columns: json.columns?.map((column) => column.normalize('NFC')) ?? [name],
    optional: json.optional,
    ...(json.empty === 'abstain' && { empty: json.empty }),
    ...(json.sensitive && { sensitive: true }),
    normalise: json.normalise.map(defineStep),
    resolve: json.resolve,
    tolerance: defineNumber(name, json, 'tolerance'),
    ...(min !== null && { min }),
    ...(max !== null && { max }),
  };
  return { ...common, ...defineKind(json) };
}

function defineKind(json: FieldJson): FieldKind {
  switch (json.type) {
    case 'decimal':
      return { type: json.type, scale: json.scale };
    case 'string':
      return { type: json.type, maxLength: json.maxLength };
    case 'date':
      return { type: json.type, formats: json.formats, pivot: json.pivot };
    case 'enum':
      return { type: json.type, values: json.values.map((value) => value.normalize('NFC')) };
    default:
      return { type: json.type };
  }
}

function defineNumber(name: string, json: FieldJson, member: 'tolerance' | 'min' | 'max'): bigint | null {
  const written = json[member];
  if (written === undefined) return null;
  const scale = json.type === 'decimal' ? json.scale : 0;
  if (scale > MAX_SCALE) return null; // The scale is refused later, so do not build a huge number first.
  return (
    parseDecimal(written, scale) ??
    schemaError(`fields.${name}.${member}`, `is not a number of at most ${scale} digits after the point`)
  );
}

/**
 * Checks the `matching` section of a schema, and compiles it into the rules that the matcher uses. Rules are
 * refused if their result could depend on which party runs the matcher.
 *
 * A schema holds the section as canonical JSON text, which its digest covers. Code that only verifies signatures
 * therefore does not need this file.
 */

import type * as v from 'valibot';
import { formatDay, parseDay } from '../schema/date.js';
import { type Field, isOrdered, scaleOf } from '../schema/field.js';
import { normaliseText } from '../schema/normalise.js';
import { isPlainObject } from '../schema/normalise-json.js';
import { type SchemaBody, schemaError } from '../schema/schema.js';
import { parseShape } from '../schema/shape.js';
import { parseDecimal, readValue, type Value } from '../schema/value.js';
import { BusinessCalendar, holidaysOf } from './calendars.js';
import { matchingShape, mirrorShape, type passShape, toleranceShape } from './definition.js';
import {
  type Comparison,
  type EqualPass,
  type KeyPass,
  type MatchingRules,
  type Mirror,
  type Pass,
  RELATIVE_SCALE,
  type Tier,
} from './rules.js';

type MatchingJson = v.InferOutput<typeof matchingShape>;
type PassJson = v.InferOutput<typeof passShape>;
type Layout = Pick<MatchingRules, 'fields' | 'shared'>;
type ToleranceJson = v.InferOutput<typeof toleranceShape>;
/** The rules without their passes, which is all that is needed to compile a pass. */
type RulesHead = Omit<MatchingRules, 'passes' | 'needsReference'> & {
  readonly calendar: BusinessCalendar | null;
};

const MAX_PASSES = 32;
const MAX_TIERS = 16;
const NOT_PLAIN = 'is not a plain name of 1 to 64 characters';
const DEFAULT_MAX_WITHDRAWALS = 10_000;

const compiled = new WeakMap<SchemaBody, MatchingRules>();

/**
 * Returns the matching rules of a schema.
 * @throws `SCHEMA_INVALID` if it has none, or if they cannot work
 */
export function matchingRules(schema: SchemaBody): MatchingRules {
  let rules = compiled.get(schema);
  if (rules) return rules;
  if (schema.matching === undefined)
    schemaError('matching', 'is missing: this schema describes a shared table, which `reconcile` takes');
  let json: unknown;
  try {
    json = JSON.parse(schema.matching);
  } catch {
    schemaError('matching', 'is not JSON');
  }
  rules = compileRules(schema.fields, parseShape(matchingShape, json, 'matching'));
  compiled.set(schema, rules);
  return rules;
}

/**
 * Checks the names of passes and statuses with the runtime's Unicode tables. Like `expectSchemaTexts`, it never applies
 * to a signed schema.
 * @throws `SCHEMA_INVALID`
 */
export function expectPlainLabels(schema: SchemaBody): void {
  const { passes, statuses } = matchingRules(schema);
  for (const [i, { name }] of passes.entries())
    if (/[^ -~\p{L}\p{N}]/u.test(name)) refuse(`passes[${i}].name`, NOT_PLAIN);
  for (const [name, text] of Object.entries(statuses ?? {}))
    if (/\p{C}/u.test(text)) refuse(`statuses.${name}`, 'is not 1 to 64 printable characters');
}

/**
 * Checks matching rules before they are signed. Every reader normalises the values of `mirror` and `payer`, so a value
 * beyond ASCII must be one that other Unicode tables leave alone: already normalised, and without unassigned characters.
 * @throws `SCHEMA_INVALID`
 */
export function expectSignableRules(schema: SchemaBody): void {
  expectPlainLabels(schema);
  const { mirror, payer } = JSON.parse(schema.matching!);
  for (const { name, normalise } of schema.fields) {
    const mapped = Object.entries<string>(mirror?.[name]?.map ?? {}).flat();
    for (const text of payer?.field === name ? [...mapped, payer.value] : mapped)
      if (/\p{Cn}/u.test(text) || (/[^ -~]/.test(text) && normaliseText(normalise, text) !== text))
        refuse(`mirror.${name}`, `write "${text}" as the field normalises it, without unassigned characters`);
  }
}

/**
 * Returns the text that a schema holds for a `matching` section: JSON with sorted members, in which named calendars
 * are replaced by their holidays.
 * @throws `SCHEMA_INVALID`
 */
export function canonicalMatching(input: unknown): string {
  const json = parseShape(matchingShape, input, 'matching');
  if (json.calendar) {
    const { names = [], weekend = [6, 7] } = json.calendar;
    const days = new Set([...names.flatMap(holidaysOf), ...listedHolidays(json)]);
    const holidays = [...days].sort((a, b) => a - b).map((day) => formatDay(BigInt(day)));
    json.calendar = { weekend: [...new Set(weekend)].sort(), holidays };
  }
  // The order of a window's fields has a meaning.
  const windows = new Set<unknown>(json.passes.map(({ window }) => window));
  return JSON.stringify(json, (_, value) =>
    isPlainObject(value) && !windows.has(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
}

function refuse(path: string, reason: string): never {
  return schemaError(`matching.${path}`, reason);
}

const listedHolidays = ({ calendar }: MatchingJson): number[] =>
  (calendar?.holidays ?? []).map((text, i) =>
    Number(parseDay(text) ?? refuse(`calendar.holidays[${i}]`, 'is not a day as yyyy-mm-dd')),
  );

function indexOf(fields: readonly Field[], name: string, path: string): number {
  const index = fields.findIndex((field) => field.name === name);
  if (index >= 0) return index;
  const known = fields.map((field) => field.name).join(', ');
  return refuse(path, `${JSON.stringify(name)} is not a field; the fields are ${known}`);
}

function sharedIndexOf(rules: Layout, name: string, path: string): number {
  const index = indexOf(rules.fields, name, path);
  if (!rules.shared.includes(index))
    refuse(path, `"${name}" is not sent to the other party, so it cannot be used here`);
  return index;
}

function valueIn(field: Field, text: string, path: string): Value {
  try {
    return readValue(field, text) ?? refuse(path, 'is empty');
  } catch {
    return refuse(path, `${JSON.stringify(text)} is not a value of "${field.name}"`);
  }
}

function numberIn(text: string, scale: number, path: string): bigint {
  const value = parseDecimal(text, scale);
  if (value === null || value < 0n)
    refuse(path, `is not a number from 0 with at most ${scale} digits after the point`);
  return value;
}

const isNumber = ({ type }: Field): boolean => type === 'integer' || type === 'decimal';

function compileRules(fields: readonly Field[], json: MatchingJson): MatchingRules {
  for (const { name, resolve, tolerance, empty } of fields) {
    const setting = resolve !== 'majority' ? 'resolve' : tolerance !== null ? 'tolerance' : empty && 'empty';
    if (setting)
      schemaError(`fields.${name}.${setting}`, 'has no effect in matching, where the passes compare fields');
  }
  const roles = compileRoles(fields, json);
  if (roles.referenceIn !== null && roles.reference === null)
    refuse('referenceIn', 'needs `matching.reference`');
  const local = (json.local ?? []).map((name, i) => indexOf(fields, name, `local[${i}]`));
  const unsent = new Set([...local, roles.counterparty, roles.id, roles.referenceIn]);
  const shared = [...fields.keys()].filter((index) => !unsent.has(index));
  const layout = { fields, shared };
  for (const role of ['amount', 'currency', 'account', 'date', 'reference'] as const)
    if (json[role] !== undefined) sharedIndexOf(layout, json[role], role);
  const mirrors = compileMirrors(layout, json.mirror ?? {});
  for (const role of ['amount', 'currency', 'account', 'date', 'reference'] as const) {
    const mirror = mirrors[roles[role] ?? -1];
    if (mirror && !(role === 'amount' && mirror.type === 'negate'))
      refuse(
        `mirror.${json[role]}`,
        `the ${role} must be the same for both parties, apart from an amount's sign`,
      );
  }
  const isSigned = mirrors[roles.amount] !== null;
  if (json.payer && isSigned) refuse('payer', 'is not needed, because the sign of the amount says who pays');
  const { maxToleratedTotal: cap } = json;
  const head: RulesHead = {
    ...layout,
    unshared: [...unsent].filter((index) => index !== null),
    ...roles,
    id: [json.id ?? []].flat().map((name) => indexOf(fields, name, 'id')),
    withdrawals: {
      maxPerPeriod: DEFAULT_MAX_WITHDRAWALS,
      maxAgeDays: null,
      ...json.withdrawals,
    } as MatchingRules['withdrawals'],
    mirrors,
    payer: json.payer ? compilePayer(layout, mirrors, json.payer) : null,
    calendar: compileCalendar(json),
    maxToleratedTotal:
      cap === undefined ? null : numberIn(cap, scaleOf(fields[roles.amount]!), 'maxToleratedTotal'),
    statuses: json.statuses ?? null,
  };
  const passes = compilePasses(head, json.passes);
  const needsReference =
    json.reference !== undefined &&
    json.passes.every(({ propose, key, equal }) => propose || (key ?? equal)!.includes(json.reference!));
  return { ...head, passes, needsReference };
}

/** Finds the fields that have a role in matching, and checks their types. */
function compileRoles(fields: readonly Field[], json: MatchingJson) {
  const taken = new Map<number, string>();
  const find = (
    role: 'counterparty' | 'amount' | 'currency' | 'account' | 'date' | 'id' | 'reference' | 'referenceIn',
    types: readonly Field['type'][],
  ): number | null => {
    const name = json[role];
    if (typeof name !== 'string') return null;
    const index = indexOf(fields, name, role);
    const { type, optional } = fields[index]!;
    if (!types.includes(type)) refuse(role, `"${name}" has the type ${type}, not ${types.join(' or ')}`);
    if (optional && !['id', 'reference', 'referenceIn'].includes(role))
      refuse(role, `"${name}" cannot be optional`);
    if (taken.has(index)) refuse(role, `"${name}" is already the ${taken.get(index)}`);
    taken.set(index, role);
    return index;
  };
  return {
    counterparty: find('counterparty', ['string', 'enum']),
    amount: find('amount', ['integer', 'decimal'])!,
    currency: find('currency', ['string', 'enum']),
    account: find('account', ['string', 'enum', 'integer']),
    date: find('date', ['date']),
    id: find('id', ['string', 'integer']),
    reference: find('reference', ['string']),
    referenceIn: find('referenceIn', ['string']),
  };
}

function compileCalendar(json: MatchingJson): BusinessCalendar | null {
  if (!json.calendar) return null;
  const { names, weekend = [6, 7] } = json.calendar;
  if (names) refuse('calendar.names', 'must have been replaced by its holidays');
  if (new Set(weekend).size === 7) refuse('calendar.weekend', 'leaves no business day');
  return new BusinessCalendar(weekend, listedHolidays(json));
}

function compileMirrors(layout: Layout, json: Record<string, unknown>): (Mirror | null)[] {
  const mirrors: (Mirror | null)[] = layout.fields.map(() => null);
  for (const [name, each] of Object.entries(json)) {
    const path = `mirror.${name}`;
    const index = sharedIndexOf(layout, name, path);
    mirrors[index] = compileMirror(layout, layout.fields[index]!, each, path);
  }
  for (const [index, mirror] of mirrors.entries()) {
    if (mirror?.type !== 'swap') continue;
    const back = mirrors[mirror.field];
    const { name } = layout.fields[index]!;
    const other = layout.fields[mirror.field]!.name;
    if (back?.type !== 'swap' || back.field !== index)
      refuse(`mirror.${name}`, `is not its own inverse: "${other}" must have { "swap": "${name}" }`);
  }
  return mirrors;
}

/** Returns text that is equal for two fields if and only if they accept the same values. */
function rangeOf(field: Field): string {
  const { type, optional, min, max, sensitive } = field;
  const detail = type === 'string' ? field.maxLength : type === 'enum' ? field.values : scaleOf(field);
  return JSON.stringify([type, detail, optional, `${min}`, `${max}`, sensitive]);
}

function compileMirror(layout: Layout, field: Field, json: unknown, path: string): Mirror {
  if (json === 'negate') {
    if (!isNumber(field)) refuse(path, `only a number can be negated, and "${field.name}" is not one`);
    if (field.min !== (field.max === undefined ? undefined : -field.max))
      refuse(
        path,
        `a negated value must be valid too, so the \`min\` of "${field.name}" must be minus its \`max\``,
      );
    return { type: 'negate' };
  }
  const { swap, map } = isPlainObject(json) ? parseShape(mirrorShape, json, `matching.${path}`) : {};
  if (map && swap === undefined) return { type: 'map', values: compileMap(field, map, `${path}.map`) };
  if (map || swap === undefined) refuse(path, 'is none of "negate", { swap }, { map }');
  const other = sharedIndexOf(layout, swap, `${path}.swap`);
  if (swap === field.name) refuse(`${path}.swap`, 'names the field itself');
  if (rangeOf(layout.fields[other]!) !== rangeOf(field))
    refuse(`${path}.swap`, `"${field.name}" and "${swap}" must have the same type, limits and sensitivity`);
  return { type: 'swap', field: other };
}

function compileMap(field: Field, json: Record<string, string>, path: string): Map<Value, Value> {
  if (isOrdered(field.type)) refuse(path, 'applies only to strings, enums and booleans');
  const entries = Object.entries(json).map(([from, to]) => ({
    from,
    to,
    pair: [valueIn(field, from, path), valueIn(field, to, path)] as const,
  }));
  const values = new Map(entries.map(({ pair }) => pair));
  for (const { from, to, pair } of entries)
    if (values.get(pair[1]) !== pair[0] || values.get(pair[0]) !== pair[1])
      refuse(path, `is not its own inverse: "${from}" becomes "${to}", so "${to}" must become "${from}"`);
  return values;
}

function compilePayer(
  layout: Layout,
  mirrors: readonly (Mirror | null)[],
  json: { field: string; value: string },
): MatchingRules['payer'] {
  const index = sharedIndexOf(layout, json.field, 'payer.field');
  const field = layout.fields[index]!;
  const value = valueIn(field, json.value, 'payer.value');
  const mirror = mirrors[index];
  // With a third value, both rows of a match could claim to receive.
  const hasTwoValues = field.type === 'boolean' || (field.type === 'enum' && field.values.length === 2);
  if (!hasTwoValues || field.optional)
    refuse('payer.field', `"${field.name}" must be a boolean or an enum of two values, and not optional`);
  if (mirror?.type !== 'map' || (mirror.values.get(value) ?? value) === value)
    refuse('payer.field', `"${field.name}" must have a mirror that maps the payer's value to the payee's`);
  return { field: index, value };
}

function compilePasses(rules: RulesHead, json: readonly PassJson[]): Pass[] {
  if (json.length > MAX_PASSES) refuse('passes', `has more than ${MAX_PASSES} passes`);
  const names = new Set(['exact', 'manual']);
  return json.map((pass, i) => {
    const path = `passes[${i}]`;
    const name = pass.name ?? `pass ${i + 1}`;
    if (!/^(?![ ,.'()/_-])[\w ,.'()/\xa0-\uffff-]{1,64}$/.test(name)) refuse(`${path}.name`, NOT_PLAIN);
    if (names.has(name)) refuse(`${path}.name`, `"${name}" is taken`);
    names.add(name);
    if (!pass.key === !pass.equal) refuse(path, 'must have either `key` or `equal`');
    for (const member of pass.key ? (['window', 'group'] as const) : (['tolerance', 'ignore'] as const))
      if (pass[member] !== undefined)
        refuse(`${path}.${member}`, `applies only to a pass with \`${pass.key ? 'equal' : 'key'}\``);
    if (pass.propose === 'unless-same-reference' && (pass.key || rules.reference === null))
      refuse(`${path}.propose`, `"${pass.propose}" needs \`equal\` and \`matching.reference\``);
    return (pass.key ? compileKeyPass : compileEqualPass)(rules, pass, name, path);
  });
}

/** Finds the shared fields of a list. Two swapped fields must both be in it, or the parties would see different passes. */
function fieldList(rules: RulesHead, names: readonly string[], path: string): number[] {
  const indexes = names.map((name, i) => sharedIndexOf(rules, name, `${path}[${i}]`));
  for (const [i, index] of indexes.entries()) {
    if (indexes.indexOf(index) < i) refuse(`${path}[${i}]`, `"${names[i]}" is listed twice`);
    const mirror = rules.mirrors[index];
    if (mirror?.type === 'swap' && !indexes.includes(mirror.field))
      refuse(
        path,
        `has "${names[i]}", so it needs "${rules.fields[mirror.field]!.name}", with which that is swapped`,
      );
  }
  return indexes;
}

/** Returns the fields on which a match must agree in every pass, apart from the amount. */
const alwaysCompared = ({ currency, account, payer }: RulesHead): number[] =>
  [currency, account, payer?.field ?? null].filter((index) => index !== null);

function compileKeyPass(rules: RulesHead, json: PassJson, name: string, path: string): KeyPass {
  const key = fieldList(rules, json.key!, `${path}.key`);
  if (key.length === 0) refuse(`${path}.key`, 'is empty');
  const ignored = fieldList(rules, json.ignore ?? [], `${path}.ignore`);
  for (const [i, index] of ignored.entries())
    if ([...key, rules.amount, ...alwaysCompared(rules)].includes(index))
      refuse(`${path}.ignore[${i}]`, `"${rules.fields[index]!.name}" is always compared in this pass`);
  const compared = rules.shared.filter((index) => !key.includes(index) && !ignored.includes(index));
  const tolerances = new Map<number, Comparison>();
  for (const [field, each] of Object.entries(json.tolerance ?? {})) {
    const place = `${path}.tolerance.${field}`;
    const index = sharedIndexOf(rules, field, place);
    if (!compared.includes(index))
      refuse(place, `"${field}" is in the key or ignored, so it has no tolerance`);
    const mirror = rules.mirrors[index];
    const partner = mirror?.type === 'swap' ? rules.fields[mirror.field]!.name : field;
    if (JSON.stringify(json.tolerance![partner]) !== JSON.stringify(each))
      refuse(place, `must equal the tolerance of "${partner}", with which "${field}" is swapped`);
    tolerances.set(index, compileComparison(rules, index, each, place));
  }
  const comparisons = compared.map(
    (field) => tolerances.get(field) ?? { field, tiers: [], calendar: null, ifBothFilled: false },
  );
  return { type: 'key', name, propose: json.propose, key, comparisons };
}

function compileEqualPass(rules: RulesHead, json: PassJson, name: string, path: string): EqualPass {
  const listed = fieldList(rules, json.equal!, `${path}.equal`);
  const window = Object.entries(json.window ?? {}).map(([field, width]) =>
    compileWindow(rules, field, width, `${path}.window.${field}`),
  );
  const varying = window.map(({ field }) => field);
  if (json.window && window.length === 0) refuse(`${path}.window`, 'is empty');
  for (const field of varying)
    if (listed.includes(field))
      refuse(`${path}.window`, `"${rules.fields[field]!.name}" is also in \`equal\``);
  const group = json.group === undefined ? null : unswapped(rules, json.group, `${path}.group`);
  if (group !== null && [rules.amount, ...varying].includes(group))
    refuse(`${path}.group`, `"${json.group}" is the amount or the window's field`);
  const equal = [...new Set([...listed, ...alwaysCompared(rules)])].filter((index) => index !== rules.amount);
  return { type: 'equal', name, propose: json.propose, equal, window, group };
}

function unswapped(rules: RulesHead, name: string, path: string): number {
  const index = sharedIndexOf(rules, name, path);
  if (rules.mirrors[index]?.type === 'swap')
    refuse(path, `"${name}" is swapped, so the two parties would use different fields here`);
  return index;
}

function compileWindow(rules: RulesHead, name: string, width: unknown, place: string): Comparison {
  const index = unswapped(rules, name, place);
  const { type } = rules.fields[index]!;
  const unit = type === 'date' ? 'days' : type === 'timestamp' ? 'seconds' : 'absolute';
  const tolerance = typeof width === 'number' ? { [unit]: unit === 'absolute' ? `${width}` : width } : width;
  const window = compileComparison(rules, index, tolerance, place);
  if (window.ifBothFilled) refuse(`${place}.ifBothFilled`, 'applies only to a pass with `key`');
  return window;
}

/** The members of a tolerance that each type of field accepts. Only one kind of bound may be given. */
function boundKinds(field: Field): readonly (readonly (keyof ToleranceJson)[])[] {
  if (isNumber(field)) return [['absolute', 'relative'], ['tiers']];
  if (field.type === 'date') return [['days'], ['businessDays']];
  return field.type === 'timestamp' ? [['seconds']] : [];
}

function compileComparison(rules: RulesHead, index: number, input: unknown, path: string): Comparison {
  const field = rules.fields[index]!;
  if (alwaysCompared(rules).includes(index)) refuse(path, `"${field.name}" must always be equal`);
  const { ifBothFilled = false, ...json } = parseShape(toleranceShape, input, `matching.${path}`);
  const given = Object.keys(json) as (keyof ToleranceJson)[];
  const kinds = boundKinds(field);
  if (given.length === 0 && !ifBothFilled) refuse(path, 'has no bound');
  if (given.length > 0 && !kinds.some((kind) => given.every((member) => kind.includes(member)))) {
    const choices = kinds.map((kind) => kind.join(' and ')).join(', or ') || 'only ifBothFilled';
    refuse(path, `a field of type ${field.type} takes ${choices}`);
  }
  if (ifBothFilled && !field.optional) refuse(`${path}.ifBothFilled`, `"${field.name}" is not optional`);
  const isInBusinessDays = json.businessDays !== undefined;
  if (isInBusinessDays && !rules.calendar) refuse(`${path}.businessDays`, 'needs `matching.calendar`');
  return {
    field: index,
    tiers: given.length === 0 ? [] : compileTiers(field, json, path),
    calendar: isInBusinessDays ? rules.calendar : null,
    ifBothFilled,
  };
}

function compileTiers(field: Field, json: ToleranceJson, path: string): Tier[] {
  if (!isNumber(field)) {
    const distance = json.days ?? json.businessDays ?? json.seconds! * 1000;
    return [{ upTo: null, absolute: BigInt(distance), relative: 0n }];
  }
  const listed: NonNullable<ToleranceJson['tiers']> = json.tiers ?? [json];
  if (listed.length === 0 || listed.length > MAX_TIERS)
    refuse(`${path}.tiers`, `must have 1 to ${MAX_TIERS} tiers`);
  const scale = scaleOf(field);
  const tiers: Tier[] = [];
  for (const [i, { upTo, absolute = '0', relative = '0' }] of listed.entries()) {
    const place = json.tiers ? `${path}.tiers[${i}]` : path;
    if ((upTo === undefined) !== (i === listed.length - 1))
      refuse(place, 'every tier but the last must have `upTo`, and the last must not');
    const tier = {
      upTo: upTo === undefined ? null : numberIn(upTo, scale, `${place}.upTo`),
      absolute: numberIn(absolute, scale, `${place}.absolute`),
      relative: numberIn(relative, RELATIVE_SCALE, `${place}.relative`),
    };
    if (tier.relative >= 10n ** BigInt(RELATIVE_SCALE))
      refuse(`${place}.relative`, 'must be below 1: one per cent is "0.01"');
    if (tier.upTo !== null && tier.upTo <= (tiers.at(-1)?.upTo ?? -1n))
      refuse(`${place}.upTo`, 'must be above that of the tier before');
    tiers.push(tier);
  }
  return tiers;
}

/** The defaults of a dialect's settings, and the checks of their values. */

import * as v from 'valibot';
import { compileDateFormat, respellDateFormat } from '../../data/schema/date-format.js';
import {
  type Field,
  MAX_FIELDS,
  MAX_FORMATS,
  MAX_SCALE,
  type NormaliseStep,
} from '../../data/schema/field.js';
import { stepsIssue } from '../../data/schema/field-check.js';
import { normaliseText } from '../../data/schema/normalise.js';
import { defineSteps, isPlainObject } from '../../data/schema/normalise-json.js';
import { didYouMean, respell, spellerOf } from '../../data/schema/spelling.js';
import { parseValue, type Value } from '../../data/schema/value.js';
import { ConcordatError, refusalOf, typeName } from '../../errors/error.js';
import { encodingNamed, NO_ENCODING } from '../encodings/encodings.js';
import { throwSourceError } from '../source-error.js';
import { CONDITION_FORM, parseCondition } from './condition.js';
import { MAX_CELLS } from './csv-parser.js';
import { DELIMITERS, type Dialect, decimalOf, isList, withFixedLayout } from './dialect.js';
import { fixedWidthProblem } from './fixed-width.js';
import { zoneProblem } from './time-zone.js';

/** The reason why a dialect is invalid. */
export type DialectError = {
  /** A member of the dialect is unknown or invalid, or contradicts another. */
  readonly code: 'DIALECT_INVALID';
  /** The invalid member, such as `decimal`, or an empty text for the dialect as a whole. */
  readonly member: string;
  readonly reason: string;
};

/** The limit on `skipLines` and `footerRows`. */
const MAX_SKIPPED_ROWS = 1000;
const MAX_NULLS = 32;
const NEGATIVE_NOTATIONS = ['parentheses', 'trailing', 'DR', 'CR'];
const MINUS_MEANINGS = ['reversal', 'debit', 'credit', 'ignored'];
const MAX_COLUMN_LENGTH = 256;

/** Validates a member's JSON, and returns a description of the problem or null. */
type Check = (value: unknown) => string | null;

const rule =
  (schema: v.GenericSchema, problem: string): Check =>
  (value) =>
    v.is(schema, value) ? null : problem;
const byField = (schema: v.GenericSchema) =>
  v.custom((value) => isPlainObject(value) && Object.values(value).every((each) => v.is(schema, each)));
const wholeNumber = (min: number, max: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));
const NAME = v.pipe(v.string(), v.regex(/\S/));
const MARKS = v.pipe(v.array(NAME), v.nonEmpty());
const COLUMN = v.pipe(v.string(), v.maxLength(MAX_COLUMN_LENGTH));
/** A text without space around it. */
const WORD = v.pipe(v.string(), v.regex(/^\S(.*\S)?$/s));
const CONDITION = v.custom((text) => parseCondition(text) !== null);

const flagProblem = rule(v.boolean(), 'is not true or false');
const countProblem = rule(
  wholeNumber(0, MAX_SKIPPED_ROWS),
  `is not a whole number from 0 to ${MAX_SKIPPED_ROWS}`,
);
const encodingProblem = rule(
  v.nullable(v.custom((name) => typeof name === 'string' && encodingNamed(name) === name)),
  NO_ENCODING,
);
const columnsProblem = rule(
  v.nullable(v.pipe(v.array(COLUMN), v.nonEmpty(), v.maxLength(MAX_CELLS))),
  'is not a list of names of columns',
);
const debitsProblem = rule(
  byField(v.union([NAME, v.strictObject({ column: NAME, debit: MARKS, credit: MARKS })])),
  'is not an object that maps field names to a column name or to { column, debit: marks, credit: marks }',
);
const impliedDecimalsProblem = rule(
  byField(wholeNumber(1, MAX_SCALE)),
  `is not an object of numbers from 1 to ${MAX_SCALE} by field`,
);
const constantsProblem = rule(
  byField(v.union([v.string(), v.boolean(), v.pipe(v.number(), v.safeInteger())])),
  'is not an object of texts, whole numbers, true or false by field; write a decimal in quotes',
);

/** A property of a kind of source, which some members of a dialect describe. */
export type SourceTrait =
  'delimiters' | 'encoding' | 'layout' | 'fixedWidth' | 'json' | 'batches' | 'details' | 'sheet';

interface Member<T> {
  /** The default value. */
  readonly plain: T;
  readonly check: Check;
  /** The trait of the sources that apply the member. Without one, it applies to the cells of every source. */
  readonly needs?: SourceTrait;
}

const MEMBERS: { readonly [M in keyof Dialect]: Member<Dialect[M]> } = {
  delimiter: { plain: null, check: oneOf([...DELIMITERS, null]), needs: 'delimiters' },
  quote: { plain: '"', check: oneOf(['"', "'", null]), needs: 'delimiters' },
  escape: { plain: null, check: oneOf(['\\', null]), needs: 'delimiters' },
  decimal: { plain: null, check: oneOf(['.', ',', null]) },
  thousands: { plain: null, check: oneOf(['.', ',', "'", ' ', null]) },
  negative: { plain: [], check: negativeProblem },
  encoding: { plain: null, check: encodingProblem, needs: 'encoding' },
  skipLines: {
    plain: null,
    check: (value) => (value === null ? null : countProblem(value)),
    needs: 'layout',
  },
  columns: { plain: null, check: columnsProblem, needs: 'layout' },
  fixedWidth: { plain: null, check: fixedWidthProblem, needs: 'fixedWidth' },
  array: { plain: null, check: rule(v.nullable(NAME), 'is not a name'), needs: 'json' },
  debits: { plain: {}, check: debitsProblem },
  minus: { plain: null, check: oneOf([...MINUS_MEANINGS, null]) },
  negate: { plain: [], check: listOf(NAME, MAX_FIELDS, 'field names') },
  impliedDecimals: { plain: {}, check: impliedDecimalsProblem },
  floats: { plain: 'refuse', check: oneOf(['refuse', 'round']) },
  constants: { plain: {}, check: constantsProblem },
  splitBatches: { plain: false, check: flagProblem, needs: 'batches' },
  ignoreDetails: { plain: [], check: ignoredDetailsProblem, needs: 'details' },
  multilineCells: { plain: false, check: flagProblem, needs: 'delimiters' },
  flatRows: { plain: false, check: flagProblem, needs: 'layout' },
  footerRows: { plain: 0, check: countProblem, needs: 'layout' },
  nulls: { plain: [], check: nullsProblem },
  normalise: { plain: {}, check: normaliseProblem },
  dateFormats: { plain: [], check: formatsProblem },
  dateFromMidnight: { plain: false, check: flagProblem },
  dateFromTime: { plain: false, check: flagProblem },
  ignoreUnits: { plain: false, check: flagProblem, needs: 'sheet' },
  serialDates: { plain: false, check: flagProblem },
  zone: { plain: null, check: zoneProblem },
  dropMicroseconds: { plain: false, check: flagProblem },
  where: { plain: [], check: listOf(CONDITION, MAX_FIELDS, `conditions: ${CONDITION_FORM}`) },
};
const NAMES = Object.keys(MEMBERS) as (keyof Dialect)[];

const SEPARATORS = { comma: ',', point: '.', dot: '.', semicolon: ';', pipe: '|', tab: '\t', '\\t': '\t' };
const SPELLERS = {
  delimiter: spellerOf([], SEPARATORS),
  decimal: spellerOf([], SEPARATORS),
  thousands: spellerOf([], { ...SEPARATORS, space: ' ', '\u00a0': ' ', '\u202f': ' ', '’': "'" }),
  negative: spellerOf(NEGATIVE_NOTATIONS),
  minus: spellerOf(MINUS_MEANINGS),
  floats: spellerOf(['refuse', 'round']),
  zone: spellerOf(['UTC', 'Z']),
  encoding: (name: string) => encodingNamed(name) ?? name,
  dateFormats: respellDateFormat,
};

/** Returns the JSON of a dialect with its words in their canonical spelling, such as `utf-8` for `UTF8`. */
export const respellDialect = <T>(json: T): T => respell(json, SPELLERS);

/** The default dialect: RFC 4180 in UTF-8, with a decimal point and no thousands separator. */
export const PLAIN_DIALECT = Object.fromEntries(
  NAMES.map((name) => [name, MEMBERS[name].plain]),
) as unknown as Dialect;

/** Returns the members that differ from their defaults. A comma, a point and no skipped lines do not. */
function declaredMembers(dialect: Dialect): (keyof Dialect)[] {
  const own = withFixedLayout(dialect);
  const plain = withFixedLayout(PLAIN_DIALECT);
  return NAMES.filter((name) => JSON.stringify(own[name]) !== JSON.stringify(plain[name]));
}

/**
 * Refuses a declared member that a source with these traits would ignore.
 * @throws `SOURCE_INVALID`
 */
export function expectApplicable(source: string, dialect: Dialect, traits: readonly string[]): void {
  for (const name of declaredMembers(dialect)) {
    const { needs } = MEMBERS[name];
    if (needs && !traits.includes(needs)) {
      throwSourceError('SOURCE_INVALID', source, `"${name}" does not apply to this kind of source`);
    }
  }
}

function ignoredDetailsProblem(value: unknown): string | null {
  if (!Array.isArray(value) || !value.includes('*')) return listOf(NAME, MAX_FIELDS, 'names')(value);
  return [
    'has "*", but must name each detail.',
    'Remove "*", and run `concordat reconcile` on the copies, whose notice names the details that differ.',
    'Then list those that may differ, such as "NtryRef", and "value_date" if this file may lack value dates',
  ].join(' ');
}

function nullsProblem(value: unknown): string | null {
  const lists = isPlainObject(value) ? Object.values(value) : [value];
  return lists.map(listOf(WORD, MAX_NULLS, 'words')).find((problem) => problem !== null) ?? null;
}

/** Like `defineSteps`, but also accepts the steps of a defined dialect, in which a `map` is a `Map`. */
function readSteps(steps: unknown): NormaliseStep[] | string {
  const jsonOf = (step: unknown): unknown =>
    isPlainObject(step) && typeName(step.map) === 'Map'
      ? { ...step, map: Object.fromEntries(step.map as Map<string, unknown>) }
      : step;
  return defineSteps(Array.isArray(steps) ? steps.map(jsonOf) : steps);
}

function normaliseProblem(value: unknown): string | null {
  if (!isPlainObject(value)) return 'is not an object of steps by field';
  const fields = Object.entries(value);
  if (fields.length > MAX_FIELDS) return `has more than ${MAX_FIELDS} fields`;
  for (const [name, json] of fields) {
    const steps = readSteps(json);
    if (typeof steps === 'string') return `of "${name}" ${steps}`;
    const issue = stepsIssue(steps);
    if (issue) return `of "${name}" ${issue.path === '' ? '' : `at ${issue.path} `}${issue.reason}`;
  }
  return null;
}

function negativeProblem(value: unknown): string | null {
  const problem = listOf(v.picklist(NEGATIVE_NOTATIONS), 3, NEGATIVE_NOTATIONS.join(', '))(value);
  const unknown = [value].flat().find((word) => !NEGATIVE_NOTATIONS.some((known) => known === word));
  return problem && problem + didYouMean(unknown, NEGATIVE_NOTATIONS);
}

function formatsProblem(value: unknown): string | null {
  if (!Array.isArray(value) || value.length > MAX_FORMATS) {
    return `is not a list of at most ${MAX_FORMATS} formats`;
  }
  for (const format of value) {
    if (typeof format !== 'string') return 'has a format that is not a text';
    const refusal = refusalOf(() => compileDateFormat(format));
    if (refusal) return `has an invalid format: ${refusal.message}`;
  }
  return null;
}

function oneOf(allowed: readonly (string | null)[]): Check {
  const known = allowed.map((each) => JSON.stringify(each)).join(', ');
  const words = allowed.filter((each) => each !== null);
  return (value) =>
    allowed.includes(value as string | null) ? null : `is none of ${known}${didYouMean(value, words)}`;
}

function listOf(item: v.GenericSchema, most: number, what: string): Check {
  const areDifferent = v.check((list: unknown[]) => new Set(list).size === list.length);
  const list = v.pipe(v.array(item), v.maxLength(most), areDifferent);
  return rule(list, `is not a list of at most ${most} different ${what}`);
}

/**
 * Creates a dialect from parsed JSON: an object with any members of {@link Dialect}. The
 * defaults are RFC 4180 with a header, a decimal point, no thousands separator, and ISO 8601 dates. It also
 * accepts an altered copy of a dialect, such as `{ ...base, skipLines: 2 }`.
 *
 * @throws `DIALECT_INVALID` for an unknown or invalid member, or if the decimal and thousands separators
 * are the same
 * @example
 * ```ts
 * import { defineDialect } from 'concordat/sources';
 *
 * const german = defineDialect({ delimiter: ';', decimal: ',', thousands: '.', encoding: 'windows-1252' });
 * console.log(german.encoding, german.footerRows); // windows-1252 0
 * ```
 * @category Formats
 * @stable
 */
export function defineDialect(json: unknown): Dialect {
  if (!isPlainObject(json)) return refuse('', 'is not an object');
  const inherited = NAMES.find((name) => name in json && !Object.hasOwn(json, name));
  if (inherited) refuse(inherited, 'is inherited: give a plain object, such as { ...dialect }');
  const settings = respellDialect(json);
  for (const [member, value] of Object.entries(settings)) {
    if (!Object.hasOwn(MEMBERS, member)) refuse(member, `is unknown${didYouMean(member, NAMES)}`);
    const problem = MEMBERS[member as keyof Dialect].check(value);
    if (problem !== null) refuse(member, problem);
  }

  const steps = Object.entries((json.normalise ?? {}) as object).map(
    ([name, of]) => [name, readSteps(of) as readonly NormaliseStep[]] as const,
  );
  const dialect: Dialect = { ...PLAIN_DIALECT, ...settings, normalise: Object.fromEntries(steps) };
  expectConsistent(dialect);
  return dialect;
}

/**
 * Defines a dialect that a program has passed once more, because it may be an altered copy or written by
 * hand.
 * @throws {@link DialectError}
 */
export const checkedDialect = (dialect: Dialect = PLAIN_DIALECT): Dialect => defineDialect(dialect);

/** Refuses a dialect whose members contradict each other. */
function expectConsistent(dialect: Dialect): void {
  for (const member of ['delimiter', 'quote', 'escape', 'columns'] as const) {
    if (dialect.fixedWidth && declaredMembers(dialect).includes(member)) {
      refuse(member, 'does not apply with "fixedWidth"');
    }
  }
  if (dialect.fixedWidth?.ebcdic && dialect.encoding) refuse('encoding', 'does not apply with "ebcdic"');
  if (dialect.thousands === decimalOf(dialect)) {
    refuse('thousands', 'is the decimal mark too: declare "decimal" beside it');
  }
  if (dialect.negative.includes('DR') && dialect.negative.includes('CR')) {
    refuse('negative', 'has both "DR" and "CR": name only the suffix of negative numbers');
  }
  // A field with an empty constant may still have a column, to which these settings apply.
  const isConstant = (name: string): boolean =>
    Object.hasOwn(dialect.constants, name) && dialect.constants[name] !== '';
  if (dialect.negate.some(isConstant)) {
    refuse('negate', 'names a field under "constants": write the constant with its sign');
  }
  for (const member of ['impliedDecimals', 'normalise', 'nulls'] as const) {
    if (Object.keys(dialect[member]).some(isConstant)) {
      refuse(member, 'names a field under "constants", on which it has no effect');
    }
  }
  if (dialect.minus !== null && Object.keys(dialect.debits).length === 0) {
    refuse('minus', 'applies only to fields under "debits"; "negate" inverts the signs of other fields');
  }
}

/**
 * Checks that the dialect's per-field settings name fields of the schema, and that those have a suitable
 * type.
 * @throws {@link DialectError}
 */
export function expectDialectFields(dialect: Dialect, fields: readonly Field[]): void {
  constantsOf(dialect, fields);
  const expectFields = (member: keyof Dialect, names: readonly string[], ...types: Field['type'][]): void => {
    const suitable = fields.filter(({ type }) => types.length === 0 || types.includes(type));
    const what = types.length === 0 ? 'a field' : 'a field of a suitable numeric type';
    for (const name of names) {
      if (!suitable.some((field) => field.name === name)) {
        refuse(member, `names "${name}", which is not ${what}`);
      }
    }
  };
  expectFields('nulls', isList(dialect.nulls) ? [] : Object.keys(dialect.nulls).filter((key) => key !== '*'));
  expectFields('negate', dialect.negate, 'integer', 'decimal');
  expectFields('normalise', Object.keys(dialect.normalise));
  expectFields('debits', Object.keys(dialect.debits), 'integer', 'decimal');
  expectFields('impliedDecimals', Object.keys(dialect.impliedDecimals), 'decimal');
}

/**
 * Returns the JSON of a valid dialect without its settings for these fields. `where` stays, because it may
 * name any column.
 */
export function withoutFields(json: Partial<Dialect>, names: readonly string[]): Record<string, unknown> {
  const kept: Record<string, unknown> = { ...json };
  for (const member of ['constants', 'debits', 'impliedDecimals', 'normalise', 'nulls'] as const) {
    if (!isPlainObject(json[member])) continue;
    const entries = Object.entries(json[member]).filter(([name]) => !names.includes(name));
    if (entries.length > 0) kept[member] = Object.fromEntries(entries);
    else delete kept[member];
  }
  if (json.negate) kept.negate = json.negate.filter((name) => !names.includes(name));
  if (!kept.debits) delete kept.minus;
  return kept;
}

/**
 * Parses the dialect's `constants`. Returns a value for each field, or undefined if the field has none.
 * @throws {@link DialectError}
 */
export function constantsOf(dialect: Dialect, fields: readonly Field[]): (Value | undefined)[] {
  const values: (Value | undefined)[] = fields.map(() => undefined);
  for (const [name, constant] of Object.entries(dialect.constants)) {
    const f = fields.findIndex((field) => field.name === name);
    const field = fields[f] ?? refuse('constants', `names "${name}", which is not a field`);
    if (Object.hasOwn(dialect.debits, name)) refuse('constants', `names "${name}", which has "debits"`);
    const refusal = refusalOf(() => {
      values[f] = parseValue(field, normaliseText(field.normalise, String(constant)));
    });
    if (refusal) {
      refuse('constants', `has an invalid value for ${field.sensitive ? `"${name}"` : refusal.message}`);
    }
  }
  return values;
}

function refuse(member: string, reason: string): never {
  throw new ConcordatError<DialectError>(
    { code: 'DIALECT_INVALID', member, reason },
    member === '' ? `the dialect ${reason}` : `"${member}" ${reason}`,
  );
}

import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { compileDateFormat } from '../../data/schema/date-format.js';
import {
  type Field,
  MAX_FIELDS,
  MAX_FORMATS,
  MAX_SCALE,
  type NormaliseStep,
} from '../../data/schema/field.js';
import { stepsIssue } from '../../data/schema/field-check.js';
import { defineSteps, isPlainObject } from '../../data/schema/normalise-json.js';
import { ENCODINGS, type Encoding } from '../encodings/encodings.js';
import { MAX_CELLS } from '../readers/csv/parser.js';
import { CONDITION_FORM, parseCondition } from './condition.js';
import { type Debits, debitsProblem } from './debits.js';

/** Why a dialect was refused. */
export type DialectError = {
  readonly code: 'DIALECT_INVALID';
  /** The member at fault, such as `decimal`; empty for the whole. */
  readonly member: string;
  readonly reason: string;
};

/**
 * How one bank writes its tables. It is the reader's affair and no part of the schema: banks that write differently agree on
 * the same records. Nothing of it is guessed; what is not declared has the value of {@link PLAIN_DIALECT}.
 */
export interface Dialect {
  /** Between cells: one of {@link DELIMITERS}. */
  readonly delimiter: string;
  /** Around a cell that holds a delimiter or a line end: `"` or `'`; null when quotes are letters like others. */
  readonly quote: string | null;
  /** Within quotes, before a character that stands for itself: `\\`, as MySQL and Spark write it; null where quotes are doubled. */
  readonly escape: string | null;
  /** Between whole and fraction of a number: `.` or `,`. */
  readonly decimal: string;
  /**
   * Between groups of three digits: `.`, `,`, `'`, or a space, which stands for U+0020, U+00A0, U+2009 and U+202F alike; null
   * for none. A number that has it in any other place is refused.
   */
  readonly thousands: string | null;
  /** Beside a leading sign: `(12.50)` and `12.50-` for −12.50, as declared. */
  readonly negative: readonly ('parentheses' | 'trailing')[];
  /** Null for what the reader does when nothing is declared: UTF-8, or windows-1252 with a notice. */
  readonly encoding: Encoding | null;
  /** Lines before the header, such as titles and a spreadsheet's `sep=`. */
  readonly skipLines: number;
  /**
   * Names of the columns, in their order, of a file that has no header (one that has another than is meant is skipped by
   * `skipLines`); empty for a column that nobody needs. Null where the first row has them.
   */
  readonly columns: readonly string[] | null;
  /**
   * Where the bank says of a number that it is a debit, by the field's name: a column that has the debits (the field's own
   * has the credits), or marks beside it. A debit counts as a number below zero, whatever sign it is written with.
   */
  readonly debits: Readonly<Record<string, Debits>>;
  /** How many of a decimal's digits are its fraction, by the field's name, where no mark is written: 123450 for 1234.50. */
  readonly impliedDecimals: Readonly<Record<string, number>>;
  /** Rows after the last record, such as totals. */
  readonly footerRows: number;
  /** Words that stand for an empty cell, as `NULL` or `n/a`, compared with the whole cell without space around it. */
  readonly nulls: readonly string[];
  /**
   * Steps that the text of a field goes through before those of the schema, by the field's name: what only this bank
   * writes, such as a currency's sign beside an amount.
   */
  readonly normalise: Readonly<Record<string, readonly NormaliseStep[]>>;
  /**
   * How this bank writes days beside `yyyy-MM-dd`, in the notation of a date field's `formats`, whose place they take; they
   * are those of timestamps too: Oracle writes `dd-MMM-yy`, spreadsheets `M/d/yyyy` or `d/M/yyyy`. A text that two of them
   * read as different days is refused.
   */
  readonly dateFormats: readonly string[];
  /** Whether a `date` may be a moment at midnight, as spreadsheets and databases write it; the time must be 00:00. */
  readonly dateFromMidnight: boolean;
  /** Whether a `date` may be a spreadsheet's number of days: 45657 is 2024-12-31. */
  readonly serialDates: boolean;
  /** Offset from UTC of timestamps that state none, as `Z`, `+01:00`; null refuses them. A zone with a summer time is none. */
  readonly zone: string | null;
  /** Whether digits of a time finer than a millisecond are dropped; else they must be zeros. */
  readonly dropMicroseconds: boolean;
  /**
   * Conditions that a row must all meet to be read, as `currency = EUR|USD` or `booked >= 2025-01-01`. A field is compared by its
   * value, any other column as text. What they leave out is counted in a notice.
   */
  readonly where: readonly string[];
}

/** RFC 4180 in UTF-8, with a point before the fraction and nothing between thousands. */
export const PLAIN_DIALECT: Dialect = {
  delimiter: ',',
  quote: '"',
  escape: null,
  decimal: '.',
  thousands: null,
  negative: [],
  encoding: null,
  skipLines: 0,
  columns: null,
  debits: {},
  impliedDecimals: {},
  footerRows: 0,
  nulls: [],
  normalise: {},
  dateFormats: [],
  dateFromMidnight: false,
  serialDates: false,
  zone: null,
  dropMicroseconds: false,
  where: [],
};

/** What may stand between cells: the last is U+0001, as Hive and FIX have it. */
export const DELIMITERS: readonly string[] = [',', ';', '\t', '|', '~', '^', '\u0001'];

/** Most lines or rows that may be declared to be none of the table's. */
const MAX_SKIPPED_ROWS = 1000;
const MAX_NULLS = 32;
const MAX_COLUMN_LENGTH = 256;

/** What each member must be; each says what is wrong, or null. */
const CHECKS: { readonly [M in keyof Dialect]: (value: unknown) => string | null } = {
  delimiter: oneOf(DELIMITERS),
  quote: oneOf(['"', "'", null]),
  escape: oneOf(['\\', null]),
  decimal: oneOf(['.', ',']),
  thousands: oneOf(['.', ',', "'", ' ', null]),
  negative: listOf((value) => value === 'parentheses' || value === 'trailing', 2, 'parentheses, trailing'),
  encoding: oneOf([...ENCODINGS, null]),
  skipLines: count,
  columns: columnsProblem,
  debits: debitsProblem,
  impliedDecimals: (value) =>
    isPlainObject(value) &&
    Object.values(value).every(
      (digits) => Number.isInteger(digits) && Number(digits) >= 1 && Number(digits) <= MAX_SCALE,
    )
      ? null
      : `is not an object of numbers from 1 to ${MAX_SCALE} by field`,
  footerRows: count,
  nulls: listOf(
    (value) => typeof value === 'string' && value.trim() === value && value !== '',
    MAX_NULLS,
    'words',
  ),
  normalise: normaliseProblem,
  dateFormats: formatsProblem,
  dateFromMidnight: flag,
  serialDates: flag,
  zone: (value) =>
    value === null || (typeof value === 'string' && /^(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$/.test(value))
      ? null
      : 'is not "Z" or an offset such as "+01:00"',
  dropMicroseconds: flag,
  where: listOf((value) => parseCondition(value) !== null, MAX_FIELDS, `conditions: ${CONDITION_FORM}`),
};

function flag(value: unknown): string | null {
  return typeof value === 'boolean' ? null : 'is not true or false';
}

function columnsProblem(value: unknown): string | null {
  if (value === null) return null;
  return Array.isArray(value) &&
    value.length > 0 &&
    value.length <= MAX_CELLS &&
    value.every((name) => typeof name === 'string' && name.length <= MAX_COLUMN_LENGTH)
    ? null
    : 'is not a list of names of columns';
}

function normaliseProblem(value: unknown): string | null {
  if (!isPlainObject(value)) return 'is not an object of steps by field';
  const fields = Object.entries(value);
  if (fields.length > MAX_FIELDS) return `has more than ${MAX_FIELDS} fields`;
  for (const [name, json] of fields) {
    const steps = defineSteps(json);
    if (typeof steps === 'string') return `of "${name}" ${steps}`;
    const issue = stepsIssue(steps);
    if (issue) return `of "${name}" ${issue.path === '' ? '' : `at ${issue.path} `}${issue.reason}`;
  }
  return null;
}

function formatsProblem(value: unknown): string | null {
  if (!Array.isArray(value) || value.length > MAX_FORMATS)
    return `is not a list of at most ${MAX_FORMATS} formats`;
  for (const format of value) {
    if (typeof format !== 'string') return 'has a format that is not a text';
    try {
      compileDateFormat(format);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return `has a format that is none: ${error.message}`;
    }
  }
  return null;
}

function oneOf(allowed: readonly (string | null)[]): (value: unknown) => string | null {
  const known = allowed.map((each) => JSON.stringify(each)).join(', ');
  return (value) => (allowed.includes(value as string | null) ? null : `is none of ${known}`);
}

function listOf(
  fits: (value: unknown) => boolean,
  most: number,
  what: string,
): (value: unknown) => string | null {
  return (value) =>
    Array.isArray(value) && value.length <= most && value.every(fits) && new Set(value).size === value.length
      ? null
      : `is not a list of at most ${most} different ${what}`;
}

function count(value: unknown): string | null {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_SKIPPED_ROWS
    ? null
    : `is not a whole number from 0 to ${MAX_SKIPPED_ROWS}`;
}

/**
 * A dialect from parsed JSON: an object with any members of {@link Dialect}, the others as in {@link PLAIN_DIALECT}.
 *
 * @throws {@link DialectError}: a member that is unknown or has none of its values; one mark in two meanings.
 * @example
 * ```ts
 * import { defineDialect } from 'concordat/data';
 *
 * const german = defineDialect({ delimiter: ';', decimal: ',', thousands: '.', encoding: 'windows-1252' });
 * console.log(german.encoding, german.skipLines); // windows-1252 0
 * ```
 */
export function defineDialect(json: unknown): Dialect {
  if (!isPlainObject(json)) return refuse('', 'is not an object');
  for (const [member, value] of Object.entries(json)) {
    if (!Object.hasOwn(CHECKS, member)) refuse(member, 'is unknown');
    const problem = CHECKS[member as keyof Dialect](value);
    if (problem !== null) refuse(member, problem);
  }
  const steps = Object.entries((json.normalise ?? {}) as object).map(
    ([name, of]) => [name, defineSteps(of) as readonly NormaliseStep[]] as const,
  );
  const dialect: Dialect = { ...PLAIN_DIALECT, ...json, normalise: Object.fromEntries(steps) };
  if (dialect.thousands === dialect.decimal)
    refuse('thousands', 'is the decimal mark too: declare "decimal" beside it');
  return dialect;
}

/**
 * Refuses a dialect that has something to say of what is no field of the schema, or of numbers where it has none.
 * @throws {@link DialectError}
 */
export function expectDialectFields(dialect: Dialect, fields: readonly Field[]): void {
  const allowed = {
    normalise: fields,
    debits: fields.filter(({ type }) => type === 'integer' || type === 'decimal'),
    impliedDecimals: fields.filter(({ type }) => type === 'decimal'),
  };
  for (const member of ['normalise', 'debits', 'impliedDecimals'] as const)
    for (const name of Object.keys(dialect[member]))
      if (!allowed[member].some((field) => field.name === name))
        refuse(
          member,
          `names "${name}", which is no field${member === 'normalise' ? '' : ' that has such numbers'}`,
        );
}

function refuse(member: string, reason: string): never {
  throw new ConcordatError<DialectError>(
    { code: 'DIALECT_INVALID', member, reason },
    member === '' ? `the dialect ${reason}` : `"${member}" ${reason}`,
  );
}

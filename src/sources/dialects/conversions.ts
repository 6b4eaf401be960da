import type { Field } from '../../data/schema/field.js';
import { parseCondition } from './condition.js';
import type { Dialect } from './dialect.js';

/** The names of fields, by the setting of a dialect that changes their values. */
export type Conversions = Readonly<Partial<Record<keyof Dialect, readonly string[]>>>;

/** The spellings of the zone in which the library writes timestamps. */
const UTC = /^(Z|(Etc\/)?UTC|[+-]00:00)$/i;

/**
 * Returns the settings under which a bank's own table holds other values than its records, so that a
 * correction must not be written as it is. A mere notation, such as a decimal comma, is none of them.
 */
export function conversionsOf(dialect: Dialect, fields: readonly Field[]): Conversions {
  const ofType = (type: Field['type']): string[] =>
    fields.filter((field) => field.type === type).map(({ name }) => name);
  const cutDates = dialect.dateFromTime ? ofType('date') : [];
  const isLocal = dialect.zone !== null && !UTC.test(dialect.zone);
  const conversions = {
    negate: dialect.negate,
    debits: Object.keys(dialect.debits),
    impliedDecimals: Object.keys(dialect.impliedDecimals),
    normalise: Object.keys(dialect.normalise),
    constants: Object.keys(dialect.constants),
    zone: isLocal ? ofType('timestamp') : [],
    dateFromTime: cutDates,
  } satisfies Conversions;
  return Object.fromEntries(Object.entries(conversions).filter(([, names]) => names.length > 0));
}

/** Returns the columns or fields that conditions test. */
export const columnsTestedBy = (conditions: readonly string[]): string[] => [
  ...new Set(conditions.map((text) => parseCondition(text)!.name)),
];

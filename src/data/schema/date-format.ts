import { ConcordatError, refusalOf } from '../../errors/error.js';
import { daysFromCivil, parseDay } from './date.js';

/** The reason why a date format is invalid. */
export type DateFormatError = {
  /** The pattern `format` is not a valid date format. */
  readonly code: 'DATE_FORMAT_INVALID';
  readonly format: string;
  readonly reason: string;
};

/**
 * Parses a whole text into days since 1970-01-01. Returns null if the text does not match the format or is
 * not a real date.
 *
 * @param pivot the first two-digit year that belongs to the 1900s
 */
export type DateReader = (text: string, pivot: number) => bigint | null;

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

/** The format tokens, each with the part of the date that it reads and its pattern. */
const TOKENS: Record<string, { part: 'year' | 'month' | 'day'; pattern: string }> = {
  yyyy: { part: 'year', pattern: '[0-9]{4}' },
  yy: { part: 'year', pattern: '[0-9]{2}' },
  MMM: { part: 'month', pattern: '[A-Za-z]{3}' },
  MM: { part: 'month', pattern: '[0-9]{2}' },
  M: { part: 'month', pattern: '[0-9]{1,2}' },
  dd: { part: 'day', pattern: '[0-9]{2}' },
  d: { part: 'day', pattern: '[0-9]{1,2}' },
};

/** The tokens of strftime, and Oracle's for the name of a month. */
const FOREIGN_TOKENS: Readonly<Record<string, string>> = {
  '%Y': 'yyyy',
  '%y': 'yy',
  '%b': 'MMM',
  '%m': 'MM',
  '%M': 'MM',
  '%-m': 'M',
  '%d': 'dd',
  '%-d': 'd',
  MON: 'MMM',
};

/**
 * Returns a date format in the notation of {@link compileDateFormat}, which is the only one that a schema
 * stores. It accepts any case, as in `DD.MM.YYYY`, and the tokens of strftime and Oracle. A format has no
 * time of day, so `mm` is a month.
 */
export function respellDateFormat(format: string): string {
  if (!refusalOf(() => compileDateFormat(format))) return format;
  return format.replace(/%-?[a-z]|mon|[dmy]/gi, (token) => {
    if (token.length === 1) return /m/i.test(token) ? 'M' : token.toLowerCase();
    return FOREIGN_TOKENS[token.startsWith('%') ? token : 'MON'] ?? token;
  });
}

const isDigits = (token: string): boolean => token !== 'MMM';
const isoReading = parseDay('2001-02-03');

/**
 * Compiles a date format. The tokens are `d` (one or two digits), `dd`, `M`, `MM`, `MMM` (the first three
 * letters of the English month, in any case), `yy` and `yyyy`. Any character other than a letter or digit
 * matches itself. Day, month and year must each occur once. A token of variable width must not touch another
 * numeric token, so that a text has only one reading.
 *
 * A format that would read ISO dates differently, such as `yyyy-dd-MM`, is refused, because the ISO form is
 * always accepted and must be unambiguous.
 *
 * @throws {@link DateFormatError}
 */
export function compileDateFormat(format: string): DateReader {
  const refuse = (reason: string): never => {
    throw new ConcordatError<DateFormatError>(
      { code: 'DATE_FORMAT_INVALID', format, reason },
      `date format ${JSON.stringify(format)}: ${reason}`,
    );
  };
  if (format.length > 32) return refuse('is longer than 32 characters');
  const tokens = format.match(/yyyy|yy|MMM|MM|M|dd|d|[^A-Za-z0-9]|./gsu) ?? [];
  const places = new Map<string, number>();
  let pattern = '';
  let previous = '';
  for (const token of tokens) {
    const known = TOKENS[token];
    if (!known) {
      if (/[A-Za-z0-9]/.test(token)) return refuse(`"${token}" is none of d, dd, M, MM, MMM, yy, yyyy`);
      pattern += token.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
    } else {
      if (places.has(known.part)) return refuse(`has the ${known.part} twice`);
      if (
        previous in TOKENS &&
        isDigits(previous) &&
        isDigits(token) &&
        Math.min(previous.length, token.length) === 1
      ) {
        return refuse(`"${previous}${token}" needs a separator`);
      }
      places.set(known.part, places.size + 1);
      pattern += `(${known.pattern})`;
    }
    previous = token;
  }
  for (const part of ['year', 'month', 'day']) if (!places.has(part)) return refuse(`lacks the ${part}`);

  const matcher = new RegExp(`^${pattern}$`, 'u');
  const shortYear = !format.includes('yyyy');
  const named = format.includes('MMM');
  const read: DateReader = (text, pivot) => {
    const match = matcher.exec(text);
    if (!match) return null;
    const part = (name: string): string => match[places.get(name)!]!;
    const digits = Number(part('year'));
    const year = shortYear ? digits + (digits < pivot ? 2000 : 1900) : digits;
    const month = named ? MONTHS.indexOf(part('month').toLowerCase()) + 1 : Number(part('month'));
    return daysFromCivil(year, month, Number(part('day')));
  };
  const probe = read('2001-02-03', 0);
  return probe === null || probe === isoReading ? read : refuse('contradicts the ISO form yyyy-MM-dd');
}

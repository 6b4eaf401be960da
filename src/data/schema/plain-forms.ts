/**
 * The forms in which nearly all cells are written, read letter by letter: a regular expression takes several times as long,
 * which a million records feel. Each gives what the general reading of the same text gives, or nothing.
 */

const ZERO = 0x30;
const POINT = 0x2e;
const MINUS = 0x2d;

/** Digits that a number holds whatever they are. */
const MAX_EXACT_DIGITS = 15;

/** The number that so many digits from `from` on are; NaN when one of them is none. */
function digits(text: string, from: number, count: number): number {
  let number = 0;
  for (let i = from; i < from + count; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (!(digit >= 0 && digit <= 9)) return Number.NaN;
    number = number * 10 + digit;
  }
  return number;
}

/** `-12.5` times 10^scale: digits, at most one point among them, and a minus or none; null for another form. */
export function plainDecimal(text: string, scale: number): bigint | null {
  const units = plainUnits(text, scale);
  return units === null ? null : BigInt(units);
}

const POWERS = Array.from({ length: MAX_EXACT_DIGITS + 1 }, (_, i) => Number(10n ** BigInt(i)));

/** {@link plainDecimal} as a whole number of at most 15 digits, which is exact. */
export function plainUnits(text: string, scale: number): number | null {
  const start = text.charCodeAt(0) === MINUS ? 1 : 0;
  const point = text.indexOf('.', start);
  const whole = (point < 0 ? text.length : point) - start;
  const fraction = point < 0 ? 0 : text.length - point - 1;
  if (whole < 1 || fraction > scale || whole + scale > MAX_EXACT_DIGITS || (point >= 0 && fraction === 0))
    return null;
  const units = digits(text, start, whole) * POWERS[scale]!;
  const magnitude =
    units + (fraction === 0 ? 0 : digits(text, point + 1, fraction) * POWERS[scale - fraction]!);
  return Number.isNaN(magnitude) ? null : start === 1 ? -magnitude : magnitude;
}

/** Year, month and day of ten letters `yyyy-MM-dd` from the beginning of a text; null for another form. */
export function plainDay(text: string): readonly [year: number, month: number, day: number] | null {
  if (text.charCodeAt(4) !== MINUS || text.charCodeAt(7) !== MINUS) return null;
  const year = digits(text, 0, 4);
  const month = digits(text, 5, 2);
  const day = digits(text, 8, 2);
  return Number.isNaN(year + month + day) ? null : [year, month, day];
}

/** Milliseconds since midnight of `HH:mm:ssZ` or `HH:mm:ss.SSSZ` after a day and a T; null for another form. */
export function plainTime(text: string): number | null {
  const hasFraction = text.length === 24;
  if (!hasFraction && text.length !== 20) return null;
  if (text[10] !== 'T' || text[13] !== ':' || text[16] !== ':' || text[text.length - 1] !== 'Z') return null;
  if (hasFraction && text.charCodeAt(19) !== POINT) return null;
  const hour = digits(text, 11, 2);
  const minute = digits(text, 14, 2);
  const second = digits(text, 17, 2);
  if (!(hour <= 23 && minute <= 59 && second <= 59)) return null;
  const fraction = hasFraction ? digits(text, 20, 3) : 0;
  return Number.isNaN(fraction) ? null : ((hour * 60 + minute) * 60 + second) * 1000 + fraction;
}

/** What databases and spreadsheets write for nothing. A person may be called Null: it is only said. */
export const NULL_WORD = /^(\\N|null|\(null\)|<null>|n\/a|#n\/a|<na>|nan)$/i;

/** Whether a text is such a word. */
export const isNullWord = (text: string): boolean => text.length <= 6 && NULL_WORD.test(text);

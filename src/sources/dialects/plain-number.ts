import { type Dialect, decimalOf } from './dialect.js';

/** The kinds of space that are accepted if the thousands separator is a space. */
const SPACES = /[\u0020\u00a0\u2009\u202f]/gu;

/** Digits in groups of three, or in Indian grouping such as 1,23,456. */
const GROUPED = /^(?:[0-9]{1,3}(?:,[0-9]{3})+|[0-9]{1,2}(?:,[0-9]{2})+,[0-9]{3})$/;

/** A number such as 0,125, whose mark is a decimal one whatever the dialect declares. */
const THOUSANDTHS = /^0[.,][0-9]{3}$/;

/** The notations of a minus that mean nothing else, and so apply unless a dialect declares its own. */
const CERTAIN_SIGNS: Dialect['negative'] = ['parentheses', 'trailing'];

/** The dash that stands for no cents in the Swiss `5.-` and the German `5,–`. */
const NO_CENTS = /(?<=\d[.,])(?:--?|[–—])$/;

const DIRECTION_SUFFIX = /(?<![a-z])(CR|DR)\.?$/i;

/** Returns the `CR` or `DR` that follows an amount, in any case and perhaps with a point, or null. */
export function directionSuffix(text: string): 'CR' | 'DR' | null {
  const match = DIRECTION_SUFFIX.exec(text.trimEnd());
  return match && (match[1]!.toUpperCase() as 'CR' | 'DR');
}

/**
 * Converts a number from the dialect's notation to the plain form that fields parse: an optional `-`, digits,
 * and an optional point with digits. Returns null if the text does not follow the dialect. A misplaced
 * separator is never ignored.
 */
export function plainNumber(dialect: Dialect, text: string): string | null {
  if (decimalOf(dialect) === '.' && /^-?[0-9]+(?:\.[0-9]+)?$/.test(text)) return text;
  if (NO_CENTS.test(text) && !dialect.negative.includes('trailing')) {
    return plainNumber(dialect, text.replace(NO_CENTS, '00'));
  }
  let digits = text;
  let sign = '';
  const negative = dialect.negative.length > 0 ? dialect.negative : CERTAIN_SIGNS;
  const enclosed = negative.includes('parentheses') ? /^\((.*)\)$/s.exec(digits) : null;
  const suffix = negative.includes('DR') || negative.includes('CR') ? directionSuffix(text) : null;
  // Unless it is declared to be a sign, the plus of 50+ may mean "or more".
  const trailing = dialect.negative.length > 0 ? /[^+-][+-]$/ : /[^+-]-$/;
  const hasTrailingSign = negative.includes('trailing') && trailing.test(text);
  if (suffix !== null) {
    digits = digits.replace(DIRECTION_SUFFIX, '').trimEnd();
    sign = negative.includes(suffix) ? '-' : '';
  } else if (enclosed) {
    digits = enclosed[1]!.trim();
    sign = '-';
  } else if (hasTrailingSign) {
    digits = digits.slice(0, -1).trimEnd();
    sign = text.endsWith('-') ? '-' : '';
  }
  if (/^[-+\u2212]/.test(digits)) {
    if (digits !== text) return null; // -(12), (-12), -12- and -12 CR have two signs
    sign = digits.startsWith('+') ? '' : '-';
    digits = digits.slice(1);
  }
  const mark = dialect.thousands;
  if (mark === ' ') digits = digits.replace(SPACES, ' ');
  if (mark === "'") digits = digits.replaceAll('’', mark);
  const point = digits.indexOf(decimalOf(dialect));
  const whole = point < 0 ? digits : digits.slice(0, point);
  const fraction = point < 0 ? null : digits.slice(point + 1);
  if (fraction !== null && !/^[0-9]+$/.test(fraction)) return null;
  let plain = whole;
  if (mark !== null && whole.includes(mark)) {
    if (!GROUPED.test(whole.replaceAll(mark, ',')) || THOUSANDTHS.test(digits)) return null;
    plain = whole.replaceAll(mark, '');
  }
  if (!/^[0-9]*$/.test(plain) || (plain === '' && fraction === null)) return null;
  return `${sign}${plain}${fraction === null ? '' : `.${fraction}`}`;
}

/**
 * Like {@link plainNumber}, but also reads thousands separators that the dialect does not declare, if they
 * cannot be decimal ones: those of `1'250`, `1,250.00` and `1,250,000`, but not that of `1,250`.
 */
export function certainNumber(dialect: Dialect, text: string): string | null {
  const declared = plainNumber(dialect, text);
  if (declared !== null || dialect.thousands !== null) return declared;
  const mark = /\d([.,'’\s])\d{2}/.exec(text)?.[1];
  if (mark === undefined || mark === decimalOf(dialect)) return null;
  if (mark === '.' || mark === ',') {
    return /[.,]\d+[.,]/.test(text) ? plainNumber({ ...dialect, thousands: mark }, text) : null;
  }
  return plainNumber({ ...dialect, thousands: /\s/.test(mark) ? ' ' : "'" }, text);
}

/** A leading zero, also as in 0 800 123, or the plus of a telephone number. A number would lose either. */
export const PADDED = /^(\+\d{7}|\D?0(\d|([\s']|[.,]\d+[.,])\d))/;

/**
 * Writes out a number with an exponent of up to two digits, such as `1.50E-2`. Returns null for any other
 * text.
 */
export function withoutExponent(text: string): string | null {
  const [, sign, whole, fraction = '', exponent] = /^(-?)(\d+)(?:\.(\d+))?e([-+]?\d{1,2})$/i.exec(text) ?? [];
  if (whole === undefined) return null;
  const decimals = fraction.length - Number(exponent);
  if (decimals <= 0) return sign + whole + fraction + '0'.repeat(-decimals);
  const digits = (whole + fraction).padStart(decimals + 1, '0');
  return `${sign}${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}

/** Common marks of debits and credits. Removing one from an amount would lose its sign. */
export const DIRECTION_WORD = /^([CDHS]|CR|D[BR]|Af|Bij|credit|debit|Haben|Soll)$/i;

import type { Dialect } from './dialect.js';

/** Any space that a file may have between digits when a space is declared. */
const SPACES = /[\u0020\u00a0\u2009\u202f]/gu;

/** Digits in groups of three; or of two before the last three, as India has them: 1,23,456. */
const GROUPED = /^(?:[0-9]{1,3}(?:,[0-9]{3})+|[0-9]{1,2}(?:,[0-9]{2})+,[0-9]{3})$/;

/**
 * A number as the dialect writes it, in the plain form that fields read: an optional `-`, digits, a point and digits. Null
 * when it is not written so: a mark where none belongs is never passed over.
 */
export function plainNumber(dialect: Dialect, text: string): string | null {
  let digits = text;
  let sign = '';
  const enclosed = dialect.negative.includes('parentheses') ? /^\((.*)\)$/s.exec(digits) : null;
  if (enclosed) {
    digits = enclosed[1]!.trim();
    sign = '-';
  } else if (dialect.negative.includes('trailing') && /[^+-]-$/.test(digits)) {
    digits = digits.slice(0, -1).trimEnd();
    sign = '-';
  }
  if (/^[-+\u2212]/.test(digits)) {
    if (sign !== '') return null; // -(12), (-12) and -12- say it twice
    sign = digits.startsWith('+') ? '' : '-';
    digits = digits.slice(1);
  }
  const mark = dialect.thousands === ' ' ? ' ' : dialect.thousands;
  if (mark === ' ') digits = digits.replace(SPACES, ' ');
  const point = digits.indexOf(dialect.decimal);
  const whole = point < 0 ? digits : digits.slice(0, point);
  const fraction = point < 0 ? null : digits.slice(point + 1);
  if (fraction !== null && !/^[0-9]+$/.test(fraction)) return null;
  let plain = whole;
  if (mark !== null && whole.includes(mark)) {
    if (!GROUPED.test(whole.replaceAll(mark, ','))) return null;
    plain = whole.replaceAll(mark, '');
  }
  if (!/^[0-9]*$/.test(plain) || (plain === '' && fraction === null)) return null;
  return `${sign}${plain}${fraction === null ? '' : `.${fraction}`}`;
}

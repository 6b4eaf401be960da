import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DAY_MS, daysFromCivil, parseDay, parseTimestamp } from '../../../src/data/schema/date.js';
import { plainDecimal } from '../../../src/data/schema/plain-forms.js';
import { parseDecimal } from '../../../src/data/schema/value.js';

/** Numbers as the general reading has them, written out again. */
function decimal(text: string, scale: number): bigint | null {
  const match = /^([-+\u2212]?)([0-9]*)(?:\.([0-9]+))?$/.exec(text);
  if (!match || !/[0-9]/.test(text)) return null;
  const fraction = (match[3] ?? '').replace(/0+$/, '');
  if (fraction.length > scale) return null;
  const magnitude = BigInt(match[2]! + fraction.padEnd(scale, '0'));
  return match[1] === '' || match[1] === '+' ? magnitude : -magnitude;
}

const lettersOf = (letters: string, maxLength: number) =>
  fc.array(fc.constantFrom(...letters), { maxLength }).map((parts) => parts.join(''));

describe('a number', () => {
  it('is the same on the fast path and the general path', () => {
    fc.assert(
      fc.property(lettersOf('0123456789009.-+ e', 20), fc.nat(12), (text, scale) => {
        expect(parseDecimal(text, scale)).toBe(decimal(text, scale));
        const plain = plainDecimal(text, scale);
        if (plain !== null) expect(plain).toBe(decimal(text, scale));
      }),
      { numRuns: 5000 },
    );
  });

  it('is exact up to the digit limit of the fast path, and beyond it', () => {
    for (const text of [
      '999999999999999',
      '9999999999999.99',
      '-9999999999999.99',
      '99999999999999999.99',
      '-0.00',
    ])
      expect(parseDecimal(text, 2)).toBe(decimal(text, 2));
    expect(plainDecimal('99999999999999.99', 2)).toBeNull();
  });
});

describe('dates and timestamps', () => {
  const mostly = lettersOf('0123456789-T:.Z ', 3);

  it('are parsed only if every character fits the format', () => {
    const form = fc.tuple(fc.integer({ min: 0, max: 26 }), mostly).map(([at, other]) => {
      const text = '2024-02-29T23:59:58.123Z';
      return text.slice(0, at) + other + text.slice(at + other.length);
    });
    fc.assert(
      fc.property(form, (text) => {
        const match = /^([0-9]{4})-([0-9]{2})-([0-9]{2})$/.exec(text.slice(0, 10));
        const day = match && daysFromCivil(Number(match[1]), Number(match[2]), Number(match[3]));
        expect(parseDay(text.slice(0, 10))).toBe(day);
        const time = /^T([0-9]{2}):([0-9]{2}):([0-9]{2})(?:\.([0-9]{3}))?Z$/.exec(text.slice(10));
        if (!time || day === null) return;
        const [hour, minute, second, fraction] = time.slice(1).map((part) => Number(part ?? '0')) as number[];
        const isTime = hour! < 24 && minute! < 60 && second! < 60;
        const moment = day * DAY_MS + BigInt(((hour! * 60 + minute!) * 60 + second!) * 1000 + fraction!);
        expect(parseTimestamp(text)).toBe(isTime ? moment : null);
      }),
      { numRuns: 5000 },
    );
  });

  it('are refused if they do not exist in the calendar', () => {
    for (const text of ['2023-02-29', '2024-13-01', '0000-01-01', '2024-00-10', '2024-1-011', '２024-01-01'])
      expect(parseDay(text)).toBeNull();
    expect(parseTimestamp('2023-02-29T00:00:00Z')).toBeNull();
    expect(parseTimestamp('2024-02-29T24:00:00Z')).toBeNull();
  });
});

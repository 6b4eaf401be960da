import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isConcordatError } from '../../../src/errors/error.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';

describe('rows of a text in pieces', () => {
  const rowsOf = (beginning: string, more: () => string | null): unknown => {
    const rows: unknown[] = [];
    try {
      for (const row of parseCsv(beginning, undefined, 1, more)) rows.push(row);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      rows.push(error.detail);
    }
    return rows;
  };

  it('are those of the whole text, wherever lines end, also within a quoted cell', () => {
    const texts = fc
      .array(fc.constantFrom('a', 'b', ',', '"', '""', '\n', '\n', '\r\n'), { maxLength: 40 })
      .map((parts) => parts.join(''));
    fc.assert(
      fc.property(texts, (text) => {
        const pieces = text.match(/[^\n]*\n|[^\n]+$/g) ?? [];
        const whole = rowsOf(text, () => null);
        expect(rowsOf(pieces.shift() ?? '', () => pieces.shift() ?? null)).toEqual(whole);
      }),
      { numRuns: 1000 },
    );
  });
});

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { parseCsv } from '../../../src/sources/dialects/csv-parser.js';
import { decodeUtf8InChunks } from '../../../src/sources/encodings/decode-text.js';
import { isUtf8 } from '../../../src/sources/encodings/error-position.js';

const encoder = new TextEncoder();
const joined = (bytes: Uint8Array): string | undefined => {
  const source = decodeUtf8InChunks(bytes);
  if (!source) return undefined;
  const pieces = [source.text];
  for (let next = source.more?.(); typeof next === 'string'; next = source.more!()) pieces.push(next);
  return pieces.join('');
};

/** Some megabytes of lines with letters of one to four bytes, so that they end anywhere in a piece. */
const long = Array.from(
  { length: 60_000 },
  (_, i) => `${i},Dąbrowska & Grünwald 😀 ${'☃'.repeat(i % 13)}\n`,
).join('');

describe('the text of a long file', () => {
  it('is its pieces, each up to the end of a line', () => {
    const { text, more } = decodeUtf8InChunks(encoder.encode(long))!;
    expect(text.endsWith('\n') && text.length < long.length / 2).toBe(true);
    expect(more!()!.endsWith('\n')).toBe(true);
    expect(joined(encoder.encode(long)) === long).toBe(true);
  });

  it('has no byte-order mark, and whatever looks like one within it', () => {
    expect(joined(encoder.encode(`\ufeff${long}\ufeffx`)) === `${long}\ufeffx`).toBe(true);
  });

  it('is one piece where no line ends', () => {
    const single = long.replaceAll('\n', '\r');
    expect(joined(encoder.encode(single)) === single).toBe(true);
  });

  it('is none when any byte is not UTF-8', () => {
    const bytes = encoder.encode(long);
    for (const at of [0, bytes.length >> 1, bytes.length - 1])
      expect(decodeUtf8InChunks(bytes.with(at, 0xff))).toBeNull();
  });
});

it('bytes are UTF-8 exactly when the platform decodes them', () => {
  const decodes = (bytes: Uint8Array): boolean => {
    try {
      new TextDecoder('utf-8', { fatal: true }).decode(bytes);
      return true;
    } catch {
      return false;
    }
  };
  const letters = fc.string({ unit: 'binary', maxLength: 6 }).map((text) => encoder.encode(text));
  const spoilt = fc
    .tuple(letters, fc.nat(), fc.nat(255))
    .map(([bytes, at, byte]) => (bytes.length === 0 ? bytes : bytes.with(at % bytes.length, byte)));
  fc.assert(
    fc.property(fc.oneof(letters, spoilt, fc.uint8Array({ maxLength: 6 })), (bytes) => {
      expect(isUtf8(bytes)).toBe(decodes(bytes));
    }),
    { numRuns: 2000 },
  );
});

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

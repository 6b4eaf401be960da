import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { normalised } from '../../../src/data/schema/combining-marks.js';
import { composed, normaliseText } from '../../../src/data/schema/normalise.js';
import { schemaCodec } from '../../../src/data/schema/schema.js';

const schemaWith = (normalise: unknown) =>
  parseSchema({
    name: 's',
    version: 1,
    absence: 'vote',
    key: ['code'],
    fields: { code: { type: 'string', normalise } },
  });
const apply = (normalise: unknown, text: string): string =>
  normaliseText(schemaWith(normalise).fields[0]!.normalise, text);

it('skips NFC only for characters that it changes neither alone nor after a letter', () => {
  const wrong: string[] = [];
  for (let unit = 0; unit < 0x10000; unit++)
    for (const before of ['', 'a', '\u304b', '\u30cf']) {
      const text = before + String.fromCharCode(unit);
      if (composed(text) !== text.normalize('NFC')) wrong.push(text);
    }
  expect(wrong).toEqual([]);
});

describe('a step of normalisation', () => {
  it.each<[unknown, string, string]>([
    ['strip-format-characters', '\u200bAB\u200d\u00ad12\ufeff\u202e', 'AB12'],
    ['strip-format-characters', 'Grey\u2011Stone\u00a0x', 'Grey\u2011Stone\u00a0x'],
    ['nfkc', '\ufb01ne Grey\u2011Stone', 'fine Grey\u2010Stone'],
    [{ replace: '.', with: '' }, '1.2.3', '123'],
    [{ replace: 'aa', with: 'a' }, 'aaaa', 'aa'],
    [{ replace: 'x', with: '$&$&' }, 'axb', 'a$&$&b'],
    [{ pad: 5, with: '0' }, '42', '00042'],
    [{ pad: 2, with: '0' }, '12345', '12345'],
    [{ pad: 3, with: '0' }, '\u{1f3e6}', '00\u{1f3e6}'],
    [{ pad: 3, with: '0' }, '', ''],
  ])('%j makes of %j %j', (step, text, out) => expect(apply([step], text)).toBe(out));

  it.each<[string, unknown]>([
    ['normalise[0].replace', { replace: '', with: 'x' }],
    ['normalise[0].replace', { replace: 'x'.repeat(300), with: 'x' }],
    ['normalise[0].with', { replace: 'x', with: 'x'.repeat(300) }],
    ['normalise[0].pad', { pad: 0, with: '0' }],
    ['normalise[0].pad', { pad: 257, with: '0' }],
    ['normalise[0].pad', { pad: 1.5, with: '0' }],
    ['normalise[0].with', { pad: 4, with: '' }],
    ['normalise[0].with', { pad: 4, with: '00' }],
    ['normalise[0]', { pad: 4 }],
    ['normalise[0]', { replace: 'x', with: 'y', all: true }],
    ['normalise[0]', 'strip'],
  ])('is refused at %s: %j', (path, step) =>
    expect(() => schemaWith([step])).toThrow(
      expect.objectContaining({ detail: expect.objectContaining({ path: `fields.code.${path}` }) }),
    ),
  );

  it('is part of the schema that banks agree on', () => {
    const steps = ['nfkc', 'strip-format-characters', { replace: '-', with: '' }, { pad: 9, with: '0' }];
    const schema = schemaWith(steps);
    expect(decode(schemaCodec, encode(schemaCodec, schema)).fields).toEqual(schema.fields);
    const digests = [
      schema,
      schemaWith(steps.slice(1)),
      schemaWith([...steps.slice(0, 3), { pad: 8, with: '0' }]),
    ];
    expect(new Set(digests.map(({ digest }) => digest.join())).size).toBe(3);
  });
});

it('refuses steps that keep multiplying the length of a text', () => {
  const steps = Array.from({ length: 9 }, () => ({ replace: 'a', with: 'aaaa' }));
  expect(normaliseText(steps.slice(1), 'a')).toHaveLength(65_536);
  expect(() => normaliseText(steps, 'a')).toThrow('lengthens a text');
});

describe('long runs of combining marks', () => {
  // Marks of equal and different classes, of class 0, beyond the basic plane, and some that decompose.
  const mark = fc.constantFrom(
    ...'\u0301\u0300\u0308\u0316\u0323\u0334\u0345\u034f\u0344\u0f73\u09be\u3099\uff9e\u{1d165}\u{1d16d}',
  );
  const run = fc.array(mark, { minLength: 260, maxLength: 300 }).map((marks) => marks.join(''));
  const text = fc.array(fc.tuple(fc.constantFrom('', 'a', 'ǖ', 'ᾂ', 'ে', 'ｶ'), run), { maxLength: 3 });

  it.each(['NFC', 'NFKC', 'NFKD'] as const)('get the same %s as from the runtime', (form) => {
    const isSame = (each: string) => normalised(each, form) === each.normalize(form);
    fc.assert(
      fc.property(text, (parts) => isSame(parts.flat().join(''))),
      { seed: 1, numRuns: 50 },
    );
  });

  it('reach the runtime in canonical order, in which it need not move them', () => {
    const native = vi.spyOn(String.prototype, 'normalize');
    const result = composed(`x${'\u0301\u0316'.repeat(1000)}`);
    const long = (native.mock.contexts as string[]).map(String).filter(({ length }) => length > 64);
    native.mockRestore();
    expect(result).toBe(`x${'\u0316'.repeat(1000)}${'\u0301'.repeat(1000)}`);
    expect(long).toEqual([result]);
  });
});

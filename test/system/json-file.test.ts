import * as fc from 'fast-check';
import * as v from 'valibot';
import { afterAll, describe, expect, it } from 'vitest';
import { readConfig } from '../../src/node/service/config.js';
import { locate } from '../../src/sources/locate.js';
import { readSchemaFile } from '../../src/sources/schema-file.js';
import { parseJson, readJson } from '../../src/system/input.js';
import { jsonText, printableJson, readJsonAs } from '../../src/system/json-file.js';
import { anyText } from '../any-text.js';
import { Folder } from '../cli/folder.js';

describe('a repeated member', () => {
  const folder = new Folder();
  afterAll(() => folder.remove());

  it.each([
    ['readJson', readJson],
    ['readJsonAs', (file: string) => readJsonAs(v.unknown(), file)],
    ['readSchemaFile', readSchemaFile],
    ['readConfig', readConfig],
    ['locate', locate],
  ])('is refused by %s, which quotes neither value', (_, read) => {
    const file = folder.write('a.source.json', '{ "a": [{}, { "b": "hush",\n "\\u0062": "hush" }] }');
    expect(() => read(file)).toThrow(/: a\[1\]\.b is given twice, first in line 1\. Remove or rename one$/);
  });

  it('is reported at its second place', () => {
    const detail = expect.objectContaining({ code: 'INPUT_UNREADABLE', line: 3, column: 2 });
    const text = '{\n "profile": "guarded",\n "profile": "shared"\n}';
    expect(() => parseJson('consortium.json', text)).toThrow(expect.objectContaining({ detail }));
  });

  it('is found exactly if one object has a name twice', () => {
    const names = fc.array(fc.constantFrom('a', 'A', '', '__proto__', '"a":', '}'), { maxLength: 3 });
    const objectOf = (own: string[], value: string) =>
      `{${own.map((name) => `${JSON.stringify(name)}:${value}`)}}`;
    fc.assert(
      fc.property(fc.array(names, { maxLength: 3 }), (levels) => {
        const text = levels.reduceRight(
          (inner, own) => objectOf([...own, 'z'], `[${inner},${inner}]`),
          '"a"',
        );
        if (levels.some((own) => new Set(own).size < own.length)) {
          expect(() => parseJson('x', text)).toThrow('is given twice');
        } else expect(parseJson('x', text)).toEqual(JSON.parse(text));
      }),
    );
  });

  it('keeps its last value in a signed document, as the specification says, but not in an invitation', () => {
    const text = (format: string) => `{ "format": "concordat-${format}", "epoch": 1, "epoch": 2 }`;
    expect(parseJson('x', text('seal'))).toMatchObject({ epoch: 2 });
    expect(() => parseJson('x', text('invitation'))).toThrow('epoch is given twice');
  });
});

describe('JSON for a terminal', () => {
  it('escapes controls, direction marks and tags, and keeps other text and the layout', () => {
    expect(printableJson(jsonText(['\u001b\u007f\u009b\u202e\u2066\u2028\u{e0041}', 'Zoë 銀行']))).toBe(
      '[\n  "\\u001b\\u007f\\u009b\\u202e\\u2066\\u2028\\udb40\\udc41",\n  "Zoë 銀行"\n]\n',
    );
  });

  it('parses to the same value', () => {
    fc.assert(
      fc.property(anyText(), anyText(), (name, text) => {
        const document = { [`${name}\u009b`]: `${text}\\\u202e${text}` };
        const printed = printableJson(JSON.stringify(document));
        expect(printed).not.toMatch(/[\p{Cc}\p{Bidi_Control}]/u);
        expect(JSON.parse(printed)).toEqual(document);
      }),
    );
  });
});

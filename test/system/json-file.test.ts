import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { jsonText, printableJson } from '../../src/system/json-file.js';
import { anyText } from '../any-text.js';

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

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { findMember, findSyntaxError } from '../../src/system/json-position.js';

const TEXT = `{
  "key": ["id", "day"],
  "fields": {
    "id": { "type": "integer" },
    "id.x": { "columns": ["a \\" {", "b"], "list": [[1], {"a": 2}] }
  }
}`;

describe('findSyntaxError', () => {
  it.each([
    ['', 1, 1, 'value expected'],
    ['{"a": 1,}', 1, 8, 'a comma must not come before "}": remove it'],
    ['[1,\n]', 1, 3, 'a comma must not come before "]": remove it'],
    ['{"a": }', 1, 7, 'value expected'],
    ['{"a": 1, 2}', 1, 10, 'property name expected'],
    ['{"a": 1\n "b": 2}', 2, 2, 'comma expected'],
    ['[1, 2', 1, 6, 'close bracket expected'],
    ['[1,\r\n\r\n x]', 3, 2, 'unexpected character'],
    ['{a: 1}', 1, 2, 'unexpected character'],
    ['{"a" 1}', 1, 6, 'colon expected'],
    ['{"a": "unfinished', 1, 7, 'unexpected end of string'],
    ['{} {}', 1, 4, 'end of file expected'],
    ['[01]', 1, 3, 'comma expected'],
    ['"\u0001"', 1, 1, 'invalid character'],
    ["{'a': 1}", 1, 2, 'unexpected character'],
    ['[1}', 1, 3, 'comma expected'],
    ['{]', 1, 2, 'property name expected'],
    ['NaN', 1, 1, 'unexpected character'],
    ['// a comment\n{}', 1, 1, 'invalid comment token'],
  ])('locates the error of %j at line %i, column %i, without quoting it', (text, line, column, reason) => {
    expect(() => JSON.parse(text)).toThrow(SyntaxError);
    expect(findSyntaxError(text)).toEqual({ line, column, reason });
  });

  it('finds nothing in a text that JSON.parse accepts', () => {
    fc.assert(
      fc.property(fc.json({ stringUnit: 'binary' }), fc.constantFrom(0, 1, 2), (json, indent) => {
        expect(findSyntaxError(JSON.stringify(JSON.parse(json), null, indent))).toBeNull();
      }),
    );
  });

  it('finds an error in every text that JSON.parse rejects', () => {
    const altered = fc
      .tuple(fc.json(), fc.nat(), fc.constantFrom('', '"', '{', '}', ',', ':', '\\', 'x', '0', '-', '\n'))
      .map(([json, at, put]) => {
        const offset = at % (json.length + 1);
        return json.slice(0, offset) + put + json.slice(offset + 1);
      });
    fc.assert(
      fc.property(altered, (text) => {
        try {
          JSON.parse(text);
        } catch {
          expect(findSyntaxError(text)).not.toBeNull();
        }
      }),
      { numRuns: 2000 },
    );
  });

  it('gives up on very deep nesting instead of overflowing the stack', () => {
    expect(findSyntaxError('['.repeat(200))?.column).toBe(201);
    expect(findSyntaxError('['.repeat(200_000))).toBeNull();
    expect(findSyntaxError('{"a":'.repeat(200_000))).toBeNull();
  });
});

describe('findMember', () => {
  it.each([
    ['', 1, 1],
    ['key', 2, 3],
    ['key[0]', 2, 11],
    ['key[1]', 2, 17],
    ['fields.id', 4, 5],
    ['fields.id.type', 4, 13],
    ['fields.id.x', 5, 5],
    ['fields.id.x.columns[1]', 5, 37],
    ['fields.id.x.list[1].a', 5, 58],
  ])('%j is line %i, column %i', (path, line, column) => {
    expect(findMember(TEXT, path)).toEqual({ line, column });
  });

  it.each([
    ['name', 1, 1],
    ['fields.id.scale', 4, 5],
    ['fields.none', 3, 3],
    ['key[9]', 2, 3],
    ['keys', 1, 1],
  ])('%j, which is missing, is where it would be: line %i, column %i', (path, line, column) => {
    expect(findMember(TEXT, path)).toEqual({ line, column });
  });

  it('is within the text for every document and path', () => {
    fc.assert(
      fc.property(fc.json({ stringUnit: 'binary' }), fc.string(), (json, path) => {
        const { line, column } = findMember(json, path);
        expect(line).toBeGreaterThan(0);
        expect(column).toBeLessThanOrEqual(json.length);
      }),
    );
  });

  it('is found in a deep and in a long text', () => {
    const deep = `${'['.repeat(5000)}7${']'.repeat(5000)}`;
    expect(findMember(deep, '[0]')).toEqual({ line: 1, column: 2 });
    const long = JSON.stringify(['x"\\'.repeat(1_000_000), 1]);
    expect(findMember(long, '[1]')).toEqual({ line: 1, column: long.length - 1 });
  });
});

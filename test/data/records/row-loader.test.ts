import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { rowValues } from '../../../src/data/records/row-loader.js';

/** Returns a schema with the key `id`, and these optional texts. */
function schemaWith(version: number, ...names: string[]) {
  const texts = Object.fromEntries(names.map((name) => [name, { type: 'string', optional: true }]));
  const fields = { id: { type: 'integer' }, ...texts };
  return parseSchema({ name: 'x', version, absence: 'vote', key: ['id'], fields });
}

describe('a row of a program that lists several schemas', () => {
  const first = schemaWith(1, 'city', 'comment');
  const added = schemaWith(2, 'city', 'comment', 'note');
  const renamed = schemaWith(2, 'city', 'note');

  it('may have a field that is not in force yet, and may omit an optional one', () => {
    const listed = [first, added];
    expect(rowValues(first, { listed })({ id: 1, note: 'rent' })).toEqual([1n, null, null]);
    expect(rowValues(added, { listed })({ id: 1, note: 'rent' })).toEqual([1n, null, null, 'rent']);
    expect(rowValues(added, { listed })({ id: 1 })).toEqual([1n, null, null, null]);
  });

  it('may not have a field that no listed schema has', () => {
    const read = rowValues(first, { listed: [first, added] });
    expect(() => read({ id: 1, nite: 'rent' })).toThrow('"nite" is not a field of the schema');
  });

  it('must give a renamed field under both names, before and after the change', () => {
    const readBefore = rowValues(first, { listed: [first, renamed] });
    const readAfter = rowValues(renamed, { listed: [first, renamed] });
    expect(() => readBefore({ id: 1, note: 'rent' })).toThrow(
      /"note" is not in version 1.*"comment" is missing/,
    );
    expect(() => readAfter({ id: 1, comment: 'rent' })).toThrow(
      /"comment" is not in version 2.*"note" is missing/,
    );
    expect(() => readAfter({ id: 1, comment: 'rent', note: undefined })).toThrow('give null');

    for (const read of [readBefore, readAfter]) {
      expect(read({ id: 1, comment: 'rent', note: 'rent' })).toEqual([1n, null, 'rent']);
      expect(read({ id: 1, comment: null, note: null })).toEqual([1n, null, null]);
      expect(read({ id: 1 })).toEqual([1n, null, null]);
    }
  });

  it.each([
    ['adds another', ['comment'], ['city', 'note'], { city: 'Bern' }],
    ['renames another', ['town', 'comment'], ['city', 'note'], { town: 'Bern', city: 'Bern' }],
    ['drops another', ['town', 'comment'], ['note'], {}],
  ])('must give both names if the schema that renames a field also %s', (_, before, after, others) => {
    const listed = [schemaWith(1, ...before), schemaWith(2, ...after)];
    const read = rowValues(listed[1]!, { listed });
    expect(() => read({ id: 1, ...others, comment: 'rent' })).toThrow('"note" is missing');
    expect(read({ id: 1, ...others, comment: 'rent', note: 'rent' })).toContain('rent');
  });

  it('must give both names if a third schema already has the new one', () => {
    const read = rowValues(renamed, { listed: [first, added, renamed] });
    expect(() => read({ id: 1, comment: 'rent' })).toThrow('"note" is missing');
  });

  it('is also refused if it inherits the old name from its class', () => {
    class Payment {
      id = 1;
      get comment() {
        return 'rent';
      }
    }
    expect(() => rowValues(renamed, { listed: [first, renamed] })(new Payment())).toThrow(
      '"note" is missing',
    );
  });

  it('is not accepted by a dataset, which has one schema', () => {
    expect(() => Dataset.fromObjects(first, [], { listed: [added] } as never)).toThrow(
      'listed is not an option',
    );
  });
});

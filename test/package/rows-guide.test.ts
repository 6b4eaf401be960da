import { expect, it } from 'vitest';
import { Dataset, defineSchema } from '../../src/index.js';
import { textOf } from './documents.js';

it('the library’s reference shows how to write a copy of a row as JSON', () => {
  const fields = { id: { type: 'integer' }, seen: { type: 'timestamp' } } as const;
  const schema = defineSchema({ name: 'visits', version: 1, absence: 'vote', key: ['id'], fields });
  const [row] = Dataset.fromObjects(schema, [{ id: 2n ** 60n, seen: new Date(0) }]).toObjects();
  const [recipe] = /JSON\.stringify\(copy, [^`\n]*\)/.exec(
    textOf('docs/reference/library.md#rows-and-json'),
  )!;

  expect(() => JSON.stringify({ ...row })).toThrow(TypeError);
  expect(new Function('copy', `return ${recipe}`)({ ...row })).toBe(JSON.stringify(row));
});

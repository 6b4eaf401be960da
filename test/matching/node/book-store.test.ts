import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SqliteBookStore } from '../../../src/matching/node/book-store.js';
import { Folder } from '../../cli/folder.js';

it('shows a resident table as the file has it: to a reader, and after a transaction has failed', () => {
  const folder = new Folder();
  const writer = new SqliteBookStore(join(folder.path, 'book.sqlite'));
  const reader = new SqliteBookStore(writer.path, { readOnly: true });
  onTestFinished(() => {
    reader.close();
    writer.close();
    folder.remove();
  });
  const table = writer.table<number>('open', 'resident');
  const seen = () => [writer, reader].map((store) => [...store.table('open', 'resident').values()].join());
  const replace = () => {
    table.delete('a');
    table.set('b', 2);
  };
  table.set('a', 1);
  expect(() =>
    writer.transaction(() => {
      replace();
      throw new Error('refused');
    }),
  ).toThrow('refused');
  expect(seen()).toEqual(['1', '1']);
  writer.transaction(replace);
  expect(seen()).toEqual(['2', '2']);
  table.clear();
  expect(seen()).toEqual(['', '']);
});

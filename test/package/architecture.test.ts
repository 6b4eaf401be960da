import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';

describe('docs/explanation/architecture.md', () => {
  const text = textOf('docs/explanation/architecture.md');
  const named = [...text.matchAll(/`((?:src|test|tools|circuits|findings)\/[\w./-]*)`/g)].map(
    ([, path]) => path!,
  );

  it('names only files and folders that exist', () => {
    expect(named.length).toBeGreaterThan(50);
    expect(named.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  it.each(['src', 'src/consortium', 'src/protocol'])('describes every folder of %s', (parent) => {
    const folders = readdirSync(join(ROOT, parent), { withFileTypes: true }).filter((entry) =>
      entry.isDirectory(),
    );
    expect(named).toEqual(expect.arrayContaining(folders.map(({ name }) => `${parent}/${name}/`)));
  });
});

import { describe, expect, it } from 'vitest';
import { mutationsPage } from '../../tools/docs/mutations.js';
import { packagesPage } from '../../tools/docs/packages.js';
import { textOf } from '../package/documents.js';

describe('the generated lists', () => {
  it.each([
    ['mutations.md', mutationsPage],
    ['packages.md', packagesPage],
  ])('%s is what `npm run docs:generate` writes', (file, page) => {
    expect(textOf(`docs/generated/${file}`)).toBe(page());
  });
});

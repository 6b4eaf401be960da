import { readdirSync } from 'node:fs';
import { join, posix, sep } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { SLOW_FILES } from '../slow-files.js';

const files = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name.replaceAll(sep, '/')}`)
  .filter((file) => file.endsWith('.test.ts'));

describe('the list of slow test files', () => {
  it('names only files that exist', () => {
    expect(SLOW_FILES.filter((file) => !files.includes(file))).toEqual([]);
  });

  it('leaves a fast test file to every module of the sources', () => {
    const layers = readdirSync(join(ROOT, 'src'));
    const fast = new Set(
      files.filter((file) => !SLOW_FILES.includes(file)).map((file) => posix.dirname(file)),
    );
    const modules = files
      .filter((file) => layers.includes(file.split('/')[1]!))
      .map((file) => posix.dirname(file));
    expect(modules.filter((module) => !fast.has(module))).toEqual([]);
  });
});

import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';

const files = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
  .map((name) => `test/${name.replaceAll(sep, '/')}`)
  .filter((file) => file.endsWith('.ts'));
const tests = files.filter((file) => file.endsWith('.test.ts'));

describe('the suffixes of test files', () => {
  it('are those of the vitest projects, so that no misspelt file counts as fast', () => {
    const known = /^[^.]+((\.isolated)?(\.slow)?|\.long|\.browser)\.test\.ts$/;
    expect(tests.filter((file) => !known.test(file))).toEqual([]);
  });

  // In a shared process, a replacement comes too late or outlives its file, depending on the order of the files.
  it('include .isolated where a file replaces a module, a global or the clock', () => {
    const replaces = /\bvi\.(mock|doMock|resetModules|stubGlobal|useFakeTimers)\(/;
    const shared = files.filter((file) => !/\.(isolated|long)\./.test(file));
    expect(shared.filter((file) => replaces.test(readFileSync(join(ROOT, file), 'utf8')))).toEqual([]);
  });
});

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';

/** Runs the check of size on a source tree that has one file. */
function checkSize(code: string): { status: number | null; stdout: string; stderr: string } {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-size-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'a.ts'), code);
  return spawnSync(process.execPath, [join(ROOT, 'tools/check-size.mjs'), folder], { encoding: 'utf8' });
}

it('counts neither comments, blank lines, imports nor re-exports', () => {
  const { status, stdout } = checkSize(
    [
      "import { b } from './b.js';",
      "export { c } from './c.js';",
      '',
      '/** A docstring with a {@link b}. */',
      'const a = [ // A comment.',
      '  b,',
      '];',
    ].join('\n'),
  );
  expect(stdout).toMatch(/^size: 3 code lines, .*\nsize: 8 tokens, /);
  expect(status).toBe(0);
});

it('fails above the ceiling on lines', () => {
  const { status, stderr } = checkSize(';\n'.repeat(100_000));
  expect(stderr).toMatch(/^size: 100000 code lines, which is \d+ more than the ceiling of \d+\n$/);
  expect(status).toBe(1);
});

it('fails above the ceiling on tokens, however few lines hold them', () => {
  const { status, stderr } = checkSize(`[${'0,'.repeat(499)}];\n`.repeat(1000));
  expect(stderr).toMatch(/^size: 1001000 tokens, which is \d+ more than the ceiling of \d+\n$/);
  expect(status).toBe(1);
});

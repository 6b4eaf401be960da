import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';

/** Creates a project with the lint's settings, whose only source file has these lines. */
function project(...lines: string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'concordat-layout-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const name of ['biome.json', 'tools/braces.grit']) cpSync(join(ROOT, name), join(cwd, name));
  mkdirSync(join(cwd, 'src'));
  writeFileSync(join(cwd, 'src/a.ts'), lines.join('\n'));
  const run = (script: string, ...args: string[]) =>
    spawnSync(process.execPath, [join(ROOT, script), ...args], { cwd, encoding: 'utf8' });
  return {
    lint: () => run('node_modules/@biomejs/biome/bin/biome', 'lint', '--vcs-enabled=false', 'src'),
  };
}

it('accepts a body in braces, or on the line of its statement', () => {
  const { lint } = project('if (a) b();', 'else c();', 'while (a) {', '  b();', '}');
  expect(lint().status).toBe(0);
});

it.each(['if (a)', 'if (a) c();\nelse', 'for (const _ of a)', 'while (a)'])(
  'refuses a body without braces on the line after %j',
  (statement) => {
    const { status, stderr } = project(statement, '  b();').lint();
    expect(stderr).toContain('Put braces around a body');
    expect(status).toBe(1);
  },
);

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';

it.each(['test/no-such-folder', 'src/cli/commands/verify.ts', 'test/fixtures'])(
  'npm run check refuses %s, which has no tests, before it checks anything',
  (path) => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [join(ROOT, 'tools/check.mjs'), 'test/crypto', path],
      { env: { ...process.env, INIT_CWD: ROOT }, encoding: 'utf8' },
    );
    expect(stderr).toContain(`check: ${path} has no fast or slow tests`);
    expect([status, stdout]).toEqual([2, '']);
  },
);

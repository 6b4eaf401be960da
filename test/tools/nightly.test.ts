import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';

it.skipIf(process.platform === 'win32')(
  'the nightly run has a part for the fast tests without their cache',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'concordat-nightly-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'npm'), '#!/bin/sh\necho "npm $* uncached=$CONCORDAT_TEST_UNCACHED"', {
      mode: 0o755,
    });
    const env = { PATH: `${folder}:${process.env.PATH}` };
    const nightly = (argument: string): string[] =>
      execFileSync(join(ROOT, '.ci/nightly'), [argument], { env, encoding: 'utf8' }).split('\n');
    // The workflow makes a job of each listed part.
    expect(nightly('--list')).toContain('uncached-tests');
    expect(nightly('uncached-tests')).toContain('npm test uncached=1');
  },
);

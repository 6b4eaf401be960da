import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../cli/built.js';

import { textOf } from '../package/documents.js';
import { LACKS_POSIX_SHELL } from '../platform.js';

/** Runs `.ci/nightly` with an `npm` that only prints how it was called, and returns the lines of its output. */
function nightly(argument: string, variables: Record<string, string> = {}): string[] {
  const folder = mkdtempSync(join(tmpdir(), 'concordat-nightly-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'npm'), '#!/bin/sh\necho "npm $* uncached=$CONCORDAT_TEST_UNCACHED"', {
    mode: 0o755,
  });
  const env = { PATH: `${folder}:${process.env.PATH}`, ...variables };
  return execFileSync(join(ROOT, '.ci/nightly'), [argument], { env, encoding: 'utf8' }).split('\n');
}

describe.skipIf(LACKS_POSIX_SHELL)('the nightly run', () => {
  it('has a part for the fast tests without their cache', () => {
    // The workflow makes a job of each listed part.
    expect(nightly('--list')).toContain('uncached-tests');
    expect(nightly('uncached-tests')).toEqual(
      expect.arrayContaining(['npm test uncached=1', 'npm run test:slow uncached=1']),
    );
  });

  it('gives the generated tests their full number of cases', () => {
    expect(nightly('--list')).toContain('samples');
    const call = nightly('samples').find((line) => line.startsWith('npm exec -- vitest run --mode=long '))!;
    const files = call.match(/test\/\S+/g)!;
    for (const name of ['saved-tables', 'moved-lines.slow', 'fuzz.slow'])
      expect(call).toContain(`/${name}.test.ts`);
    for (const file of files) expect(textOf(file)).toContain('sweep(');
  });

  it('repeats for a release the seeds that CONTRIBUTING.md names', () => {
    const workflow = textOf('.github/workflows/release.yml');
    const [, first, count] = /first-seed: "(\d+)", seeds: "(\d+)"/.exec(workflow)!;
    expect(textOf('CONTRIBUTING.md')).toContain(`FIRST_SEED=${first} SEEDS=${count} .ci/nightly`);
    const called = textOf('.github/workflows/nightly.yml');
    expect(called).toMatch(/FIRST_SEED: .*inputs\.first-seed/);
    expect(called).toMatch(/SEEDS: .*inputs\.seeds/);

    const last = Number(first) + Number(count) - 1;
    expect(nightly('epochs', { FIRST_SEED: first!, SEEDS: count! })).toContain(
      `npm run campaign -- epochs --seeds ${first}..${last} uncached=`,
    );
  });

  it('draws the seeds of the day if the workflow passes none', () => {
    const today = (): number => Math.floor(Date.now() / 86_400_000) * 20_000;
    const before = today();
    const [, first] = /--seeds (\d+)/.exec(nightly('epochs', { FIRST_SEED: '', SEEDS: '' }).join())!;
    expect(Number(first)).toBeGreaterThanOrEqual(before);
    expect(Number(first)).toBeLessThanOrEqual(today() + 20_000);
  });
});

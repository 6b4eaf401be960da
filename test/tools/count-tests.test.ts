import { spawnSync } from 'node:child_process';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';

const folder = new Folder();
afterAll(() => folder.remove());

/** Counts a run with one passed test, and one skipped test that has these tags. */
function count({ tags = ['long'], source = "{ tags: 'long' }", success = true }, ...args: string[]) {
  const assertionResults = [{ title: 'a story', status: 'skipped', tags }];
  const report = folder.write('report.json', {
    success,
    numPassedTests: 1,
    numFailedTests: 0,
    numPendingTests: 1,
    testResults: [{ name: folder.write('story.ts', source), assertionResults }],
  });
  const { status, stdout } = spawnSync(process.execPath, ['tools/count-tests.mjs', report, ...args], {
    cwd: ROOT,
  });
  return [status, String(stdout)];
}

it('counts long tests apart from skipped ones', () => {
  expect(count({})).toEqual([0, 'Long tests that are left to .ci/nightly: 1\n1 passed, 0 failed\n']);
  expect(count({ tags: [] })).toEqual([0, '1 passed, 0 failed, 1 skipped\n']);
});

it('fails if the nightly run skips a long test, or would not find it', () => {
  expect(count({}, '--long')).toEqual([1, expect.stringContaining('was skipped')]);
  expect(count({ source: "{ tags: ['long'] }" })).toEqual([1, expect.stringContaining('would never run')]);
});

it('fails if a run has failed, or has left no report', () => {
  expect(count({ success: false })[0]).toBe(1);
  expect(count({}, folder.at('absent.json'))).toEqual([1, expect.stringContaining('left no report')]);
});

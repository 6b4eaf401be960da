import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { staleReports, updateReports } from '../../tools/api/report.js';
import { build, ROOT } from '../cli/built.js';
import { SamplePackage } from './sample-package.js';

it('the reports in api/ describe the built package', () => {
  build({ types: true });
  const advice =
    'The public API has changed. If that is intended, run `npm run api`, review `git diff api`, and commit it';
  expect(staleReports(ROOT), advice).toEqual([]);
});

const DECLARATIONS = `
type Unit =
  /** Whole coins. */
  | 'coins'
  | 'cents';
/**
 * Pays an amount.
 * @stable
 */
export declare function pay(amount: bigint, unit: Unit): void;
export {};
`;

describe('an API report', () => {
  const sample = new SamplePackage(['index']);
  beforeAll(() => {
    sample.declare('index', DECLARATIONS);
    expect(updateReports(sample.root)).toEqual(['api/sample.api.md']);
  });
  afterAll(() => sample.remove());

  it.each([
    ['a signature', 'amount: bigint', 'amount: number'],
    ['an unexported type', "'cents'", "'pence'"],
    ['a stability tag', '@stable', '@experimental'],
    ['the list of exports', 'export {}', 'export type { Unit }'],
  ])('is stale after a change of %s', (_, before, after) => {
    sample.declare('index', DECLARATIONS.replace(before, after));
    expect(staleReports(sample.root)).toEqual(['api/sample.api.md']);
  });

  it('is not stale after a change of wording', () => {
    sample.declare('index', DECLARATIONS.replace('Pays', 'Transfers').replace('Whole', 'Entire'));
    expect(staleReports(sample.root)).toEqual([]);
  });

  it('is deleted when its entry point is gone', () => {
    sample.declare('index', DECLARATIONS);
    writeFileSync(join(sample.root, 'api/sample-gone.api.md'), '');
    expect(updateReports(sample.root)).toEqual(['api/sample-gone.api.md']);
    expect(staleReports(sample.root)).toEqual([]);
  });
});

it('a declaration that two entry points export is in one report, and the other notices when its export goes', () => {
  const sample = new SamplePackage(['index', 'other']);
  onTestFinished(() => sample.remove());
  sample.declare('index', DECLARATIONS);
  sample.declare('other', "export { pay } from './index.js';");
  const [other, index] = updateReports(sample.root).map((file) =>
    readFileSync(join(sample.root, file), 'utf8'),
  );
  expect(index).toMatch(/function pay.*type Unit/s);
  expect(other).toContain("```ts\nexport { pay } from 'sample';\n```");
  sample.declare('other', 'export {};');
  expect(staleReports(sample.root)).toEqual(['api/sample-other.api.md']);
});

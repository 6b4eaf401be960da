import { expect, it } from 'vitest';
import { textOf } from '../package/documents.js';
import { computeInChild } from '../runner/v8-flags.js';

it('the table of whole nodes has the current figures of four nodes', () => {
  const program = ['tools/run.mjs', 'tools/measurements/nodes.ts', '4'];
  const { stdout: table, stderr, status } = computeInChild(program);
  expect(status, stderr).toBe(0);
  expect(table).toContain('| 4 | *f* down |');
  expect(textOf('docs/generated/measurements.md'), 'run `npm run measure -- nodes`').toContain(table);
});

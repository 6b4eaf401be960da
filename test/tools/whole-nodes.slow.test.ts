import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { textOf } from '../package/documents.js';

it('the table of whole nodes has the current figures of four nodes', () => {
  const program = ['tools/run.mjs', 'tools/measurements/nodes.ts', '4'];
  const table = execFileSync(process.execPath, program, { encoding: 'utf8' });
  expect(table).toContain('| 4 | *f* down |');
  expect(textOf('docs/generated/measurements.md'), 'run `npm run measure -- nodes`').toContain(table);
});

import { expect, it } from 'vitest';
import { textOf } from '../package/documents.js';
import { printedBy } from './printed-by.js';

it('the table of whole nodes has the current figures of four nodes', async () => {
  const table = await printedBy(() => import('../../tools/measurements/nodes.js'), ['4']);
  expect(table).toContain('| 4 | *f* down |');
  expect(textOf('docs/generated/measurements.md'), 'run `npm run measure -- nodes`').toContain(table);
});

import { expect, it, onTestFinished, vi } from 'vitest';
import { printNodeTable } from '../../tools/measurements/node-cases.js';
import { textOf } from '../package/documents.js';

it('the table of whole nodes has the current figures of four nodes', async () => {
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => log.mockRestore());
  await printNodeTable([4]);
  const table = `${log.mock.calls.join('\n')}\n`;
  expect(table).toContain('| 4 | *f* down |');
  expect(textOf('docs/generated/measurements.md'), 'run `npm run measure -- nodes`').toContain(table);
});

import { statSync, utimesSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { partition } from '../../../src/data/schema/partition.js';
import { parseSchema } from '../../../src/index.js';
import { locateExport } from '../../../src/node/records/data-source.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { Folder } from '../../cli/folder.js';

const fields = { id: { type: 'integer' } };
const whole = parseSchema({ name: 't', version: 1, absence: 'vote', key: ['id'], fields });

it('a partition reads its export only as it was at the cut, also on a retry', async () => {
  const folder = new Folder();
  const now = vi.spyOn(Date, 'now');
  onTestFinished(() => {
    now.mockRestore();
    folder.remove();
  });
  const source = folder.write('a.csv', 'id\n1\n');
  // A copy that keeps the time of its original must not pass for an old file.
  utimesSync(source, 1, 1);
  const later = 1000 * Math.ceil(statSync(source).ctimeMs / 1000);
  const earlier = later - 1000;
  const read = (due: number, schema = partition(whole, 2, ['10'])[0]!) =>
    locateExport({ bank: 'a', data: { source, maxAgeSeconds: null }, due }, schema, 0);

  now.mockReturnValue(later - 1);
  expect(() => read(later)).toThrow('has not passed yet');
  now.mockReturnValue(later + 1);
  expect(() => read(later).expectUnchanged()).not.toThrow();
  for (const run of [earlier, earlier + 1]) expect(() => read(run)).toThrow('has changed since the cut');
  expect(() => read(earlier, whole)).not.toThrow();

  // `node check` knows no cut, so the log itself must name the file and the remedy.
  const refusal = await (async () => read(earlier))().catch((error) => error);
  const { reason } = describeReadFailure(refusal, false);
  expect(reason).toMatch(/a\.csv has changed since the cut .* --cut/);
  expect(reason).not.toContain('node check');
});

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FileCollector } from '../../../src/node/backup/file-collector.js';
import { LACKS_DELETION_OF_OPEN_FILES } from '../../platform.js';

it.skipIf(LACKS_DELETION_OF_OPEN_FILES)(
  'collects whole epochs and every seal, although the node prunes meanwhile',
  () => {
    const results = mkdtempSync(join(tmpdir(), 'concordat-results-'));
    onTestFinished(() => rmSync(results, { recursive: true }));
    const put = (name: string): void => {
      mkdirSync(dirname(join(results, name)), { recursive: true });
      writeFileSync(join(results, name), name);
    };
    const epochs = ['000000', '000001'];
    for (const epoch of epochs) for (const name of ['epoch.json', 'seal.json']) put(`${epoch}/${name}`);

    const entries = new FileCollector([]).collect(results, '.');
    expect(entries.next().value.name).toBe('000000/epoch.json');
    for (const epoch of epochs) {
      put(`seals/${epoch}/seal.json`);
      rmSync(join(results, epoch), { recursive: true });
    }
    expect(Array.from(entries, ({ chunks }) => Buffer.concat([...chunks]).toString())).toEqual(
      ['000000', 'seals/000000', 'seals/000001'].map((name) => `${name}/seal.json`),
    );
  },
);

it('collects a result that came late with its epoch, but not one that is being written', () => {
  const results = mkdtempSync(join(tmpdir(), 'concordat-results-'));
  onTestFinished(() => rmSync(results, { recursive: true }));
  const kept = ['000000/late/list.json', '000000/seal.json'];
  for (const name of [...kept, '000000/late.tmp-0123456789ab/list.json']) {
    mkdirSync(dirname(join(results, name)), { recursive: true });
    writeFileSync(join(results, name), name);
  }
  expect(Array.from(new FileCollector([]).collect(results, '.'), ({ name }) => name).sort()).toEqual(kept);
});

import { utimesSync } from 'node:fs';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { locateExport } from '../../../src/node/records/data-source.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { Folder } from '../../cli/folder.js';
import { TableCluster } from '../bank/table-cluster.js';
import { definition } from './tables.js';

const HOUR_MS = 3_600_000;
const schema = parseSchema(definition);

let folder: Folder;
beforeEach(() => {
  folder = new Folder();
});
afterEach(() => folder.remove());

/** Locates an export that was written some hours ago, as was the newest seal if there is one. */
function locateAged(hours: number, settings: { maxAgeSeconds?: number | null } = {}, sealHours?: number) {
  const source = folder.at('a.csv');
  folder.write('a.csv', 'k,v\n1,x\n');
  const written = new Date(Date.now() - hours * HOUR_MS);
  utimesSync(source, written, written);
  const sealedAt = sealHours === undefined ? 0 : Date.now() - sealHours * HOUR_MS;
  return locateExport({ bank: 'a', data: { source, ...settings }, sealedAt }, schema, 0);
}

it('a file is offered for a day by default', () => {
  const { expiresAt, modifiedAt } = locateAged(23);
  expect(expiresAt! - Math.floor(modifiedAt!)).toBe(24 * HOUR_MS);
});

it.each([25, 40 * 24])(
  'a file of %i hours is refused, and both the error and the log say how it may rest',
  async (hours) => {
    const error = await (async () => locateAged(hours))().catch((thrown) => thrown);
    expect(error.detail).toMatchObject({ code: 'INPUT_UNREADABLE', refusal: 'too-old' });
    for (const text of [error.message, describeReadFailure(error, false).reason]) {
      expect(text).toMatch(/"data\.maxAgeSeconds".*null/);
    }
  },
);

it.each([41 * 86_400, null])('a table may rest for 40 days with a maxAgeSeconds of %s', (maxAgeSeconds) => {
  expect(locateAged(40 * 24, { maxAgeSeconds }).isCurrent()).toBe(true);
});

it('a file from before a seal of yesterday is refused, although it is under a day old', async () => {
  const error = await (async () => locateAged(23.9, {}, 23.8))().catch((thrown) => thrown);
  expect(error.detail).toMatchObject({ code: 'INPUT_UNREADABLE', refusal: 'not-rewritten' });
  for (const text of [error.message, describeReadFailure(error, false).reason]) {
    expect(text).toMatch(/last seal.*"data\.maxAgeSeconds"/);
  }
});

it.each([
  ['an hourly epoch reads it again', 20, {}, 1],
  ['it was written after the seal', 20, {}, 23],
  ['its age limit is declared', 23.9, { maxAgeSeconds: 86_400 }, 23.8],
  ['it has no age limit', 23.9, { maxAgeSeconds: null }, 23.8],
])('a file is offered if %s', (_, hours, settings, sealHours) => {
  expect(locateAged(hours, settings, sealHours).isCurrent()).toBe(true);
});

it('a file that is kept for a run expires twelve hours after the seal that followed it', () => {
  const { expiresAt, modifiedAt } = locateAged(5, {}, 4);
  expect((expiresAt! - modifiedAt!) / HOUR_MS).toBeCloseTo(13);
});

it('a check refuses the export that the node would refuse as older than its last seal', async () => {
  const cluster = new TableCluster({ banks: 'ab' });
  const node = cluster.node('a');
  await cluster.start('ab');
  await cluster.seal(0, 'ab');
  const problemsAfter = async (hours: number) => {
    node.computer.clockOffset += hours * HOUR_MS;
    const check = () => inspectNode(node.path('node.json'), { embedded: true, thorough: true });
    return JSON.stringify((await cluster.scheduler.until(node.computer.process.enter(check))).problems);
  };
  expect(await problemsAfter(11)).not.toContain('before the last seal');
  expect(await problemsAfter(2)).toContain('before the last seal');
});

it('a database has no file that expires, also behind a description file that is old', () => {
  const source = folder.at('a.source.json');
  folder.write('a.source.json', { from: 'postgres://reader@127.0.0.1/books', table: 'accounts' });
  utimesSync(source, 0, 0);
  expect(locateExport({ bank: 'a', data: { source } }, schema, 0).expiresAt).toBeNull();
});

it('a partition judges its file at the cut, however late it is retried', () => {
  const partition = parseSchema({ ...definition, partition: { index: 0, count: 2, bounds: ['2'] } });
  const node = new TableCluster({ banks: 'a' }).node('a');
  node.write('data.csv', 'k,v\n1,x\n');
  const written = node.computer.wallTime;
  node.computer.clockOffset += 72 * HOUR_MS;
  const locateAt = (hours: number) => {
    const settings = { bank: 'a', data: { source: node.path('data.csv') }, due: written + hours * HOUR_MS };
    return node.computer.operate(() => locateExport(settings, partition, 0).isCurrent());
  };
  expect(locateAt(1)).toBe(true);
  expect(() => locateAt(25)).toThrow('older than 86400 seconds');
});

import { mkdirSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { StateFile } from '../../../src/host/storage/state-file.js';
import type { FeedSink } from '../../../src/node/records/feed.js';
import { describeReadFailure } from '../../../src/node/records/read-failure.js';
import { RecordReader } from '../../../src/node/records/record-reader.js';
import { RowWatch } from '../../../src/node/records/row-watch.js';
import { NodeLog } from '../../../src/node/service/logger.js';
import { Folder } from '../../cli/folder.js';
import { definition, sealed } from './tables.js';

const PARTITION = { partition: { index: 0, count: 2, bounds: ['2'] } };
const KINDS = [
  'a file',
  'a program',
  'a file with a feed',
  'a program with a feed',
  'a partition',
  'a partition with a feed',
];

/**
 * Returns a bank's reader. Its `read` first gives the table the keys below a number.
 * @param sealsFirstRead false by default for a partition, whose own two rows would never collapse
 */
function bankWith(kind: string, minRows?: number, sealsFirstRead = !kind.includes('partition')) {
  const folder = new Folder();
  const schema = parseSchema({ ...definition, ...(kind.includes('partition') && PARTITION) });
  const state = new StateFile(folder.path);
  const log = new NodeLog();
  const alerts: string[] = [];
  const notices: string[] = [];
  log.onAlert = (_, sentence) => (sentence.startsWith('export notice') ? notices : alerts).push(sentence);
  let base = memoryBases({ schema, oprf: null }).empty;
  let keys: number[] = [];
  let sink: FeedSink | undefined;
  const start = () => {
    const config = { bank: 'a', directory: folder.path, epochs: {}, data: { source: folder.at('a.csv') } };
    const records = kind.includes('program') && { read: () => keys.map((k) => ({ k, v: 'x' })) };
    const manifest = {
      schema,
      banks: [{ id: 'a' }],
      profile: 'shared',
      parameters: { delta: 60_000 },
    } as unknown as Manifest;
    const started = new RecordReader(
      manifest,
      { config, log, records, results: { lastSealTime: () => 0 } } as never,
      new RowWatch(state, log, folder.path, minRows),
    );
    if (kind.includes('feed'))
      started.follow({
        follow(given, signal) {
          sink = given;
          return new Promise((resolve) => signal.addEventListener('abort', () => resolve()));
        },
      });
    return started;
  };
  let reader = start();
  onTestFinished(async () => {
    await reader.close();
    state.close();
    folder.remove();
  });
  return {
    alerts,
    notices,
    folder,
    state,
    async restart() {
      await reader.close();
      state.close();
      reader = start();
      return reader;
    },
    async read(rows: number) {
      const before = keys;
      keys = Array.from({ length: rows }, (_, k) => k);
      folder.write('a.csv', `k,v\n${keys.map((k) => `${k},x\n`).join('')}`);
      const changed = [...before.slice(rows), ...keys.slice(before.length)];
      sink?.push(
        changed.map((k) => ({ at: 0, values: [BigInt(k), 'x'], isRemoved: k >= rows })),
        Date.now(),
      );
      const { claims } = (await reader.read(0, 1, base))!;
      if (sealsFirstRead && base.summary.rows === 0) base = sealed(base, claims.records);
    },
  };
}

it.each(KINDS)('%s is refused while it lacks more than half of its rows, with the remedy', async (kind) => {
  const bank = bankWith(kind);
  await bank.read(41);
  for (const rows of [20, 20, 11, 0]) {
    const error = await bank.read(rows).catch((thrown) => thrown);
    expect(error.detail).toEqual({ code: 'RECORDS_TOO_FEW', rows, minRows: 21, previous: 41 });
    const { fact, reason } = describeReadFailure(error, kind.includes('program'));
    expect([fact, reason]).toEqual([
      expect.stringContaining('half'),
      expect.stringContaining('set "minRows"'),
    ]);
  }
  expect(bank.alerts[0]).toBe('export collapsed: it has 20 rows in epoch 0, after 41 before');
  await bank.read(21);
});

it.each(KINDS)('%s may halve down to its last row, but not lose that', async (kind) => {
  const bank = bankWith(kind);
  for (const rows of [4, 2, 1]) await bank.read(rows);
  expect(bank.alerts).toEqual([]);
  await expect(bank.read(0)).rejects.toMatchObject({ code: 'RECORDS_TOO_FEW' });
});

it.each(KINDS)('%s with a minRows of 0 is offered after a collapse, which is reported once', async (kind) => {
  const bank = bankWith(kind, 0);
  for (const rows of [40, 19, 19, 10, 40, 20]) await bank.read(rows);
  expect(bank.alerts).toEqual(['export collapsed: it has 19 rows in epoch 0, after 40 before']);
});

it.each(KINDS)('%s is refused below minRows, with the remedy, until it is complete', async (kind) => {
  const bank = bankWith(kind, 30);
  await bank.read(40);
  for (const rows of [29, 0]) {
    const error = await bank.read(rows).catch((thrown) => thrown);
    expect(error.detail).toEqual({ code: 'RECORDS_TOO_FEW', rows, minRows: 30 });
    expect(describeReadFailure(error, kind.includes('program')).reason).toContain('lower "minRows"');
  }
  await bank.read(30);
  expect(bank.alerts).toEqual([]);
});

it('the previous count and the collapse survive a restart', async () => {
  const bank = bankWith('a file');
  await bank.read(5);
  await bank.restart();
  await expect(bank.read(0)).rejects.toMatchObject({ code: 'RECORDS_TOO_FEW' });
  await bank.restart();
  await expect(bank.read(0)).rejects.toMatchObject({ code: 'RECORDS_TOO_FEW' });
  expect((await bank.restart()).rowWatch.collapse).toMatchObject({ rows: 0, previous: 5 });
});

it('a bank that has lost its state compares its export with the last one in its results', async () => {
  const bank = bankWith('a file');
  for (const [epoch, info] of [{ records: 5 }, { records: 10, otherPartitionRows: 30 }, {}].entries()) {
    mkdirSync(bank.folder.at(`00000${epoch}`));
    bank.folder.write(`00000${epoch}/epoch.json`, info);
  }
  await bank.restart();
  await expect(bank.read(19)).rejects.toMatchObject({ code: 'RECORDS_TOO_FEW' });
  expect(bank.alerts).toEqual(['export collapsed: it has 19 rows in epoch 0, after 40 before']);
});

it('a count that cannot be saved neither fails the read nor hides a collapse', async () => {
  const bank = bankWith('a file');
  vi.spyOn(bank.state, 'set').mockImplementation(() => {
    throw new Error('the disk is full');
  });
  await bank.read(5);
  await expect(bank.read(2)).rejects.toMatchObject({ code: 'RECORDS_TOO_FEW' });
  expect(bank.alerts).toHaveLength(1);
});

it('an empty export does not make a node forget that its exports end with a line end', () => {
  const folder = new Folder();
  const state = new StateFile(folder.path);
  onTestFinished(() => {
    state.close();
    folder.remove();
  });
  const start = () => new RowWatch(state, new NodeLog(), folder.path, 0);
  const watch = start();
  const { summary } = memoryBases({ schema: parseSchema(definition), oprf: null }).empty;
  watch.accept(0, { own: 2, others: 0, sealed: summary }, true);
  watch.accept(1, { own: 0, others: 0, sealed: summary }, null);
  expect([watch.hadLineEnd, start().hadLineEnd]).toEqual([true, true]);
});

it.each(KINDS)(
  '%s is accepted at the size of the sealed table after one that was too large',
  async (kind) => {
    const bank = bankWith(kind, undefined, true);
    await bank.read(10);
    await bank.read(30);
    await expect(bank.read(0)).rejects.toThrow('the export has 0 rows');
    bank.alerts.length = 0;
    await bank.read(10);
    expect(bank.alerts).toEqual([]);
  },
);

it('a table that has never had a row does not excuse a collapse', async () => {
  const bank = bankWith('a file');
  await bank.read(10);
  const reader = await bank.restart();
  bank.folder.write('a.csv', 'k,v\n1,x\n');
  const { empty } = memoryBases({ schema: parseSchema(definition), oprf: null });
  await expect(reader.read(0, 1, empty)).rejects.toThrow('the last accepted one had 10');
});

it('the rows of other partitions cause no warning', async () => {
  const bank = bankWith('a partition');
  await bank.read(40);
  expect(bank.notices).toEqual([]);
});

it('an export that is compared with the last one shows that exports end with a line end', async () => {
  const bank = bankWith('a file');
  const reader = await bank.restart();
  const base = memoryBases({ schema: parseSchema(definition), oprf: null }).empty;
  const rows = Array.from({ length: 200 }, (_, k) => `${k},xx`).join('\n');
  const read = (end: string) => {
    bank.folder.write('a.csv', `k,v\n${rows}${end}`);
    return reader.read(0, 1, base);
  };
  await read('');
  // Only a whole read has its notices as data.
  expect(await read('\n200,xx\n')).not.toHaveProperty('noticeData');
  await expect(read('\n200,x')).rejects.toThrow('cut short');
});

it('warns once about the unread elements of statements, although each day has others', () => {
  const log = new NodeLog();
  const alerts: string[] = [];
  log.onAlert = (_, sentence) => alerts.push(sentence);
  const folder = new Folder();
  const state = new StateFile(folder.path);
  onTestFinished(() => {
    state.close();
    folder.remove();
  });
  const watch = new RowWatch(state, log, folder.path, undefined);

  for (const [epoch, names] of [['Purp'], ['Purp', 'RtrInf'], ['Purp']].entries())
    watch.logNewNotices(epoch, [{ kind: 'unread-elements', names }]);
  expect(alerts).toEqual([expect.stringContaining('not compared: Purp')]);
});

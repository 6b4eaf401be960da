// Feeds and exports that could mislead a bank. The bank must vote only for its table as of the run's time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { claimsOf } from '../../../src/data/base/claims.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { parseSchema } from '../../../src/data/schema/schema-json.js';
import { ExportReader } from '../../../src/node/feeds/export-reader.js';
import { FedTable } from '../../../src/node/feeds/fed-table.js';
import type { Feed } from '../../../src/node/feeds/feed.js';
import { Receiver } from '../../../src/node/feeds/postgres/postgres-feed.js';
import { ProgramFeed } from '../../../src/node/feeds/program-feed.js';
import { datasetOf, definition, schema, type Table, tableOf } from '../../node/feeds/tables.js';

const HOUR_MS = 3_600_000;
const thisHour = (): number => Date.now() - (Date.now() % HOUR_MS);

/** Returns the table for which a bank votes in a run after one call of `apply`, or null if it sits out. */
async function voteAfter(changedAt: number, watermark: number, run: number): Promise<Table | null> {
  const base = memoryBases({ schema, oprf: null }).empty;
  const feed = new ProgramFeed();
  const table = new FedTable(feed, {
    schema,
    lateAfterMs: HOUR_MS,
    checkEveryMs: HOUR_MS,
    readWhole: async () => claimsOf(base, datasetOf({ 1: 'old' })),
    report: () => {},
  });
  feed.apply(schema, [{ upsert: { k: 1, v: 'new' }, at: new Date(changedAt) }], new Date(watermark));
  const controller = new AbortController();
  const reading = table.read(run, base, controller.signal).then(
    ({ claims }) => tableOf(claims),
    () => null,
  );
  // The read needs no IO, so it has ended by the next turn unless it waits for the feed.
  await nextTurn();
  controller.abort();
  await table.close();
  return reading;
}

/** Returns the watermark of a message that the node sent and PostgreSQL committed, each by its own clock. */
function watermarkOf(sentAt: number, committedAt: number): number | null {
  const stream = [
    { tag: 'message', prefix: 'slot', content: Buffer.from(String(sentAt)) },
    { tag: 'commit', commitTime: 1000n * BigInt(committedAt) },
  ];
  const link = {
    table: {},
    decoder: { parse: () => stream.shift() },
    silence: { refresh() {} },
    signal: new AbortController().signal,
    fail: assert.ifError,
  };
  let watermark: number | null = null;
  const receiver = new Receiver(schema, link as never, 'slot', {
    push(_, time) {
      watermark = time;
    },
    reset() {},
  });
  const logData = Buffer.from('w');
  receiver.receive(logData);
  receiver.receive(logData);
  return watermark;
}

export const ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  async 'a feed stops before the run'() {
    const run = thisHour() - HOUR_MS;
    assert.equal(await voteAfter(run - 2, run - 1, run), null, 'a dead feed votes');
    assert.deepEqual(await voteAfter(run - 2, run, run), { 1: 'new' }, 'a live feed does not vote');
  },
  async 'a feed promises the future and dies'() {
    const run = thisHour() + 2 * HOUR_MS;
    assert.equal(await voteAfter(thisHour(), run, run), null, 'a dead feed votes');
  },
  async 'a feed is ahead of the run'() {
    const run = thisHour() - HOUR_MS;
    assert.deepEqual(await voteAfter(run + 1, run + 2, run), { 1: 'old' }, 'a later change votes');
  },
  async 'the clocks of the node and the database differ'() {
    assert.equal(watermarkOf(9000, 5000), 5000, "a watermark is ahead of the server's clock");
    assert.equal(watermarkOf(5000, 9000), 5000, "a watermark is ahead of the node's clock");
  },
  async 'a feed has rows of other partitions'() {
    const lower = parseSchema({ ...definition, partition: { index: 0, count: 2, bounds: ['10'] } });
    const base = memoryBases({ schema: lower, oprf: null }).empty;
    const run = thisHour() - HOUR_MS;
    const changes = [9n, 10n].map((k) => ({ at: run, values: [k, 'new'], isRemoved: false }));
    const feed: Feed = {
      async follow(sink, signal) {
        sink.push(changes, run);
        await once(signal, 'abort');
      },
    };
    const failure = new AbortController();
    const table = new FedTable(feed, {
      schema: lower,
      lateAfterMs: HOUR_MS,
      checkEveryMs: HOUR_MS,
      readWhole: async () => claimsOf(base, Dataset.fromRecords(lower, [])),
      report: (error) => failure.abort(error),
    });
    const vote = await table.read(run, base, failure.signal).then(
      ({ claims }) => tableOf(claims),
      () => null,
    );
    await table.close();
    assert.deepEqual(vote, { 9: 'new' }, "another partition's row spoils the vote");
  },
  async 'an export changes between its read and its copy'() {
    const folder = mkdtempSync(join(tmpdir(), 'concordat-export-'));
    const settings = { bank: 'a', data: { source: join(folder, 'a.csv'), skipBadRows: false } };
    const write = (value: string) => writeFileSync(settings.data.source, `k,v\n1,${value}\n`);
    const base = memoryBases({ schema, oprf: null }).empty;
    const reader = new ExportReader({ schema: base.format.schema } as Manifest, {
      folder,
      memoryBytes: 2 ** 16,
    });
    try {
      write('old');
      // The reader asks for the base after it has parsed the export, and before it copies it.
      const first = await reader.read(settings, 0, () => {
        write('newer');
        return base;
      });
      assert.deepEqual(tableOf(first.claims), { 1: 'old' }, 'the export changed too early');
      const second = await reader.read(settings, 1, () => base);
      assert.deepEqual(tableOf(second.claims), { 1: 'newer' }, 'a replaced row votes');
    } finally {
      reader.close();
      rmSync(folder, { recursive: true });
    }
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => ATTACKS[title]!();

// Feeds and exports that could mislead a bank. The bank must vote only for its table as of the run's time.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../src/data/base/claims.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { ExportReader } from '../../src/node/records/export-reader.js';
import { FedTable } from '../../src/node/records/fed-table.js';
import type { Feed } from '../../src/node/records/feed.js';
import { Receiver } from '../../src/node/records/postgres/postgres-feed.js';
import { ProgramFeed } from '../../src/node/records/program-feed.js';
import { Cluster } from '../../src/testing/cluster.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { datasetOf, definition, schema, type Table, tableOf } from '../node/records/tables.js';

const HOUR_MS = 3_600_000;
const thisHour = (): number => Math.floor(Date.now() / HOUR_MS) * HOUR_MS;

/** Returns the table for which a bank votes in a run after one call of `apply`, or null if it sits out. */
async function voteAfter(changedAt: number, watermark: number, run: number): Promise<Table | null> {
  const base = memoryBases({ schema, oprf: null }).empty;
  const feed = new ProgramFeed();
  const table = new FedTable(feed, {
    schema,
    lateAfterMs: HOUR_MS,
    checkEveryMs: HOUR_MS,
    readWhole: async () => ({ claims: changesAgainstBase(base, datasetOf({ 1: 'old' })) }),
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
    bypass() {},
  });
  const logData = Buffer.from('w');
  receiver.receive(logData);
  receiver.receive(logData);
  return watermark;
}

/**
 * Runs four nodes on simulated computers, whose sources change after the first epoch without a word from the feeds.
 * Bank d has no feed, and always differs in key 9.
 */
async function loseChange(fed: readonly string[], changed: Table): Promise<void> {
  let source: Table = { 1: 'old', 2: 'old' };
  let reads = 0;
  const drifted: string[] = [];
  const cluster = new Cluster({
    ...(await loadCryptography())(),
    banks: [...'abcd'],
    terms: { schema, parameters: { delta: 200, statistics: 'none' } },
    random: new Random(1),
    startTime: Date.UTC(2026, 0, 1),
    configOf: () => ({ epochs: { gatherMs: 5000 } }),
    records(bank) {
      if (fed.includes(bank)) reads++;
      return datasetOf({ ...source, 9: bank === 'd' ? 'wrong' : 'right' });
    },
    onLog(bank, _level, _event, { code }) {
      if (code === 'FEED_DRIFTED') drifted.push(bank);
    },
  });
  const nodes = [...cluster.nodes.values()];
  const passSeconds = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      for (const { name, handle, computer } of nodes)
        if (fed.includes(name)) handle!.apply([], new Date(computer.wallTime));
      await cluster.scheduler.advance(1000);
    }
  };
  const seal = async (epoch: number): Promise<void> => {
    for (const { handle } of nodes) await handle!.requestEpoch();
    await passSeconds(8);
    for (const { handle } of nodes) assert.equal(handle!.status().epoch, epoch + 1, 'an epoch is not sealed');
  };
  try {
    for (const node of nodes) await node.start();
    await passSeconds(1);
    await seal(0);
    await seal(1);
    assert.equal(reads, fed.length, 'an old break causes a read');
    source = changed;
    await seal(2);
    assert.deepEqual(drifted.sort(), fed, 'a lost change stays unnoticed after its break');
    await seal(3);
    const { value: result } = await nodes[0]!.handle!.results({ after: 2 }).next();
    assert.ok(result?.state === 'complete', 'the bank has no result');
    const table: Record<string, unknown> = {};
    for await (const { k, v } of result.rows) table[String(k)] = v;
    assert.deepEqual(table, { ...changed, 9: 'right' }, 'a stale record is sealed again');
  } finally {
    await cluster.close();
  }
}

export const ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  'most feeds lose an update': () => loseChange(['a', 'b', 'c'], { 1: 'new', 2: 'old' }),
  'most feeds lose an insertion': () => loseChange(['a', 'b', 'c'], { 1: 'old', 2: 'old', 3: 'new' }),
  'one feed loses a removal': () => loseChange(['a'], { 1: 'old' }),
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
  async 'a feed is ahead of its source'() {
    const base = memoryBases({ schema, oprf: null }).empty;
    const run = thisHour() - HOUR_MS;
    let source: Table = { 1: 'old' };
    const visible = nextTurn().then(() => {
      source = { 1: 'new' };
    });
    const feed: Feed = {
      async follow(sink, signal) {
        sink.reset();
        sink.push([], run);
        await once(signal, 'abort');
      },
      awaitVisible: () => visible,
    };
    const table = new FedTable(feed, {
      schema,
      lateAfterMs: HOUR_MS,
      checkEveryMs: HOUR_MS,
      readWhole: async () => ({ claims: changesAgainstBase(base, datasetOf(source)) }),
      report: assert.ifError,
    });
    const { claims } = await table.read(run, base, new AbortController().signal);
    await table.close();
    assert.deepEqual(tableOf(claims), { 1: 'new' }, 'a dropped commit is lost');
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
      readWhole: async () => ({ claims: changesAgainstBase(base, Dataset.fromRecords(lower, [])) }),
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
    const settings = { bank: 'a', data: { source: join(folder, 'a.csv') } };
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

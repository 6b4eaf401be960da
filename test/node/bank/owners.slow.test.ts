// What a running bank tells its program and its operator about a table with owners.

import { expect, it, onTestFinished } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { readEpochFile } from '../../../src/node/results/epoch-file.js';
import { createTestConsortium } from '../../../src/testing/test-consortium.js';
import { concordat } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { BANKS, TableCluster } from './table-cluster.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['code', 'k'],
  owner: 'code',
  fields: { code: { type: 'string' }, k: { type: 'integer' }, v: { type: 'string' } },
});
const owners = Object.fromEntries([...BANKS].map((bank) => [bank, [bank]]));
const rowsOf = (codes: string, count: number) =>
  [...codes].flatMap((code) => Array.from({ length: count }, (_, k) => ({ code, k, v: 'old' })));

async function request(cluster: TableCluster, epoch: number): Promise<void> {
  await cluster.until(BANKS, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
  for (const bank of BANKS) await cluster.node(bank).handle!.requestEpoch();
}

it('takes an owner’s changes from a feed, as news for all others', async () => {
  let reads = 0;
  const consortium = await createTestConsortium({
    banks: ['a', 'b', 'c', 'd'],
    schema,
    owners,
    records() {
      reads++;
      return rowsOf(BANKS, 3);
    },
  });
  onTestFinished(() => consortium.close());
  const { banks, clock } = consortium;
  const runEpoch = () => {
    for (const bank of Object.values(banks)) bank.apply([], clock.now);
    return consortium.runEpoch();
  };
  await runEpoch();
  const readsAtFirst = reads;

  const news = [{ upsert: { code: 'a', k: 0, v: 'new' } }, { remove: { code: 'a', k: 1 } }];
  banks.a.apply(news, clock.now);
  expect(await runEpoch()).toMatchObject({ isClean: true, breaks: [] });
  const { correctionCounts } = await banks.b.result(1);
  expect(correctionCounts!.corrections + correctionCounts!.overwrites).toBe(2);
  expect(reads).toBe(readsAtFirst);

  for (const bank of [banks.b, banks.c]) bank.apply(news, clock.now);
  await runEpoch();
  expect((await banks.b.result(2)).isClean).toBe(true);
  const { breaks } = await banks.d.result(2);
  expect(breaks).toMatchObject([0n, 1n].map((k) => ({ key: { k }, owner: 'a', dissenters: ['d'] })));
});

it('tells banks that start in different ways to start alike', async () => {
  const records = (bank: string) => rowsOf('ab'.includes(bank) ? BANKS : bank, 40);
  const cluster = new TableCluster({ schema, records, parameters: { owners, maxDifferences: 32 } });
  await cluster.start();
  await request(cluster, 0);
  const halts = () => cluster.errors.filter(({ message }) => message.includes('is halted'));
  for (let minutes = 0; minutes < 30 && halts().length === 0; minutes++)
    await cluster.scheduler.advance(60_000);
  expect(halts()[0]?.message).toContain('All banks must start in the same way');
});

it('reports a backlog in the log, on disk and in the verification of the seal', async () => {
  const advice: unknown[] = [];
  const cluster = new TableCluster({
    schema,
    records: (bank) => rowsOf(bank, bank === 'a' ? 12 : 2),
    parameters: { owners, maxDifferences: 32 },
    config: { ownRowsOnly: true },
    suite: defaultSuite(await loadBls()),
    onLog: (_bank, _level, event, fields) => event === 'not compared' && advice.push(fields.advice),
  });
  await cluster.start();
  for (const epoch of [0, 1]) {
    await request(cluster, epoch);
    await cluster.until(BANKS, (bank) => cluster.about(bank, epoch));
  }
  const backlog = [{ bank: 'a', keys: 8, cause: 'backlog' }];
  const handle = cluster.node('b').handle!;
  const [first, second] = [await handle.result(0), await handle.result(1)];
  expect([first.notCompared, second.isClean]).toEqual([backlog, true]);
  expect(advice).toEqual(Array(4).fill(expect.stringContaining('run further epochs')));

  const folder = new Folder();
  onTestFinished(() => folder.remove());
  folder.write('epoch.json', cluster.about('b', 0));
  expect(readEpochFile(folder.path, 0).notCompared).toEqual(backlog);
  folder.write('manifest.json', first.manifest);
  folder.write('seal.json', first.seal);
  const verify = (...flags: string[]) =>
    concordat(folder.path, 'verify', 'seal.json', '--manifest', 'manifest.json', ...flags);
  expect((await verify()).stdout).toMatch(/the seal is valid, 1 owner is pending.*Pending +a: /s);
  expect(JSON.parse((await verify('--json')).stdout).pendingOwners).toEqual(['a']);
});

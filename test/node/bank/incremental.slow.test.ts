import { existsSync, readdirSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { writeShare } from '../../../src/node/oprf/share-file.js';
import { readListFile } from '../../../src/node/results/list-file.js';
import { RowStore } from '../../../src/node/results/row-store.js';
import { verifyReceipt } from '../../../src/verify.js';
import { createConsortium, keysFrom } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { BANKS, freeAddresses, KEYS, suite, until } from '../service/world.js';
import { CHANGE_RECORD, damageBases } from '../storage/damage-bases.js';
import { EmbeddedWorld } from './embedded-world.js';

const schema = defineSchema({
  name: 'x',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, v: { type: 'string' } },
});
const SIZE = 40;

let world: EmbeddedWorld;
/** The table that every bank holds. */
let table: Map<number, string>;
const records = () => [...table].map(([k, v]) => ({ k, v }));
const tableText = () => ['k,v', ...[...table].sort(([a], [b]) => a - b), ''].join('\n');

beforeEach(() => {
  world = new EmbeddedWorld();
  table = new Map(Array.from({ length: SIZE }, (_, k) => [k, 'old']));
});
afterEach(async () => {
  await world.closeAll();
  world.remove();
});

/** Configures four banks whose schema lets epochs be incremental, and returns their manifest. */
async function configure(profile: 'shared' | 'private', changes: object = {}) {
  await world.configure(changes);
  const { manifest, shares, secrets } = createConsortium({
    name: 'x',
    ids: BANKS,
    faults: 1,
    schema,
    suite,
    keys: KEYS.map((each) => keysFrom(suite.bls, each.secrets)),
    random: new Random(1),
    parameters: { delta: 1000 },
    ...(profile === 'private' && { oprf: {} }),
  });
  for (const [i, bank] of BANKS.entries()) {
    if (shares) writeShare(world.at(`${bank}/shares`), manifest.oprf!, bank, shares[i]!, secrets[i]!);
    world.write(`${bank}/manifest.json`, manifestDocument(manifest));
  }
  return manifest;
}

/** Seals the table, then three changes to it, and checks what the banks wrote. */
async function expectTwoEpochs(): Promise<void> {
  await world.open(BANKS, { records });
  const [first] = await world.seal(0);
  const firstText = tableText();
  expect([first!.changesSince, first!.changes!.length]).toEqual([null, SIZE]);

  table.set(1, 'new').set(SIZE, 'more').delete(2);
  for (const result of await world.seal(1)) {
    expect([result.changesSince, result.rows!.length, result.changes!.length]).toEqual([0, SIZE, 3]);
    expect(result.changes).toContainEqual({
      type: 'complete',
      before: { k: 1n, v: 'old' },
      after: { k: 1n, v: 'new' },
    });
  }
  expect(world.json('a/results/000001/epoch.json')).toMatchObject({
    records: SIZE,
    claims: 3,
    changesSince: 0,
  });
  expect(world.text('a/results/000001/changes.csv')).toBe(
    `#change,k,v\nchanged,1,new\nremoved,2,old\nadded,${SIZE},more\n`,
  );
  expect(readdirSync(world.at('a/results/000001'))).not.toContain('reconciled.csv');
  expect([world.table('a', 0), world.table('a', 1)]).toEqual([firstText, tableText()]);

  const claimOf = async (epoch: number, k: number) => {
    const receipt = await world.bank('a').receipt({ epoch, key: { k }, absent: true });
    return (await verifyReceipt(first!.manifest, receipt)).claim;
  };
  expect(await claimOf(0, 1)).toMatchObject({ row: { v: 'old' } });
  expect(await claimOf(1, 1)).toMatchObject({ row: { v: 'new' } });
  expect(await claimOf(1, 2)).toEqual({ state: 'absent' });
  expect(world.errors).toEqual([]);
}

describe('an epoch after the first', () => {
  it('has only the changes as claims and as files, and any whole table is served on request', async () => {
    await configure('shared');
    const [listen] = await freeAddresses(1);
    world.secret('a/token', 'x'.repeat(43));
    world.alter('a/node.json', { http: { listen, tokenFile: 'token' } });
    await expectTwoEpochs();
    const headers = { authorization: `Bearer ${'x'.repeat(43)}` };
    const get = (epoch: number) => fetch(`http://${listen}/epochs/${epoch}/reconciled.csv`, { headers });
    expect(await (await get(1)).text()).toBe(tableText());
    expect((await get(2)).status).toBe(404);
  });

  it('costs OPRF evaluations only for new keys and new versions', async () => {
    await configure('private');
    await expectTwoEpochs();
    // Without its cache, the bank still knows the element of a key that the base has.
    await world.bank('a').close();
    rmSync(world.at('a/state/oprf/witnesses'));
    const from = world.lines.length;
    await world.open('a', { records });
    await until(() => world.bank('a').status().linked.length === 3);
    table.set(3, 'new');
    expect((await world.seal(2))[0]!.changes).toHaveLength(1);
    const evaluations = world.lines
      .slice(from)
      .filter(({ bank, msg }) => bank === 'a' && msg === 'OPRF outputs complete');
    expect(evaluations.reduce((sum, { obtained }) => sum + (obtained as number), 0)).toBe(1);
  });

  it('gets no claim from a damaged page: the bank fetches the sealed table again, and takes part', async () => {
    await configure('shared');
    await world.open(BANKS, { records });
    await world.seal(0);
    await world.bank('d').close({ force: true });
    damageBases(world.at('d/state/from-0/bases'), CHANGE_RECORD);
    await world.open('d', { records });
    await until(() => world.bank('d').status().linked.length === 3);
    table.set(1, 'new');
    await world.seal(1);
    expect(world.json('d/results/000001/epoch.json')).toMatchObject({ state: 'complete', claims: 1 });
    expect(world.table('d', 1)).toBe(tableText());
    expect(existsSync(world.at('d/state/from-0/bases.damaged-1'))).toBe(true);
    expect(world.lines.filter(({ msg }) => msg === 'damaged bases set aside')).toMatchObject([
      { bank: 'd', file: world.at('d/state/from-0/bases.damaged-1') },
    ]);
  });

  it('is joined by a bank that was away, or lost its bases, once it has fetched the sealed table', async () => {
    await configure('shared', { keepResults: 4 });
    await world.open(BANKS, { records });
    await world.seal(0);
    const oldest = readListFile(world.at('a/results/000000'))!.result;
    const restartOthers = async (gatherMs: number) => {
      await Promise.all([...'abc'].map((bank) => world.bank(bank).close({ force: true })));
      for (const bank of 'abc') world.alter(`${bank}/node.json`, { epochs: { gatherMs } });
      await world.open('abc', { records });
    };
    const rejoin = async (epoch: number) => {
      const from = world.lines.length;
      await world.open('d', { records });
      await world.said('d', 'sealed table fetched', from);
      await until(() => world.bank('d').status().problems.length === 0);
      await until(() => world.bank('d').status().linked.length === 3);
      table.set(epoch, 'new');
      const result = (await world.seal(epoch))[3]!;
      expect(world.json(`d/results/00000${epoch}/epoch.json`)).toMatchObject({
        state: 'complete',
        claims: 1,
      });
      expect(world.table('d', epoch)).toBe(tableText());
      return [result.changesSince, result.changes!.length];
    };

    await world.bank('d').close({ force: true });
    table.set(1, 'new');
    await restartOthers(1);
    await world.seal(1, 'abc');
    await world.seal(2, 'abc');
    await restartOthers(120_000);
    expect(await rejoin(3)).toEqual([2, 1]);

    await world.bank('d').close({ force: true });
    for (const name of readdirSync(world.at('d/state/from-0')).filter((each) => each.startsWith('bases')))
      rmSync(world.at(`d/state/from-0/${name}`));
    expect(await rejoin(4)).toEqual([3, 1]);

    // Epochs 2 to 5 remain. The changes of epoch 2 start from the base of epoch 1, so only the first base goes.
    await world.seal(5);
    await until(() => !existsSync(world.at('a/results/000001')));
    await until(() => {
      const stored = new RowStore({ schema, oprf: null }, world.at('a/state'), 0);
      const isPruned = stored.find(oldest) === null;
      stored.close();
      return isPruned;
    });
    expect(await world.result('a', 2)).toMatchObject({ changesSince: 1, changes: [] });
  });
});

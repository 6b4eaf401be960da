import { existsSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { fromHex } from '../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { openBaseStore, removeBaseStore } from '../../../src/host/storage/base-store.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { EpochLedger } from '../../../src/node/ledger/epoch-ledger.js';
import { writeShare } from '../../../src/node/oprf/share-file.js';
import { ledgerOptionsOf } from '../../../src/node/reconciliation/result-writer.js';
import { readListFile } from '../../../src/node/reconciliation/stored-result.js';
import { Epoch } from '../../../src/protocol/epoch.js';
import {
  type Consortium,
  type ConsortiumOptions,
  createConsortium,
  keysFrom,
} from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { TableLoader } from '../../../src/sources/table/table-loader.js';
import { verifyReceipt, verifySeal } from '../../../src/verify.js';
import { BANKS, KEYS, newKeys, suite, until } from '../service/world.js';
import { EmbeddedWorld } from './embedded-world.js';

const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'vote', key: ['k'], fields });
const SIZE = 40;
const SLOW = { timeout: 240_000 };

let world: EmbeddedWorld;
let latest: Consortium | undefined;

beforeEach(() => {
  world = new EmbeddedWorld();
  latest = undefined;
});
afterEach(async () => {
  vi.restoreAllMocks();
  await world.closeAll();
  world.remove();
});

const configure = (changes: object = {}) => world.configure({ data: { source: 'data.csv' }, ...changes });
const open = (banks: Iterable<string>) => world.open(banks, { records: undefined as never });

/** Gives all its banks the manifest that applies from an epoch on. */
function install(epoch: number, keys: typeof KEYS, options: Partial<ConsortiumOptions> = {}): void {
  const ids = keys.map(({ published }) => published.id);
  const before = latest;
  latest = createConsortium({
    name: 'x',
    ids,
    faults: 1,
    schema,
    suite,
    keys: keys.map(({ secrets }) => keysFrom(suite.bls, secrets)),
    random: new Random(epoch),
    parameters: { delta: 1000, statistics: 'none' },
    before,
    ...options,
  });
  const { manifest, shares, secrets } = latest;
  const name = epoch === 0 ? 'manifest.json' : `successors/${epoch}.manifest.json`;
  for (const [i, bank] of ids.entries()) {
    if (shares)
      writeShare(
        world.at(`${bank}/shares`),
        manifest.oprf!,
        bank,
        shares[i]!,
        secrets[i]!,
        before?.manifest.oprf ?? undefined,
      );
    world.write(`${bank}/${name}`, manifestDocument(manifest));
  }
}

/** Installs a successor, and waits until these banks run under it. */
async function change(banks: Iterable<string>, ...successor: Parameters<typeof install>): Promise<void> {
  const from = world.lines.length;
  install(...successor);
  await world.said(banks, 'in service', from);
}

/** Seals the table of an epoch, in which the row with the epoch's number changes. Bank b always differs in row 20. */
function seal(epoch: number, banks: Iterable<string> = BANKS) {
  const rows = Array.from({ length: SIZE }, (_, k) => `${k},${k <= epoch ? 'new' : 'old'}\n`);
  for (const bank of banks) {
    const own = bank === 'b' ? rows.with(20, '20,wrong\n') : rows;
    world.write(`${bank}/data.csv`, `k,v\n${own.join('')}`);
  }
  return world.seal(epoch, banks);
}

const about = (bank: string, epoch: number) => world.json(`${bank}/results/00000${epoch}/epoch.json`);

/** Verifies a seal, and the receipts of an inherited row and of an absent key, from the first manifest. */
async function expectVerifiable(bank: string, epoch: number, changes: readonly number[]): Promise<void> {
  const genesis = world.json('a/manifest.json');
  const reconfigurations = changes.map((first) => world.json(`a/successors/${first}.succession.json`));
  await verifySeal(genesis, world.json(`${bank}/results/00000${epoch}/seal.json`), { reconfigurations });
  const claimOf = async (k: number) => {
    const receipt = await world.bank(bank).receipt({ epoch, key: { k }, absence: true });
    return (await verifyReceipt(genesis, receipt, { reconfigurations })).claim;
  };
  expect(await claimOf(SIZE - 1)).toMatchObject({ row: { v: 'old' } });
  expect(await claimOf(SIZE)).toEqual({ state: 'absent' });
}

it(
  'the table outlasts a rotation and a new member, also at a bank that sleeps through two changes',
  SLOW,
  async () => {
    await configure({ keepResults: 1 });
    install(0, KEYS);
    const joining = newKeys('e');
    await world.configureNewBank(joining);
    await open(BANKS);
    await seal(0);
    const first = readListFile(world.at('a/results/000000'))!.result;

    const parsing = vi.spyOn(TableLoader.prototype, 'add');
    const rotated = KEYS.with(0, newKeys('a'));
    world.secret('a/successors/1.keystore.json', rotated[0]!.keystore);
    await change(BANKS, 1, rotated);
    await seal(1);
    expect(about('a', 1)).toMatchObject({ records: SIZE, claims: 1, changesSince: 0 });
    expect(world.text('a/results/000001/changes.csv')).toBe('change,k,v\nchanged,1,new\n');
    // A whole read passes arrays of rows to the loader, and the read of an excerpt passes a generator.
    expect(parsing.mock.calls.filter(([rows]) => Array.isArray(rows))).toEqual([]);
    expect(existsSync(world.at('a/results/000001/draft.json'))).toBe(true);

    await world.closeAll();
    for (const bank of 'abc') world.alter(`${bank}/node.json`, { epochs: { gatherMs: 1 } });
    await open('abc');
    await change('abc', 2, rotated);
    await seal(2, 'abc');
    await change('abc', 3, [...rotated, joining]);
    await world.closeAll();
    for (const bank of 'abc') world.alter(`${bank}/node.json`, { epochs: { gatherMs: 120_000 } });
    for (const bank of 'de') for (const epoch of [1, 2, 3]) world.copyReconfiguration('a', bank, epoch);
    await open('abcde');
    await seal(3, 'abcde');
    expect([...'ade'].map((bank) => about(bank, 3))).toMatchObject([
      { claims: 1, changesSince: 2 },
      { claims: 1, changesSince: 1 },
      { claims: 1, changesSince: null },
    ]);
    await expectVerifiable('e', 3, [1, 2, 3]);

    await seal(4, 'abcde');
    await seal(5, 'abcde');
    await until(() => {
      const stored = openBaseStore(world.at('a/state/from-0/bases'), latest!.manifest, { readOnly: true });
      const isPruned = stored.get(fromHex(first.base)) === null;
      stored.close();
      return isPruned;
    });
    expect(world.table('a', 5)).toBe(world.text('a/data.csv'));
    const { setup } = await inspectNode(world.at('a/node.json'), { embedded: true });
    const ledger = await new EpochLedger(ledgerOptionsOf(setup!.config, setup!.consortium, suite)).refresh();
    // Epoch 2 had only three inputs, so the row was disputed there, and its break named the field.
    expect(ledger.breaks()).toMatchObject([
      { field: '(record)', status: 'open', first: 0, last: 5 },
      { field: 'v', status: 'cleared', first: 2, last: 2 },
    ]);
    expect(world.errors).toEqual([]);
  },
);

it('a private table is kept while its OPRF key is, and its store is deleted afterwards', SLOW, async () => {
  const oprf = { budget: 200, allowance: 200 };
  await configure({ keepResults: 1 });
  install(0, KEYS, { oprf });
  await open(BANKS);
  await seal(0);
  await change(BANKS, 1, KEYS, { oprf });
  await seal(1);
  expect(about('a', 1)).toMatchObject({ claims: 1, changesSince: 0 });
  await expectVerifiable('a', 1, [1]);
  await change(BANKS, 2, KEYS, { oprf, newKey: true });
  await seal(2);
  expect(about('a', 2)).toMatchObject({ claims: SIZE, changesSince: null });
  await until(() => !existsSync(world.at('a/state/from-0/bases')));
});

it('banks that all lose the table in the middle of an epoch go on with an empty start', SLOW, async () => {
  await configure();
  install(0, KEYS);
  await open(BANKS);
  await seal(0);
  const { handle } = Epoch.prototype;
  const voters = new Set<number>();
  const losingVotes = vi.spyOn(Epoch.prototype, 'handle').mockImplementation(function (
    this: Epoch,
    from,
    message,
  ) {
    if (message.type !== 'vote' || message.epoch === 0) return handle.call(this, from, message);
    voters.add(from);
    return null;
  });
  await Promise.all(BANKS.map((bank) => world.bank(bank).requestEpoch()));
  await until(() => voters.size === BANKS.length);
  await world.closeAll();
  losingVotes.mockRestore();
  for (const bank of BANKS) removeBaseStore(world.at(`${bank}/state/from-0/bases`));
  await open(BANKS);
  await change(BANKS, 1, KEYS, { emptyStart: true });
  await seal(1);
  expect(about('a', 1)).toMatchObject({ state: 'complete', claims: SIZE, changesSince: null });
});

it(
  'a consortium can return to an earlier manifest, whose old runs are no sign of a lost log',
  SLOW,
  async () => {
    await configure();
    install(0, KEYS);
    await open(BANKS);
    await seal(0);
    await change(BANKS, 1, KEYS);
    await seal(1);
    const from = world.lines.length;
    for (const bank of BANKS)
      world.write(`${bank}/successors/2.manifest.json`, world.json('a/manifest.json'));
    await world.said(BANKS, 'manifest changed', from);
    await world.closeAll();
    await open(BANKS);
    await seal(2);
    expect(about('a', 2)).toMatchObject({ claims: 1, changesSince: 1 });
  },
);

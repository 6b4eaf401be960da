// Unreadable rows that a program gives to `reconcile`, to `records` and to `apply`.
import { expect, it, onTestFinished } from 'vitest';
import { type ConcordatError, Dataset, defineSchema, reconcile } from '../../../src/index.js';
import { openSource, readCsv, readSource } from '../../../src/sources/index.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { Folder } from '../../cli/folder.js';
import { all } from '../../testing/test-consortium-fixture.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  key: ['account'],
  absence: 'vote',
  fields: {
    account: { type: 'integer' },
    balance: { type: 'decimal', scale: 2 },
    pin: { type: 'integer', sensitive: true },
  },
});
const BANKS = ['a', 'b', 'c', 'd'] as const;
const rowOf = (account: number, changes = {}) => ({ account, balance: '1.00', pin: '7', ...changes });
const GOOD = [1, 2, 3].map((account) => rowOf(account));
const BAD = [rowOf(1), rowOf(2, { balance: 'raw-cell' }), rowOf(3, { pin: 'raw-secret' })];
const TOLD = [
  { key: '2', place: 'row 1', column: 'balance', reason: expect.stringContaining('"raw-cell"') },
  { key: '3', place: 'row 2', column: 'pin', reason: '*** is not an integer' },
];

/** Starts four banks, of which `a` has the rows in `source.rows`, and the others the good ones. */
async function start(maxUnreadableRows: number, rows: object[], build = (own: object[]): unknown => own) {
  const source = { rows, reads: 0, errors: [] as ConcordatError[], log: [] as object[] };
  const write = (fields: object, event: string) => void source.log.push({ event, ...fields });
  const consortium = await createTestConsortium({
    schema,
    banks: BANKS,
    profile: 'guarded',
    parameters: { delta: 100, ...(maxUnreadableRows > 0 && { maxUnreadableRows }) },
    records(bank) {
      if (bank === 'a') source.reads++;
      return bank === 'a' ? (build(source.rows) as typeof GOOD) : GOOD;
    },
    logger: { debug: write, info: write, warn: write, error: write },
    onError: (error, bank) => void (bank === 'a' && source.errors.push(error)),
  });
  onTestFinished(() => consortium.close());
  const runEpoch = async () => consortium.banks.a.result((await consortium.runEpoch()).epoch);
  return { consortium, source, runEpoch };
}

it('a bank that follows the advice of its refusal takes part, and keeps its own report over a restart', async () => {
  const { consortium, source, runEpoch } = await start(0, BAD);
  expect((await runEpoch()).notCompared).toEqual([{ bank: 'a', keys: 'all', cause: 'left-out' }]);
  const [, limit] = /node change --max-unreadable-rows (\d+)/.exec(source.errors[0]!.message)!;
  await consortium.changeManifest({ terms: { maxUnreadableRows: Number(limit) } });

  const result = await runEpoch();
  const notCompared = [{ bank: 'a', keys: 2, cause: 'unreadable' }];
  expect(result).toMatchObject({ isClean: false, unreadableRows: TOLD, notCompared });
  expect(await all(result.rows)).toHaveLength(3);
  expect(source.errors.at(-1)!.detail).toMatchObject({ code: 'RECORDS_UNREADABLE', rows: TOLD });
  const other = await consortium.banks.b.result(result.epoch);
  expect(other.unreadableRows).toEqual([]);
  expect(JSON.stringify([other, source.log])).not.toContain('raw-');
  expect(JSON.stringify([result, source.errors.map(({ message }) => message)])).not.toContain('raw-secret');

  source.rows = GOOD;
  const restarted = await consortium.restart('a');
  expect((await restarted.result(result.epoch)).unreadableRows).toEqual(TOLD);
  expect(await runEpoch()).toMatchObject({ isClean: true, unreadableRows: [] });
});

it('a bank that crashes within an epoch reports the rows that it offered, and not those that it has now', async () => {
  const { consortium, source } = await start(2, BAD);
  for (const bank of BANKS) await consortium.banks[bank].requestEpoch();
  const hasBegun = () => source.log.filter((line) => 'claims' in line).length === BANKS.length;
  while (!hasBegun()) await consortium.clock.advance(1);
  consortium.crash('a');
  source.rows = GOOD;
  const restarted = await consortium.restart('a');
  await consortium.clock.advance(20_000);
  expect(await restarted.result(0)).toMatchObject({ unreadableRows: TOLD });
  expect(source.reads).toBe(1);
});

it('apply makes and corrects unreadable rows without a whole read, up to the limit', async () => {
  const { consortium, source, runEpoch } = await start(2, [rowOf(1), rowOf(2, { balance: 'x' }), rowOf(3)]);
  async function toldAfter(...changes: object[]) {
    consortium.banks.a.apply(changes as [], consortium.clock.now);
    return (await runEpoch()).unreadableRows.map(({ key, place }) => `${key} in ${place}`);
  }
  expect(await toldAfter()).toEqual(['2 in row 1']);
  expect(await toldAfter()).toEqual(['2 in row 1']);
  expect(await toldAfter({ upsert: rowOf(2, { balance: 'y' }) })).toEqual(['2 in apply']);
  expect(
    await toldAfter({ upsert: rowOf(9, { pin: 'z' }) }, { upsert: rowOf(2) }, { remove: { account: 9 } }),
  ).toEqual([]);
  expect(source.reads).toBe(1);

  source.rows = GOOD.map((row) => ({ ...row, balance: 'x' }));
  expect(await toldAfter(...source.rows.map((upsert) => ({ upsert })))).toEqual([]);
  const failure = source.errors.find(({ code }) => code === 'RECORDS_FAILED');
  expect(failure?.message).toContain('--max-unreadable-rows 20');
  expect(() => consortium.banks.a.apply([{ upsert: rowOf(1.5) }], consortium.clock.now)).toThrow('"account"');
});

it('apply refuses an invalid value without the term, and names it', async () => {
  const { consortium } = await start(0, GOOD);
  const apply = () => consortium.banks.a.apply([{ upsert: BAD[1]! }], consortium.clock.now);
  expect(apply).toThrow(/"maxUnreadableRows".*node change --max-unreadable-rows 20/);
});

type Skipping = { skipBadRows?: boolean };
const withNotes = (rows: object[]) => rows.map((row) => ({ ...row, note: 'ours' })) as [];
const csvOf = (rows: object[]) =>
  `account,balance,pin\n${rows.map((row) => `${Object.values(row)}\n`).join('')}`;

/** The ways in which a program builds its dataset itself. */
const BUILDERS: Record<string, (rows: object[], options: Skipping) => unknown> = {
  fromObjects: (rows, options) =>
    Dataset.fromObjects(schema, withNotes(rows), { ignore: ['note'], ...options }),
  fromAsync: (rows, options) => Dataset.fromAsync(schema, withNotes(rows), { ignore: ['note'], ...options }),
  readCsv: (rows, options) =>
    readCsv(schema, Buffer.from(csvOf(rows)), { file: 'a.csv', ...options }).dataset,
  async readSource(rows, options) {
    const folder = new Folder();
    try {
      const source = await openSource(folder.write('a.csv', csvOf(rows)), { schema });
      return (await readSource(schema, source, options)).dataset;
    } finally {
      folder.remove();
    }
  },
};

it.each(Object.keys(BUILDERS))(
  'a bank that uses %s takes part once it follows the advice of its refusal',
  async (way) => {
    const options: Skipping = {};
    const { source, runEpoch } = await start(2, BAD, (rows) => BUILDERS[way]!(rows, options));
    expect((await runEpoch()).notCompared).toEqual([{ bank: 'a', keys: 'all', cause: 'left-out' }]);
    expect(source.errors[0]!.message).toContain('skipBadRows: true');

    options.skipBadRows = true;
    const result = await runEpoch();
    expect(result.notCompared).toEqual([{ bank: 'a', keys: 2, cause: 'unreadable' }]);
    expect(result.unreadableRows).toMatchObject(TOLD.map(({ key, column }) => ({ key, column })));
    expect(JSON.stringify([result, source.errors.map(({ message }) => message)])).not.toContain('raw-secret');
  },
);

it.each([
  [0, {}, /skipBadRows: true.*--max-unreadable-rows 20/],
  [1, { skipBadRows: true }, /row 1, in "balance".*--max-unreadable-rows 20/],
])(
  'a bank that builds its dataset under a limit of %i with %j is told to raise it',
  async (limit, options, advice) => {
    const { source, runEpoch } = await start(limit, BAD, (rows) => BUILDERS.fromObjects!(rows, options));
    expect((await runEpoch()).notCompared).toEqual([{ bank: 'a', keys: 'all', cause: 'left-out' }]);
    expect(source.errors[0]!.message).toMatch(advice);
  },
);

it.each([
  ['an invalid key', [rowOf(1), rowOf(2.5)]],
  ['the key of a good row', [rowOf(1), rowOf(1, { balance: 'x' })]],
])('skipBadRows does not skip an object with %s', (_, rows) => {
  expect(() => BUILDERS.fromObjects!(rows, { skipBadRows: true })).toThrow(/^row 1: /);
});

const dryRun = (a: unknown, options = {}) =>
  reconcile({ schema, datasets: { a: a as [], b: GOOD }, ...options });

it('reconcile takes bad rows with the option that its refusal proposes', async () => {
  const error = await dryRun(BAD).catch((error) => error);
  expect(error.detail).toMatchObject({ code: 'DATASET_ROW_INVALID', bank: 'a', row: 1 });
  const [, limit] = /maxUnreadableRows: (\d+)$/.exec(error.message)!;
  expect(await dryRun(BAD, { maxUnreadableRows: Number(limit) })).toMatchObject({
    isClean: false,
    unreadableRows: TOLD,
  });
});

it.each([
  ['an invalid key', [rowOf(1), rowOf(2.5)]],
  ['an unknown property', [rowOf(1), rowOf(2, { other: 1 })]],
  ['the key of a good row', [rowOf(1), rowOf(1, { balance: 'x' })]],
  ['the key of a bad row', [rowOf(1, { balance: 'x' }), rowOf(1, { balance: 'y' })]],
])('reconcile refuses a row with %s, whatever the limit', async (_, rows) => {
  const error = await dryRun(rows, { maxUnreadableRows: 9 }).catch((error) => error);
  expect(error.detail).toMatchObject({ code: 'DATASET_ROW_INVALID', bank: 'a', row: 1 });
  expect(error.message).not.toContain('maxUnreadableRows');
});

it('reconcile takes the bad last row of a dataset only if its file has a final line end', async () => {
  const datasetOf = (text: string) =>
    readCsv(schema, Buffer.from(text), { file: 'a.csv', skipBadRows: true }).dataset;
  const text = 'account,balance,pin\n1,1.00,7\n2,1.00,';
  const { unreadableRows } = await dryRun(datasetOf(`${text}\n`), { maxUnreadableRows: 1 });
  expect(unreadableRows).toMatchObject([{ key: '2', place: 'a.csv:3', column: 'pin' }]);
  await expect(dryRun(datasetOf(text), { maxUnreadableRows: 1 })).rejects.toMatchObject({
    code: 'OPTION_INVALID',
  });
});

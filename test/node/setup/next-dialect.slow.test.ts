import { rmSync, utimesSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type BankConfig, openBank } from '../../../src/node/index.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { readConfig } from '../../../src/node/service/config.js';
import { dataInForce, declaredDialect } from '../../../src/node/service/node-dialect.js';
import { prepareNextDialect } from '../../../src/node/setup/next-dialect.js';
import { withoutFields } from '../../../src/sources/dialects/define-dialect.js';
import {
  DIALECT,
  expectedTable,
  NEXT_DIALECT,
  NEXT_SCHEMA,
  OperatedWorld,
  SCHEMA,
} from './operated-world.js';

const CHANGE = 'change --schema ./next.json';
const AT_A = '--exchange ./exchange --config ./a/node.json';
const CHECK = 'node check --config ./a/node.json';
const NEXT_TABLE = expectedTable(1, { isNext: true });

/** Returns a consortium of one bank that has sealed an epoch. */
async function create(): Promise<OperatedWorld> {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  return world;
}

/** Makes a change, and returns the first table that is sealed after it. */
async function tableAfter(world: OperatedWorld, change: string, epoch = 1): Promise<string> {
  const { ended } = await world.propose(['a'], change);
  await world.runOnce(['a'], epoch);
  expect(await ended).toEqual([0]);
  return world.sealedTable('a', epoch);
}

const setData = (world: OperatedWorld, data: object): void =>
  world.alter('a/node.json', { data: { source: world.at('export.csv'), ...data } });

it('--dialect wins over the schema’s entry, outlasts a change of terms, and is carried over to a third schema', async () => {
  const world = await create();
  world.alter('next.json', { dialects: { a: {} } });
  world.write('own.json', NEXT_DIALECT);
  expect(await tableAfter(world, `${CHANGE} --dialect ./own.json`)).toBe(NEXT_TABLE);
  expect(world.printed).toContain(`${JSON.stringify(NEXT_DIALECT)}, from ${world.at('own.json')}`);
  expect(await world.command(`node ${CHANGE} --dialect ./own.json ${AT_A}`)).toContain(
    '--dialect has no effect',
  );
  expect(await tableAfter(world, 'change --delta 400', 2)).toBe(expectedTable(2, { isNext: true }));
  world.write('next.json', {
    ...NEXT_SCHEMA,
    version: 3,
    fields: { ...NEXT_SCHEMA.fields, balance: undefined },
  });
  expect(await tableAfter(world, CHANGE, 3)).toBe('id,tax\n1,0.75\n2,0.75\n');
  const { consortiumId } = world.json('a/successors/after-0.manifest.json');
  world.write(`a/successors/${consortiumId!.slice(0, 16)}.dialect.json`, { decimal: ',' });
  expect(await world.command(CHECK, 2)).toContain('dialect.json, which differs');
});

it('the next dialect applies beside an old dialect file, is corrected where the check says, and hides no other edit', async () => {
  const world = await create();
  setData(world, {});
  world.write('export.dialect.json', DIALECT);
  expect(await tableAfter(world, CHANGE)).toBe(NEXT_TABLE);
  await world.command('node backup ./a.tgz --config ./a/node.json');

  const corrected = { ...NEXT_DIALECT, negate: ['tax'] };
  world.write('export.dialect.json', corrected);
  expect(await world.command(CHECK, 2)).toContain('export.dialect.json, which differs');
  rmSync(world.at('export.dialect.json'));
  setData(world, { dialect: corrected });
  const said = await world.command(CHECK, 2);
  expect(said).toContain('"data.dialect", which differs');
  world.write(/the dialect is in (\S+):/.exec(said)![1]!.slice(world.path.length), corrected);
  setData(world, {});
  await world.runOnce(['a'], 2);
  expect(await world.sealedTable('a', 2)).toContain('1,3.25,-0.75');
});

it('a running bank with a configuration object takes the next dialect at the switch', async () => {
  const world = await create();
  const bank = await openBank({ config: readConfig(world.at('a/node.json')).orThrow() as BankConfig });
  try {
    await world.command(`node ${CHANGE} ${AT_A}`);
    world.exportFor(1);
    await expect.poll(() => bank.requestEpoch(), { timeout: 60_000 }).toBeDefined();
    await world.sealed('a', 1);
  } finally {
    await bank.close();
  }
  expect(await world.sealedTable('a', 1)).toBe(NEXT_TABLE);
});

it('a recovery changes the dialect together with the schema', async () => {
  const world = await create();
  const said = await world.command(`node recover --from 5 --schema ./next.json --json ${AT_A}`);
  expect(await world.command(CHECK)).toContain('"fee":"1.50"');
  await world.command(`node recover --confirm ${/"code": ?"(\w+)"/.exec(said)![1]} ${AT_A}`);
  await world.runOnce(['a'], 5);
  expect(await world.sealedTable('a', 5)).toBe(expectedTable(5, { isNext: true }));
});

it('a change is refused for a missing column even in an old export, but not for an invalid cell', async () => {
  const world = await create();
  setData(world, { dialect: DIALECT, maxAgeSeconds: 3600 });
  utimesSync(world.write('export.csv', 'id,balance,fee\n1,many,150\n'), 1, 1);
  const fields = { ...SCHEMA.fields, note: { type: 'string', optional: true } };
  world.write('next.json', { ...NEXT_SCHEMA, fields });
  for (const step of ['change', 'recover --from 5'])
    expect(await world.command(`node ${step} --schema ./next.json ${AT_A}`, 2)).toMatch(
      /"constants": { "note": "" }.*--dialect/,
    );
  world.write('own.json', { ...DIALECT, constants: { note: '' } });
  expect(await tableAfter(world, `${CHANGE} --dialect ./own.json`)).toContain('1,2.25,1.50,\n');
});

it('a change is refused if the next dialect does not fit, or comes without a schema', async () => {
  const world = await OperatedWorld.create('a');
  world.write('next.json', { ...NEXT_SCHEMA, fields: { ...SCHEMA.fields, fee: { type: 'string' } } });
  expect(await world.command(`node ${CHANGE} ${AT_A}`, 2)).toContain('needs another --dialect');
  expect(await world.command(`node change --dialect ./next.json ${AT_A}`, 2)).toContain('requires --schema');
});

it('a renamed field does not silently lose its settings', async () => {
  const world = await OperatedWorld.create('a');
  const { fee, ...others } = SCHEMA.fields;
  const fields = { ...others, charge: { ...fee, columns: ['fee'] } };
  const schema = world.write('next.json', { ...NEXT_SCHEMA, fields });
  const node = { ...(await readNode(world.at('a/node.json'))), onStatus() {} };
  await expect(prepareNextDialect(node, { schema })).rejects.toThrow('settings for "fee"');
});

it('a stored dialect stays in force under a later manifest with the same schema', async () => {
  const world = await create();
  await tableAfter(world, CHANGE);
  const { config, consortium } = await readNode(world.at('a/node.json'));
  const { schema } = consortium.manifest;
  const manifest = { schema, consortiumId: new Uint8Array(32) } as typeof consortium.manifest;
  const data = dataInForce(config, { ...consortium, manifest, previous: consortium });
  expect(declaredDialect(data!).json).toEqual(NEXT_DIALECT);
});

it('the schema’s entry does not replace a dialect with which the bank has overridden it', async () => {
  const world = await OperatedWorld.create('a');
  for (const [dialect, entry] of [
    [DIALECT, {}],
    [{}, DIALECT],
    [{ decimal: ',' }, {}],
  ]) {
    setData(world, { dialect });
    world.write('next.json', { ...SCHEMA, version: 2, dialects: { '*': entry } });
    expect(await world.command(`node ${CHANGE} ${AT_A}`, 2)).toContain('with --dialect');
  }
});

it('a change is refused while a condition would fail or select other rows, until --dialect restates it', async () => {
  const world = await create();
  world.alter('next.json', { dialects: {} });
  const ownChange = `${CHANGE} --dialect ./own.json`;
  world.write('own.json', { ...NEXT_DIALECT, where: ['status = A'] });
  for (const [data, change, reason] of [
    [{}, ownChange, 'neither a field nor one column'],
    [{ asOf: 0 }, CHANGE, 'must name a date field'],
    [{ where: ['fee = 1.50'] }, ownChange, 'could select different rows'],
    [{ where: ['tax = 75'] }, CHANGE, 'could select different rows'],
    [{ dialect: { ...DIALECT, where: ['FEE = 1.50'] } }, CHANGE, 'could select different rows'],
  ] as const) {
    setData(world, { dialect: DIALECT, ...data });
    expect(await world.command(`node ${change} ${AT_A}`, 2)).toContain(reason);
  }
  world.write('own.json', { ...NEXT_DIALECT, where: ['fee = 150'] });
  expect(await tableAfter(world, ownChange)).toBe(NEXT_TABLE);
});

it('a repeated command does not replace the dialect that the operator chose', async () => {
  const world = await create();
  world.alter('next.json', { dialects: {} });
  world.write('own.json', NEXT_DIALECT);
  const { ended } = await world.propose(['a'], `${CHANGE} --dialect ./own.json`);
  expect(await world.command(`node ${CHANGE} ${AT_A}`, 2)).toContain('stored another dialect');
  await world.runOnce(['a'], 1);
  await ended;
  expect(await world.sealedTable('a', 1)).toBe(NEXT_TABLE);
});

it('a node from a backup that predates the schema refuses its export until it has the new dialect', async () => {
  const world = await create();
  await world.command('node backup ./a.tgz --config ./a/node.json');
  const dialect = { impliedDecimals: { balance: 2, fee: 2, tax: 2 } };
  world.alter('next.json', { fields: { ...SCHEMA.fields, ...NEXT_SCHEMA.fields }, dialects: { a: dialect } });
  await tableAfter(world, CHANGE);
  const succession = world.text('a/successors/1.succession.json');
  rmSync(world.at('a'), { recursive: true });
  await world.command('node restore ./a.tgz --out ./a');
  world.write('a/successors/1.succession.json', succession);
  const refusal = /(\S+): it is missing, and the old dialect predates/;
  const [, file] = refusal.exec(await world.command(CHECK, 2))!;
  // A further change must not carry the old dialect over either.
  world.alter('next.json', { version: 3, dialects: {} });
  expect(await world.command(`node ${CHANGE} ${AT_A}`, 2)).toMatch(refusal);
  world.write(file!.slice(world.path.length), dialect);
  setData(world, {});
  const said = await world.command(CHECK);
  expect(said).toContain('"tax":"0.75"');
  expect(said).not.toContain('predates');
});

it('a dialect that is carried over loses only its settings for the fields that are gone', () => {
  const general = { delimiter: ';', where: ['gone = 1'] };
  const ofGone = {
    constants: { gone: 1 },
    debits: { gone: 'debit' },
    minus: 'debit',
    normalise: { gone: [] },
  } as const;
  const ofBoth = {
    negate: ['gone', 'kept'],
    impliedDecimals: { gone: 2, kept: 3 },
    nulls: { gone: ['-'], '*': ['?'] },
  };
  expect(withoutFields({ ...general, ...ofGone, ...ofBoth }, ['gone'])).toEqual({
    ...general,
    negate: ['kept'],
    impliedDecimals: { kept: 3 },
    nulls: { '*': ['?'] },
  });
  expect(withoutFields({ ...ofGone, nulls: ['other'] }, ['other'])).toEqual({ ...ofGone, nulls: ['other'] });
});

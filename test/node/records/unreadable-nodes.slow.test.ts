// What the operators of four real nodes see of an unreadable row, until it is corrected.
import { existsSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { concordat } from '../../cli/built.js';
import { BANKS, founded, KEYS, World } from '../service/world.js';
import { definition } from './tables.js';

const schema = parseSchema({ ...definition, fields: { k: { type: 'integer' }, v: { type: 'integer' } } });

it('each bank sees its own unreadable rows in its files, page, metrics and check, and in no log', async () => {
  const world = new World();
  onTestFinished(() => world.halt().then(() => world.remove()));
  await world.configure({ epochs: { gatherMs: 120_000 } });
  const manifest = manifestDocument(founded(KEYS, schema, 1000, undefined, { maxUnreadableRows: 2 }));
  for (const bank of BANKS) world.write(`${bank}/manifest.json`, manifest);
  async function seal(epoch: number, rowsOf: (bank: string) => string): Promise<void> {
    for (const bank of BANKS) world.write(`${bank}/data.csv`, `k,v\n${rowsOf(bank)}\n`);
    if (epoch === 0) await world.start(BANKS, { log: 'new' });
    world.request(BANKS);
    await world.sealed(BANKS, epoch);
  }
  const openBreaks = async (): Promise<string[]> => {
    const { stdout } = await concordat(world.at('d'), 'breaks', 'list', '--json');
    return JSON.parse(stdout).breaks.map(({ key }: { key: string }) => key);
  };

  const dirty = (bank: string) => `1,1\n2,${bank === 'a' ? '<raw-a>' : 2}\n3,raw-${bank}`;
  await seal(0, dirty);
  await seal(1, (bank) => `0,0\n${dirty(bank)}`);
  expect(world.text('a/results/000001/rejects.csv').split('\n')).toEqual([
    'file,line,column,cell,reason,key',
    `${world.at('a/data.csv')},4,v,<raw-a>,"""<raw-a>"" is not an integer",2`,
    `${world.at('a/data.csv')},5,v,raw-a,"""raw-a"" is not an integer",3`,
    '',
  ]);
  expect(await world.metricsOf('a')).toMatch(/^concordat_last_seal_unreadable_rows\S* 2$/m);
  expect(await world.pageOf('a')).toMatch(/data\.csv:4<.*&lt;raw-a&gt;.*rejects\.csv/s);
  expect(await world.pageOf('b')).not.toContain('raw-a');
  expect(JSON.stringify(world.lines)).not.toContain('raw-');
  expect(await openBreaks()).toEqual(['3', '2']);
  const exported = await concordat(world.at('a'), 'export', '--epoch', '1', '--out', 'shown');
  expect(exported.code, exported.stderr).toBe(0);
  expect(world.text('a/shown/breaks.csv').match(/,a,,unreadable,/g)).toHaveLength(2);
  const check = await concordat(world.at('a'), 'node', 'check');
  expect(check.code, check.stderr).toBe(0);
  expect(check.stderr).toMatch(/data\.csv:4:v: "<raw-a>" is not an integer.* key "2"/);

  await seal(2, () => '0,0\n1,1\n2,2\n3,3');
  expect(existsSync(world.at('a/results/000002/rejects.csv'))).toBe(false);
  expect(await world.metricsOf('a')).toMatch(/^concordat_last_seal_unreadable_rows\S* 0$/m);
  expect(await openBreaks()).toEqual([]);
}, 120_000);

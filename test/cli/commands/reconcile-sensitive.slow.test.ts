import { readdirSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { RESULT_FILES } from '../../../src/node/operator/page-results.js';
import { serveOperator } from '../../../src/node/operator/server.js';
import { BANKS, founded, KEYS, World } from '../../node/service/world.js';
import { concordat } from '../built.js';

/** Matches every sensitive value and the differences between amounts, but no hex or base64 text. */
const CANARY = /Qz!|éQz|\.7391|1931-0/;
const schemaOf = (sensitive: boolean) => ({
  name: 'x',
  version: 1,
  absence: 'abstain',
  key: ['iban', 'branch'],
  fields: {
    iban: { type: 'string', sensitive },
    branch: { type: 'integer' },
    owner: { type: 'string', sensitive },
    salary: { type: 'decimal', scale: 4, sensitive },
    born: { type: 'date', formats: ['d/M/yyyy', 'M/d/yyyy'], sensitive },
    city: { type: 'string' },
  },
});

/** Keys that are unanimous, settled, disputed, open and unvouched, a rule behind breaks, and rows that are bad in each way. */
function exportOf(bank: number, hasBadRows = true): Buffer {
  const odd = bank === 0;
  const rows = [
    'iban,branch,owner,salary,born,city',
    'Qz!shifted,Qz!owner,Qz!,1.7391,1931-01-01,Qz!city',
    'Qz!same,1,éQz!,5.73910,1931-01-01,Bern',
    `Qz!a / Qz!b,1,Qz!${odd},${odd ? '9.7391' : '2'},1931-0${odd ? 2 : 3}-01,${odd ? 'Basel' : 'Bern'}`,
    `Qz!open,1,Qz!${Math.max(bank, 1)},${bank}.7391,1931-0${odd ? 2 : 3}-01,Bern`,
    `Qz!only${bank},1,Qz!,1.7391,1931-01-01,Bern`,
    ...[1, 2, 3].map((i) => `Qz!sign${i},1,Qz!,${odd ? '-' : ''}${i}.7391,1931-01-01,Bern`),
    'Qz!bad,1,Qz!,"1,7391",1/2/1931,Bern',
    'Qz!twice,1,Qz!a,1,1931-01-01,Bern',
    'Qz!twice,1,Qz!b,1,1931-01-01,Bern',
    'Qz!filtered,2,Qz!,1,1931-01-01,Bern',
  ];
  const kept = rows.filter((row) => hasBadRows || !/^Qz!(shifted|bad|twice)/.test(row));
  return Buffer.from(kept.join('\n'));
}

let world: World;
beforeEach(() => {
  world = new World();
});
afterEach(async () => {
  await world.halt();
  world.remove();
});
const filesIn = (path: string) =>
  Object.fromEntries(readdirSync(world.at(path)).map((name) => [name, world.text(`${path}/${name}`)]));
const leaking = (texts: Record<string, string>) =>
  Object.keys(texts)
    .filter((name) => CANARY.test(texts[name]!))
    .sort();
const said = async (...args: string[]) => Object.values(await concordat(world.path, ...args)).join('\n');

async function outputs(sensitive: boolean, ...flags: string[]): Promise<Record<string, string>> {
  // `--for` refuses bad rows of other banks.
  const hasBadRows = (bank: string) => !flags.includes('--for') || flags.includes(bank);
  for (const [i, bank] of BANKS.entries())
    writeFileSync(world.at(`${bank}.csv`), exportOf(i, hasBadRows(bank)));
  const args = [
    '--schema',
    world.write('s.json', schemaOf(sensitive)),
    ...BANKS.map((bank) => `${bank}.csv`),
  ];
  return {
    check: await said('check', ...args),
    checkJson: await said('check', '--json', ...args),
    refusal: await said('reconcile', ...args),
    terminal: await said('reconcile', '--skip-bad-rows', '--seed', '1', ...flags, ...args),
    ...filesIn('out'),
  };
}

describe('canary values', () => {
  it('are found in every output for people where no field is sensitive', async () => {
    expect(leaking(await outputs(false))).toEqual(
      expect.arrayContaining([
        'breaks.csv',
        'check',
        'checkJson',
        'explain.jsonl',
        'refusal',
        'rejects.csv',
        'report.html',
        'terminal',
      ]),
    );
  });

  it('of sensitive fields are in the agreed table, in the file that was asked for, and nowhere else', async () => {
    const all = await outputs(true, '--unmasked-breaks');
    expect(leaking(all)).toEqual(['breaks-unmasked.csv', 'reconciled.csv', 'tree.bin']);
    expect(all['breaks.csv']).toContain('Basel');
    const keys = (name: string) =>
      new Set(
        all[name]!.trim()
          .split('\n')
          .slice(1)
          .map((line) => line.split(',')[0]),
      );
    expect(keys('breaks.csv')).toEqual(keys('breaks-unmasked.csv'));
    expect(keys('breaks.csv').size).toBe(9);
    for (const key of keys('breaks.csv')) expect(key).toMatch(/^(\*{3} \/ 1 )?#\d$/);

    const own = await outputs(true, '--json', '--for', 'a', '--profile', 'shared', '--statistics', 'on');
    expect(leaking(own)).toEqual(['reconciled.csv', 'tree.bin']);
    expect(own.terminal).toMatch(/"sum": "\*{3}",\s+"mean": "\*{3}"/);
  });

  it('are not in the errors of the library', () => {
    const good = { iban: 'Qz!', branch: '1', owner: 'x', salary: '1', born: '1931-01-01', city: 'x' };
    for (const rows of [[good, good], [{ ...good, salary: 'Qz!' }], [{ ...good, born: '1/2/1931' }]])
      expect(() => Dataset.fromObjects(parseSchema(schemaOf(true)), rows)).toThrow(
        /^(?!.*(Qz!|1931)).*\*{3}/,
      );
  });

  it('are not in what a node logs, writes for people or serves', async () => {
    await world.configure({
      epochs: { gatherMs: 600_000 },
      data: { source: 'data.csv', where: ['branch = 1'] },
    });
    const manifest = manifestDocument(founded(KEYS, parseSchema(schemaOf(true))));
    for (const [i, bank] of BANKS.entries()) {
      world.write(`${bank}/manifest.json`, manifest);
      writeFileSync(world.at(`${bank}/data.csv`), exportOf(i, false));
    }
    const token = 'a1'.repeat(32);
    world.alter('a/node.json', { unmaskedBreaks: true });
    await world.start('abcd', { log: 'new' });
    world.request('ab');
    await world.sealed('abcd', 0);
    const all = filesIn('a/results/000000');
    const { monitor, panels } = world.nodes.get('a')!.service;
    const server = await serveOperator({
      host: '127.0.0.1',
      port: 0,
      token,
      monitor,
      panels,
      results: world.at('a/results'),
      store: world.storeOf('a'),
      requestEpoch: () => ({ epoch: 1 }),
    });
    for (const path of [
      '/',
      '/view',
      '/metrics',
      '/ready',
      '/health',
      ...[...RESULT_FILES, 'breaks-unmasked.csv'].map((name) => `/epochs/0/${name}`),
    ])
      all[path] = await (
        await fetch(`${server.url}${path}`, { headers: { authorization: `Bearer ${token}` } })
      ).text();
    await server.close();
    await world.halt();
    world.alter('a/node.json', { data: { source: 'data.csv' } });
    writeFileSync(world.at('a/data.csv'), exportOf(0));
    all.check = await said('node', 'check', '--config', 'a/node.json');
    all.log = JSON.stringify(world.lines);
    expect(all['/view']).toContain('Basel');
    expect(all.check).toContain('not shown');
    expect(all['epoch.json']).toContain('leaves out 1 row');
    expect(all['changes.csv']).not.toContain('filtered');
    expect(leaking(all)).toEqual(['changes.csv']);
    expect(leaking(filesIn('a/results/observations'))).toEqual([]);
    for (const bank of 'ab') await said('export', '--config', `${bank}/node.json`, '--out', `${bank}/out`);
    expect(leaking(filesIn('a/out'))).toEqual(['breaks-unmasked.csv', 'reconciled.csv', 'tree.bin']);
    expect(leaking(filesIn('b/out'))).toEqual(['reconciled.csv', 'tree.bin']);
    expect(leaking(filesIn('b/results/000000'))).toEqual(['changes.csv']);
  });
});

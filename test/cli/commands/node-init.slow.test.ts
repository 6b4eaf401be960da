import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { addFingerprints } from '../fingerprints.js';
import { Folder } from '../folder.js';
import { password } from './setup-fixture.js';

/** Runs `node init` for two banks, each with these rows. */
async function initBanks(rows: Record<string, string>, settings = {}) {
  const folder = new Folder();
  onTestFinished(() => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    folder.remove();
  });
  const banks = { a: '127.0.0.1:1', b: '127.0.0.1:2' };
  const fields = { id: { type: 'string' }, note: { type: 'string', maxLength: 16_384 } };
  folder.write('schema.json', { name: 'notes', version: 1, absence: 'vote', key: ['id'], fields });
  const terms = folder.write('consortium.json', {
    schema: 'schema.json',
    profile: 'shared',
    banks,
    ...settings,
  });
  await addFingerprints(terms, password);
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  const said: string[] = [];
  for (const stream of [process.stdout, process.stderr])
    vi.spyOn(stream, 'write').mockImplementation((text) => said.push(String(text)) > 0);

  const common = ['node', 'init', terms, '--exchange', folder.path, '--kdf-cost', '10'];
  const init = (bank: string) =>
    run([
      ...common,
      '--bank',
      bank,
      '--out',
      folder.at(bank),
      '--data',
      folder.write(`${bank}.csv`, `id,note\n${rows[bank]}\n`),
    ]);
  expect(await Promise.all(Object.keys(banks).map(init))).toEqual([0, 0]);
  return { folder, said };
}

it('node init names every file to be sent, also to the bank that is last in a round', async () => {
  const { folder, said } = await initBanks({ a: 'k,x', b: 'k,x' });
  for (const bank of ['a', 'b'])
    for (const kind of ['pub', 'reveal', 'signature'])
      expect(said.join('')).toContain(`send ${folder.at(`${bank}.${kind}.json`)} to all`);
});

it.each([
  ['short records', 'k,x', {}, 7225],
  ['the longest record of any bank', `k,${'x'.repeat(2000)}`, {}, 2840],
  ['the schema if a bank has no records', '', {}, 872],
  ['the agreed setting', 'k,x', { disclosureRateLimit: 5 }, 5],
])('node init takes the disclosure rate limit from %s', async (_, b, settings, limit) => {
  const { folder, said } = await initBanks({ a: 'k,x', b }, settings);
  const manifestOf = (bank: string) => readFileSync(folder.at(`${bank}/manifest.json`), 'utf8');
  expect(manifestOf('a')).toBe(manifestOf('b'));
  expect(said.join('').match(/disclosureRateLimit\s+(\d+)/)?.[1]).toBe(String(limit));
  expect(said.join('').includes('b stated no record length')).toBe(b === '');
});

it.each([0, 1])(
  'node init measures an export with an unreadable row, and warns of it only beyond the limit %i',
  async (limit) => {
    const { said } = await initBanks({ a: 'k,x', b: 'k,x\nl,' }, { maxUnreadableRows: limit });
    expect(said.join('')).not.toContain('stated no record length');
    expect(said.join('').includes('"maxUnreadableRows": 20')).toBe(limit === 0);
  },
);

it.each([
  ['none', {}],
  ['on', { statistics: 'on' }],
])('node init gives a shared consortium the statistics %s with %j', async (statistics, settings) => {
  const { folder } = await initBanks({ a: 'k,x', b: 'k,x' }, settings);
  expect(folder.json('a/manifest.json').parameters).toMatchObject({ statistics });
});

it.each([
  [10_000, {}],
  [1000, { replication: {} }],
  [3000, { replication: {}, delta: 3000 }],
])('node init chooses a Δ of %i ms for a schema with %j', async (delta, settings) => {
  const { folder } = await initBanks({ a: 'k,x', b: 'k,x' }, settings);
  expect(folder.json('a/manifest.json').parameters).toMatchObject({ delta });
});

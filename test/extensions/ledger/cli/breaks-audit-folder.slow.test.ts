import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { OperatedWorld } from '../../../node/setup/operated-world.js';

const SCHEMA = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'string' }, owner: { type: 'string', sensitive: true }, city: { type: 'string' } },
};

const sha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Returns the content of each file below a folder, by its name. */
function filesBelow(world: OperatedWorld, folder: string): Map<string, string> {
  const names = readdirSync(world.at(folder), { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => statSync(world.at(`${folder}/${name}`)).isFile());
  return new Map(files.map((name) => [name, readFileSync(world.at(`${folder}/${name}`), 'latin1')]));
}

it('the auditor gets the same ledger as the bank, and no row, key or digest of a sensitive value', {
  timeout: 240_000,
}, async () => {
  const world = await OperatedWorld.create('ab', { schema: 'owners.json' }, { 'owners.json': SCHEMA });
  const banks = ['a', 'b'];
  for (const bank of banks) {
    world.alter(`${bank}/node.json`, { data: { source: world.at(`${bank}.csv`) }, keepResults: 2 });
  }
  async function seal(epoch: number, ownerAtB: string): Promise<void> {
    world.write(
      'a.csv',
      'id,owner,city\nagreed,Hidden Agreed,Plaintown\ndisputed,Hidden Ada,Leeds\nlone,Hidden Lone,Lonetown\n',
    );
    world.write(
      'b.csv',
      `id,owner,city\nagreed,Hidden Agreed,Plaintown\ndisputed,Hidden ${ownerAtB},Leeds\n`,
    );
    await world.runOnce(banks, epoch);
  }
  const breaks = async (folder: string, line: string) =>
    JSON.parse(await world.command(`breaks ${line} --json --config ./${folder}/node.json`));

  // The bank has a pruned epoch, a missed one, a change of manifest, a break that changes, and work on all entries.
  await seal(0, 'Bob');
  const { ended } = await world.propose(banks, 'change --delta 400');
  await seal(1, 'Bob');
  await ended;
  await seal(2, 'Bob');
  await seal(3, 'Eve');
  rmSync(world.at('a/results/000002/observations.json'));
  const { key } = JSON.parse(await world.command('breaks person ./nora.pem --json'));
  world.write('people.json', [{ name: 'nora', key, may: ['propose'] }]);
  await breaks('a', 'policy ./people.json');
  const ids = (await breaks('a', 'list')).breaks.map(({ id }: { id: string }) => id);
  await breaks('a', `resolve ${ids.join(' ')} --reason timing --key ./nora.pem`);

  const verified = await breaks('a', 'verify');
  expect(verified).toMatchObject({ seals: 4, missed: 1, statements: 4 });
  expect(await breaks('a', 'audit-folder ./auditor')).toMatchObject({ head: verified.head });
  expect(await breaks('auditor', 'verify')).toEqual(verified);
  const listed = (await breaks('a', 'list')).breaks;
  expect(listed).toMatchObject(Array(3).fill({ status: 'proposed' }));
  expect((await breaks('auditor', 'list')).breaks).toEqual(listed);

  const files = filesBelow(world, 'auditor');
  const kinds = new Set([...files.keys()].map((name) => basename(name).replace(/^\d+/, 'N')));
  expect([...kinds].sort()).toEqual([
    'N.json',
    'N.succession.json',
    'manifest.json',
    'missed-ids.json',
    'node.json',
    'node.sqlite',
    'node.sqlite-journal',
    'observations.json',
    'seal.json',
  ]);
  const own = [...filesBelow(world, 'a').values()].join();
  const plainDigests = [...own.matchAll(/"(?:identity|facts|keyDigest)":"(\w{64})"/g)].map(
    ([, digest]) => digest!,
  );
  expect(plainDigests).toContain(sha256Hex('["disputed","owner"]'));
  expect(own).toContain('[["owner","***"],["city","Lonetown"]]');
  const secrets = [
    'Hidden',
    'Lonetown',
    'Plaintown',
    world.json('a/ledger/secret.json').secret!,
    world.path,
    ...plainDigests,
  ];
  const handedOver = [...files.values()].join();
  expect(secrets.filter((secret) => handedOver.includes(secret))).toEqual([]);

  mkdirSync(world.at('used'));
  await world.command('breaks audit-folder ./used --config ./a/node.json', 2);
  expect(readdirSync(world.at('used'))).toEqual([]);
});

import { existsSync, rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { createKeys, restoreBank, withdrawConsent } from '../../../src/node/index.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { readManifestFile } from '../../../src/node/service/reconfiguration.js';
import { hasConsent } from '../../../src/node/service/standing-consent.js';
import { isSuccessorFor } from '../../../src/node/setup/membership.js';
import { asOption } from '../../../src/node/setup/wording.js';
import { freeAddresses, PASSWORD, until } from '../service/world.js';
import { OperatedWorld } from '../setup/operated-world.js';

/** Consents to a change, makes a backup, and then withdraws the consent. */
async function backUpAndWithdraw(world: OperatedWorld, nodes: string[], change: string, config: string) {
  const { ended } = await world.propose(nodes, change);
  await world.command(`node backup ./a.tgz --config ${config}`);
  for (const node of nodes) world.withdraw(node[0]!);
  await ended;
}

it('a restore suspends and names a pending consent, which a program can then delete', async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  await backUpAndWithdraw(world, ['a'], 'change --delta 400 --name renamed', './a/node.json');
  const archive = world.at('a.tgz');

  const { config, consent } = await restoreBank({ archive, folder: world.at('program') });
  expect(consent).toEqual({
    file: world.at('program/successors/after-0.suspended.json'),
    consortiumId: JSON.parse(world.text('program/successors/after-0.suspended.json')).consortiumId,
    changes: ['changes name from accounts to renamed', 'changes delta from 300 to 400'],
  });
  expect(await withdrawConsent({ config })).toBe(true);
  expect(existsSync(consent!.file)).toBe(false);

  const printed = await world.command('node restore ./a.tgz --out ./command');
  expect(printed).toContain(`${consent!.consortiumId}, which ${consent!.changes.join(', ')}`);
  expect(printed).toContain('repeat the command');
  expect(existsSync(world.at('command/successors/after-0.manifest.json'))).toBe(false);
}, 60_000);

/** Restores bank a in its own place, after it has lost its disk with the exchange. */
async function restoreA(world: OperatedWorld): Promise<void> {
  for (const folder of ['a', 'exchange']) rmSync(world.at(folder), { recursive: true, force: true });
  await world.command('node restore ./a.tgz --out ./a');
}

it.each(['change --delta 400', 'remove-bank c'])(
  'repeating %s renews a suspended consent, and needs no other bank',
  async (change) => {
    const world = await OperatedWorld.create('abc');
    await world.runOnce([...'abc'], 0);
    await backUpAndWithdraw(
      world,
      change.includes('remove') ? [...'ab'] : [...'abc'],
      change,
      './a/node.json',
    );
    await restoreA(world);
    const suspended = world.text('a/successors/after-0.suspended.json');

    // A second restore keeps the suspended consent.
    await world.command('node backup ./a.tgz --config ./a/node.json');
    await restoreA(world);
    const { ended } = await world.propose(['a'], change);
    expect(world.text('a/successors/after-0.manifest.json')).toBe(suspended);
    expect(existsSync(world.at('a/successors/after-0.suspended.json'))).toBe(false);
    world.withdraw('a');
    await ended;
  },
  120_000,
);

it('a suspended consent to a new member is renewed only for the same keys, members and terms', async () => {
  const world = await OperatedWorld.create('abcd');
  await world.runOnce([...'abcd'], 0);
  const [address] = await freeAddresses(1);
  const fingerprint = await createKeys({ bank: 'e', folder: world.at('e'), password: PASSWORD, kdfCost: 10 });
  const id = world.json('a/manifest.json').consortiumId;
  const change = `add-bank e --address ${address} --fingerprint ${fingerprint}`;
  const joined = until(() => existsSync(world.at('exchange/add-e'))).then(() =>
    world.spawn(
      `node join --bank e --out ./e --data ./export.csv --exchange ./exchange --consortium-id ${id} --genesis-id ${id}`,
    ),
  );
  await backUpAndWithdraw(world, [...'abcd'], change, './a/node.json');
  rmSync(world.at('a'), { recursive: true });
  const { config, consent } = await restoreBank({ archive: world.at('a.tgz'), folder: world.at('a') });

  const { consortium, suite } = await readNode(config);
  const successor = readManifestFile(consent!.file, suite);
  const asked = { add: { e: fingerprint }, remove: [], roles: [], settings: {}, spell: asOption };
  const variants = [{}, { add: { e: '0'.repeat(64) } }, { remove: ['b'] }, { settings: { delta: 400 } }];
  expect(
    variants.map((each) => isSuccessorFor(consortium.manifest, { ...asked, ...each }, successor)),
  ).toEqual([true, false, false, false]);

  const { ended } = await world.propose([...'abcd'], change);
  await world.start('abcd');
  expect([await joined, ...(await ended)]).toEqual([0, 0, 0, 0, 0]);
}, 120_000);

it('a restore keeps the later of a suspended consent and one that was placed by hand', async () => {
  const world = await OperatedWorld.create('a');
  world.write('a/successors/after-0.suspended.json', { stale: true });
  world.write('a/successors/after-0.manifest.json', world.json('a/manifest.json'));
  await world.command('node backup ./a.tgz --config ./a/node.json');
  const { consent } = await restoreBank({ archive: world.at('a.tgz'), folder: world.at('new') });
  expect(consent?.consortiumId).toBe(world.json('a/manifest.json').consortiumId);
}, 60_000);

it('a restore names no consent that was withdrawn before the backup, or whose change is in force', async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  const restore = async (folder: string) => {
    await world.command('node backup ./a.tgz --config ./a/node.json');
    return world.command(`node restore ./a.tgz --out ./${folder}`);
  };
  await backUpAndWithdraw(world, ['a'], 'change --delta 400', './a/node.json');
  expect(await restore('first')).not.toMatch(/consent/i);
  const { ended } = await world.propose(['a'], 'change --delta 400');
  await world.runOnce(['a'], 1);
  expect(await ended).toEqual([0]);
  expect(await restore('second')).not.toMatch(/consent/i);
}, 60_000);

it('a restore of partitions suspends the one file on which all depend', async () => {
  const world = await OperatedWorld.create('a', { partitions: ['2'] });
  world.alter('a/partitions/1/node.json', { listen: (await freeAddresses(1))[0] });
  await backUpAndWithdraw(world, ['a/partitions/0'], 'change --delta 400', './a/partitions.json');
  const { consent } = await restoreBank({ archive: world.at('a.tgz'), folder: world.at('new') });
  expect(consent).toMatchObject({
    file: world.at('new/partitions/0/successors/after-0.suspended.json'),
    changes: ['changes delta from 300 to 400'],
  });
  const isConsenting = async () => {
    const { config, consortium, suite } = await readNode(world.at('new/partitions/1/node.json'));
    return hasConsent(config, consortium, suite);
  };
  expect(await isConsenting()).toBe(false);
  rmSync(world.at('exchange'), { recursive: true });
  const { ended } = await world.propose(['new/partitions/0'], 'change --delta 400');
  expect(await isConsenting()).toBe(true);
  world.withdraw('new');
  await ended;
}, 60_000);

import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { restoreBank, withdrawConsent } from '../../../src/node/index.js';
import { freeAddresses } from '../service/world.js';
import { OperatedWorld } from '../setup/operated-world.js';

/** Consents to a change, makes a backup, and then withdraws the consent. */
async function backUpAndWithdraw(world: OperatedWorld, nodes: string[], change: string, config: string) {
  const { ended } = await world.propose(nodes, change);
  await world.command(`node backup ./a.tgz --config ${config}`);
  for (const node of nodes) world.withdraw(node[0]!);
  await ended;
}

it('a restore names a withdrawn consent that it brings back, and both ways to withdraw it work', async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  await backUpAndWithdraw(world, ['a'], 'change --delta 400 --name renamed', './a/node.json');
  const archive = world.at('a.tgz');

  const { config, consent } = await restoreBank({ archive, folder: world.at('program') });
  expect(consent).toEqual({
    file: world.at('program/successors/after-0.manifest.json'),
    consortiumId: JSON.parse(world.text('program/successors/after-0.manifest.json')).consortiumId,
    changes: ['changes name from accounts to renamed', 'changes delta from 300 to 400'],
  });
  expect(await withdrawConsent({ config })).toBe(true);
  expect(existsSync(consent!.file)).toBe(false);

  const printed = await world.command('node restore ./a.tgz --out ./command');
  expect(printed).toContain(`${consent!.consortiumId}, which ${consent!.changes.join(', ')}`);
  expect(printed).toContain(
    `delete ${world.at('command/successors/after-0.manifest.json')} before you start`,
  );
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

it('a restore of partitions names the one file that withdraws for all', async () => {
  const world = await OperatedWorld.create('a', { partitions: ['2'] });
  world.alter('a/partitions/1/node.json', { listen: (await freeAddresses(1))[0] });
  await backUpAndWithdraw(world, ['a/partitions/0'], 'change --delta 400', './a/partitions.json');
  const { consent } = await restoreBank({ archive: world.at('a.tgz'), folder: world.at('new') });
  expect(consent).toMatchObject({
    file: world.at('new/partitions/0/successors/after-0.manifest.json'),
    changes: ['changes delta from 300 to 400'],
  });
}, 60_000);

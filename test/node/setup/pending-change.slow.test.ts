import { readdirSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { BANKS, freeAddresses, until } from '../service/world.js';
import { expectedTable, OperatedWorld } from './operated-world.js';

/** The words in which a restore names each kind of change. */
const CHANGES: Record<string, RegExp> = {
  schema: /which changes schema from accounts version 1 \(\w+\) to accounts version 2 /,
  terms: /which changes maxDifferences from \d+ to 1000 Next/,
  members: /which removes d, changes faults from 1 to 0 /,
  keys: /which replaces the keys of a Next/,
};

async function sealWhilePending(
  kind: string,
  change: string | null,
  staying: readonly string[],
): Promise<void> {
  const world = await OperatedWorld.create('abcd');
  const statusOf = (bank: string) => world.nodes.get(bank)!.service.monitor.status();
  let epoch = 0;
  let isNext = false;

  async function expectExportSealed(banks: readonly string[]): Promise<void> {
    const holder = banks[(await world.sealed(banks, epoch)).indexOf('complete')]!;
    expect(await world.sealedTable(holder, epoch)).toBe(expectedTable(epoch, { isNext }));
    // A bank that misread its export would be outvoted, and show only as a break.
    expect(world.text('sealed/breaks.csv').trim().split('\n')).toHaveLength(1);
  }

  /** Seals epochs until one has the records of bank a, which sits out three after a restore. */
  async function sealWithA(banks: readonly string[]): Promise<void> {
    const isInput = () =>
      world.lines.some(
        (line) =>
          line.msg === 'epoch sealed' && line.epoch === epoch && (line.inputs as string[]).includes('a'),
      );
    do {
      expect(++epoch).toBeLessThan(15);
      world.exportFor(epoch);
      await until(() =>
        banks.every((bank) => world.nodes.get(bank)!.service.isInService && statusOf(bank).epoch === epoch),
      );
      world.request(banks);
      await expectExportSealed(banks);
    } while (!isInput());
  }

  await world.runOnce(BANKS, epoch);
  const line = change ?? `change --rotate a --fingerprint ${await world.nextKeys('a')}`;
  const commands = await world.propose(staying, line);
  // Only bank a keeps its consent, so the change stays pending.
  const renewals = staying.slice(1).map((bank) => world.withdraw(bank));
  await world.runOnce(BANKS, ++epoch);
  await expectExportSealed(BANKS);

  await world.start(BANKS);
  await world.command('node backup ./a.tgz --config ./a/node.json');
  await world.halt('a');
  rmSync(world.at('a'), { recursive: true });
  await commands.ended;
  expect(await world.command('node restore ./a.tgz --out ./a')).toMatch(CHANGES[kind]!);
  await world.command('verify --manifest ./a/manifest.json ./a/results/000001/seal.json');
  await world.start('a');
  expect(statusOf('a').isStoreLost).toBe(true);
  await sealWithA(BANKS);
  expect([statusOf('a').pendingChange, statusOf('b').pendingChange]).toEqual([
    expect.stringContaining('is suspended'),
    null,
  ]);
  const repeated = await world.propose(['a'], line);
  await until(() => statusOf('b').pendingChange?.includes('the consent of a'));

  const renewOwn = world.withdraw('a');
  await repeated.ended;
  await until(() => BANKS.every((bank) => !statusOf(bank).pendingChange));
  await sealWithA(BANKS);
  expect(statusOf('a').predecessor).toBeUndefined();

  // Three other banks switch without the consent of a, which then needs the dialect or the keys from its backup.
  if (kind === 'members') renewOwn();
  for (const renew of renewals) renew();
  await until(() => staying.every((bank) => statusOf(bank).predecessor));
  isNext = kind === 'schema';
  await sealWithA(staying);
}

describe('banks seal their exports through a restart, --once, a backup, a restore and a withdrawal', {
  timeout: 300_000,
}, () => {
  it('while a change of schema is pending', () =>
    sealWhilePending('schema', 'change --schema ./next.json', BANKS));

  it.each([
    ['terms', 'change --max-differences 1000', BANKS],
    ['members', 'remove-bank d', ['a', 'b', 'c']],
    ['keys', null, BANKS],
  ])('while a change of %s is pending', { tags: 'long' }, sealWhilePending);
});

it('a command signs no other change while one is pending, and reports no rollback that it would undo', async () => {
  const world = await OperatedWorld.create('a');
  const commandOf = (change: string) => `node ${change} --exchange ./exchange --config ./a/node.json`;
  const pending = [await world.propose(['a'], 'change --delta 400')];
  const published = readdirSync(world.at('exchange'));
  const addition = `add-bank b --address b:1 --fingerprint ${'0'.repeat(64)}`;
  for (const other of ['change --delta 300', 'change --delta 500', addition])
    expect(await world.command(commandOf(other), 2)).toContain('consents to another change');
  expect(readdirSync(world.at('exchange'))).toEqual(published);
  pending.push(await world.propose(['a'], 'change --delta 400'));

  rmSync(/or delete (\S+) to withdraw from it/.exec(world.printed)![1]!);
  for (const { ended } of pending) expect(await ended).toEqual([2]);
  expect(await world.command(commandOf('change --delta 300'))).toContain('these terms are in force');
});

it('a command says that its change waits for a first seal, only while the manifest has none', async () => {
  const world = await OperatedWorld.create('a');
  async function needsFirstSeal(change: string, epoch: number): Promise<boolean> {
    const from = world.printed.length;
    const { ended } = await world.propose(['a'], change);
    const printed = world.printed.slice(from);
    world.withdraw('a');
    expect(await ended).toEqual([2]);
    await world.runOnce(['a'], epoch);
    return printed.includes('must first seal an epoch');
  }

  expect(await needsFirstSeal('change --delta 400', 0)).toBe(true);
  expect(await needsFirstSeal('change --delta 500', 1)).toBe(false);

  // The seals of an earlier manifest do not count. This node stops before the successor's first epoch.
  const { ended } = await world.propose(['a'], 'change --delta 600');
  await world.start(['a']);
  expect(await ended).toEqual([0]);
  await world.halt();
  expect(await needsFirstSeal('change --delta 700', 2)).toBe(true);
});

describe('a bank with two partitions', () => {
  const FIRST = 'a/partitions/0';
  const SECOND = 'a/partitions/1';
  const NODES = [FIRST, SECOND];
  const NEW_SCHEMA = 'change --schema ./next.json';

  async function create(): Promise<OperatedWorld> {
    const world = await OperatedWorld.create('a', { partitions: ['2'] });
    world.alter(`${SECOND}/node.json`, { listen: (await freeAddresses(1))[0] });
    await world.runOnce(NODES, 0);
    return world;
  }

  const switches = (world: OperatedWorld, epoch: number) =>
    NODES.map((node) => world.hasSwitched(node, epoch));

  it('withdraws for both with one file, and then takes both to another schema with its dialect', async () => {
    const world = await create();
    const withdrawn = await world.propose([FIRST], 'change --delta 400');
    world.withdraw('a');
    expect(await withdrawn.ended).toEqual([2]);
    await world.runOnce(NODES, 1);
    expect(switches(world, 1)).toEqual([false, false]);

    const { ended } = await world.propose([FIRST], NEW_SCHEMA);
    await world.runOnce(NODES, 2);
    expect(await ended).toEqual([0]);
    for (const [i, node] of NODES.entries())
      expect(await world.sealedTable(node, 2)).toBe(expectedTable(2, { isNext: true, ids: [i + 1] }));
  });

  it('withdraws a rotation for both, and consents again for both, wherever its keystore is', async () => {
    const world = await create();
    world.secret('elsewhere.json', world.text('a/a.keystore.json'));
    for (const node of NODES)
      world.alter(`${node}/node.json`, { keys: { keystore: world.at('elsewhere.json') } });
    const { ended } = await world.proposeRotation([FIRST]);
    const renew = world.withdraw('a');
    await ended;
    await world.runOnce(NODES, 1);
    expect(switches(world, 1)).toEqual([false, false]);
    renew();
    await world.runOnce(NODES, 2);
    expect(switches(world, 2)).toEqual([true, true]);
  });

  it('can neither withdraw nor replace a change once partition 0 has switched', async () => {
    const world = await create();
    const { ended } = await world.propose([FIRST], NEW_SCHEMA);
    await world.runOnce([FIRST], 1);
    await ended;
    world.withdraw('a');
    const another = `node change --delta 400 --exchange ./exchange --config ./${FIRST}/node.json`;
    expect(await world.command(another, 2)).toContain('partition 1 has not switched');
    await world.runOnce([SECOND], 1);
    expect(switches(world, 1)).toEqual([true, true]);
  });

  it('completes a withdrawn change to which only the other partition has switched', async () => {
    const world = await create();
    const withdrawn = await world.propose([FIRST], NEW_SCHEMA);
    await world.runOnce([SECOND], 1);
    world.withdraw('a');
    await withdrawn.ended;
    const { ended } = await world.propose([FIRST], NEW_SCHEMA);
    await world.runOnce([FIRST], 1);
    expect(await ended).toEqual([0]);
    await world.runOnce(NODES, 2);
    expect(switches(world, 2)).toEqual([false, false]);
    expect(world.lines.filter(({ msg }) => msg === 'successor not taken')).toEqual([]);
  });
});

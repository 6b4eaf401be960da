import { appendFileSync, rmSync, truncateSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readNode } from '../../../src/node/jobs/read-node.js';
import { BankStore } from '../../../src/node/storage/store.js';
import { OperatedWorld } from '../../node/setup/operated-world.js';

const VERIFY = 'log verify ./a/state/from-0 --manifest ./a/manifest.json --bank a';

/** Leaves a store whose records are all readable, but whose history lacks a seal. */
async function skipSeal(world: OperatedWorld): Promise<void> {
  const { manifest } = (await readNode(world.at('a/node.json'))).consortium;
  const store = await BankStore.open({ directory: world.at('a/state/from-0'), manifest, bank: 'a' });
  await store.advance({ ...store.chain, epoch: store.chain.epoch + 1 }, []);
  await store.close();
}

it.each([
  ['a missing seal', skipSeal, 'ends before epoch 2'],
  ['an empty log', (world: OperatedWorld) => truncateSync(world.at('a/state/from-0/log')), 'from-0/log'],
])(
  'log verify reports %s with a remedy that gives an intact store',
  { timeout: 120_000 },
  async (_, damage, fault) => {
    const world = await OperatedWorld.create('a');
    await world.runOnce(['a'], 0);
    // A write that a crash has interrupted is no fault.
    appendFileSync(world.at('a/state/from-0/log'), 'abc');
    expect(await world.command(VERIFY)).toMatch(
      /seals: 1 .* plus 3 of an unfinished write The store is intact/,
    );

    await damage(world);
    const report = await world.command(VERIFY, 1);
    expect(report).toContain(fault);
    expect(report.match(/start once with --log lost/g)).toHaveLength(1);

    await world.start(['a'], { log: 'lost' });
    await world.halt();
    expect(await world.command(VERIFY)).toContain('The store is intact');
  },
);

it('log verify tells a wrong folder from a store that has lost files', { timeout: 120_000 }, async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  for (const folder of ['./a', './a/state', './a/state/from-7', './a/state/from-0/log']) {
    const refusal = await world.command(VERIFY.replace('./a/state/from-0', folder), 2);
    expect(refusal).toContain('is not a store');
    expect(refusal).not.toContain('--log');
  }

  for (const file of ['history', 'log']) {
    rmSync(world.at(`a/state/from-0/${file}`));
    expect(await world.command(VERIFY, 1)).toMatch(new RegExp(`${file} is missing .*--log lost`));
  }
});

it('log verify says that a store is retired, and leads to the one in use', { timeout: 120_000 }, async () => {
  const world = await OperatedWorld.create('a');
  await world.runOnce(['a'], 0);
  const { ended } = await world.propose(['a'], 'change --delta 400');
  await world.runOnce(['a'], 1);
  await ended;
  await world.runOnce(['a'], 2);

  const retired = await world.command(VERIFY);
  expect(retired).toContain('is retired');
  expect(retired).not.toContain('intact');
  const { replacedBy } = JSON.parse(await world.command(`${VERIFY} --json`));
  expect(retired).toContain(replacedBy);

  const verifyLatest = (manifest: string) => `log verify ${replacedBy} --manifest ./a/${manifest} --bank a`;
  expect(await world.command(verifyLatest('manifest.json'), 2)).toContain('successors/after-P.manifest.json');
  expect(await world.command(verifyLatest('successors/after-0.manifest.json'))).toContain(
    'The store is intact',
  );

  truncateSync(world.at('a/state/from-0/log'));
  const damaged = await world.command(VERIFY, 1);
  expect(damaged).toContain('retired, and damaged');
  expect(damaged).not.toContain('--log lost');
});

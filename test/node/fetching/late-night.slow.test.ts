import { expect, it } from 'vitest';
import type { StartedBank } from '../../../src/node/bank/running-bank.js';
import { FetchingWorld } from './world.js';

it('tells a nightly program that the certified table has come after its folder', () =>
  FetchingWorld.run({}, async (world) => {
    world.onLog = (bank, event) => {
      if (bank === 'd' && event === 'reconcile function called') world.cut('d');
      if (bank === 'd' && event === 'results written') world.cluster.network.heal();
    };
    await world.start('abc');
    const program = (await world.node('d').start({ once: true })) as StartedBank;
    for (const bank of 'abc') await world.node(bank).handle!.requestEpoch();

    await expect(program.onlyResult()).rejects.toMatchObject({
      code: 'RESOLUTION_UNCERTIFIED',
      message: expect.stringContaining('read the table with `concordat export --epoch 0`'),
    });
    expect(await world.difference('ad', [0])).toBeNull();
  }));

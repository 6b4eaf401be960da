import { expect, it } from 'vitest';
import { missChange } from '../../attacks/fetching-seals.js';
import { FetchingWorld } from './world.js';

it('nodes log every list and table that they send, also those of an earlier manifest', () =>
  FetchingWorld.run({}, async (world) => {
    await missChange(world);
    const logged: string[] = [];
    world.onLog = (bank, event, { peer, epoch, root }) => {
      if (event === 'result served') logged.push(`${bank} to ${peer}: list of epoch ${epoch}`);
      if (event === 'sealed table served') logged.push(`${bank} to ${peer}: table ${root}`);
    };
    world.sent.length = 0;
    await world.start('d');
    await world.wait(20);
    await world.ensureEveryTable('abcd');

    // Parts at height 4 have leaves, and all higher ones only hashes.
    const sent = world.sent.flatMap(({ from, to, message }) => {
      if (message.type === 'result-part' && message.bytes.length > 0) {
        return `${from} to ${to}: list of epoch ${message.epoch}`;
      }
      const hasLeaves = message.type === 'base-part' && message.height === 4 && message.children.length > 0;
      return hasLeaves ? `${from} to ${to}: table ${Buffer.from(message.root).toString('hex')}` : [];
    });
    expect(sent.length).toBeGreaterThanOrEqual(6);
    expect(logged.sort()).toEqual([...new Set(sent)].sort());
  }));

import { expect, it, onTestFinished } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { BANKS, founded, KEYS, newKeys, until, World } from './world.js';

it('a bank without the address of a new member follows the change, is dialed, and consents to the next', {
  timeout: 120_000,
}, async () => {
  const world = new World();
  onTestFinished(async () => {
    await world.halt();
    world.remove();
  });
  await world.configure();
  const { peers } = world.json('d/node.json');
  const members = [...KEYS, newKeys('e')];
  await world.configureNewBank(members[4]!);
  world.alter('d/node.json', { peers });
  for (const bank of BANKS)
    world.write(`${bank}/successors/after-0.manifest.json`, manifestDocument(founded(members)));
  await world.start(BANKS, { log: 'new' });
  world.request(BANKS);
  await world.said(BANKS, 'manifest changed');
  const refusals = () => world.lines.filter(({ msg }) => msg === 'successor not taken');
  expect(refusals()).toMatchObject([{ bank: 'd', reason: expect.stringContaining('no address of e') }]);

  world.copyReconfiguration('a', 'e', 1);
  await world.start('e', { log: 'new' });
  await until(() =>
    world.lines.some(({ bank, msg, peer }) => bank === 'd' && msg === 'link up' && peer === 'e'),
  );
  const notices: string[] = [];
  const { problems } = await inspectNode(world.at('d/node.json'), { onNotice: (text) => notices.push(text) });
  expect([problems, notices]).toEqual([[], expect.arrayContaining([expect.stringContaining('peers.e')])]);

  const from = world.lines.length;
  world.write('d/successors/after-1.manifest.json', manifestDocument(founded(members, undefined, 999)));
  await world.said('d', 'change of manifest pending', from);
  expect(refusals()).toHaveLength(1);
});

import { cpSync, existsSync, rmSync } from 'node:fs';
import { beforeAll, expect, it, vi } from 'vitest';
import { BANKS } from '../../node/service/world.js';
import { APPROVE, INSTALL, SIGN, START, useRotatingNodes, verify } from './rotate-fixture.js';

const { world, must, startRotation, finishFirstRotation, sealUnderSuccessor } = useRotatingNodes();
beforeAll(finishFirstRotation, 240_000);

it('the commands of the guide readmit a bank that lost its keys', {
  tags: 'long',
  timeout: 240_000,
}, async () => {
  await world.halt('b');
  for (const path of ['rotation', 'b/keystore.json']) rmSync(world.at(path), { recursive: true });
  await startRotation('b', START.replace(/--old \S+/, '--lost'));
  for (const bank of 'acd') await must(bank, `${APPROVE} --lost`);
  for (const line of [SIGN, INSTALL]) for (const bank of BANKS) await must(bank, line);
  const at = (bank: string) => world.at(`${bank}/successors/2.succession.json`);
  await vi.waitUntil(() => existsSync(at('a')) && existsSync(at('c')), 90_000);
  cpSync(at('c'), at('b'));
  // Without d, a quorum takes the new keys of both.
  await world.halt('d');
  await world.start('b');
  await sealUnderSuccessor('abc', 2);
  expect(await must('b', verify(2))).toMatchObject({ reconfigurations: [1, 2], signers: ['a', 'b', 'c'] });
});

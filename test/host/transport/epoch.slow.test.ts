import { expect, it, onTestFinished } from 'vitest';
import { EmbeddedWorld } from '../../node/bank/embedded-world.js';
import { BANKS } from '../../node/service/world.js';

it('four banks seal the same over TLS', async () => {
  const world = new EmbeddedWorld();
  onTestFinished(() => world.closeAll().finally(() => world.remove()));
  await world.configure();
  for (const bank of BANKS)
    await world.open([bank], { records: () => [{ k: 1n, v: bank === 'a' ? 'two' : 'one' }] });

  const results = await world.seal(0);

  expect(results.map(({ state }) => state)).toEqual(BANKS.map(() => 'complete'));
  for (const { seal } of results) expect(seal.resultRoot).toBe(results[0]!.seal.resultRoot);
});

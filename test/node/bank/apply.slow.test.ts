import { afterEach, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { schema } from '../records/tables.js';
import { BANKS, founded, KEYS, until } from '../service/world.js';
import { EmbeddedWorld } from './embedded-world.js';

const world = new EmbeddedWorld();
afterEach(async () => {
  await world.closeAll();
  world.remove();
});

it('banks seal the changes that they were given, and a late feed gives no records', async () => {
  await world.configure();
  world.write('d/node.json', { ...JSON.parse(world.text('d/node.json')), epochs: { gatherMs: 200 } });
  for (const bank of BANKS) world.write(`${bank}/manifest.json`, manifestDocument(founded(KEYS, schema)));
  const records = vi.fn(() => [1, 2].map((k) => ({ k, v: 'old' })));
  await world.open(BANKS, { records });
  for (const name of 'abc') world.bank(name).apply([], new Date());
  world.bank('d').apply([], new Date(Date.now() - 600_000));
  const sealing = world.seal(0);
  await until(() => world.errors.length > 0 && records.mock.calls.length >= 3);
  expect(world.errors[0]).toMatchObject({ bank: 'd', error: { code: 'FEED_LATE' } });
  expect(world.bank('d').status().problems).toEqual([expect.stringContaining('its feed is late')]);
  expect(records).toHaveBeenCalledTimes(3);

  world.bank('d').apply([], new Date());
  await sealing;

  const changes = [{ upsert: { k: 1, v: 'new' } }, { remove: { k: 2 } }];
  for (const name of BANKS) world.bank(name).apply(changes, new Date());
  await world.seal(1);
  const receipt = await world.bank('a').receipt({ epoch: 1, key: { k: 1 } });
  expect(JSON.stringify(receipt)).toContain('"new"');
  await expect(world.bank('a').receipt({ epoch: 1, key: { k: 2 } })).rejects.toMatchObject({
    code: 'RECEIPT_KEY_ABSENT',
  });
  expect(records).toHaveBeenCalledTimes(4);
}, 120_000);

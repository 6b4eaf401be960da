import { expect, it, onTestFinished } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { COUNTING_MACHINE } from '../../extensions/replication/node/ledger-api.js';
import { memoryTransports, rechunking } from '../../host/transport/memory-streams.js';
import { BANKS, founded, KEYS } from '../service/world.js';
import { EmbeddedWorld, ROWS } from './embedded-world.js';

it('banks on streams that split and join chunks seal epochs before and after a change of manifest', async () => {
  const world = new EmbeddedWorld();
  onTestFinished(async () => {
    await world.closeAll();
    world.remove();
  });
  // With a replicated log, the links of both manifests run side by side during the change.
  const replication = { machine: '../machine.mjs' };
  await world.configure({ transport: 'custom', listen: undefined, peers: undefined, replication });
  world.write('machine.mjs', COUNTING_MACHINE);
  const transportOf = memoryTransports(rechunking);
  for (const bank of BANKS) await world.open([bank], { transport: transportOf(bank) });
  for (const { rows } of await world.seal(0)) expect(rows).toEqual(ROWS);

  const fields = { k: { type: 'integer' }, v: { type: 'string' } } as const;
  const schema = defineSchema({ name: 'x', version: 2, absence: 'abstain', key: ['k'], fields });
  const successor = manifestDocument(founded(KEYS, schema));
  for (const bank of BANKS) world.write(`${bank}/successors/after-0.manifest.json`, successor);
  await world.said(BANKS, 'manifest changed');
  for (const result of await world.seal(1))
    expect(result).toMatchObject({ rows: ROWS, manifest: { schema: { version: 2 } } });
  expect(world.errors).toEqual([]);
});

import { chmodSync, cpSync, renameSync, rmSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { toHex, utf8 } from '../../../../src/crypto/encoding/bytes.js';
import { NO_TABLE } from '../../../../src/data/schema/schema.js';
import { ReplicationJob } from '../../../../src/extensions/replication/node/job.js';
import { genesisConfiguration } from '../../../../src/node/jobs/registry.js';
import { successorKeystore } from '../../../../src/node/service/config.js';
import { nextConfiguration } from '../../../../src/node/service/reconfiguration.js';
import { BANKS, founded, KEYS, newKeys, suite, World } from '../../../node/service/world.js';
import { COUNTING_MACHINE } from './ledger-api.js';

const LOG = { replication: { machine: '../machine.mjs' } };
let world: World;

/** Submits one operation at a bank, and returns its position in the whole order. */
async function count(bank: string): Promise<number> {
  const { replica } = world.nodes.get(bank)!.service.jobs.find((job) => job instanceof ReplicationJob)!;
  const [outcome] = await replica!.submit([{ kind: 'count', payload: utf8('0') }]);
  return outcome?.type === 'done' ? Number(new TextDecoder().decode(outcome.value)) : -1;
}

function propose(banks: Iterable<string>, epoch: number, successor: Manifest): void {
  for (const bank of banks)
    world.write(`${bank}/successors/after-${epoch - 1}.manifest.json`, manifestDocument(successor));
}

async function switched(banks: string, from: number): Promise<void> {
  await world.said(banks, 'manifest changed', from);
  for (const bank of banks) {
    const changed = world.lines.findLastIndex(
      (line) => line.bank === bank && line.msg === 'manifest changed',
    );
    await world.said(bank, 'in service', changed);
  }
}

describe('nodes with a replicated log', { timeout: 240_000 }, () => {
  beforeEach(() => {
    world = new World();
    world.write('machine.mjs', COUNTING_MACHINE);
  });
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail')
      console.log(
        world.lines
          .slice(-60)
          .map((line) => JSON.stringify(line))
          .join('\n'),
      );
    await world.halt();
    world.remove();
  });

  it('stay under the old manifest until the log is closed, even if all restart with the signed reconfiguration', async () => {
    await world.configure(LOG);
    await world.start('abcd', { log: 'new' });
    expect(await count('a')).toBe(1);
    world.request('abcd');
    await world.sealed('abcd', 0);
    await world.halt();
    for (const bank of BANKS)
      cpSync(world.at(`${bank}/state`), world.at(`${bank}/before`), { recursive: true });

    const unfit = founded([newKeys('e'), newKeys('f'), ...KEYS.slice(2)]);
    propose('a', 1, unfit);
    propose('b', 1, founded(KEYS));
    await world.start('abcd');
    await world.said('ab', 'successor not taken');
    for (const { code } of world.lines.filter(({ msg }) => msg === 'successor not taken'))
      expect(code).toBe('SUCCESSOR_UNFIT');
    const rotated = newKeys('a');
    const rekeyed = founded([rotated, ...KEYS.slice(1)]);
    world.secret(successorKeystore('a/successors', rekeyed.consortiumId), rotated.keystore);
    propose('abcd', 1, rekeyed);
    await switched('abcd', 0);
    await world.halt();

    // All banks return to the moment at which they held the signed reconfiguration, and none had consented in the log.
    for (const bank of BANKS) {
      rmSync(world.at(`${bank}/state`), { recursive: true });
      renameSync(world.at(`${bank}/before`), world.at(`${bank}/state`));
      chmodSync(world.at(`${bank}/state`), 0o700);
    }
    const from = world.lines.length;
    await world.start('ab');
    await world.said('ab', 'waiting for the log to close', from);
    expect(world.lines.slice(from).filter(({ msg }) => msg === 'manifest changed')).toEqual([]);
    await world.start('c');
    await switched('abc', from);
    expect(await count('b')).toBe(2);
    // No bank runs the old log any more, so this one gets the final checkpoint over links under the successor.
    await world.start('d');
    await switched('d', from);
    expect(await count('d')).toBe(3);
  });

  it('replace a member through the log alone if there is no table, and bring along a bank that was away', async () => {
    await world.configure({ ...LOG, data: undefined });
    const genesis = founded(KEYS, NO_TABLE);
    for (const bank of BANKS) world.write(`${bank}/manifest.json`, manifestDocument(genesis));
    await world.start('abcd', { log: 'new' });
    expect(await count('d')).toBe(1);
    await world.halt('d');
    const added = newKeys('e');
    await world.configureNewBank(added);
    const successor = founded([added, ...KEYS.slice(1)], NO_TABLE);
    propose('abc', 1, successor);
    await switched('bc', 0);
    await world.start('d');
    await switched('d', 0);
    expect(await count('d')).toBe(2);
    world.copyReconfiguration('d', 'e', 1);
    await world.start('e', { log: 'new' });
    expect(await count('e')).toBe(3);
    expect(await world.nodes.get('a')!.ended).toBe(true);

    const good = world.json('e/successors/1.succession.json');
    const read = (json: unknown, first = genesis) =>
      nextConfiguration(genesisConfiguration(first), json, 'sent', suite);
    expect(read(good).manifest.consortiumId).toEqual(successor.consortiumId);
    expect(() => read({ ...good, manifest: toHex(genesis.encode()) })).toThrow(/does not close the log/);
    expect(() => read(good, successor)).toThrow(/no quorum/);
    expect(() => read(good, founded(KEYS))).toThrow(/not a reconfiguration file/);
  });
});

import { expect, it } from 'vitest';
import { writeAuditFolder } from '../../../src/extensions/ledger/audit-folder.js';
import { ledgerOf } from '../../attacks/fetching-seals.js';
import { DISPUTED_KEY } from '../../campaign/nodes/tables.js';
import { FetchingWorld } from './world.js';

it('pruning and the auditor’s folder keep a late certificate, and earlier statements stay valid', () =>
  FetchingWorld.run({ config: { keepResults: 2 } }, async (world) => {
    const d = world.node('d');
    const { suite } = world.cluster.options;
    const isCertifiedIn = (folder: string) =>
      JSON.parse(d.read(`${folder}/seal.json`)!).resolution.isCertified;

    // The statement names the root of a seal without the certificate.
    await world.nightWithCut('d');
    const ledger = await ledgerOf(world);
    const people = [{ name: 'nora', key: '11'.repeat(32), may: ['propose'] }];
    const sign = (message: Uint8Array) =>
      suite.identity.sign(world.cluster.keysOf('d/0').secrets.identity, message);
    d.computer.operate(() => ledger.act({ type: 'policy', people }, sign));
    await world.night();
    expect(['results/000000', 'results/000000/late'].map(isCertifiedIn)).toEqual([false, true]);

    const paths = { manifest: d.path('manifest.json'), reconfigurations: [] };
    d.computer.operate(() => writeAuditFolder(d.path('audit'), ledger, paths));
    expect(isCertifiedIn('audit/results/000000')).toBe(true);
    expect((await ledgerOf(world, 'audit/')).verify()).toMatchObject({ seals: 1, statements: 1 });

    await world.night();
    await world.night();
    expect([world.hasFile('d', 0), isCertifiedIn('results/seals/000000')]).toEqual([false, true]);
    expect((await ledgerOf(world)).verify()).toMatchObject({ seals: 4, statements: 1 });
  }));

it('the changes.csv after an uncertified result repeats the rows that stay unresolved', () =>
  FetchingWorld.run({}, async (world) => {
    world.resolve = () => {
      throw new Error('the function fails');
    };
    await world.night();
    await world.night();
    expect(world.node('d').read('results/000001/changes.csv')).toContain(`changed,${DISPUTED_KEY},,v\n`);
  }));

import { chmodSync, cpSync, renameSync, rmSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { successorKeystore } from '../../../../src/node/service/config.js';
import { build, concordat } from '../../../cli/built.js';
import { NodeProcesses, Submitters } from '../../../node/service/node-processes.js';
import { BANKS, founded, KEYS, newKeys, until } from '../../../node/service/world.js';

it('real nodes keep one ledger, and execute every acknowledged operation exactly once', {
  tags: 'long',
  timeout: 300_000,
}, async ({ onTestFinished, onTestFailed }) => {
  build();
  const nodes = new NodeProcesses();
  const submitters = new Submitters();
  onTestFailed(() =>
    console.log(
      nodes.lines
        .filter(({ msg }) => !String(msg).startsWith('link'))
        .slice(-80)
        .map((line) => JSON.stringify(line))
        .join('\n'),
    ),
  );
  onTestFinished(async () => {
    submitters.abort();
    await nodes.kill();
    nodes.remove();
  });
  const members = [...BANKS];

  /** Waits until each member has had a few more of its own operations acknowledged. */
  const progress = async (banks = members): Promise<void> => {
    const targets = banks.map((bank) => submitters.countAt(bank) + 3);
    await until(() => banks.every((bank, i) => submitters.countAt(bank) >= targets[i]!));
  };

  await nodes.configure();
  await nodes.spawn(members, '--log', 'new');
  for (const bank of members) submitters.add(bank, nodes.apis.get(bank)!);
  await progress();

  /** Seals an epoch, and has all members switch to a successor from the next one on. */
  const reconfigure = async (sealed: number, successor: Manifest): Promise<void> => {
    const from = nodes.lines.length;
    for (const bank of members) {
      nodes.write(`${bank}/successors/after-${sealed}.manifest.json`, manifestDocument(successor));
      await nodes.apis.get(bank)!.post('/epochs', {});
    }
    await nodes.said(members, 'manifest changed', from);
    await nodes.said(members, 'in service', from);
  };

  const rotated = newKeys('a');
  const rekeyed = founded([rotated, ...KEYS.slice(1)]);
  nodes.secret(successorKeystore('a/successors', rekeyed.consortiumId), rotated.keystore);
  await reconfigure(0, rekeyed);
  await progress();

  // A manifest lists its banks by name, so the fifth member shifts the indexes of three others.
  const fifth = newKeys('aa');
  await nodes.configureNewBank(fifth);
  await nodes.enableLog('aa');
  await reconfigure(1, founded([fifth, rotated, ...KEYS.slice(1)]));
  for (const epoch of [1, 2]) nodes.copyReconfiguration('a', 'aa', epoch);
  await nodes.spawn(['aa'], '--log', 'new');
  members.push('aa');
  submitters.add('aa', nodes.apis.get('aa')!);
  await progress();

  // A restored backup lacks operations that the bank has since signed, voted for and acknowledged.
  await nodes.kill(['b']);
  cpSync(nodes.at('b/state'), nodes.at('backup'), { recursive: true });
  await nodes.spawn(['b']);
  await progress();
  await nodes.kill(['b']);
  rmSync(nodes.at('b/state'), { recursive: true });
  renameSync(nodes.at('backup'), nodes.at('b/state'));
  chmodSync(nodes.at('b/state'), 0o700);
  await nodes.spawn(['b'], '--log', 'lost');
  await progress();

  // A lost disk takes the whole state folder with it.
  await nodes.kill(['c']);
  rmSync(nodes.at('c/state'), { recursive: true });
  await progress(members.filter((bank) => bank !== 'c'));
  // The others keep 1 MiB of entries below a checkpoint. With more than that, the bank has to fetch the state.
  const operations = Array(2).fill({ kind: 'padding', payload: 'x'.repeat(60_000) });
  const apiOfA = nodes.apis.get('a')!;
  const padded = Array.from({ length: 10 }, (_, i) =>
    apiOfA.post('/log/operations', { operations }, { 'idempotency-key': `padding-${i}` }),
  );
  for (const { status } of await Promise.all(padded)) expect(status).toBe(200);
  expect((await apiOfA.post('/log/checkpoint', {})).status).toBe(200);
  await nodes.spawn(['c'], '--log', 'lost');
  await progress();
  await nodes.said(['c'], 'log restored');
  // The keys of operations from before the loss are part of the fetched state.
  const repeated = await nodes.apis.get('c')!.count('c-0');
  expect(repeated.body.outcomes).toEqual([{ type: 'done', value: submitters.acknowledged.get('c-0') }]);

  // Without this bank, a quorum needs the votes of both banks that have returned.
  await nodes.kill(['d']);
  await progress(members.filter((bank) => bank !== 'd'));
  await nodes.spawn(['d']);
  await progress();

  await submitters.stop();
  const { acknowledged, unexpected } = submitters;
  expect(unexpected).toEqual([]);
  expect(submitters.retried.size).toBeGreaterThan(0);
  // Each position in the order was acknowledged for one operation, and none is missing.
  expect([...acknowledged.values()].sort((a, b) => a - b)).toEqual([...acknowledged].map((_, i) => i + 1));
  for (const bank of members) {
    const api = nodes.apis.get(bank)!;
    const total = async () => (await api.request('/log/state/total')).body.value;
    await vi.waitUntil(async () => (await total()) >= acknowledged.size, { timeout: 60_000 });
    expect(await total()).toBe(acknowledged.size);
    const once = [...acknowledged.keys()].sort().map((id) => ({ key: `count/${id}`, value: 1 }));
    expect(await api.scan('count/')).toEqual(once);
  }

  // An auditor who trusts only the genesis manifest verifies the whole ledger.
  nodes.write('audit.json', (await nodes.apis.get('a')!.request('/log/audit')).body);
  const trusted = ['--manifest', 'a/manifest.json', '--successors', 'a/successors'];
  const { stdout } = await concordat(nodes.path, 'verify', 'audit.json', '--audit', '--json', ...trusted);
  expect(JSON.parse(stdout)).toMatchObject({ valid: true, certified: true });
});

// Kills a bank's calls at one write after another, and repeats them. The file replaces functions of node:fs, so it runs alone.
import fs from 'node:fs';
import { sep } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openBank } from '../../../src/node/bank/open-bank.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import { readNode } from '../../../src/node/jobs/read-node.js';
import {
  backUpBank,
  changeConsortium,
  createKeys,
  createNextKeys,
  joinConsortium,
  restoreBank,
  withdrawConsent,
} from '../../../src/node/lifecycle/lifecycle.js';
import { isErased, oneTimeFile } from '../../../src/node/oprf/share-file.js';
import { eraseOldKeystores } from '../../../src/node/service/bank-keystores.js';
import { readLostLogs } from '../../../src/node/storage/lost-logs.js';
import { freeAddresses, until } from '../service/world.js';
import { wrap } from './file-calls.js';
import { Programs, SCHEMA } from './programs.js';

/** The calls that change what a folder holds. A temporary file has no effect until one of them gives it its name. */
const WRITES = ['linkSync', 'renameSync', 'mkdirSync', 'rmSync', 'writeFileSync'] as const;

/**
 * Repeats a call until it succeeds, and kills it at each write below `folder` at which it has not been killed before. A killed
 * call can write nothing more, not even to clean up.
 * @returns the call's result, and the writes at which it was killed
 */
async function survive<T>(folder: string, call: () => Promise<T>): Promise<{ result: T; kills: string[] }> {
  const kills = new Set<string>();
  let isDead = false;
  const intercept = (name: string, path: unknown): void => {
    if (typeof path !== 'string' || !(path + sep).startsWith(folder + sep)) return;
    const write = `${name} ${path.slice(folder.length).replace(/\.tmp-\w+/, '.tmp')}`;
    if (!isDead && kills.has(write)) return;
    if (!isDead) kills.add(write);
    isDead = true;
    throw new Error('killed');
  };
  for (const name of WRITES) wrap(fs, name, intercept);
  wrap(fs.promises, 'open', (name, path, flags) => flags === 'wx' && intercept(name, path));
  for (; ; isDead = false)
    try {
      const result = await call();
      if (isDead) continue;
      folder = '\0';
      return { result, kills: [...kills] };
    } catch (error) {
      if (!isDead) throw error;
    }
}

async function open(programs: Programs, bank: string): Promise<BankHandle> {
  const handle = await openBank({ ...programs.node(bank), schema: SCHEMA, records: () => [{ id: 7 }] });
  onTestFinished(() => handle.close({ force: true }));
  return handle;
}

/** Seals an epoch, and checks that it has the records of all these banks. */
async function seal(handles: readonly BankHandle[]): Promise<void> {
  await until(() => handles.every((handle) => handle.status().linked.length === handles.length - 1));
  const epoch = Math.max(...(await Promise.all(handles.map((handle) => handle.requestEpoch()))));
  for (const handle of handles)
    expect(await handle.result(epoch)).toMatchObject({
      state: 'complete',
      seal: { inputs: { length: handles.length } },
    });
}

it('a bank that is killed at every write creates a private consortium, and publishes each document once', async () => {
  const programs = new Programs();
  const keys = await survive(programs.at('a'), () => createKeys({ ...programs.own('a'), kdfCost: 10 }));
  const banks = await programs.introduce('abcd');
  expect(banks[0]!.fingerprint).toBe(keys.result);
  const [{ result, kills }, ...others] = await Promise.all([
    survive(programs.at('a'), () => programs.create('a', banks)),
    ...[...'bcd'].map((bank) => programs.create(bank, banks)),
  ]);
  for (const other of others) expect(other.consortiumId).toBe(result.consortiumId);
  expect(programs.rewritten).toEqual([]);
  for (const write of ['one-time', 'share.json', 'signature', 'manifest', 'rmSync /node.json'])
    expect(kills.join()).toContain(write);
  // A temporary file may hold a one-time secret that was never offered, but the one that was must be erased.
  expect(isErased(oneTimeFile(programs.at('a/shares'), 'a'))).toBe(true);
  // A change checks the configuration, the log and the share before it publishes anything.
  await programs.stopAt(/waiting for b/, (stop) =>
    changeConsortium({ ...programs.node('a'), ...programs.setup('next'), terms: { delta: 9 }, ...stop }),
  );
});

it('a member and a joining bank that are killed at every write finish the change, and seal together', async () => {
  const programs = new Programs();
  const addresses = await freeAddresses(2);
  const [a, b] = (await programs.introduce('ab')).map((member, i) => ({ ...member, address: addresses[i]! }));
  const { consortiumId, genesisId } = await programs.create('a', [a!], {
    terms: { profile: 'shared', delta: 500 },
  });
  const running = await open(programs, 'a');
  await seal([running]);
  await running.close();
  const setup = programs.setup('add');
  const joining = survive(programs.at('b'), () =>
    joinConsortium({ ...setup, ...programs.own('b'), consortiumId, genesisId }),
  );
  // The node shares the folder, so it runs only once the call has been killed at all writes up to the consent.
  const add = () => changeConsortium({ ...setup, ...programs.node('a'), add: b });
  await survive(programs.at('a'), () =>
    programs.stopAt(/waiting for a quorum/, (stop) =>
      changeConsortium({ ...setup, ...programs.node('a'), add: b, ...stop }),
    ),
  );
  const first = await open(programs, 'a');
  const admitted = await survive(programs.at('a/exchange'), add);
  await expect(
    changeConsortium({ ...setup, ...programs.node('a'), add: { ...b!, fingerprint: a!.fingerprint } }),
  ).rejects.toMatchObject({ code: 'CHANGE_SUPERSEDED' });
  expect((await joining).result.consortiumId).toBe(admitted.result.consortiumId);
  expect(programs.rewritten).toEqual([]);
  await seal([first, await open(programs, 'b')]);
});

it('a bank that is killed at every write of its rotation seals with the new keys, and erases the old', async () => {
  const programs = new Programs();
  const [address] = await freeAddresses(1);
  const banks = (await programs.introduce('a')).map((member) => ({ ...member, address: address! }));
  await programs.create('a', banks, { terms: { profile: 'shared', delta: 500 } });
  const running = await open(programs, 'a');
  await seal([running]);
  await running.close();
  const nextKeys = (attempt: string) => createNextKeys({ ...programs.node('a'), attempt });
  const abandoned = await nextKeys('abandoned');
  const keys = await survive(programs.at('a'), () => nextKeys('rotate'));
  expect(keys.result).not.toBe(abandoned);
  expect(await nextKeys('rotate')).toBe(keys.result);
  const rotate = { bank: 'a', fingerprint: keys.result };
  const options = { ...programs.setup('rotate'), ...programs.node('a'), rotate };
  const { kills } = await survive(programs.at('a'), () =>
    programs.stopAt(/waiting for a quorum/, (stop) => changeConsortium({ ...options, ...stop })),
  );
  expect(kills.join()).toMatch(/[\da-f]{16}\.keystore\.json/);
  const oldKeystores = ['a/a.keystore.json', 'a/successors/after-0.keystore.json'];
  const oldTexts = oldKeystores.map((name) => programs.text(name));
  const rotated = await open(programs, 'a');
  const { consortiumId } = await changeConsortium(options);
  await until(() => rotated.status().consortiumId === consortiumId);
  await seal([rotated]);
  await until(() => !fs.existsSync(programs.at('a/a.keystore.json')));
  // A temporary file may hold keys that were never announced, but no copy of those in force may remain.
  const inForce = `${consortiumId.slice(0, 16)}.keystore.json`;
  const textOf = (name: string) => programs.text(`a/successors/${name}`);
  const keystores = fs.readdirSync(programs.at('a/successors')).filter((name) => name.includes('keystore'));
  expect(keystores.filter((name) => textOf(name) === textOf(inForce))).toEqual([inForce]);
  expect(programs.rewritten).toEqual([]);

  // The erasure is repeated on the old files, so that it can be killed without the node's other writes.
  await rotated.close();
  for (const [i, name] of oldKeystores.entries()) fs.writeFileSync(programs.at(name), oldTexts[i]!);
  const { config, suite, consortium } = await readNode(programs.at('a/node.json'));
  const node = { config, inForce: consortium };
  const erasure = await survive(programs.at('a'), async () => eraseOldKeystores(node, suite));
  expect(erasure.kills).toEqual(
    expect.arrayContaining(['writeFileSync /a.keystore.json', 'rmSync /a.keystore.json']),
  );
  expect(oldKeystores.filter((name) => fs.existsSync(programs.at(name)))).toEqual([]);
  await seal([await open(programs, 'a')]);
});

it('a withdrawal that is killed at every write ends a consent and an attempt that has given none', async () => {
  const programs = new Programs();
  const { config } = await programs.create('a', await programs.introduce('a'));
  const change = (attempt: string, stop = {}) =>
    changeConsortium({ ...programs.node('a'), ...programs.setup(attempt), terms: { delta: 500 }, ...stop });
  // The first report comes before the first document.
  await programs.stopAt(/./, (stop) => change('begun', stop));
  await programs.stopAt(/waiting for a quorum/, (stop) => change('consented', stop));

  const { kills } = await survive(programs.at('a'), () => withdrawConsent({ config }));
  expect(kills.join()).toMatch(/begun\.consent.*after-0\.manifest/);
  for (const attempt of ['begun', 'consented'])
    await expect(change(attempt)).rejects.toMatchObject({ code: 'CHANGE_WITHDRAWN' });
});

it('a restore that is killed at every write continues, and marks the log as lost', async () => {
  const programs = new Programs();
  const { config } = await programs.create('a', await programs.introduce('a'));
  const archive = programs.at('a.tar.gz');
  await backUpBank({ config, archive });
  const folder = programs.at('restored');
  const { kills } = await survive(folder, () => restoreBank({ archive, folder }));
  expect(kills).toContain('open /a.keystore.json');
  expect(programs.text('restored/a.keystore.json')).toBe(programs.text('a/a.keystore.json'));
  expect(readLostLogs(programs.at('restored/state'))).toContain(0);
  await expect(restoreBank({ archive, folder })).rejects.toThrow('it has a node’s state');
});

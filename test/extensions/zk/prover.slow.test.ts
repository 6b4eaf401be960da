import { type ChildProcess, spawnSync } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { publicSignals } from '../../../src/crypto/proofs/chunk.js';
import { developmentKey } from '../../../src/crypto/proofs/development-key.js';
import { openProver, type Prover } from '../../../src/extensions/zk/index.js';
import { developmentZkey } from '../../../src/extensions/zk/prover/development-zkey.js';
import { zkeySections } from '../../../src/extensions/zk/tools/formats.js';
import { inPackage } from '../../../src/extensions/zk/tools/peers.js';
import { Folder } from '../../cli/folder.js';
import { witnessesOf } from './fixture.js';

const witnesses = witnessesOf(65);
const verifies = (proof: Uint8Array, i: number) =>
  developmentKey().verify({ proof, signals: publicSignals(witnesses[i]!) });
const folder = new Folder();
const started: ChildProcess[] = [];
const watch = (message: unknown) => started.push((message as { process: ChildProcess }).process);
let prover: Prover;

beforeAll(async () => {
  prover = await openProver({ keys: 'development', workers: 2 });
  subscribe('child_process', watch);
});
// Whatever became of a call, no process is left.
afterEach(() =>
  expect(started.splice(0).filter((child) => child.exitCode === null && child.signalCode === null)).toEqual(
    [],
  ),
);
afterAll(() => {
  unsubscribe('child_process', watch);
  folder.remove();
});

describe('the prover', () => {
  it('returns its workers’ proofs in order, reports progress, and gives a fresh proof from proveSync', {
    tags: 'long',
  }, async () => {
    const reported: string[] = [];
    const proofs = await prover.prove(witnesses, (done, total) => reported.push(`${done}/${total}`));
    expect(prover.key.bytes).toEqual(developmentKey().bytes);
    expect([proofs.map(verifies), reported, started.length]).toEqual([
      [true, true, true],
      ['1/3', '2/3', '3/3'],
      2,
    ]);
    const again = prover.proveSync(witnesses.slice(0, 1));
    expect(again.map(verifies)).toEqual([true]);
    expect(again[0]).not.toEqual(proofs[0]);
  });

  it('starts no worker for an empty list or a false witness', async () => {
    expect(await prover.prove([])).toEqual([]);
    await expect(prover.prove([{ ...witnesses[2]!, blinding: 1n }])).rejects.toMatchObject({
      code: 'PROOF_WITNESS_FALSE',
    });
    expect(started).toEqual([]);
  });

  it('ends the other workers when one dies', async () => {
    const proving = prover.prove(witnesses);
    await expect.poll(() => started.length).toBe(2);
    started[1]!.kill();
    await expect(proving).rejects.toMatchObject({ code: 'ZK_TOOL_FAILED' });
    expect(started[0]!.signalCode).toBe('SIGKILL');
  });

  it('serves one call at a time, and stops all when it is told to', async () => {
    const stop = new AbortController();
    const { prove } = await openProver({ keys: 'development', workers: 1, signal: stop.signal });
    const calls = Promise.allSettled([prove(witnesses), prove(witnesses)]);
    await expect.poll(() => started.length).toBe(1);
    stop.abort();
    expect(await calls).toMatchObject(Array(2).fill({ reason: { code: 'ZK_ABORTED' } }));
  });

  it('refuses keys that are missing or cut short, and hands out no proof of damaged ones', async () => {
    const [zkey, keys] = [developmentZkey(), { file: folder.at('proving.zkey') }];
    await expect(openProver({ keys })).rejects.toMatchObject({ code: 'ZK_FILE_UNUSABLE' });
    writeFileSync(keys.file, zkey.subarray(0, -1));
    await expect(openProver({ keys })).rejects.toMatchObject({ code: 'ZK_FILE_UNUSABLE' });
    zkeySections(zkey, keys.file)[9]!.fill(0);
    writeFileSync(keys.file, zkey);
    await expect((await openProver({ keys })).prove(witnesses.slice(2))).rejects.toMatchObject({
      code: 'ZK_KEYS_UNFIT',
    });
  });

  it('without its optional packages is loaded, and says in one line what to install', () => {
    for (const path of ['dist/extensions/zk', 'dist/errors', 'dist/crypto', 'dist/system', 'package.json'])
      cpSync(inPackage(path), folder.at(path), { recursive: true });
    mkdirSync(folder.at('node_modules'));
    for (const path of ['node_modules/@noble', 'node_modules/valibot'])
      symlinkSync(inPackage(path), folder.at(path), 'junction');
    const program = `import { openProver } from 'concordat/zk'; openProver({ keys: 'development' }).catch((e) => console.log(e.code, e.message));`;
    const { stdout, stderr } = spawnSync(process.execPath, [folder.write('program.js', program)], {
      encoding: 'utf8',
      env: {},
    });
    expect(stdout + stderr).toBe(
      'ZK_PACKAGE_MISSING proofs need snarkjs, which is not installed: npm install --save-exact snarkjs@0.7.6 circom2@0.2.23\n',
    );
  });
});

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { openBank } from '../../../src/node/bank/open-bank.js';
import type { BankHandle } from '../../../src/node/bank/types.js';
import { createKeys } from '../../../src/node/lifecycle/lifecycle.js';
import { build } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { memoryTransports } from '../../host/transport/memory-streams.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { PASSWORD, until } from '../service/world.js';

const FOUNDERS = ['a', 'b', 'c', 'd'];

it('banks without addresses or data files create a consortium, and admit a fifth while they run', {
  timeout: 300_000,
}, async ({ onTestFinished }) => {
  build();
  const folder = new Folder();
  const children: ChildProcess[] = [];
  const banks: BankHandle[] = [];
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(banks.map((bank) => bank.close({ force: true })));
    folder.remove();
  });
  const command = (line: string) => {
    const child = spawn(process.execPath, [BUNDLED_CLI, 'node', ...line.split(' ')], {
      cwd: folder.path,
      env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const run = { stderr: '', code: once(child, 'close').then(([code]) => code) };
    child.stderr.on('data', (text) => {
      run.stderr += text;
    });
    children.push(child);
    return run;
  };
  const expectSuccess = async (runs: readonly ReturnType<typeof command>[]) => {
    for (const run of runs) expect(await run.code, run.stderr).toBe(0);
  };
  const transportOf = memoryTransports();
  const open = async (bank: string) => {
    const transport = transportOf(bank);
    const config = folder.at(`${bank}/node.json`);
    banks.push(await openBank({ config, password: PASSWORD, transport, records: () => [{ id: 1 }] }));
  };
  const inputsOf = async (epoch: number) => {
    await Promise.all(banks.map((bank) => bank.requestEpoch()));
    const results = await Promise.all(banks.map((bank) => bank.results({ after: epoch - 1 }).next()));
    return results.at(-1)!.value!.seal.inputs;
  };

  const fields = { id: { type: 'integer' } };
  folder.write('schema.json', { name: 'x', version: 1, absence: 'vote', key: ['id'], fields });
  const terms = {
    schema: 'schema.json',
    profile: 'shared',
    banks: FOUNDERS,
    delta: 1000,
    epochs: { gatherMs: 120_000 },
  };
  folder.write('consortium.json', terms);
  const refused = command('init consortium.json --bank a');
  expect([await refused.code, refused.stderr]).toEqual([2, expect.stringContaining('is "custom"')]);
  const fingerprints: Record<string, string> = {};
  for (const bank of FOUNDERS)
    fingerprints[bank] = await createKeys({ bank, folder: folder.at(bank), password: PASSWORD, kdfCost: 10 });
  folder.alter('consortium.json', { transport: 'custom', fingerprints });
  await expectSuccess(FOUNDERS.map((bank) => command(`init consortium.json --bank ${bank} --kdf-cost 10`)));
  expect(Object.keys(folder.json('a/node.json'))).toEqual(['bank', 'keys', 'transport', 'epochs']);
  for (const bank of FOUNDERS) await open(bank);
  expect(await inputsOf(0)).toEqual(FOUNDERS);

  const { consortiumId, genesisId } = banks[0]!.status();
  const fingerprint = await createKeys({
    bank: 'e',
    folder: folder.at('e'),
    password: PASSWORD,
    kdfCost: 10,
  });
  const joining = command(
    `join --bank e --kdf-cost 10 --consortium-id ${consortiumId} --genesis-id ${genesisId}`,
  );
  const add = (bank: string) => command(`add-bank e --config ${bank}/node.json --fingerprint ${fingerprint}`);
  await expectSuccess([...FOUNDERS.map(add), joining]);
  await open('e');
  await until(() => banks.every((bank) => bank.status().linked.length === 4));
  expect(await inputsOf(1)).toEqual([...FOUNDERS, 'e']);
});

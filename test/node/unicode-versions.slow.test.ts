// Four real nodes with the default terms, on two versions of Node.js whose Unicode tables differ. `.ci/run` names both
// programs, or fails.

import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { epochFolder } from '../../src/node/results/folders.js';
import { addFingerprints } from '../cli/fingerprints.js';
import { Folder } from '../cli/folder.js';
import { BUNDLED_CLI } from '../runner/bundled-cli.js';
import { freeAddresses, PASSWORD } from './service/world.js';

const OLDER = process.env.OLDER_UNICODE_NODE!;
const NEWER = process.env.NEWER_UNICODE_NODE ?? process.execPath;
const RUNTIMES: Record<string, string> = { north: NEWER, south: NEWER, east: OLDER, west: OLDER };
/** Unicode 17 assigns the first mark, and orders it after the second. */
const NAME = 'Zo\u1acf\u0316';
const REORDERED = 'Zo\u0316\u1acf';
const SCHEMA = {
  name: 'names',
  version: 1,
  absence: 'abstain',
  key: ['account'],
  fields: { account: { type: 'string' }, name: { type: 'string' } },
};

/** Checks that only the newer runtime reorders the marks of the name. */
function expectDifferentTables(): void {
  const normaliseOn = (runtime: string) =>
    String(execFileSync(runtime, ['-p', `'${NAME}'.normalize('NFC')`])).trim();
  expect(normaliseOn(OLDER), 'OLDER_UNICODE_NODE must lack Unicode 17').toBe(NAME);
  expect(normaliseOn(NEWER), 'NEWER_UNICODE_NODE must have Unicode 17').toBe(REORDERED);
}

const BANKS = Object.keys(RUNTIMES);

const folder = new Folder();
const options = { cwd: folder.path, env: { ...process.env, CONCORDAT_PASSWORD: PASSWORD } };
const children = new Map<string, ChildProcess>();
const lines: Record<string, unknown>[] = [];

const run = async (runtime: string, ...args: string[]) =>
  (await promisify(execFile)(runtime, args, options)).stdout;
const concordat = (runtime: string, line: string) => run(runtime, BUNDLED_CLI, ...line.split(' '));
const verify = (runtime: string, words: string) =>
  concordat(runtime, `verify ${words} --manifest north/manifest.json`);
const resultOf = (bank: string) => epochFolder(`${bank}/results`, 1);
const logged = (msg: string) => lines.filter((line) => line.msg === msg);
const awaitLines = (msg: string, count: number) =>
  vi.waitFor(() => expect(logged(msg), JSON.stringify(lines.slice(-8))).toHaveLength(count), 180_000);

function startNode(bank: string, runtime: string): void {
  const child = spawn(runtime, [BUNDLED_CLI, 'node', '--config', `${bank}/node.json`], options);
  createInterface(child.stdout).on('line', (line) => lines.push(JSON.parse(line)));
  child.stderr.on('data', (text) => lines.push({ bank, stderr: String(text) }));
  children.set(bank, child);
}

async function killNode(bank: string): Promise<void> {
  const child = children.get(bank)!;
  if (child.kill('SIGKILL')) await once(child, 'close');
}

async function sealEpoch(epoch: number, apis: readonly string[]): Promise<void> {
  for (const [i, bank] of BANKS.entries()) {
    const headers = { authorization: `Bearer ${folder.text(`${bank}/token`).trim()}` };
    await fetch(`http://${apis[i]}/epochs`, { method: 'POST', headers });
  }
  await awaitLines('results written', (epoch + 1) * BANKS.length);
}

/** Issues a receipt on the bank's runtime, and returns its file. Its signatures arrive some time after the seal. */
async function issueReceipt(bank: string, words: string): Promise<string> {
  const line = `receipt ${resultOf(bank)} --manifest ${bank}/manifest.json --out ${bank}.json ${words}`;
  await vi.waitFor(() => concordat(RUNTIMES[bank]!, line), 30_000);
  return `${bank}.json`;
}

afterAll(async () => {
  for (const bank of children.keys()) await killNode(bank);
  folder.remove();
});

describe.skipIf(!OLDER)('nodes on two Unicode versions (needs OLDER_UNICODE_NODE)', { tags: 'long' }, () => {
  beforeAll(async () => {
    expectDifferentTables();
    const addresses = await freeAddresses(BANKS.length);
    const apis = await freeAddresses(BANKS.length);
    folder.write('schema.json', SCHEMA);
    folder.write('consortium.json', {
      schema: 'schema.json',
      profile: 'private',
      banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
      // These two only let a slow machine include every bank.
      delta: 6000,
      epochs: { gatherMs: 90_000 },
    });
    await addFingerprints(folder.at('consortium.json'), PASSWORD);
    await Promise.all(
      Object.entries(RUNTIMES).map(async ([bank, runtime], i) => {
        // Account 1 is disputed, so its versions are opened. Each spelling of the other account has two holders.
        folder.write(`${bank}.csv`, `account,name\n1,${['Zoe', 'Zoe', 'Zoey', NAME][i]}\n${NAME},${NAME}\n`);
        await concordat(
          runtime,
          `node init consortium.json --bank ${bank} --data ${bank}.csv --kdf-cost 10 --http ${apis[i]}`,
        );
        startNode(bank, runtime);
      }),
    );
    await awaitLines('in service', BANKS.length);
    await sealEpoch(0, apis);
    // With a third holder, the older spelling becomes a row, which north must store although it finds it not normalised.
    await killNode('south');
    folder.write('south.csv', `${folder.text('south.csv')}2,Ada\n`);
    startNode('south', OLDER);
    await awaitLines('in service', BANKS.length + 1);
    await sealEpoch(1, apis);
  }, 400_000);

  it('seal one result from all four exports, and accuse nobody', () => {
    for (const { inputs } of logged('epoch sealed')) expect(inputs).toHaveLength(BANKS.length);
    expect(new Set(BANKS.map((bank) => folder.json(`${resultOf(bank)}/seal.json`).resultRoot)).size).toBe(1);
    expect(JSON.stringify(lines)).not.toContain('bad-slices');
  });

  it.each([
    ['north', OLDER],
    ['west', NEWER],
  ])('verify the seal and a receipt of %s on the other runtime', async (bank, other) => {
    await verify(other, `${resultOf(bank)}/seal.json`);
    const file = await issueReceipt(bank, `--key ${NAME}`);
    const { claim } = JSON.parse(await verify(other, `${file} --receipt --json`));
    expect(claim).toEqual({ state: 'present', row: { account: NAME, name: NAME } });
  });

  it('do not call a receipt of absence forged if they cannot check its spelling', async () => {
    const file = await issueReceipt('east', `--key x${NAME} --absent --node east/node.json`);
    await verify(OLDER, `${file} --receipt`);
    const refusal = verify(NEWER, `${file} --receipt`);
    await expect(refusal).rejects.toThrow('cannot check this spelling');
    await expect(refusal).rejects.not.toThrow('does not verify');
  });
});

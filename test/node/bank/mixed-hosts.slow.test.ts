import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, vi } from 'vitest';
import { parseSchema } from '../../../src/index.js';
import { createConsortium, createKeys } from '../../../src/node/lifecycle/lifecycle.js';
import { replaceFile } from '../../../src/system/output.js';
import { build, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
import { blocksOf, textOf } from '../../package/documents.js';
import { BUNDLED_CLI } from '../../runner/bundled-cli.js';
import { freeAddresses, PASSWORD } from '../service/world.js';

const EMBEDDED = ['north', 'south'];
const COMMANDS = ['east', 'west'];
const BANKS = [...EMBEDDED, ...COMMANDS];
const ROWS = [
  { id: '1', balance: '12.50' },
  { id: '2', balance: '7.00' },
];
const EXAMPLE = join(ROOT, 'examples/embedded');
const firstBlockOf = (page: string) => blocksOf(textOf(`docs/guides/${page}`))[0]!.code;

it('two programs and two commands create a consortium, seal three epochs under the private profile, and refuse no message', {
  tags: 'long',
  timeout: 300_000,
}, async ({ onTestFinished }) => {
  build();
  const folder = new Folder();
  const children: ChildProcess[] = [];
  onTestFinished(() => {
    for (const child of children) child.kill('SIGKILL');
    folder.remove();
  });
  const start = (...args: string[]) => {
    const env = { ...process.env, CONCORDAT_PASSWORD: PASSWORD };
    const child = spawn(process.execPath, args, { cwd: folder.path, env });
    const run = { child, lines: [] as string[], stderr: '', closed: once(child, 'close') };
    createInterface(child.stdout).on('line', (line) => run.lines.push(line));
    child.stderr.on('data', (text) => (run.stderr += text));
    children.push(child);
    return run;
  };

  const addresses = await freeAddresses(8);
  const pageOf = (bank: string): string => addresses[4 + BANKS.indexOf(bank)]!;
  const schemaText = readFileSync(join(EXAMPLE, 'schema.json'), 'utf8');
  folder.write('schema.json', schemaText);
  folder.write('east.csv', 'id,balance\n1,12.50\n2,7.00\n');
  folder.write('west.csv', 'id,balance\n1,12.50\n2,7.10\n');
  replaceFile(folder.at('password'), PASSWORD, { mode: 0o600 });
  // The operators follow the guide to production, with their own names and paths.
  const [keygenLine, initLine] = blocksOf(textOf('docs/guides/deploy.md#4-create-the-consortium'));
  const [checkLine, startLine] = firstBlockOf('deploy.md#5-check-and-start-the-node').split('\n');
  const launch = (line: string, bank: string, ...more: string[]) => {
    const words = line
      .replace('north', bank)
      .replace('/exports/accounts', bank)
      .replace('/etc/concordat/', '');
    return start(BUNDLED_CLI, ...words.trim().split(' ').slice(2), ...more);
  };
  const follow = async (line: string, bank: string, ...more: string[]) => {
    const run = launch(line, bank, ...more);
    expect((await run.closed)[0], run.stderr).toBe(0);
    return run.lines.join('');
  };
  const own = (bank: string) => ({ bank, folder: folder.at(bank), password: PASSWORD });
  const fingerprintOf = async (bank: string) =>
    EMBEDDED.includes(bank)
      ? createKeys({ ...own(bank), kdfCost: 10 })
      : /Fingerprint\s+(\w{64})/.exec(await follow(keygenLine!.code, bank, '--kdf-cost', '10'))![1]!;
  const banks = await Promise.all(
    BANKS.map(async (bank, i) => ({ bank, address: addresses[i]!, fingerprint: await fingerprintOf(bank) })),
  );
  const terms = { profile: 'private', delta: 1000 } as const;
  const { epochs } = JSON.parse(firstBlockOf('deploy.md#1-agree-on-the-terms'));
  folder.write('consortium.json', {
    ...terms,
    epochs,
    schema: 'schema.json',
    banks: Object.fromEntries(banks.map(({ bank, address }) => [bank, address])),
    fingerprints: Object.fromEntries(banks.map(({ bank, fingerprint }) => [bank, fingerprint])),
  });
  const agreed = {
    attempt: 'first',
    banks,
    schema: parseSchema(JSON.parse(schemaText)),
    terms,
    epochs,
  };
  const [created, printed] = await Promise.all([
    Promise.all(EMBEDDED.map((bank) => createConsortium({ ...agreed, ...own(bank) }))),
    Promise.all(COMMANDS.map((bank) => follow(initLine!.code, bank))),
  ]);
  for (const output of printed) expect(output).toContain(created[0]!.consortiumId);
  for (const bank of COMMANDS) expect(await follow(checkLine!, bank)).toContain('12.50');
  const { http } = JSON.parse(firstBlockOf('monitor.md'));
  for (const bank of BANKS) {
    folder.alter(`${bank}/node.json`, {
      http: { ...http, listen: pageOf(bank) },
      // The long wait keeps every bank in every epoch, however slow the machine is.
      epochs: { cron: '*/2 * * * * *', gatherMs: 120_000 },
    });
  }
  expect(folder.json('north/manifest.json').profile).toBe('private');

  const programs = EMBEDDED.map((bank) => start(join(EXAMPLE, 'bank.mjs'), `${bank}/node.json`));
  const nodes = COMMANDS.map((bank) => launch(startLine!, bank));
  const isDone = () =>
    programs.every(({ lines, stderr }) => lines.length >= 3 || stderr !== '') &&
    COMMANDS.every((bank) => existsSync(folder.at(`${bank}/results/000002`)));
  await vi.waitUntil(isDone, { timeout: 240_000, interval: 100 });

  for (const { lines, stderr } of programs) {
    expect(stderr).toBe('');
    expect(lines.slice(0, 3).map((line) => JSON.parse(line))).toMatchObject(
      [0, 1, 2].map((epoch) => ({
        epoch,
        changed: epoch === 0 ? expect.arrayContaining(ROWS) : [],
        breaks: [{ key: { id: '2' }, dissenters: ['west'] }],
        claim: { state: 'present', row: { id: '1', balance: '12.50' } },
      })),
    );
  }
  for (const epoch of ['000000', '000001', '000002']) {
    const seals = BANKS.map((bank) => folder.json(`${bank}/results/${epoch}/seal.json`));
    expect(new Set(seals.map(({ resultRoot }) => resultRoot)).size).toBe(1);
    expect(seals[0]!.inputs).toHaveLength(4);
  }
  for (const bank of BANKS) {
    const metrics = await (await fetch(`http://${pageOf(bank)}/metrics`)).text();
    const refused = [...metrics.matchAll(/^concordat_peer_refused_messages_total\S* (\d+)$/gm)];
    expect(refused.map(([, count]) => count)).toEqual(['0', '0', '0']);
  }

  // The programs end by themselves once their banks are closed.
  for (const { child } of programs) child.kill('SIGTERM');
  for (const { child } of nodes) child.kill('SIGINT');
  for (const { closed, stderr } of [...programs, ...nodes]) expect(await closed, stderr).toEqual([0, null]);
});

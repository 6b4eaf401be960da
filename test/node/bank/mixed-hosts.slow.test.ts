import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, vi } from 'vitest';
import { build, ROOT } from '../../cli/built.js';
import { Folder } from '../../cli/folder.js';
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

it('two embedded banks and two nodes seal three epochs under the private profile, and refuse no message', {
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

  cpSync(EXAMPLE, folder.path, { recursive: true });
  const addresses = await freeAddresses(8);
  const pageOf = (bank: string): string => addresses[4 + BANKS.indexOf(bank)]!;
  folder.alter('consortium.json', {
    banks: Object.fromEntries(BANKS.map((bank, i) => [bank, addresses[i]])),
    // The long wait keeps every bank in every epoch, however slow the machine is.
    epochs: { cron: '*/2 * * * * *', gatherMs: 120_000 },
  });
  folder.write('east.csv', 'id,balance\n1,12.50\n2,7.00\n');
  folder.write('west.csv', 'id,balance\n1,12.50\n2,7.10\n');
  const setups = BANKS.map((bank) => {
    const data = COMMANDS.includes(bank) ? ['--data', `${bank}.csv`] : [];
    const options = ['--bank', bank, '--http', pageOf(bank), '--kdf-cost', '10', ...data];
    return start(BUNDLED_CLI, 'node', 'init', 'consortium.json', ...options);
  });
  for (const setup of setups) expect((await setup.closed)[0], setup.stderr).toBe(0);
  expect(setups[0]!.lines.join(' ').replace(/\s+/g, ' ')).toContain("openBank({ config: 'north/node.json'");
  expect(folder.json('north/manifest.json').profile).toBe('private');

  const programs = EMBEDDED.map((bank) => start(join(EXAMPLE, 'bank.mjs'), `${bank}/node.json`));
  const nodes = COMMANDS.map((bank) => start(BUNDLED_CLI, 'node', '--config', `${bank}/node.json`));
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

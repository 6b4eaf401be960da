// What a real bank and its commands show to the rest of their machine: files, signals and terminal output.

import { spawnSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { build, ROOT } from '../cli/built.js';
import { Folder } from '../cli/folder.js';
import { LACKS_MODES, LACKS_SIGNALS } from '../platform.js';
import { reservePort } from '../ports.js';

const BANK = "North's $(Bank)";
const CONFIG = `${BANK}/node.json`;
const KEYS = `${BANK}/${BANK}.pub.json`;
const CLI = join(ROOT, 'dist/cli/main.js');
const LIBRARY = JSON.stringify(pathToFileURL(join(ROOT, 'dist/node/index.js')).href);
const folder = new Folder();
let setupOutput: string;

/** Runs Node.js with an empty umask, so that only Concordat's own modes protect its files. */
function node(...args: string[]) {
  const env = { ...process.env, CONCORDAT_PASSWORD: 'only for this test' };
  const words = ['-c', 'umask 0; exec "$@"', 'sh', process.execPath, ...args];
  return spawnSync('sh', words, { cwd: folder.path, env, encoding: 'utf8', timeout: 100_000 });
}

function succeed(...args: string[]): string {
  const { status, stdout, stderr } = node(...args);
  expect(status, stderr).toBe(0);
  return stdout;
}

afterAll(() => folder.remove());

describe.skipIf(LACKS_MODES || LACKS_SIGNALS)('a real bank', () => {
  beforeAll(async () => {
    build();
    const fields = { id: { type: 'integer' }, owner: { type: 'string' } };
    folder.write('schema.json', { name: 'accounts', version: 1, absence: 'vote', key: ['id'], fields });
    folder.write('a.csv', 'id,owner\n1,Ada\n');
    folder.write('b.csv', 'id,owner,x\u009b2J\u202e\n1,Eve,x\n');
    const banks = { [BANK]: `127.0.0.1:${await reservePort()}` };
    folder.write('terms.json', { schema: 'schema.json', profile: 'shared', banks, delta: 500 });
    setupOutput = succeed(
      CLI,
      'node',
      'init',
      'terms.json',
      '--bank',
      BANK,
      '--data',
      'a.csv',
      '--kdf-cost',
      '10',
    );
    // The node's folder is the operator's, and a node refuses one that anybody may change.
    spawnSync('chmod', ['-R', 'go-w', BANK], { cwd: folder.path });
    folder.write('once.mjs', `await (await import(${LIBRARY})).runOnce({ config: process.argv[2] });`);
    succeed('once.mjs', CONFIG);
  });

  it('is started by a command that a shell reads as it was meant', () => {
    const [, command] = /`concordat (node --config .*?)`/.exec(setupOutput)!;
    const { stdout } = spawnSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' });
    expect(stdout).toBe(`node\n--config\n${CONFIG}\n`);
  });

  it('and the commands write nothing with records that other users can read', () => {
    succeed(CLI, 'export', '--config', CONFIG, '--out', 'written/export');
    succeed(CLI, 'receipt', 'written/export', '--key', '1', '--out', 'written/receipt.json');
    succeed(CLI, 'breaks', 'export', 'written/breaks.xlsx', '--config', CONFIG);
    succeed(CLI, 'reconcile', '--schema', 'schema.json', 'a.csv', 'b.csv', '--out', 'written/dry-run');

    const paths = ['written', `${BANK}/results`, `${BANK}/state`].flatMap((top) =>
      ['', ...readdirSync(folder.at(top), { recursive: true, encoding: 'utf8' })].map((name) =>
        join(top, name),
      ),
    );
    expect(paths).toEqual(expect.arrayContaining(['written/export/tree.bin', 'written/dry-run/breaks.csv']));
    expect(paths.filter((path) => statSync(folder.at(path)).mode & 0o027)).toEqual([]);
  });

  it.each([
    ['export', ['--config', CONFIG, '--out', 'stopped'], 'stopped/reconciled.csv'],
    ['ceremony', ['start', 'keys', '--practice', '--beacon-source', 'dice', KEYS], 'keys/transcript.json'],
  ])(
    'has the output of %s written if SIGTERM arrives meanwhile, and the command says so',
    (command, args, file) => {
      const signaller = `
      const fs = require('node:fs');
      const { renameSync } = fs;
      fs.renameSync = (from, to) => {
        if (/(stopped|transcript\\.json)$/.test(to)) process.kill(process.pid, 'SIGTERM');
        renameSync(from, to);
      };`;
      const preload = ['--require', folder.write('signaller.cjs', signaller)];
      const { status, stderr } = node(...preload, CLI, command, ...args);
      expect([status, stderr]).toEqual([143, expect.stringContaining('stopped by SIGTERM')]);
      expect(folder.text(file)).toMatch(/.\n$/);
    },
  );

  it.each([[['schema', 'infer']], [['check', '--json', '--schema', 'schema.json']]])(
    'has its header escaped in the JSON of %j',
    (command) => {
      const { stdout } = node(CLI, ...command, 'b.csv');
      expect(stdout).toContain('x\\u009b2J\\u202e');
      expect(stdout).not.toMatch(/[\u009b\u202e]/);
    },
  );

  it.each(['main', 'worker'])('in the %s thread keeps SIGUSR1 from opening the debugger', (thread) => {
    const program = `
      import { once } from 'node:events';
      import { url } from 'node:inspector';
      import { setTimeout as delay } from 'node:timers/promises';
      import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
      const open = async (config) => (await import(${LIBRARY})).openBank({ config });
      if (isMainThread) {
        const [thread, config] = process.argv.slice(2);
        if (thread === 'main') await open(config);
        else await once(new Worker(new URL(import.meta.url), { workerData: config }), 'message');
        process.kill(process.pid, 'SIGUSR1');
        // No event says that the debugger has not opened.
        await delay(300);
        console.log(process.listenerCount('SIGUSR1'), url());
        process.exit();
      }
      await open(workerData);
      parentPort.postMessage('open');`;
    const file = folder.write('signalled.mjs', program);
    expect(succeed('--inspect-port=127.0.0.1:0', file, thread, CONFIG)).toBe('1 undefined\n');
  });
});

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from '@nats-io/transport-node';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { MessagePipe } from '../../../../src/host/transport/pipe/secure-transport.js';
import { build, ROOT } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';
import { reservePort } from '../../../ports.js';
import { transportConformance } from '../conformance/conformance.js';

/** If the variable names the server, a missing server fails the tests instead of skipping them. */
const NATS_SERVER =
  process.env.NATS_SERVER ||
  [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin']
    .map((folder) => join(folder, 'nats-server'))
    .find(existsSync);
const EXAMPLE = join(ROOT, 'examples/nats');
const BANKS = ['north', 'south', 'east', 'west'];

const children: ChildProcess[] = [];

function start(program: string, args: readonly string[], cwd?: string) {
  const env = { ...process.env, CONCORDAT_PASSWORD: 'a long password for this test' };
  const child = spawn(program, args, { cwd, env });
  const run = { child, lines: [] as string[], stderr: '', closed: once(child, 'close') };
  createInterface(child.stdout).on('line', (line) => run.lines.push(line));
  child.stderr.on('data', (text) => (run.stderr += text));
  children.push(child);
  return run;
}

async function startServer(port: number) {
  const server = start(NATS_SERVER!, ['--addr', '127.0.0.1', '--port', String(port)]);
  const isReady = () => server.stderr.includes('Server is ready');
  await Promise.race([server.closed, vi.waitUntil(isReady, { timeout: 60_000, interval: 20 })]);
  expect(isReady(), server.stderr).toBe(true);
  return server;
}

/** Returns the number of TCP sockets on which a process listens. It needs Linux. */
function listeningSockets({ pid }: ChildProcess): number {
  const LISTEN = '0A';
  const listening = ['/proc/net/tcp', '/proc/net/tcp6']
    .filter(existsSync)
    .flatMap((file) => readFileSync(file, 'utf8').split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .filter((columns) => columns[3] === LISTEN)
    .map((columns) => `socket:[${columns[9]}]`);
  return readdirSync(`/proc/${pid}/fd`).filter((descriptor) => {
    try {
      return listening.includes(readlinkSync(`/proc/${pid}/fd/${descriptor}`));
    } catch {
      return false; // The process has closed it since.
    }
  }).length;
}

it('the bank over NATS has at most 40 lines', () => {
  expect(readFileSync(join(EXAMPLE, 'bank.mjs'), 'utf8').trimEnd().split('\n').length).toBeLessThanOrEqual(
    40,
  );
});

describe('over a real NATS server', () => {
  let port: number;
  let server: ReturnType<typeof start>;
  beforeEach(async ({ skip }) => {
    if (!NATS_SERVER) skip('nats-server is not installed: put it on the PATH, or name it in NATS_SERVER');
    port = await reservePort();
    server = await startServer(port);
  });
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL');
  });

  it('four banks that listen on no port seal epochs, also after the server has crashed', {
    timeout: 300_000,
  }, async () => {
    build();
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    cpSync(EXAMPLE, folder.path, { recursive: true });
    // The long wait keeps every bank in every epoch, however slow the machine is.
    folder.alter('consortium.json', { epochs: { cron: '*/2 * * * * *', gatherMs: 120_000 } });
    const node = (...args: string[]) => start(process.execPath, args, folder.path);
    const init = [join(ROOT, 'dist/cli/main.js'), 'node', 'init', 'consortium.json', '--kdf-cost', '10'];
    for (const setup of BANKS.map((bank) => node(...init, '--bank', bank)))
      expect((await setup.closed)[0], setup.stderr).toBe(0);

    const banks = BANKS.map((bank) =>
      node(join(EXAMPLE, 'bank.mjs'), `${bank}/node.json`, `127.0.0.1:${port}`),
    );
    const sealed = async (epochs: number) => {
      const isDone = () =>
        banks.every(({ lines }) => lines.length >= epochs) || banks.some(({ stderr }) => stderr);
      await vi.waitUntil(isDone, { timeout: 120_000, interval: 20 });
      expect(banks.map(({ stderr }) => stderr).join('')).toBe('');
    };
    await sealed(2);
    if (process.platform === 'linux')
      expect([server, ...banks].map(({ child }) => listeningSockets(child))).toEqual([1, 0, 0, 0, 0]);

    // The server dies while messages are on their way.
    const observer = await connect({ servers: `127.0.0.1:${port}`, reconnect: false });
    let seen = 0;
    observer.subscribe('concordat.*', {
      callback: () => void (++seen === 30 && server.child.kill('SIGKILL')),
    });
    await server.closed;
    // The next epoch may have been decided already, but the one after it needs the new server.
    const epochs = Math.max(...banks.map(({ lines }) => lines.length)) + 2;
    await startServer(port);
    await sealed(epochs);

    const results = banks.map(({ lines }) => lines.slice(0, epochs).map((line) => JSON.parse(line)));
    for (const [epoch, { root }] of results[0]!.entries()) {
      expect(root).toMatch(/^[0-9a-f]{64}$/);
      for (const each of results) expect(each[epoch]).toMatchObject({ epoch, root });
    }
    for (const each of results)
      expect(each.at(-1).rows).toEqual([
        { id: '1', balance: '12.50' },
        { id: '2', balance: '7.00' },
      ]);

    // The programs end by themselves once their banks are closed.
    for (const { child } of banks) child.kill('SIGINT');
    for (const { closed, stderr } of banks) expect(await closed, stderr).toEqual([0, null]);
  });

  async function pipe(name: string): Promise<MessagePipe> {
    const nats = await connect({ servers: `127.0.0.1:${port}`, reconnect: false });
    onTestFinished(() => nats.close());
    return {
      maxPieceBytes: nats.info!.max_payload,
      send: (to, bytes) => nats.publish(to, bytes),
      onMessage: (handler) => nats.subscribe(name, { callback: (_, message) => handler(message.data) }),
    };
  }

  for (const { name, run } of transportConformance({ pipe })) it(name, run);
});

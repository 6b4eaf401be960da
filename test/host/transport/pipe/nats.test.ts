import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect, nkeys } from '@nats-io/transport-node';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { NatsPipe, requireTls } from '../../../../src/host/transport/pipe/nats.js';
import { inspectNode } from '../../../../src/node/jobs/inspect.js';
import { build, ROOT } from '../../../cli/built.js';
import { founded, KEYS, until, World } from '../../../node/service/world.js';
import { reservePort } from '../../../ports.js';
import { BUNDLED_CLI } from '../../../runner/bundled-cli.js';
import { transportConformance } from '../conformance/conformance.js';
import { NATS_SERVER, startNatsServer } from './nats-server.js';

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

async function startServer(port: number, ...options: string[]) {
  const server = await startNatsServer(port, ...options);
  children.push(server.child);
  return server;
}

/** Returns a folder for the nodes of one test. */
function newWorld(): World {
  const world = new World();
  onTestFinished(async () => {
    await world.halt();
    world.remove();
  });
  return world;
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

it('the check of a node names each mistake in the settings of NATS, and no secret', async () => {
  const world = newWorld();
  const servers = ['tls://nats.example:4222'];
  chmodSync(world.write('open', 'hunter2'), 0o644);
  world.secret('lines', 'user\nhunter2');
  const creds = (seed: string) =>
    `-----BEGIN NATS USER JWT-----\na.b.c\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`;
  world.secret('broken.creds', creds('hunter2'));
  world.secret('whole.creds', creds(new TextDecoder().decode(nkeys.createUser().getSeed())));
  await world.configure({ transport: 'nats', listen: undefined, peers: undefined });
  for (const [nats, expected] of [
    [undefined, /^is missing$/],
    [{ servers: ['nats://user:hunter2@host:4222'] }, /without credentials/],
    [{ servers, prefix: 'banks.*' }, /without wildcards/],
    [{ servers, certFile: '../open' }, /both certFile and keyFile/],
    [{ servers, caFile: 'none' }, /no such file/],
    [{ servers, credentialsFile: '../open' }, /chmod/],
    [{ servers, credentialsFile: '../lines' }, /user:password/],
    [{ servers, credentialsFile: '../broken.creds' }, /not a whole/],
    [{ servers, credentialsFile: '../whole.creds' }, /^$/],
  ] as const) {
    world.alter('a/node.json', { nats });
    const { problems } = await inspectNode(world.at('a/node.json'), { log: 'new' });
    const reasons = problems.map(({ reason }) => reason).join();
    expect(reasons).toMatch(expected);
    expect(reasons).not.toContain('hunter2');
  }
});

it('a node logs in only after it has seen a certificate for its server', () => {
  const { tls, authenticator } = requireTls({}, 'nats.example');
  const [logIn] = [authenticator!].flat();
  const { checkServerIdentity } = tls as { checkServerIdentity(host: string, certificate: object): unknown };
  expect(logIn).toThrow('TLS handshake');
  expect(checkServerIdentity('', { subjectaltname: 'DNS:other.example' })).toBeDefined();
  expect(logIn).toThrow('TLS handshake');
  expect(checkServerIdentity('', { subjectaltname: 'DNS:nats.example' })).toBeUndefined();
  expect(logIn).not.toThrow();
});

it.each(['times out', 'is cancelled'])(
  'an attempt that %s before the greeting closes its socket',
  async (end) => {
    const silent = createServer().listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const pipe = new NatsPipe({ servers: [`nats://127.0.0.1:${port}`], prefix: 'x' }, () => {});
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(async () => {
      await pipe.close();
      vi.useRealTimers();
      silent.close();
    });
    await pipe.onMessage(() => {}, 'a');
    const [socket] = await once(silent, 'connection');
    const closed = once(socket.resume(), 'close');
    if (end === 'times out') await vi.advanceTimersByTimeAsync(10_000);
    else await pipe.close();
    await closed;
    expect(pipe.isConnected).toBe(false);
  },
);

describe('over a real NATS server', () => {
  let port: number;
  let server: Awaited<ReturnType<typeof startServer>>;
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
    const folder = newWorld();
    cpSync(EXAMPLE, folder.path, { recursive: true });
    // The long wait keeps every bank in every epoch, however slow the machine is.
    folder.alter('consortium.json', {
      nats: { servers: [`nats://127.0.0.1:${port}`] },
      epochs: { cron: '*/2 * * * * *', gatherMs: 120_000 },
    });
    const node = (...args: string[]) => start(process.execPath, [BUNDLED_CLI, 'node', ...args], folder.path);
    const own = (bank: string) => ['--bank', bank, '--data', 'accounts.csv', '--kdf-cost', '10'];
    for (const setup of BANKS.map((bank) => node('init', 'consortium.json', ...own(bank))))
      expect((await setup.closed)[0], setup.stderr).toBe(0);

    const banks = BANKS.map((bank) => node('--config', `${bank}/node.json`));
    const written = () =>
      banks.map(({ lines }) => lines.filter((line) => line.includes('results written')).length);
    const sealed = async (epochs: number) => {
      const isDone = () => Math.min(...written()) >= epochs || banks.some(({ stderr }) => stderr);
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
    const epochs = Math.max(...written()) + 2;
    await startServer(port);
    await sealed(epochs);

    for (let epoch = 0; epoch < epochs; epoch++) await folder.sealed(BANKS, epoch);
    for (const bank of BANKS) expect(folder.table(bank, epochs - 1)).toMatch(/1,12\.50/);

    for (const { child } of banks) child.kill('SIGINT');
    for (const { closed, stderr } of banks) expect(await closed, stderr).toEqual([0, null]);
  });

  it('a bank joins without an address, through the servers that its operator names', {
    timeout: 300_000,
  }, async () => {
    build();
    const world = newWorld();
    const nats = { servers: [`nats://127.0.0.1:${port}`], prefix: 'banks.fx' };
    world.secret('token', 'hunter2');
    await world.configure({
      transport: 'nats',
      nats: { ...nats, credentialsFile: '../token' },
      listen: undefined,
      peers: undefined,
    });
    world.write('a/manifest.json', manifestDocument(founded(KEYS.slice(0, 1))));
    await world.start('a', { log: 'new' });
    world.request('a');
    await world.sealed('a', 0);
    const node = (words: string) =>
      start(process.execPath, [BUNDLED_CLI, 'node', ...words.split(' ')], world.path);
    const joinCommand = 'join --bank e --data a/data.csv --kdf-cost 10 --password-file password';
    const unnamed = node(joinCommand);
    const fingerprint = await until(() => /fingerprint of e: (\w+)/.exec(unnamed.stderr)?.[1]);
    const adding = node(`add-bank e --config a/node.json --epoch 1 --fingerprint ${fingerprint}`);
    expect((await unnamed.closed)[0]).toBe(2);
    expect(unnamed.stderr).toContain('--nats is required');
    const chosen = `nats://localhost:${port}`;
    const joining = node(`${joinCommand} --nats ${chosen}`);
    for (const command of [adding, joining]) expect((await command.closed)[0], command.stderr).toBe(0);
    expect(world.json('e/node.json').nats).toEqual({ ...nats, servers: [chosen] });
    await world.start('e');
    await until(() => world.nodes.get('e')!.service.monitor.status().linked.includes('a'));
  });

  it('a node waits for a server, insists on TLS, and takes up corrected credentials and permissions', async () => {
    const world = newWorld();
    const request =
      'req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
    execFileSync('openssl', request.split(' '), { cwd: world.path, stdio: 'ignore' });
    const securePort = await reservePort();
    const nats = {
      servers: [port, securePort].map((each) => `tls://127.0.0.1:${each}`),
      credentialsFile: '../login',
      caFile: '../cert.pem',
      certFile: '../cert.pem',
      keyFile: '../key.pem',
    };
    world.secret('login', 'bank:hunter1\n');
    await world.configure({ transport: 'nats', nats, listen: undefined, peers: undefined });
    await world.start('a', { log: 'new' });
    const { monitor } = world.nodes.get('a')!.service;
    const noticed = (pattern: RegExp) => until(() => monitor.notices.some(({ text }) => pattern.test(text)));
    await noticed(/connection refused/);
    await noticed(new RegExp(`${port}: .*tls`));
    expect(monitor.notReadyReasons).toContain('it has no connection to NATS');

    const allow = (subscribe: string) =>
      world.write('nats.conf', {
        tls: {
          cert_file: world.at('cert.pem'),
          key_file: world.at('key.pem'),
          ca_file: world.at('cert.pem'),
          verify: true,
        },
        authorization: { users: [{ user: 'bank', password: 'hunter:2', permissions: { subscribe } }] },
      });
    const secure = await startServer(securePort, '--config', allow('other'));
    await noticed(/Authorization Violation/);
    world.secret('login', 'bank:hunter:2\n');
    await noticed(/Permissions Violation/);
    allow('concordat.*');
    secure.child.kill('SIGHUP');
    await world.start('b', { log: 'new' });
    await until(() => monitor.status().linked.includes('b'));
    expect(JSON.stringify([world.lines, monitor.notices])).not.toContain('hunter');
  });

  async function pipe(): Promise<NatsPipe> {
    const nats = new NatsPipe({ servers: [`nats://127.0.0.1:${port}`], prefix: 'test' }, () => {});
    onTestFinished(() => nats.close());
    return nats;
  }

  it('a bank whose name has wildcards or spaces gets only its own messages', async () => {
    const nats = await pipe();
    const received: number[] = [];
    await nats.onMessage((bytes) => received.push(...bytes), 'Zürich AG.*');
    await until(() => nats.isConnected);
    nats.send('Zürich AG.x', Uint8Array.of(1));
    nats.send('Zürich AG.*', Uint8Array.of(2));
    await until(() => received.length);
    expect(received).toEqual([2]);
  });

  for (const { name, run } of transportConformance({ pipe })) it(name, run);
});

import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
} from 'node:fs';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import * as logger from '../../../src/cli/node-logger.js';
import { run } from '../../../src/cli/program.js';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { genesisConfiguration } from '../../../src/node/jobs/registry.js';
import { ResultWriter } from '../../../src/node/results/result-writer.js';
import { formatProblem, shortId, successorKeystore } from '../../../src/node/service/config.js';
import type { InspectOptions } from '../../../src/node/service/inspection.js';
import { NodeLog } from '../../../src/node/service/logger.js';
import { nextConfiguration, storeForwarded } from '../../../src/node/service/reconfiguration.js';
import { NodeService } from '../../../src/node/service/service.js';
import { concordat } from '../../cli/built.js';
import { blocksOf, textOf } from '../../package/documents.js';
import {
  BANKS,
  founded,
  freeAddresses,
  KEYS,
  MANIFEST,
  newKeys,
  PASSWORD,
  suite,
  until,
  World,
} from './world.js';

let world: World;
beforeEach(() => {
  world = new World();
});
afterEach(async ({ task }) => {
  await world.halt();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  world.remove();
  const logged = world.lines.map((line) => JSON.stringify(line)).join('\n');
  if (task.result?.state === 'fail') console.log(logged);
  expect(logged).not.toMatch(new RegExp(`confidential|${PASSWORD}|"evidence"|"forgotten"|INTERNAL`));
});
const mistakesOf = async (bank: string, scope: InspectOptions = {}) =>
  (await inspectNode(world.at(`${bank}/node.json`), scope)).problems.map(formatProblem).join('\n');
const ALL = { epochs: { gatherMs: 600_000 } };
const COMPLETE = BANKS.map(() => 'complete');

/** Changes the first epoch whose results a state folder records as unwritten. */
function setPublished(folder: string, published: number): void {
  const writer = new ResultWriter({ bank: 'a', directory: world.at(folder), results: '' });
  writer.progress.published = published;
  writer.save();
  writer.state.close();
}

/** Checks that a bank's own files yield a valid receipt. */
async function expectReceipt(bank: string, epoch: number): Promise<void> {
  const folder = `${bank}/results/00000${epoch}`;
  const manifest = ['--manifest', `${bank}/manifest.json`];
  expect((await concordat(world.path, 'receipt', folder, '--key', '1', ...manifest)).stderr).toBe('');
  const { stdout } = await concordat(
    world.path,
    'verify',
    '--receipt',
    'receipt.json',
    '--json',
    ...manifest,
  );
  expect(JSON.parse(stdout)).toMatchObject({
    epoch,
    dryRun: false,
    claim: { row: { v: 'confidential' } },
  });
}

describe('nodes in service', () => {
  it('name each truncated state file and its remedy, and run again once it is applied', async () => {
    await world.configure(ALL);
    await world.start('abcd', { log: 'new', once: true });
    for (const { ended } of world.nodes.values()) await ended;
    const cwd = world.at('a');
    for (const [name, length, remedy] of [
      ['node.sqlite', 5000, /node.sqlite: it is truncated or damaged; remove it/],
      ['from-0/log', 300, /log: the file was truncated from \d+ to 300 bytes\. .*start once with --log lost/],
    ] as const) {
      const file = `${cwd}/state/${name}`;
      truncateSync(file, length);
      const started = async () => {
        const { setup, problems } = await inspectNode(`${cwd}/node.json`, {});
        if (!setup) throw new Error(problems.map(formatProblem).join());
        return new NodeService(setup, new NodeLog(pino({ level: 'silent' }))).run();
      };
      await expect(started()).rejects.toThrow(remedy);
      rmSync(file);
    }
    await world.start('bcd');
    await world.start('a', { log: 'lost' });
  });

  it('finish the epoch when stopped, and continue with the next after a power cut', async () => {
    await world.configure(ALL);
    world.onLine = ({ bank, msg }) => {
      if (msg === 'epoch begun') world.nodes.get(String(bank))!.service.stop();
      if (msg === 'results written')
        cpSync(world.at(`${bank}/state/from-0/log`), world.at(`${bank}/unclosed`));
    };
    await world.start('abcd', { log: 'new' });
    world.request('ab');
    expect(await world.sealed('abcd', 0)).toEqual(COMPLETE);
    for (const { ended } of world.nodes.values()) expect(await ended).toBe(true);
    world.onLine = () => {};
    for (const bank of BANKS) {
      cpSync(world.at(`${bank}/unclosed`), world.at(`${bank}/state/from-0/log`));
      rmSync(world.at(`${bank}/state/from-0/log.length`));
    }
    world.write('c/node.json', { ...world.json('c/node.json'), keepResults: 1 });
    await world.start('abcd', { once: true });
    for (const { ended } of world.nodes.values()) expect(await ended).toBe(true);
    expect(readdirSync(world.at('c/results'))).toEqual(['000001', 'observations', 'seals']);
    expect(readdirSync(world.at('d/results'))).toEqual(['000000', '000001', 'observations']);
    await expectReceipt('d', 1);
    expect(world.lines.filter(({ msg }) => msg === 'epoch begun')).toHaveLength(8);
  });

  it('outlast a full disk, with the records that the epoch began with', async () => {
    await world.configure(ALL);
    let isFull = false;
    const { open } = nodeFileSystem;
    vi.spyOn(nodeFileSystem, 'open').mockImplementation(async (...all) => {
      const file = await open(...all);
      const full = () => Promise.reject(Object.assign(new Error(), { code: 'ENOSPC' }));
      return { ...file, write: (...what) => (isFull ? full() : file.write(...what)) };
    });
    await world.start('abcd', { log: 'new' });
    isFull = true;
    world.request('ab');
    await world.said('abcd', 'out of service');
    const { monitor } = world.nodes.get('a')!.service;
    await until(() => monitor.status().failure?.includes('lock'));
    for (const bank of BANKS) world.write(`${bank}/data.csv`, 'k,v\n1,later\n');
    world.write('a/results', 'in the way');
    isFull = false;
    await world.said('a', 'results not written');
    expect(monitor.notReadyReasons).toContain('results not written');
    rmSync(world.at('a/results'));
    expect(await world.sealed('abcd', 0)).toEqual(COMPLETE);
    expect(world.table('a', 0)).toBe('k,v\n1,confidential\n');
    const stored = readdirSync(world.at('a/state/from-0')).filter((name) => !name.startsWith('bases'));
    expect(stored.sort()).toEqual(['fetching.json', 'history', 'lock', 'log']);
  });

  it('go on without a bank that cannot read its records, which fetches the rows; a jump of the clock makes one epoch', async () => {
    // The clock starts in the middle of a year, so that only its jump makes an epoch due.
    const { now } = Date;
    let offset = Date.UTC(2031, 5) - now();
    vi.spyOn(Date, 'now').mockImplementation(() => now() + offset);
    await world.configure({
      data: { source: 'data.csv', maxAgeSeconds: null },
      epochs: { cron: '0 0 1 1 *', gatherMs: 0 },
    });
    world.write('d/data.csv', 'k,v\nconfidential,x\n');
    await world.start('abcd', { log: 'new' });
    offset = Date.UTC(2034, 5) - now();
    await world.sealed('abc', 0);
    await world.said('d', 'records unreadable');
    await world.said('abcd', 'clock jumped');
    world.request('ab');
    expect(await world.sealed('ad', 1)).toEqual(['complete', 'complete']);
    const scheduled = [0, 1].map((epoch) => world.json(`a/results/00000${epoch}/epoch.json`).scheduled);
    expect(scheduled).toEqual(['2034-01-01T00:00:00.000Z', null]);
    // As if it was killed between store and folder.
    await world.halt();
    rmSync(world.at('d/results'), { recursive: true });
    setPublished('d/state', 1);
    await world.start('d');
    // A stop ends the wait for rows, which no peer is there to supply.
    await world.halt('d');
    await world.sealed('ad', 1);
    expect(readdirSync(world.at('d/results'))).toEqual(['000001']);
  });

  it('switch to a manifest with new keys without stopping, and bring along a bank that was offline', async () => {
    await world.configure(ALL);
    await world.start('abcd', { log: 'new' });
    world.request('ab');
    await world.sealed('abcd', 0);
    await world.halt('d');
    const fresh = newKeys('a');
    const successor = founded([fresh, ...KEYS.slice(1)]);
    for (const bank of 'abc')
      world.write(`${bank}/successors/after-0.manifest.json`, manifestDocument(successor));
    await world.said('a', 'successor not taken');
    expect(existsSync(world.at('b/successors/1.succession.json'))).toBe(false);
    expect(await mistakesOf('a', { thorough: true })).toMatch(/successors.*do not belong to a/);
    const from = world.lines.length;
    world.secret(successorKeystore('a/successors', successor.consortiumId), fresh.keystore);
    await world.said('abc', 'in service', from);
    await world.start('d');
    world.request('ab');
    expect(await world.sealed('abcd', 1)).toEqual(COMPLETE);
    const seal = world.json('d/results/000001/seal.json');
    expect(seal.consortiumId).toBe(toHex(successor.consortiumId));
    const good = world.json('d/successors/1.succession.json');
    const unsigned = `${good.succession!.slice(0, -64)}${'0'.repeat(64)}`;
    for (const bad of [
      null,
      [],
      { ...good, note: '' },
      { ...good, seal },
      { ...good, seal: 1 },
      { ...good, succession: unsigned },
    ])
      expect(() => nextConfiguration(genesisConfiguration(MANIFEST), bad, 'sent', suite)).toThrow(/^sent: /);
    const padded = Buffer.from(JSON.stringify(good, null, 10));
    storeForwarded(genesisConfiguration(MANIFEST), padded, world.at('kept'), suite);
    expect(world.json('kept/1.succession.json')).toEqual(good);

    // d has signed under the successor, and gets no clean log for it: neither when that store is gone,
    await world.halt();
    rmSync(world.at('d/state/from-1'), { recursive: true });
    for (const published of [2, 1]) {
      setPublished('d/state', published);
      for (const scope of [{}, { log: 'new' }] as const)
        expect(await mistakesOf('d', scope)).toMatch(/has run/);
    }
    // nor when the disk is, and it learns of the reconfiguration after a start under the old manifest.
    for (const name of ['state', 'successors/1.succession.json'])
      rmSync(world.at(`d/${name}`), { recursive: true });
    await world.start('d', { log: 'lost' });
    const lost = world.lines.length;
    world.write('d/successors/1.succession.json', good);
    await world.said('d', 'in service', lost);
    const { monitor } = world.nodes.get('d')!.service;
    await until(() => monitor.status().notReadyReason !== 'it is starting');
    expect(monitor.status()).toMatchObject({
      epoch: 1,
      notReadyReason: expect.stringMatching(/lost its log/),
    });
  });

  it('consent to the manifest that is in the folder now, and to none once it is removed', async () => {
    await world.configure(ALL);
    await world.start('abcd', { log: 'new' });
    world.request('ab');
    await world.sealed('abcd', 0);
    for (const occasion of ['first', 'second']) {
      const successor = founded([...KEYS.slice(0, 3), newKeys('d', occasion)]);
      // A rename leaves no moment in which the file is missing.
      renameSync(
        world.write('placed.json', manifestDocument(successor)),
        world.at('a/successors/after-0.manifest.json'),
      );
      await until(() =>
        world.lines.some(
          ({ msg, reason }) =>
            msg === 'change of manifest pending' && `${reason}`.includes(shortId(successor.consortiumId)),
        ),
      );
    }
    rmSync(world.at('a/successors/after-0.manifest.json'));
    world.request('ab');
    expect(await world.sealed('abcd', 1)).toEqual(COMPLETE);
  });

  it('do not bring in an export that grew old or was replaced while there was no quorum', async () => {
    await world.configure({ data: { source: 'data.csv', maxAgeSeconds: 3600 }, epochs: { gatherMs: 0 } });
    await world.start('ab', { log: 'new', until: 0 });
    await world.said('ab', 'waiting');
    const { now } = Date;
    vi.spyOn(Date, 'now').mockImplementation(() => now() + 7_200_000);
    await world.said('ab', 'records unreadable');
    const exportNow = (bank: string, value: string): void => {
      const file = world.write(`${bank}/data.csv`, `k,v\n1,${value}\n`);
      utimesSync(file, Date.now() / 1000, Date.now() / 1000);
    };
    for (const bank of 'ab') exportNow(bank, 'earlier');
    await until(() =>
      [...world.nodes.values()].every(({ service }) => !service.monitor.status().notReadyReason),
    );
    for (const bank of 'abc') exportNow(bank, 'later');
    await world.start('c', { log: 'new' });
    await world.sealed('abc', 0);
    expect(world.table('a', 0)).toBe('k,v\n1,later\n');
  });
});

describe('results', () => {
  it('are pruned only beyond the limit, oldest first, and nothing else is', () => {
    const others = ['000003.kept', '000009', '2024'];
    for (const name of ['000000', '000001', '000002', '000007', ...others])
      mkdirSync(world.at(`results/${name}/inner`), { recursive: true });
    setPublished('.', 8);
    const pruned = (keepResults?: number): number[] => {
      const results = new ResultWriter({
        bank: 'a',
        results: world.at('results'),
        directory: world.path,
        keepResults,
      });
      const epochs: number[] = [];
      for (let turn = 0; turn < 9; turn++) results.pruner.prune((epoch) => epochs.push(epoch));
      return epochs;
    };
    expect([pruned(), pruned(4), pruned(2)]).toEqual([[], [], [0, 1]]);
    expect(readdirSync(world.at('results')).sort()).toEqual(['000002', '000007', ...others].sort());
  });
});

describe('node check', () => {
  async function mistakes(): Promise<string[]> {
    const { code, stdout } = await concordat(world.at('a'), 'node', 'check', '--json');
    expect(code).toBe(2);
    return JSON.parse(stdout).mistakes.map(
      (each: Record<string, string>) => `${each.line} ${each.member} ${each.reason}`,
    );
  }
  const like = (...patterns: string[]) =>
    patterns.map((pattern) => expect.stringMatching(new RegExp(pattern)));

  it('reports all problems at once, each in its line', async () => {
    await world.configure();
    chmodSync(world.at('password'), 0o640);
    world.secret('a/keystore.json', KEYS[1]!.keystore);
    world.write('a/data.csv', 'k,v\nx,1\ny,2\n');
    world.write(
      'a/node.json',
      `{ "bank": "a",
      "keys": { "keystore": "keystore.json", "passwordFile": "../password" },
      "listen": "here:70000", "one": 1, "two": 2,
      "peers": { "b": "h:1", "c": "h:1" },
      "epochs": { "cron": "0 0 31 2 *", "timezone": "Mars" },
      "data": { "source": "data.csv", "typo": 1 } }`,
    );
    expect(await mistakes()).toEqual(
      like(
        '^1 directory .*no log',
        '^2 keys.keystore .*do not belong to a',
        '^2 keys.passwordFile .*640',
        '^3 listen',
        '^3 one',
        '^3 two',
        '^4 peers.d is missing',
        '^4 peers.c .*of b',
        '^5 epochs.cron',
        '^5 epochs.timezone',
        '^6 .*csv:3',
        '^6 .*csv:2',
        '^6 data.typo',
      ),
    );
    expect(readdirSync(world.at('a/state'))).toEqual([]);
  });

  it('refuses an old export, and files that are open to others', async () => {
    await world.configure({ data: { source: 'data.csv', maxAgeSeconds: 60 } });
    utimesSync(world.at('a/data.csv'), 1, 1);
    for (const name of ['keystore.json', 'state', 'successors']) chmodSync(world.at(`a/${name}`), 0o757);
    expect(await mistakes()).toEqual(
      like('successors .*757', 'directory .*757', 'no log', 'keystore .*757', 'older than 60'),
    );
  });

  it.each(['null', '[]', '7', '{"keys":[],"peers":null,"data":{},"epochs":{"follow":[1]}}'])(
    'reports the mistakes in the configuration %s',
    async (text) => {
      await world.configure();
      world.write('a/node.json', text);
      expect(await mistakes()).not.toEqual([]);
    },
  );
});

describe('the tutorial with four nodes', () => {
  const guide = textOf('docs/guides/run-a-node.md');

  // On free ports, with a cheap keystore, and in one process. The installation is that of test/package.
  it('leads four banks to the second epoch in sixteen commands', async ({ onTestFinished }) => {
    const addresses = await freeAddresses(5);
    const blocks = blocksOf(guide.replaceAll(/127\.0\.0\.1:[78]4\d(\d)/g, (_, i) => addresses[i]!));
    const [install, keygen, init, start, check, ...more] = blocks
      .filter(({ language }) => language === 'sh')
      .map(({ code }) => code.trim().split('\n'));
    expect([4 * install!.length + keygen!.length + init!.length + start!.length, more]).toEqual([16, []]);
    const files = blocks.filter(({ title }) => title);
    const result = files.pop()!;
    for (const { title, code } of files) world.write(title, code);
    const [home, umask] = [process.cwd(), process.umask(0o022)];
    onTestFinished(() => {
      process.chdir(home);
      process.umask(umask);
    });
    process.chdir(world.path);
    vi.stubEnv('CONCORDAT_PASSWORD', PASSWORD);
    for (const stream of [process.stdout, process.stderr])
      vi.spyOn(stream, 'write').mockImplementation((text) => world.lines.push({ text }) > 0);
    vi.spyOn(logger, 'openLogger').mockReturnValue(pino({}, process.stdout));
    const type = (lines: string[], ...extra: string[]) =>
      Promise.all(lines.map((line) => run([...line.replace(/^npx concordat /, '').split(' '), ...extra])));

    for (const line of keygen!) {
      expect(await type([line], '--kdf-cost', '10')).toEqual([0]);
      const [, fingerprint] = /Fingerprint\s+(\w{64})/.exec(String(world.lines.at(-1)!.text))!;
      const placeholder = `${line.split(' ').at(-1)}'s fingerprint`;
      world.write('consortium.json', world.text('consortium.json').replace(placeholder, fingerprint!));
    }
    expect(await type(init!)).toEqual([0, 0, 0, 0]);
    // As if north was stopped while it waited for the last signature.
    const remove = (...names: string[]): void => {
      for (const name of names) rmSync(world.at(`north/${name}`), { recursive: true });
    };
    remove('node.json', 'state', 'manifest.json');
    expect(await type(init!.slice(0, 1))).toEqual([0]);
    const limits = blocks.find(({ language, title }) => language === 'json' && !title)!.code;
    for (const file of start!.map((line) => line.split(' ').at(-1)!)) {
      world.write(file, world.text(file).replace('\n', `\n${limits}`));
      expect(JSON.parse(world.text(file))).toMatchObject({ keepResults: 1000, keepEpochs: 1000 });
    }
    const others = process.listeners('SIGINT');
    const running = type(start!);
    expect(await world.sealed(['north', 'south', 'east', 'west'], 1)).toEqual(COMPLETE);
    expect(world.text(result.title)).toBe(result.code);
    const token = world.text('north/token').trim();
    const asked = await fetch(`http://${addresses[0]}/epochs`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
    });
    expect(asked.status).toBe(202);
    for (const listener of process.listeners('SIGINT')) if (!others.includes(listener)) listener('SIGINT');
    expect(await running).toEqual([0, 0, 0, 0]);
    for (const line of check!) expect(await type([line]), line).toEqual([0]);
    remove('node.json', 'state');
    // North has lost its log, and the others only offer their last files again.
    expect(await type(init!)).toEqual([2, 0, 0, 0]);
    expect(JSON.stringify(world.lines)).not.toContain(token);
  });
});

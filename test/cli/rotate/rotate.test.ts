import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { metricsText } from '../../../src/cli/operator/metrics.js';
import { inspect } from '../../../src/cli/service/inspect.js';
import { Log } from '../../../src/cli/service/logger.js';
import { Service } from '../../../src/cli/service/service.js';
import { manifestIn } from '../../../src/cli/service/succession.js';
import { loadBls } from '../../../src/crypto/bls/bls-load.js';
import { defaultSuite } from '../../../src/protocol/statements/default-suite.js';
import { concordat, ROOT, refusal } from '../built.js';
import { all, banks, password } from '../commands/joining-fixture.js';
import { Folder } from '../folder.js';
import { SCHEMA, table } from '../small-consortium.js';

const guide = readFileSync(join(ROOT, 'docs/guides/rotate-keys.md'), 'utf8')
  .match(/^concordat .*/gm)!
  .map((line) => line.slice('concordat '.length));
const [KEYGEN = '', START = '', APPROVE = '', SIGN = '', INSTALL = '', VERIFY = ''] = guide;
const folder = new Folder();
const keystores = new Map(banks.map((bank) => [bank, `${bank}.keystore.json`]));
const nodes = new Map<string, { service: Service; ended: Promise<boolean> }>();
let fingerprint = '';
/** All files when bank-a's successor is signed, and not installed yet. */
let signed: Folder;

const run = (bank: string, line: string, where = folder) =>
  concordat(
    where.at(bank),
    ...line.replace('$KEYSTORE', keystores.get(bank)!).replace('$FINGERPRINT', fingerprint).split(' '),
  );

async function must(bank: string, line: string, where = folder) {
  const { code, stdout, stderr } = await run(bank, `${line} --json`, where);
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

function copyOf(original: Folder): Folder {
  const copy = original.copy();
  onTestFinished(() => copy.remove());
  return copy;
}

async function found(): Promise<void> {
  folder.write('schema.json', SCHEMA);
  for (const bank of banks) await must('', `keygen --id ${bank} --kdf-cost 10`);
  await must('', `manifest --schema schema.json --delta 400 --statistics none ${all('pub').join(' ')}`);
  const revealed = `manifest.proposal.json ${all('reveal').join(' ')}`;
  for (const file of all('keystore')) await must('', `reveal --keystore ${file} manifest.proposal.json`);
  for (const file of all('keystore')) await must('', `sign --keystore ${file} ${revealed}`);
  await must('', `manifest ${revealed} ${all('signature').join(' ')}`);
  const servers = banks.map(() => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const peers = Object.fromEntries(
    banks.map((bank, i) => [bank, `127.0.0.1:${(servers[i]!.address() as AddressInfo).port}`]),
  );
  for (const server of servers) server.close();
  for (const [bank, keystore] of keystores) {
    mkdirSync(folder.at(`${bank}/state`), { recursive: true, mode: 0o700 });
    for (const file of ['manifest.json', keystore]) cpSync(folder.at(file), folder.at(`${bank}/${file}`));
    folder.write(`${bank}/books.csv`, table());
    folder.write(`${bank}/node.json`, {
      bank,
      keys: { keystore },
      listen: peers[bank],
      peers,
      data: { source: 'books.csv' },
    });
  }
}

async function startNode(bank: string, options: { log?: 'new' } = {}): Promise<void> {
  const { setup, mistakes } = await inspect(folder.at(`${bank}/node.json`), options);
  expect(mistakes).toEqual([]);
  const service = new Service(setup!, new Log(pino({ enabled: false })), options);
  nodes.set(bank, { service, ended: service.run() });
}

async function stopNode(bank: string): Promise<void> {
  const { service, ended } = nodes.get(bank)!;
  service.stop();
  service.stop();
  await ended;
  nodes.delete(bank);
}

const until = <T>(holds: () => T) => vi.waitFor(holds, { timeout: 90_000, interval: 100 });

/** Has the nodes that run seal an epoch, once all are linked under this manifest. */
async function seal(epoch: number, manifest: string): Promise<void> {
  await until(() => {
    for (const { service } of nodes.values()) {
      const status = service.monitor.status();
      expect([status.epoch, status.linked.length, ...service.monitor.unready]).toEqual([
        epoch,
        nodes.size - 1,
      ]);
      expect(Buffer.from(status.manifest.consortiumId).toString('hex')).toBe(
        folder.json(manifest).consortiumId,
      );
    }
  });
  for (const { service } of nodes.values()) expect(service.request()).toEqual({ epoch });
  const roots = await until(() =>
    [...nodes.keys()].map((bank) => folder.json(`${bank}/results/00000${epoch}/seal.json`).resultRoot),
  );
  expect(new Set(roots).size).toBe(1);
}

async function rotate(bank: string, start: string, approve: string): Promise<void> {
  await must(bank, `${KEYGEN.replace('bank-a', bank)} --kdf-cost 10`);
  keystores.set(bank, 'new.keystore.json');
  ({ fingerprint } = await must(bank, start));
  for (const other of banks) if (other !== bank) await must(other, approve);
  for (const each of banks) await must(each, SIGN);
}

beforeAll(async () => {
  vi.stubEnv('CONCORDAT_PASSWORD', password);
  await found();
  await rotate('bank-a', START, APPROVE);
  signed = folder.copy();
});
afterAll(async () => {
  await Promise.all([...nodes.keys()].map(stopNode));
  vi.unstubAllEnvs();
  for (const each of [folder, signed]) each?.remove();
});

describe('a rotation is refused', () => {
  const keyOf = (bank: string, key: string) => signed.json(`${bank}.pub.json`)[key];
  const of = (name: string) => signed.json(`rotation/${name}.json`);
  it.each<[string, string, () => object, string, 1 | 2, RegExp]>([
    [
      'for another manifest',
      'request',
      () => ({ predecessor: '00'.repeat(32) }),
      APPROVE,
      1,
      /not for the manifest in force/,
    ],
    ['for a stranger', 'request', () => ({ id: 'bank-z' }), APPROVE, 1, /no bank is called/],
    ['in another bank’s name', 'request', () => ({ id: 'bank-c' }), APPROVE, 1, /did not sign/],
    ['with more than keys', 'request', () => ({ faults: 0 }), APPROVE, 2, /faults is not as/],
    ['without the old key', 'request', () => ({ endorsement: null }), APPROVE, 2, /say --lost/],
    [
      'with a key swapped on the way',
      'request',
      () => ({ endorsement: null, vrf: of('request').identity }),
      `${APPROVE} --lost`,
      2,
      /another fingerprint/,
    ],
    [
      'with a key chosen after the approvals',
      'request',
      () => ({ endorsement: null, identity: of('request').vrf }),
      SIGN,
      1,
      /has not approved/,
    ],
    [
      'with an old key',
      'request',
      () => ({ endorsement: null, vrf: keyOf('bank-a', 'vrf') }),
      APPROVE,
      1,
      /not new/,
    ],
    [
      'with another’s key',
      'request',
      () => ({ endorsement: null, vrf: keyOf('bank-c', 'vrf') }),
      APPROVE,
      1,
      /the same vrf/,
    ],
    [
      'without possession',
      'request',
      () => ({ possession: keyOf('bank-a', 'possession') }),
      APPROVE,
      1,
      /BLS key/,
    ],
    [
      'with a share of one’s choice',
      'bank-d.approval',
      () => of('bank-c.approval'),
      SIGN,
      1,
      /bank-d has not approved/,
    ],
    [
      'with a false signature',
      'bank-d.signature',
      () => ({ signature: of('bank-c.signature').signature }),
      INSTALL,
      1,
      /bank-d is not valid/,
    ],
    [
      'under the old keystore',
      'request',
      () => ({}),
      `${INSTALL} --keystore ../bank-a.keystore.json`,
      2,
      /no bank will have/,
    ],
  ])('%s', async (_, file, change, line, code, reason) => {
    const copy = copyOf(signed);
    copy.alter(`rotation/${file}.json`, change());
    expect(refusal(await run('bank-b', line, copy), code)).toMatch(reason);
  });
});

describe('nodes that run', { timeout: 240_000 }, () => {
  const verify = (epoch: number) => VERIFY.replace('000001', `00000${epoch}`);

  it('go over to a bank’s new keys by the commands of the guide, in one chain', async () => {
    for (const bank of banks) await startNode(bank, { log: 'new' });
    await seal(0, 'manifest.json');
    for (const bank of [...banks, 'bank-a']) await must(bank, INSTALL);
    await seal(1, 'bank-c/successors/1.manifest.json');
    const { next, consortiumId } = await must('bank-c', verify(0));
    expect(await must('bank-a', VERIFY)).toMatchObject({
      parent: next,
      founding: consortiumId,
      successions: [1],
    });
    expect(statSync(folder.at('bank-a/successors/1.keystore.json')).mode & 0o777).toBe(0o600);
    expect(metricsText(nodes.get('bank-c')!.service.monitor, null)).toMatch(
      /received_bytes_total\{peer="bank-a"\} [1-9]/,
    );
    expect(refusal(await run('bank-b', APPROVE), 1)).toMatch(/not for the manifest in force/);
  });

  it('have changed these keys and every share of the seed, and nothing else', async () => {
    const suite = defaultSuite(await loadBls());
    const [old, now] = ['manifest.json', 'bank-c/successors/1.manifest.json'].map(
      (file) => manifestIn(folder.at(file), suite).body,
    );
    expect(JSON.stringify({ ...now, banks })).toBe(JSON.stringify({ ...old, banks }));
    const kept = now!.banks.map((bank, i) =>
      Object.entries(old!.banks[i]!)
        .filter(([name, value]) => `${value}` === `${bank[name as 'id']}`)
        .map(([name]) => name)
        .join(),
    );
    expect(kept).toEqual(['id', ...Array(3).fill('id,bls,possession,identity,vrf,x25519')]);
  });

  it('take back a bank that lost its keys, and seal where both banks’ new keys are needed', async () => {
    await stopNode('bank-b');
    for (const path of ['rotation', 'bank-b/bank-b.keystore.json'])
      rmSync(folder.at(path), { recursive: true });
    await rotate('bank-b', START.replace(/bank-a --old \S+/, 'bank-b --lost'), `${APPROVE} --lost`);
    for (const bank of banks) await must(bank, `${INSTALL} --epoch 2`);
    const file = 'successors/2.succession.json';
    await until(() => ['bank-a', 'bank-c'].map((bank) => folder.json(`${bank}/${file}`)));
    cpSync(folder.at(`bank-c/${file}`), folder.at(`bank-b/${file}`));
    await stopNode('bank-d');
    await startNode('bank-b');
    await seal(2, 'bank-c/successors/2.manifest.json');
    expect(await must('bank-b', verify(2))).toMatchObject({
      successions: [1, 2],
      signers: banks.slice(0, 3),
    });
    await Promise.all([...nodes.keys()].map(stopNode));
  });

  it('leave seals that verify through no chain with a forged or missing link', async () => {
    const copy = copyOf(folder);
    const refused = async (epoch: number) => refusal(await run('bank-c', verify(epoch), copy), 1);
    // The epoch chooses the manifest, and not the seal.
    copy.alter('bank-c/results/000000/seal.json', { epoch: 1 });
    expect(await refused(0)).toMatch(/another manifest/);
    const file = 'bank-c/successors/1.succession.json';
    copy.alter(file, { succession: `${copy.json(file).succession!.slice(0, -16)}${'0'.repeat(16)}` });
    expect(await refused(2)).toMatch(/signature of bank \d does not verify/);
    rmSync(copy.at(file));
    for (const epoch of [1, 2]) expect(await refused(epoch)).toMatch(/another manifest/);
  });
});

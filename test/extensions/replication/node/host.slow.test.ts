import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { ConcordatError } from '../../../../src/errors/error.js';
import {
  type AuditDocument,
  exportAudit,
} from '../../../../src/extensions/replication/core/operations/audit-export.js';
import {
  ENGINE_NAMES,
  replicaSetup,
  verifyAuditDocument,
} from '../../../../src/extensions/replication/core/setup.js';
import { MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { localTransports } from '../../../../src/extensions/replication/node/local-transports.js';
import { ReplicaHost } from '../../../../src/extensions/replication/node/replica-host.js';
import { dryRunConsortium } from '../../../../src/extensions/replication/sim/comparison/workload.js';
import { PAYMENT_MACHINE, tally } from '../../../../src/extensions/replication/sim/log/payments.js';
import { MAX_QUEUED_BYTES } from '../../../../src/host/inbox.js';
import { concordat, refusal } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';
import { coded } from '../../../code-of.js';
import { entry, executorOn, signed } from '../core/operations-fixture.js';

const suite = defaultSuite(await loadBls());
const { manifest, secrets } = dryRunConsortium(4, suite);
const folder = new Folder();
folder.write('manifest.json', manifestDocument(manifest));
afterAll(() => folder.remove());
const verify = (document: object, ...flags: string[]) =>
  concordat(
    folder.path,
    'verify',
    '--audit',
    '--manifest',
    'manifest.json',
    folder.write('audit.json', document),
    ...flags,
  );

describe.each(ENGINE_NAMES)('hosts on %s', (engine) => {
  const setups = secrets.map((own, index) =>
    replicaSetup(engine, { manifest, suite, index, secrets: own, pace: 0.1 }),
  );
  const stores = setups.map(() => new MemoryStore());
  const exporter = { engine, bank: 1, authenticator: setups[1]!.authenticator };
  const check = (json: unknown) => verifyAuditDocument(json, manifest, suite);
  let hosts: ReplicaHost[];
  let audit: AuditDocument;
  beforeAll(async () => {
    hosts = await Promise.all(
      localTransports(4).map((transport, i) =>
        ReplicaHost.open({
          ...setups[i]!,
          machine: PAYMENT_MACHINE,
          store: stores[i]!,
          transport,
          interval: 1,
        }),
      ),
    );
    for (const name of 'abc') await hosts[1]!.submit([tally(name)]);
    await hosts[1]!.checkpoint();
    audit = hosts[1]!.exportAudit();
  });
  afterAll(() => Promise.all(hosts.map((host) => host.close())));

  it('export an audit log that verifies, whole or from an entry on', async () => {
    const { stdout } = await verify(audit, '--json', ...(engine === 'raft' ? ['--trust-exporter'] : []));
    expect(JSON.parse(stdout)).toMatchObject({
      valid: true,
      whole: true,
      certified: engine !== 'raft',
      operations: { done: 3 },
    });
    const second = check(audit).records[1]!;
    expect(check(hosts[1]!.exportAudit(second.index))).toMatchObject({
      complete: false,
      previous: second.previous,
    });
    expect((await verify(hosts[1]!.exportAudit(second.index), '--trust-exporter')).stdout).toContain(
      'lacks its beginning',
    );
    expect(() => exportAudit({ ...exporter, store: new MemoryStore() })).toThrow('no checkpoint');
  });

  it('export an audit log that fails verification after any change', () => {
    const { records, anchor } = audit;
    for (const change of [
      ...records.map((_, i) => ({ records: records.toSpliced(i, 1) })),
      ...records.map((record, i) => ({
        records: records.with(i, record.replace('74616c6c79', '74616c6c78')),
      })),
      { records: records.toReversed() },
      { records: [] },
      { records: [7] },
      { anchor: anchor.slice(2) },
      { bank: 2 },
      { bank: 4 },
      { signature: '' },
      { engine: engine === 'raft' ? 'pbft' : 'raft' },
      { engine: 'constructor' },
      { note: 'approved' },
    ])
      expect(() => check({ ...audit, ...change }), JSON.stringify(change)).toThrow(ConcordatError);
  });

  it('cannot pass off a history of their own, however well it is chained and signed', async () => {
    const store = new MemoryStore();
    const executor = executorOn({ store, consortium: manifest.consortiumId, interval: 1 });
    const { index, proof } = check(audit).checkpoint;
    while (executor.applied < index) entry(executor, signed([tally('invented')]));
    executor.perform({ type: 'release', index, stable: { ...executor.checkpoints.at(-1)!, proof } });
    expect(refusal(await verify(exportAudit({ ...exporter, store })), 1)).toContain('no quorum');
  });

  it('refuse what a bank has no role for, and count it', async () => {
    await expect(hosts[1]!.submit([{ ...tally('x'), access: 'auditor' }])).rejects.toMatchObject({
      code: 'SUBMISSION_REFUSED',
    });
    const { counts, signatures, status } = hosts[1]!.measurements;
    expect(counts.denied.get('access')).toBeGreaterThan(0);
    expect(counts.outcomes.get('done')).toBe(3);
    expect(signatures).toBeGreaterThan(0);
    expect(status.intact).toBe(true);
  });

  it('execute the payload as it was submitted, although the caller reuses its buffer', async () => {
    const { kind, payload } = tally('x1');
    const submitted = hosts[1]!.submit([{ kind, payload }]);
    payload.set(tally('x2').payload);
    await submitted;
    expect(hosts[1]!.state.scan('tally/x').map(({ key }) => key)).toEqual(['tally/x1']);
  });

  it('replace a leader that is gone although one bank alone has something to submit', async () => {
    const leader = await vi.waitUntil(() => hosts.find(({ status }) => status.role === 'leader'), 60_000);
    await leader.close();
    expect(leader.health).toMatchObject({ score: 0, lowest: 'state' });
    expect(await hosts.findLast((host) => host !== leader)!.submit([tally('d')])).toMatchObject([
      { type: 'done' },
    ]);
  });
});

it('a host tells each caller at its close whether the operations may run, and finds them after a restart', async () => {
  const setup = replicaSetup('raft', { manifest, suite, index: 0, secrets: secrets[0]!, pace: 0.01 });
  const options = { ...setup, replicas: 1, machine: PAYMENT_MACHINE, store: new MemoryStore() };
  const open = (onOutput = () => {}) =>
    ReplicaHost.open({ ...options, transport: localTransports(1)[0]!, onOutput });
  const { kind, payload } = tally('x');
  const submit = (host: ReplicaHost, idempotencyKey: string) =>
    host.submit([{ kind, payload }], { idempotencyKey });

  // The host closes right after the step that signs the first submission.
  const onOutput = vi.fn();
  const first = await open(onOutput);
  const signedCall = submit(first, 'signed').catch((error) => error.detail);
  expect(first.outcomeOf('signed')).toEqual({ status: 'pending' });
  const unsignedCall = new Promise((resolve) => {
    onOutput.mockImplementationOnce(() => {
      resolve(submit(first, 'unsigned').catch((error) => error.detail));
      void first.close();
    });
  });
  expect(await signedCall).toEqual({ code: 'SUBMISSION_UNKNOWN', key: 'signed' });
  expect(await unsignedCall).toEqual({ code: 'REPLICA_STOPPED' });

  const second = await open();
  const outcomes = await submit(second, 'signed');
  expect(second.outcomeOf('signed')).toEqual({ status: 'executed', outcomes });
  expect(second.outcomeOf('unsigned')).toEqual({ status: 'unknown' });
  expect(second.state.get('tally/x')?.at(-1)).toBe(1);
  await second.close();
});

it('a host whose store was altered stops, and says so in status, health and metrics', async () => {
  const store = new MemoryStore();
  const setup = replicaSetup('raft', { manifest, suite, index: 0, secrets: secrets[0]!, pace: 0.01 });
  const onFailure = vi.fn();
  const [transport] = localTransports(1);
  const host = await ReplicaHost.open({
    ...setup,
    replicas: 1,
    machine: PAYMENT_MACHINE,
    store,
    transport: transport!,
    interval: 1,
    onFailure,
  });
  await host.submit([tally('a')]);
  expect(host.status.intact).toBe(true);
  const get = store.get.bind(store);
  store.get = (name) => get(name)?.map((byte) => byte ^ 1) ?? null;
  const goOn = async () => {
    for (let i = 0; i < 100; i++) await host.submit([tally(`${i}`)]);
  };
  await expect(goOn()).rejects.toThrow(coded('SUBMISSION_UNKNOWN'));
  expect(onFailure.mock.calls).toMatchObject([[{ code: 'STORE_CORRUPT' }]]);
  expect(host.status.intact).toBe(false);
  expect(host.health).toMatchObject({ score: 0, lowest: 'state' });
  expect(host.measurements).toMatchObject({ status: { intact: false }, storageBytes: undefined });
  await host.close();
});

it('a replica bounds the waiting messages of a peer, and reports that once', async () => {
  const long = new Uint8Array(MAX_QUEUED_BYTES / 8).fill(255);
  const refusals: string[] = [];
  const host = await ReplicaHost.open({
    ...replicaSetup('raft', { manifest, suite, index: 0, secrets: secrets[0]! }),
    machine: PAYMENT_MACHINE,
    store: new MemoryStore(),
    log: 'new',
    transport: {
      start(receive) {
        for (let i = 0; i < 20; i++) receive(1, long);
      },
      send: () => {},
      stop: () => {},
    },
    onOutput(output) {
      for (const event of output) if (event.type === 'refused') refusals.push(event.code);
    },
  });
  await host.close();
  // Seven messages fit, and the replica refuses each of them as malformed.
  expect(refusals.map((code) => code === 'NODE_INBOX_FULL')).toEqual([true, ...Array(7).fill(false)]);
});

import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { verifyDecision } from '../../../../src/extensions/replication/core/decisions/document.js';
import type { StateMachine } from '../../../../src/extensions/replication/core/operations/state-machine.js';
import { verifyAuditLog, verifyReplicaEvidence } from '../../../../src/extensions/replication/core/setup.js';
import { MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { localTransport } from '../../../../src/extensions/replication/node/local-transports.js';
import { openDecisions } from '../../../../src/extensions/replication/node/open-decisions.js';
import {
  type OpenReplicaOptions,
  openReplica,
  type ReplicaEvent,
} from '../../../../src/extensions/replication/node/open-replica.js';
import { tlsTransport } from '../../../../src/host/transport/tls.js';
import type { MessageTransportFactory } from '../../../../src/host/transport/types.js';
import { createTestManifest, type TestManifest } from '../../../../src/sim/simulate/test-manifest.js';
import { Folder } from '../../../cli/folder.js';
import { reservePort } from '../../../ports.js';

const BANKS = ['a', 'b', 'c', 'd'];
const parameters = { delta: 200 };
const first = await createTestManifest({ banks: BANKS, parameters, seed: 1 });
const { manifest } = first;
const machine: StateMachine = {
  kinds: { put: [1] },
  execute: ({ payload }, state, bank) => void state.set(bank, payload),
};
const put = (byte: number) => [{ kind: 'put', payload: Uint8Array.of(byte) }];

const folder = new Folder();
const opened: { close(): Promise<void> }[] = [];
afterEach(() => Promise.all(opened.splice(0).map((each) => each.close())));
afterAll(() => folder.remove());

function memberOf({ manifest, secrets }: TestManifest, bank: string, transport: MessageTransportFactory) {
  return { manifest, bank, secrets: secrets[manifest.indexOf(bank)]!, transport };
}

async function open(
  bank: string,
  transport: MessageTransportFactory,
  more: Partial<OpenReplicaOptions> = {},
) {
  const store = new MemoryStore();
  const replica = await openReplica({
    ...memberOf(first, bank, transport),
    machine,
    store,
    log: 'new',
    ...more,
  });
  opened.push(replica);
  return replica;
}

describe('openReplica', { timeout: 60_000 }, () => {
  it('shares a TLS port with decisions, and outlives them', async () => {
    const peers: Record<string, string> = {};
    for (const bank of BANKS) peers[bank] = `127.0.0.1:${await reservePort()}`;
    const banks = await Promise.all(
      BANKS.map(async (bank) => {
        const transport = tlsTransport({ listen: peers[bank]!, peers });
        const member = memberOf(first, bank, transport);
        const decisions = await openDecisions({ ...member, directory: folder.at(bank), log: 'new' });
        return { decisions, replica: await open(bank, transport) };
      }),
    );
    for (const { decisions } of banks) await decisions.vote({ id: 'q', subject: 's', choice: 'reject' });
    expect(verifyDecision(manifest, await banks[0]!.decisions.decided('q')).outcome).toBe('rejected');
    for (const { decisions } of banks) await decisions.close();
    expect(await banks[1]!.replica.submit(put(1))).toMatchObject([{ type: 'done' }]);
  });

  it('moves to a manifest with new keys, a new bank and one that leaves', async () => {
    const second = await createTestManifest({ banks: ['e', 'a', 'b', 'c'], parameters, seed: 2 });
    const transport = localTransport();
    const events: ReplicaEvent[] = [];
    const a = await open('a', transport, { onEvent: (event) => events.push(event) });
    const replicas = [a, ...(await Promise.all(['b', 'c', 'd'].map((bank) => open(bank, transport))))];
    const { state } = a;
    await a.submit(put(1));
    await expect(a.reconfigure(second.manifest)).rejects.toMatchObject({ code: 'NODE_KEYS_MISMATCH' });
    await Promise.all(
      replicas.map((replica, i) => {
        const secrets = second.secrets[second.manifest.indexOf(BANKS[i]!)];
        return replica.reconfigure(second.manifest, secrets && { secrets });
      }),
    );
    const e = await open('e', transport, { ...memberOf(second, 'e', transport), predecessors: [manifest] });
    await e.submit(put(5));
    await a.submit(put(2));
    expect(state.scan('').map(({ key, value }) => `${key}${value}`)).toEqual(['a2', 'e5']);
    const leader = second.manifest.banks[a.status.leader!]!.id;
    expect(events.findLast(({ type }) => type === 'leader')).toMatchObject({ bank: leader });
    await a.checkpoint();
    const audit = await verifyAuditLog(second.manifest, a.exportAudit(), { predecessors: [manifest] });
    expect(audit).toMatchObject({ certified: true, complete: true });
    await expect(verifyAuditLog(second.manifest, a.exportAudit())).rejects.toMatchObject({
      code: 'AUDIT_OTHER_MANIFESTS',
    });
  });

  it.each(['linear', 'pbft'] as const)(
    'reports evidence against a %s leader that runs twice',
    async (engine) => {
      const network = localTransport();
      const events: ReplicaEvent[] = [];
      const probe = await open('a', localTransport(), { engine });
      const leader = BANKS[probe.status.leader!]!;
      const witness = BANKS.find((bank) => bank !== leader)!;
      await open(witness, network, { engine, onEvent: (event) => events.push(event) });
      for (const byte of [1, 2]) {
        // Each copy only sends, so that it does not notice the other.
        const deaf: MessageTransportFactory = {
          links: (membership) => ({ ...network.links(membership), start() {} }),
        };
        (await open(leader, deaf, { engine })).submit(put(byte)).catch(() => {});
      }
      const { bank, proof } = await vi.waitUntil(
        () => events.find((event) => event.type === 'evidence'),
        20_000,
      );
      expect([bank, await verifyReplicaEvidence(manifest, engine, proof)]).toEqual([leader, leader]);
      expect(await verifyReplicaEvidence(manifest, engine, proof.with(-1, proof.at(-1)! ^ 1))).toBeNull();
      expect(await verifyReplicaEvidence(manifest, 'raft', proof)).toBeNull();
    },
  );

  it.each([
    [{ engin: 'raft' }, 'OPTION_INVALID'],
    [{ engine: 'paxos' }, 'OPTION_INVALID'],
    [{ machine: {} }, 'OPTION_INVALID'],
    [{ store: Promise.resolve(new MemoryStore()) }, 'OPTION_INVALID'],
    [{ manifest: {} }, 'OPTION_INVALID'],
    [{ checkpointInterval: 0 }, 'OPTION_INVALID'],
    [{ bank: 'z' }, 'NODE_BANK_UNKNOWN'],
    [{ bank: 'b' }, 'NODE_KEYS_MISMATCH'],
  ])('refuses %o', async (wrong, code) => {
    await expect(open('a', localTransport(), wrong as never)).rejects.toMatchObject({ code });
  });

  it('refuses a second replica of a bank on one transport, until the first is closed', async () => {
    const transport = localTransport();
    const replica = await open('a', transport);
    await expect(open('a', transport)).rejects.toThrow('already carries the log of a');
    await replica.close();
    await open('a', transport);
  });

  it('refuses a misspelt idempotency key, which would let a retry run twice', async () => {
    const replica = await open('a', localTransport());
    await expect(replica.submit(put(1), { idempotencykey: 'k' } as never)).rejects.toMatchObject({
      code: 'OPTION_INVALID',
    });
  });
});

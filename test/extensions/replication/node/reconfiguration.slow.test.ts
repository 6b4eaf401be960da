import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { maxFaults } from '../../../../src/consortium/manifest/quorum.js';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { utf8 } from '../../../../src/crypto/encoding/bytes.js';
import { refusalOf } from '../../../../src/extensions/replication/core/operations/admission.js';
import type { AuditDocument } from '../../../../src/extensions/replication/core/operations/audit-export.js';
import { CONSENT_KIND } from '../../../../src/extensions/replication/core/operations/configuration.js';
import { signBatch } from '../../../../src/extensions/replication/core/operations/operation.js';
import type { StateMachine } from '../../../../src/extensions/replication/core/operations/state-machine.js';
import {
  ENGINE_NAMES,
  replicaSetup,
  verifyAuditDocument,
} from '../../../../src/extensions/replication/core/setup.js';
import { MemoryStore } from '../../../../src/extensions/replication/core/state/store.js';
import { localTransports } from '../../../../src/extensions/replication/node/local-transports.js';
import { ReplicaHost } from '../../../../src/extensions/replication/node/replica-host.js';
import { createConsortium } from '../../../../src/virtual/consortium.js';
import { Random } from '../../../../src/virtual/random.js';
import { concordat } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';

const suite = defaultSuite(await loadBls());
/**
 * The second manifest adds a bank in front of the others, the third removes one, and the fourth takes that one
 * back. Each has new keys.
 */
const MEMBERS = ['abcd', 'eabcd', 'eacd', 'eabcd'];
const consortia = MEMBERS.map((ids, i) =>
  createConsortium({ name: 'x', ids: [...ids], faults: maxFaults(ids.length), suite, random: new Random(i) }),
);
const manifests = consortia.map(({ manifest }) => manifest);
const folder = new Folder();
const files = manifests.map((manifest, i) => folder.write(`${i}.json`, manifestDocument(manifest)));
afterAll(() => folder.remove());

/** Counts the operations of each bank, and returns the count. */
const machine: StateMachine = {
  kinds: { count: [1] },
  execute(_, state, bank) {
    const count = Uint8Array.of((state.get(bank)?.[0] ?? 0) + 1);
    state.set(bank, count);
    return count;
  },
};
const COUNT = [{ kind: 'count', payload: utf8('') }];
const counted = (count: number) => [{ type: 'done', value: Uint8Array.of(count) }];

describe.each(ENGINE_NAMES)(
  'a log on %s that passes through four manifests',
  { timeout: 120_000 },
  (engine) => {
    const links = manifests.map(({ size }) => localTransports(size));
    const stores = new Map([...'abcde'].map((bank) => [bank, new MemoryStore()]));
    const hosts: Record<string, ReplicaHost> = {};
    const exports: AuditDocument[] = [];

    function setupOf(bank: string, position: number) {
      const { manifest, secrets } = consortia[position]!;
      const index = manifest.indexOf(bank);
      const keys = { manifest, predecessors: manifests.slice(0, position), index, secrets: secrets[index]! };
      return { ...replicaSetup(engine, { ...keys, suite, pace: 0.2 }), transport: links[position]![index]! };
    }
    async function open(bank: string, position: number, log: 'new' | 'existing'): Promise<void> {
      hosts[bank] = await ReplicaHost.open({
        ...setupOf(bank, position),
        machine,
        store: stores.get(bank)!,
        log,
      });
    }
    const move = (bank: string, position: number) =>
      hosts[bank]!.reconfigure(manifests[position]!, setupOf(bank, position));
    const exportAt = (bank: string) => vi.waitFor(() => hosts[bank]!.exportAudit(), 60_000);
    const check = (json: unknown, position: number, predecessors = manifests.slice(0, position)) =>
      verifyAuditDocument(json, manifests[position]!, suite, predecessors);

    beforeAll(() => Promise.all([...'abcd'].map((bank) => open(bank, 0, 'new'))));
    afterAll(() => Promise.all(Object.values(hosts).map((host) => host.close())));

    it('answers the submissions that are in flight, and keeps its idempotency keys', async () => {
      expect(await hosts.a!.submit(COUNT, { idempotencyKey: 'first' })).toEqual(counted(1));
      await hosts.d!.submit(COUNT);
      await hosts.d!.close();
      // Bank a has consented, but cannot move yet, so its submissions wait at a closed log.
      await Promise.all([
        hosts.a!.reconfigure(manifests[1]!),
        hosts.b!.reconfigure(manifests[1]!),
        hosts.c!.reconfigure(manifests[1]!),
      ]);
      const inFlight = [hosts.a!.submit(COUNT), hosts.a!.submit(COUNT)];
      await vi.waitUntil(() => hosts.a!.status.pending.batches > 0, 60_000);
      expect(hosts.a!.status.successor).toEqual(manifests[1]!.consortiumId);
      await move('a', 1);
      exports.push(await exportAt('a'));
      await Promise.all([move('b', 1), move('c', 1), open('e', 1, 'new')]);
      expect((await Promise.all(inFlight)).flat()).toEqual(
        expect.arrayContaining([...counted(2), ...counted(3)]),
      );
      expect(await hosts.a!.submit(COUNT, { idempotencyKey: 'first' })).toEqual(counted(1));
      expect(await hosts.e!.submit(COUNT)).toEqual(counted(1));
      expect(hosts.e!.state.get('a')).toEqual(Uint8Array.of(3));
    });

    it('refuses a retired key, a forged consent, and an earlier manifest', async () => {
      const batch = { bank: 1, number: 9, atomic: true, operations: [] };
      const next = { ...setupOf('a', 1), machine };
      expect(refusalOf(signBatch(batch, next.authenticator), next)).toBeNull();
      expect(refusalOf(signBatch(batch, setupOf('a', 0).authenticator), next)).toBe('not-signed');
      await expect(
        hosts.a!.submit([{ kind: CONSENT_KIND, payload: new Uint8Array(64) }]),
      ).rejects.toMatchObject({
        detail: { reason: 'reserved-kind' },
      });
      await expect(hosts.a!.reconfigure(manifests[0]!)).rejects.toMatchObject({ code: 'SUCCESSOR_UNFIT' });
      await expect(open('a', 0, 'existing')).rejects.toThrow(/has moved on to the manifest/);
    });

    it('tells a removed bank that its submissions will never run', async () => {
      const leaving = hosts.b!.reconfigure(manifests[2]!);
      await Promise.all([leaving, ...[...'ace'].map((bank) => hosts[bank]!.reconfigure(manifests[2]!))]);
      await expect(hosts.b!.submit(COUNT)).rejects.toMatchObject({ detail: { reason: 'removed' } });
      await Promise.all([...'ace'].map((bank) => move(bank, 2)));
    });

    it('takes back a bank that missed both changes, after the final checkpoint was replaced', async () => {
      const base = hosts.a!.status.stable;
      await hosts.a!.submit(COUNT);
      await Promise.all([...'ace'].map((bank) => hosts[bank]!.checkpoint()));
      await vi.waitUntil(() => [...'ace'].every((bank) => hosts[bank]!.status.stable > base), 60_000);
      await open('d', 2, 'existing');
      expect(await hosts.d!.submit(COUNT)).toEqual(counted(2));
      expect(hosts.d!.state.get('a')).toEqual(Uint8Array.of(4));
      exports.push(await exportAt('a'));
    });

    it('exports an audit log that verifies across the changes, and only with all manifests', async () => {
      const [early, late] = exports as [AuditDocument, AuditDocument];
      expect(early.anchor).toBe(early.finals[0]);
      expect(check(early, 1).complete).toBe(true);
      const batches = check(late, 2).records.flatMap((record) => record.batches);
      const own = batches.filter(({ bank }) => bank === 'a').flatMap(({ operations }) => operations);
      expect(own.filter(({ kind }) => kind === 'count')).toHaveLength(4);
      const [first, second] = manifests as [(typeof manifests)[0], (typeof manifests)[0]];
      for (const predecessors of [[], [second], [second, first]])
        expect(() => check(late, 2, predecessors)).toThrow(
          expect.objectContaining({ code: 'AUDIT_OTHER_MANIFESTS' }),
        );
      const flags = [
        '--audit',
        '--trust-exporter',
        '--json',
        '--manifest',
        files[2]!,
        '--predecessors',
        files[0]!,
        files[1]!,
      ];
      const { stdout } = await concordat(folder.path, 'verify', folder.write('audit.json', late), ...flags);
      expect(JSON.parse(stdout)).toMatchObject({ valid: true, whole: true, exporter: 'a' });
    });

    it('does not execute the refused submissions of a removed bank when it returns with its store', async () => {
      await hosts.b!.close();
      await Promise.all([...'acde'].map((bank) => move(bank, 3)));
      await open('b', 3, 'existing');
      expect(await hosts.b!.submit(COUNT)).toEqual(counted(1));
    });
  },
);

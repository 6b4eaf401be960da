import { describe, expect, it } from 'vitest';
import { connectSigner } from '../../../src/node/signer/connect.js';
import { decisionService } from '../../../src/node/signer/decision-service.js';
import { replicaService } from '../../../src/node/signer/replica-service.js';
import { serveSigner } from '../../../src/node/signer/serve.js';
import { verifyAuditDocument } from '../../../src/replication/setup.js';
import { MemoryStore } from '../../../src/replication/state/store.js';
import { PAYMENT_MACHINE, payment, tally } from '../../../src/sim/replication/payments.js';
import { fixture } from './attacks.js';
import { endOf, inWorld } from './world.js';

describe('behind a signer', () => {
  it.each(['linear', 'pbft'] as const)(
    '%s orders what is permitted, and never runs without its log',
    (name) =>
      inWorld(fixture, async (world) => {
        const stores = fixture.secrets.map(() => new MemoryStore());
        const services = [
          replicaService((context) => ({
            engine: name,
            store: stores[fixture.manifest.indexOf(context.bank)]!,
            machine: PAYMENT_MACHINE,
            permit: ({ kind }) => kind === 'tally',
          })),
        ];
        await world.openAll({ services });
        const stop = await serveSigner(world.signers[1]!, world.folder.at('socket'));
        await world.host(1, await connectSigner(world.folder.at('socket')));
        const submit = (bank: number) => world.until(world.hosts[bank]!.submit([tally('x')]));
        expect(await submit(1)).toMatchObject([{ type: 'done' }]);
        expect(
          await endOf(world.hosts[1]!.submit([tally('y'), payment({ from: 'a', to: 'b', amount: 1 })])),
        ).toBe('SIGNER_REFUSED');
        await world.open(2, { services });
        const backup = ['replica', 'position'].map((log) => [log, stores[2]!.log(log).entries] as const);
        expect(await submit(2)).toMatchObject([{ type: 'done' }]);
        const keyed = () => world.until(world.hosts[1]!.submit([tally('x')], { idempotencyKey: 'k' }));
        const outcomes = await keyed();
        expect(await world.hosts[1]!.outcomeOf('k')).toEqual({ status: 'executed', outcomes });
        expect(await world.hosts[1]!.metrics()).toContain('# TYPE');
        await world.until(world.hosts[1]!.checkpoint());
        expect(await world.hosts[1]!.scan('tally/', { limit: 5 })).toMatchObject([{ key: 'tally/x' }]);
        expect(
          verifyAuditDocument(await world.hosts[1]!.exportAudit(), fixture.manifest, fixture.suite),
        ).toMatchObject({ certified: true, complete: true });
        expect(world.failures.filter(Boolean)).toEqual([]);
        await world.signers[2]!.close();
        for (const [log, entries] of backup) stores[2]!.log(log).replace(entries);
        expect(await endOf(world.open(2, { services }))).toBe('SIGNER_ROLLED_BACK log');
        await world.open(2, { record: 'lost' });
        expect(await endOf(world.open(2, { services }))).toBe('SIGNER_CANNOT_RESUME');
        await stop();
      }),
  );

  it('a vote is neither changed nor cast against a lock, also after a restart', () =>
    inWorld(fixture, async (world) => {
      const services = [decisionService({ permit: ({ id }) => id === 'migration' })];
      await world.openAll({ services });
      const vote = {
        id: 'migration',
        subject: 'schema 2',
        attempt: 1,
        choice: 'approve',
        reason: '',
      } as const;
      for (const host of world.hosts) await host.vote(vote);
      await world.run(10);
      world.passes = ({ envelope }) => envelope.type !== 'message';
      await world.run(10);
      await world.open(0, { services });
      await world.run(50);
      const host = world.hosts[0]!;
      expect(await host.decision(vote.id)).toMatchObject({ lockedOn: 'approve', certificate: null });
      expect(await endOf(host.vote({ ...vote, choice: 'reject' }))).toBe('DECISION_ALREADY_VOTED');
      expect(await endOf(host.vote({ ...vote, subject: 'schema 3' }))).toBe('SIGNER_REFUSED');
      expect(await endOf(host.vote({ ...vote, id: 'other' }))).toBe('SIGNER_REFUSED');
      expect((await host.vote({ ...vote, attempt: 2, choice: 'reject' })).votes).toMatchObject([
        { attempt: 2, choice: 'approve' },
      ]);
      world.passes = () => true;
      await world.run(8000);
      for (const each of world.hosts) expect((await each.decision(vote.id))?.outcome).toBe('approved');
      await world.signers[0]!.close();
      world.wipe('0/decisions');
      expect(await endOf(world.open(0, { services }))).toBe('SIGNER_ROLLED_BACK log');
      expect(await endOf(world.open(0, { services, record: 'lost' }))).toBe('SIGNER_CANNOT_RESUME');
      // That start has put record and anchor aside.
      expect(await endOf(world.open(0, { services, record: 'new' }))).toBe('LOG_EXISTS');
      world.wipe('0');
      expect(await endOf(world.open(0, { services, record: 'new' }))).toBe('LOG_EXISTS');
      await world.open(0, { record: 'lost' });
    }));

  it('the promise of a refusal is no permission', () =>
    inWorld(fixture, async (world) => {
      const permit = (async () => false) as never;
      const replica = replicaService(() => ({
        engine: 'pbft',
        store: new MemoryStore(),
        machine: PAYMENT_MACHINE,
        permit,
      }));
      await world.openAll({ services: [decisionService({ permit }), replica] });
      const host = world.hosts[0]!;
      expect(
        await endOf(host.vote({ id: 'a', subject: '', attempt: 1, choice: 'approve', reason: '' })),
      ).toBe('SIGNER_REFUSED');
      expect(await endOf(world.until(host.submit([tally('x')])))).toBe('SIGNER_REFUSED');
    }));
});

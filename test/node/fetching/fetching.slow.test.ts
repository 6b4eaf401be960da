import { describe, expect, it } from 'vitest';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import type { CompleteEpoch } from '../../../src/node/bank/types.js';
import { decodeBarrierStatus, encodeBarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { lingerMs } from '../../../src/protocol/bank/sync/epoch-sync.js';
import { PART_BYTES } from '../../../src/protocol/wire/base-messages.js';
import { rmSync } from '../../../src/system/files.js';
import { DISPUTED_KEY, resolvedValueOf } from '../../campaign/nodes/tables.js';
import { Mirror, trueTableOf } from './mirror.js';
import { DELTA, FetchingWorld } from './world.js';

const { run } = FetchingWorld;

/** Checks a mirror against the banks' own records of a day. */
function expectDay({ table, doubtful }: Mirror, day: number): void {
  expect([table, doubtful]).toEqual([trueTableOf(day), new Set()]);
}

/** Records how long each bank stays after its seal, in Δ. */
function watchStays(world: FetchingWorld): Map<string, number> {
  const sealedAt = new Map<string, number>();
  const stayByBank = new Map<string, number>();
  world.onLog = (bank, event) => {
    if (event === 'epoch sealed') sealedAt.set(bank, world.now);
    if (event === 'stopped') stayByBank.set(bank, (world.now - sealedAt.get(bank)!) / DELTA);
  };
  return stayByBank;
}

const requestsIn = ({ sent }: FetchingWorld) =>
  sent.filter(({ message }) => message.type === 'result-request');

describe('nightly programs', () => {
  it.each(['shared', 'guarded', 'private'] as const)(
    'give the table to a bank whose source fails, and leave within 10Δ (%s)',
    (profile) =>
      run({ profile }, async (world) => {
        const mirror = new Mirror();
        await mirror.apply((await world.night()).d);
        const stays = watchStays(world);
        world.failing = 'd';
        expect((await world.night()).d).toMatchObject({ code: 'RECORDS_FAILED' });
        expect(await world.difference()).toBeNull();
        expect(await world.result('d', 1)).toMatchObject({ isFetched: true, isClean: false, breaks: [] });
        expect(stays.size).toBe(4);
        expect(Math.max(...stays.values())).toBeLessThanOrEqual(10);
        expect(world.privacy.lists).toBe(1);

        world.failing = '';
        await mirror.apply((await world.night()).d);
        expectDay(mirror, 2);
      }),
  );

  it('give a returning bank the nights that it has missed, and include it at once', () =>
    run({}, async (world) => {
      const mirror = new Mirror();
      await mirror.apply((await world.night()).d);
      await world.night('abc');
      await world.night('abc');
      const { d } = await world.night();
      expect(d).toMatchObject({ epoch: 3, changesSince: 0, notCompared: [], isFetched: false });
      expect(await world.difference()).toBeNull();
      await mirror.apply(d);
      expectDay(mirror, 3);
    }));

  it('give the certified output to a bank that was cut off, and leave its folder as it was', () =>
    run({}, async (world) => {
      await world.nightWithCut('d');
      const firstSeal = world.node('d').read('results/000000/seal.json')!;
      expect(JSON.parse(firstSeal).resolution.isCertified).toBe(false);

      await world.night();
      expect(await world.difference()).toBeNull();
      expect(world.node('d').read('results/000000/seal.json')).toBe(firstSeal);
      const receipt = await world.node('d').handle!.receipt({ epoch: 0, key: { k: DISPUTED_KEY } });
      expect(receipt.claim.state).toBe('present');
    }));

  it('ask each peer only once for a certificate that never existed', () =>
    run({}, async (world) => {
      world.resolve = () => {
        throw new Error('the function fails');
      };
      await world.night('abc');
      world.resolve = (_, epoch) => resolvedValueOf(epoch);
      await world.night();
      expect(await world.difference()).toBeNull();
      expect((await world.result('d', 0)).seal.resolution).toMatchObject({ isCertified: false });

      await world.night();
      world.sent.length = 0;
      await world.night();
      expect(requestsIn(world)).toEqual([]);
    }));

  it('give a bank the three nights before a change of manifest, for which it was down', () =>
    run({}, async (world) => {
      const mirror = new Mirror();
      await mirror.apply((await world.night()).d);
      for (let night = 0; night < 3; night++) await world.night('abc');
      await world.start('abc');
      await world.changeManifest('abc', { rotate: ['a'] }, { emptyStart: true });
      world.crash('abc');
      const { d } = await world.night();
      expect(await world.difference()).toBeNull();
      expect(d).toMatchObject({ epoch: 4, changesSince: 0, isFetched: false });
      await mirror.apply(d);
      expectDay(mirror, 4);
    }));

  it('stay no longer than before for a bank that only says that it fetches', () =>
    run({}, async (world) => {
      world.node('d').wrapLinks = (links) => {
        const send = links.send.bind(links);
        links.send = (to, frame) => {
          const { channel, message } = decodeFrame(frame);
          if (channel !== 'start-barrier') return send(to, frame);
          const status = decodeBarrierStatus(message)!;
          return send(
            to,
            encodeFrame(channel, encodeBarrierStatus({ ...status, isFetching: true }, status.sentAt)),
          );
        };
        return links;
      };
      await world.start('d');
      const stays = watchStays(world);
      await world.night('abc');
      const limit = lingerMs(world.cluster.generations[0]!.manifest) / DELTA;
      expect(stays.get('a')).toBeGreaterThan(limit - 2);
      expect(stays.get('a')).toBeLessThan(limit + 2);
    }));
});

describe('a service', () => {
  it('yields the tables of a failed read and of an outage in order, with their changes', () =>
    run({}, async (world) => {
      await world.start();
      await world.seal(1);
      world.failing = 'd';
      await world.seal(1);
      world.failing = '';
      world.crash('d');
      await world.seal(2, 'abc');
      await world.start('d');
      await world.wait(10);
      await world.seal(1);

      const results = (await world.streamOf('d')) as CompleteEpoch[];
      expect(results.map(({ isFetched }) => isFetched)).toEqual([false, true, true, true, false]);
      expect(results.map(({ changesSince }) => changesSince)).toEqual([null, 0, 1, 2, 3]);
      const mirror = new Mirror();
      for (const result of results) await mirror.apply(result);
      expectDay(mirror, 4);
    }));

  it('never changes what it has yielded, although a result comes late', () =>
    run({}, async (world) => {
      await world.start();
      await world.seal(1);
      world.crash('d');
      await world.seal(2, 'abc');
      world.onLog = (bank, event) => bank === 'd' && event === 'epoch sealed' && world.cut('d');
      await world.start('d');
      await world.until('d writes no folder', () => world.hasFile('d', 2));
      const yielded = JSON.stringify(await world.streamOf('d'));
      expect(await world.result('d', 1)).toMatchObject({ state: 'seal-only' });

      world.onLog = () => {};
      world.cluster.network.heal();
      await world.wait(20);
      expect(await world.difference()).toBeNull();
      expect(JSON.stringify(await world.streamOf('d'))).toBe(yielded);
      await world.seal(1);
      const mirror = new Mirror();
      for (const result of await world.streamOf('d')) await mirror.apply(result);
      expectDay(mirror, 3);
    }));

  it.each(['its whole disk', 'its state folder'])('gets every table back after losing %s', (lost) =>
    run({}, async (world) => {
      await world.start();
      await world.seal(3);
      const d = world.node('d');
      d.replaceDisk(lost === 'its whole disk' ? undefined : d.backUp());
      d.computer.operate(() => rmSync(d.path('state'), { recursive: true, force: true }));
      await world.start('d');
      await world.wait(30);
      expect(await world.difference()).toBeNull();
    }),
  );

  it('gets the last table of a manifest before the banks change it', () =>
    run({}, async (world) => {
      await world.start();
      await world.seal(1);
      const next = world.cluster.prepareSuccessor({ rotate: ['a'] });
      world.failing = 'd';
      world.onLog = (bank, event) => event === 'epoch begun' && world.node(bank).consentTo(next);
      await world.seal(1);
      await world.until('the manifest stays', () => world.node('d').reconfigurations.length > 0);
      expect(await world.difference()).toBeNull();
    }));

  it.each([
    ['keeps the table', {}],
    ['starts an empty table', { emptyStart: true }],
  ])('gets the table and the certificate of the last night before a successor that %s', (_, renewal) =>
    run({ banks: 'abcde' }, async (world) => {
      await world.start();
      await world.seal(1);
      world.crash('d');
      await world.seal(1, 'abce');
      // The certificate names the signers by their numbers among five banks.
      await world.changeManifest('abce', { remove: ['a'] }, renewal);
      await world.seal(1, 'bce');

      await world.start('d');
      await world.until('d writes no folder', () => world.hasFile('d', 2));
      await world.wait(20);
      expect(await world.difference('bcde')).toBeNull();
      expect(await world.result('d', 1)).toMatchObject({ isFetched: true, changesSince: 0 });
      const mirror = new Mirror();
      for (const result of await world.streamOf('d')) await mirror.apply(result);
      expect(mirror.table.get(DISPUTED_KEY)).toBe(resolvedValueOf(2));
    }),
  );

  it('fetches a list of several parts', () => {
    const fields = {
      k: { type: 'integer' },
      note: { type: 'string', maxLength: 4000 },
      v: { type: 'integer' },
    };
    const schema = parseSchema({ name: 'notes', version: 1, key: ['k'], absence: 'vote', fields });
    const rowsOf = (bank: string) =>
      Array.from({ length: 300 }, (_, k) => ({ k, note: `${k}`.padEnd(4000, 'x'), v: bank.charCodeAt(0) }));
    return run({ schema, rowsOf, profile: 'shared' }, async (world) => {
      world.failing = 'd';
      await world.start();
      await world.seal(1);
      expect(await world.difference()).toBeNull();
      const parts = world.sent.flatMap(({ message }) =>
        message.type === 'result-part' ? message.bytes.length : [],
      );
      expect(parts).toContain(PART_BYTES);
    });
  });

  it('gets the table among 17 banks, which then return to the linear start', () =>
    run({ banks: 'abcdefghijklmnopq' }, async (world) => {
      await world.start();
      world.failing = 'pq';
      await world.seal(1);
      expect(await world.difference()).toBeNull();

      world.failing = '';
      await world.seal(1);
      const { network } = world.cluster;
      let signedStatuses = 0;
      network.onSend = ({ bytes }) => {
        const { channel, message } = decodeFrame(bytes);
        if (channel === 'start-barrier' && decodeBarrierStatus(message)!.signature) signedStatuses++;
      };
      await world.seal(1);
      expect(signedStatuses).toBeGreaterThanOrEqual(32);
    }));
});

it.each(['service', 'program'])(
  'a %s gets every table although it loses power at each write of a fetch',
  (role) =>
    run({ profile: 'shared' }, async (world) => {
      await world.start();
      await world.seal(1);
      world.crash('d');
      await world.seal(2, 'abc');

      expect(await world.crashAtEachWrite('d', role === 'program')).toBeGreaterThan(5);
      // A new epoch renews the allowances of the peers.
      await world.start('d');
      await world.seal(1);
      await world.wait(20);
      expect(await world.difference()).toBeNull();
    }),
);

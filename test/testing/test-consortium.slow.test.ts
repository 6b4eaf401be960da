import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineSchema, verifySeal } from '../../src/index.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { readText } from '../../src/system/input.js';
import { SimulatedNode } from '../../src/testing/cluster.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { all, BANKS, create, rowsWith } from './test-consortium-fixture.js';

describe('the clock', () => {
  it('stands still unless the test waits for it, and makes a schedule due', async () => {
    const { clock, banks } = await create({ config: { epochs: { cron: '30 18 * * *' } } });
    const start = clock.now.getTime();
    await sleep(20);
    await clock.advance(5000);
    expect(clock.now.getTime()).toBe(start + 5000);
    expect(banks.north.status().epoch).toBe(0);
    clock.set(new Date('2030-01-01T18:30:00Z'));
    await clock.advance(5000);
    expect(banks.north.status()).toMatchObject({ epoch: 1, nextRun: new Date('2030-01-02T18:30:00Z') });
  });

  it('lets runEpoch pass over an epoch that was interrupted the day before', async () => {
    let balance = '1.00';
    const begun = new Set<unknown>();
    const info = ({ bank }: { bank?: unknown }, event: string) =>
      void (event === 'epoch begun' && begun.add(bank));
    const logger = { debug() {}, info, warn() {}, error() {} };
    const consortium = await create({ records: () => rowsWith(balance), logger });
    const { clock, banks } = consortium;
    for (const bank of BANKS) await banks[bank].requestEpoch();
    for (let ms = 0; ms < 10_000 && begun.size < BANKS.length; ms++) await clock.advance(1);
    for (const bank of BANKS) consortium.crash(bank);

    balance = '2.00';
    clock.set(new Date('2030-01-02T00:00:00Z'));
    for (const bank of BANKS) await consortium.restart(bank);
    const { epoch, rows } = await consortium.runEpoch();
    expect([epoch, await all(rows)]).toEqual([1, rowsWith('2.00')]);
    expect((await consortium.runEpoch()).epoch).toBe(2);
  });

  it('gives the same seal at the same time, however long the records really take', async () => {
    const outcomeWith = async (delayMs: number) => {
      const consortium = await create({
        async *records() {
          await sleep(delayMs);
          // The test's own code sees the real files.
          readText('package.json', 1e6);
          yield* rowsWith('1.00');
        },
      });
      return [(await consortium.runEpoch()).seal, consortium.clock.now];
    };
    const [slow, fast] = await Promise.all([outcomeWith(50), outcomeWith(0)]);
    expect(slow).toEqual(fast);
  });

  it('moves on while a source waits for it', async () => {
    const rows = rowsWith('1.00');
    const west = (): Promise<typeof rows> => consortium.clock.advance(60_000).then(() => rows);
    const consortium = await create({ records: { north: rows, south: rows, east: rows, west, central: [] } });
    const { manifest, seal } = await consortium.runEpoch();
    expect((await verifySeal(manifest, seal)).inputs).toEqual(['east', 'north', 'south']);
  });
});

describe('faults', () => {
  it.each([false, true])('a crashed bank rejects calls, and catches up (lost disk: %s)', async (loseDisk) => {
    const consortium = await create();
    const { west } = consortium.banks;
    await consortium.runEpoch();
    const waiting = west.results({ after: 0 }).next();
    consortium.crash('west');
    await expect(waiting).rejects.toMatchObject({ code: 'BANK_CLOSED' });
    await expect(west.requestEpoch()).rejects.toMatchObject({ code: 'BANK_CLOSED' });
    expect(() => west.apply([], consortium.clock.now)).toThrow('the bank has crashed');
    expect(west.status().state).toBe('failed');
    await consortium.runEpoch();
    const restarted = await consortium.restart('west', { loseDisk });
    await consortium.runEpoch();
    expect(restarted.status().epoch).toBe(3);
    expect((await restarted.results().next()).value).toMatchObject({
      state: 'complete',
      isFetched: loseDisk,
    });
  });

  it('an epoch goes on without a bank that crashes while it is asked', async () => {
    const consortium = await create();
    const result = consortium.runEpoch();
    consortium.crash('north');
    expect((await result).epoch).toBe(0);
  });

  it('an epoch waits all of gatherMs for a bank whose source returns nothing', async () => {
    const errors: string[] = [];
    const consortium = await create({
      parameters: { statistics: 'none', delta: 20 },
      config: { epochs: { gatherMs: 7000 } },
      records: (bank) => (bank === 'west' ? (undefined as never) : rowsWith('1.00')),
      onError: ({ message }) => errors.push(message),
    });
    expect((await consortium.runEpoch()).epoch).toBe(0);
    expect(errors[0]).toContain('records must return an array');
  });

  it('the consortium closes although a source never answers', async () => {
    let onRead = (): void => {};
    const consortium = await create({ records: () => new Promise<never>(() => onRead()) });
    const outcome = consortium.runEpoch().catch((error) => error);
    await new Promise<void>((resolve) => {
      onRead = resolve;
    });
    await consortium.close();
    expect(await outcome).toMatchObject({ code: 'BANK_CLOSED' });
  });

  it('a bank can join after its change of manifest has stalled', async () => {
    const consortium = await create({ parameters: { statistics: 'none', delta: 20 } });
    await consortium.runEpoch();
    consortium.cut('east');
    consortium.cut('west');
    await expect(consortium.changeManifest({ add: ['central'] })).rejects.toMatchObject({
      code: 'TEST_STALLED',
    });
    consortium.heal();
    await consortium.runEpoch();
    expect((await consortium.restart('central')).status().state).toBe('open');
  });

  it('a stall names the problems of each bank, and ends when the links heal', async () => {
    const consortium = await create();
    consortium.crash('west');
    consortium.cut('east');
    await expect(consortium.runEpoch()).rejects.toMatchObject({
      code: 'TEST_STALLED',
      message: expect.stringContaining('west: it has crashed'),
    });
    consortium.heal();
    expect((await consortium.runEpoch()).epoch).toBe(0);
  });

  it('a Byzantine bank is outvoted if it falsifies, and left out if it is silent', async () => {
    const records = Array.from({ length: 100 }, (_, account) => ({ account, balance: '1.00' }));
    const consortium = await create({ records });
    consortium.makeByzantine('west', 'falsify');
    const first = await consortium.runEpoch();
    expect(first.breaks.length).toBeGreaterThan(0);
    expect((await all(first.rows)).map(({ balance }) => balance)).toEqual(records.map(() => '1.00'));
    consortium.makeByzantine('west', 'silent');
    const { manifest, seal } = await consortium.runEpoch();
    expect((await verifySeal(manifest, seal)).inputs).toEqual(['east', 'north', 'south']);
  });
});

it.each(['shared', 'guarded', 'private'] as const)(
  'a new member gets the table under %s',
  async (profile) => {
    const records = rowsWith('1.00');
    const consortium = await create({ profile, records });
    await consortium.runEpoch();
    await consortium.changeManifest({ add: ['central'] });
    records.push({ account: 2n, balance: '2.00' });
    expect(await all((await consortium.runEpoch()).changes)).toEqual([
      { type: 'complete', before: null, after: records[1] },
    ]);
    const { value } = await consortium.banks.central.results().next();
    expect(await all(value!.rows)).toHaveLength(2);
  },
);

it('has the profile, the order of banks and the allowances of node init and node join', async () => {
  const many = (length: number) => Array.from({ length }, (_, account) => ({ account, balance: '1.00' }));
  const records = {
    north: many(1200),
    south: many(1),
    east: () => many(1),
    west: many(1),
    central: many(3000),
  };
  const deal = vi.spyOn(SimulatedNode.prototype, 'receiveShare');
  onTestFinished(() => deal.mockRestore());
  const allowances = () => {
    const { banks, oprf } = deal.mock.lastCall![0].manifest;
    return banks.map(({ id }, bank) => `${id} ${oprf?.allowances[bank]}`);
  };
  // The rows have been counted by then, and evaluating them all would only take time.
  deal.mockImplementationOnce(function (this: SimulatedNode, ...given) {
    records.north.length = 1;
    this.receiveShare(...given);
  });
  const consortium = await create({ profile: undefined, records });
  const members = ['east 1000', 'north 1200', 'south 1000', 'west 1000'];
  expect(allowances()).toEqual(members);
  expect((await consortium.runEpoch()).manifest.profile).toBe('private');
  const change = consortium.changeManifest({ add: ['central'] });
  records.central.length = 1;
  await change;
  expect(allowances()).toEqual(['central 2000', ...members]);
  await create({ profile: undefined, rows: 5000 });
  expect(allowances()).toContain('west 5000');
});

it('takes the disclosure rate limit from the lengths of the records, as node init does', async () => {
  const text = { type: 'string', maxLength: 16_384 } as const;
  const fields = { id: text, a: text, b: text, c: text };
  const rows = Array.from({ length: 300 }, (_, id) => ({ id: `${id}`, a: 'x', b: 'x', c: 'x' }));
  const consortium = await createTestConsortium({
    schema: defineSchema({ name: 'notes', version: 1, key: ['id'], absence: 'abstain', fields }),
    banks: ['north', 'south', 'east', 'west'],
    records: { north: rows, south: rows, east: rows.slice(0, 1), west: rows.slice(0, 1) },
    profile: 'shared',
  });
  onTestFinished(() => consortium.close());
  expect((await all((await consortium.runEpoch()).rows)).length).toBe(300);
});

it('refuses wrong options and names', async () => {
  await expect(create({ records: undefined })).rejects.toThrow('records and schema must be given together');
  await expect(create({ records: { north: [] } as never })).rejects.toThrow('for south');
  await expect(create({ config: { keepResults: 0 } })).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
  await expect(create({ parameters: { detla: 1 } as never })).rejects.toThrow('detla is not an option');
  const consortium = await create();
  await expect(consortium.changeManifest({ add: [3 as never] })).rejects.toThrow('not a list of names');
  // @ts-expect-error The compiler knows the names too.
  expect(() => consortium.crash('nord')).toThrow('nord is not one of north, south, east, west');
  expect(() => consortium.makeByzantine('west', 'split-brain')).toThrow('only simulate');
  await expect(consortium.changeManifest({ remove: ['west'] })).rejects.toThrow('call runEpoch first');
});

it('reports an adversary that throws, and a change that is still pending', async () => {
  const consortium = await create();
  const accepts = () => {
    throw new Error('a bug in the attack');
  };
  consortium.makeByzantine('west', { ...adversaries.silent, accepts });
  await expect(consortium.runEpoch()).rejects.toThrow(/has stopped west.*a bug in the attack/);
  consortium.crash('east');
  await expect(consortium.changeManifest({ rotate: ['north'] })).rejects.toMatchObject({
    code: 'TEST_STALLED',
  });
  await expect(consortium.changeManifest({ rotate: ['south'] })).rejects.toThrow('wait for the previous one');
});

import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { defineSchema, verifySeal } from '../../src/index.js';
import type { StateMachine } from '../../src/replication/core/operations/state-machine.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import { readText } from '../../src/system/input.js';
import { SimulatedNode } from '../../src/testing/cluster.js';
import { createTestConsortium, type TestConsortiumOptions } from '../../src/testing/index.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  key: ['account'],
  absence: 'vote',
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});
type Name = 'north' | 'south' | 'east' | 'west' | 'central';
const BANKS: readonly Name[] = ['north', 'south', 'east', 'west'];
const rowsWith = (balance: string) => [{ account: 1n, balance }];
const machine: StateMachine = {
  kinds: { note: [1] },
  execute: (_, state, bank) => void state.set(bank, Uint8Array.of(1)),
};

async function create(options: Partial<TestConsortiumOptions<typeof schema, Name>> = {}) {
  const consortium = await createTestConsortium({
    schema,
    banks: BANKS,
    records: rowsWith('1.00'),
    profile: 'shared',
    parameters: { statistics: 'none', delta: 100 },
    ...options,
  });
  onTestFinished(() => consortium.close());
  return consortium;
}

async function all<T>(stream: AsyncIterable<T> | null): Promise<T[]> {
  const items = [];
  for await (const item of stream!) items.push(item);
  return items;
}

describe('the handles', () => {
  it('run an epoch, stream its rows and give receipts, without a real file', async () => {
    const { banks } = await create({
      parameters: {},
      records: (bank) => rowsWith(bank === 'north' ? '9.00' : '1.00'),
    });
    expect(banks.north.status()).toMatchObject({ state: 'open', linked: ['east', 'south', 'west'] });
    await Promise.all([banks.north.requestEpoch(), banks.south.requestEpoch()]);
    const result = (await banks.north.results().next()).value!;
    expect(await all(result.rows)).toEqual(rowsWith('1.00'));
    expect(result.breaks).toHaveLength(1);
    expect(JSON.parse(JSON.stringify(result))).not.toHaveProperty('rows');
    expect(await verifySeal(result.manifest, result.seal)).toMatchObject({ epoch: 0, dryRun: true });
    expect(await banks.north.receipt({ epoch: 0, key: { account: 1 } })).toHaveProperty('format');
    expect(existsSync('/simulated')).toBe(false);
  });

  it('name the rows that no bank holds', async () => {
    const balance = { type: 'decimal', scale: 2, resolve: 'trimmed-mean' } as const;
    await using consortium = await createTestConsortium({
      schema: defineSchema({
        name: 'means',
        version: 1,
        key: ['account'],
        absence: 'vote',
        fields: { account: { type: 'integer' }, balance },
      }),
      banks: BANKS,
      records: (bank) => rowsWith(`${BANKS.indexOf(bank)}.00`),
      profile: 'shared',
      parameters: { statistics: 'none' },
    });
    const { north, south } = consortium.banks;
    await Promise.all([north.requestEpoch(), south.requestEpoch()]);
    const result = (await north.results().next()).value!;
    expect(await all(result.rows)).toEqual(rowsWith('1.50'));
    expect(result.composedKeys).toEqual([{ account: 1n }]);
  });

  it('run the log and decisions without a table, also under a new manifest', async () => {
    const consortium = await create({ schema: undefined, records: undefined, profile: undefined, machine });
    const { banks } = consortium;
    expect(() => consortium.makeByzantine('west', 'silent')).toThrow('these banks run none');
    const note = [{ kind: 'note', schema: 1, payload: new Uint8Array() }];
    await banks.north.log.submit(note);
    await banks.north.decisions.vote({ id: 'q', subject: 's', choice: 'approve' });
    await consortium.changeManifest({ rotate: ['north'] });
    await banks.south.log.submit(note);
    expect(await banks.south.log.get('north')).toEqual(Uint8Array.of(1));
    for (const bank of [banks.south, banks.east])
      await bank.decisions.vote({ id: 'q', subject: 's', choice: 'approve' });
    expect(await banks.north.decisions.decided('q')).toMatchObject({ outcome: 'approved' });
  });

  it('end a loop over results when the consortium closes', async () => {
    const consortium = await create();
    const results = all(consortium.banks.north.results());
    await consortium.runEpoch();
    await consortium.close();
    expect(await results).toHaveLength(1);
    expect(consortium.banks.north.status().state).toBe('closed');
    await expect(consortium.runEpoch()).rejects.toMatchObject({ code: 'BANK_CLOSED' });
  });
});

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
    expect((await restarted.results().next()).value!.state).toBe(loseDisk ? 'seal-only' : 'complete');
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

it.each(['shared', 'private'] as const)('a new member gets the table under %s', async (profile) => {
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
});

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

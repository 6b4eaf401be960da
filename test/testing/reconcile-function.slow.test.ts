// A consortium's own reconcile function, as the closure of banks that a program has opened.

import { describe, expect, it, onTestFinished } from 'vitest';
import { defineSchema, perField, type ReconcileFunction, verifySeal } from '../../src/index.js';
import { createTestConsortium, type TestConsortiumOptions } from '../../src/testing/index.js';
import { verifyReceipt } from '../../src/verify.js';

const schema = defineSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, price: { type: 'integer' } },
});
type Name = 'north' | 'south' | 'east' | 'west' | 'centre';
const BANKS: readonly Name[] = ['north', 'south', 'east', 'west'];
type Run = ReconcileFunction<typeof schema>['run'];
type Options = Partial<TestConsortiumOptions<typeof schema, Name>>;

const AGREED = { id: 1n, price: 1000n };
const RESOLVED = { id: 2n, price: 20n };
const median: Run = perField('price', async (prices) => prices[1]);

async function create(run: Run, options: Options = {}, timeLimitMs = 60_000) {
  const prices = { north: 10, south: 20, east: 30, west: 40 };
  const errors: string[] = [];
  const consortium = await createTestConsortium({
    schema,
    banks: BANKS,
    records: (bank) => [AGREED, { id: 2, price: prices[bank as keyof typeof prices] ?? 50 }],
    profile: 'shared',
    parameters: { delta: 100 },
    reconcileFunction: { name: 'model', version: 1, timeLimitMs, run },
    onError: (error, bank) => errors.push(`${bank}: ${error.message}`),
    ...options,
  });
  onTestFinished(() => consortium.close());
  /** Returns the whole rows that each of these banks holds for an epoch. */
  const rowsAt = (banks: readonly Name[], epoch: number) =>
    Promise.all(
      banks.map(async (bank) => {
        const { value } = await consortium.banks[bank].results({ after: epoch - 1 }).next();
        return (await all(value!.rows!)).sort((a, b) => Number(a.id - b.id));
      }),
    );
  return { consortium, prices, errors, rowsAt };
}

async function all<T>(stream: AsyncIterable<T>): Promise<T[]> {
  const items = [];
  for await (const item of stream) items.push(item);
  return items;
}

/** Returns a function that acts as `faulty` in its first call, and as `median` in all others. */
function faultyOnce(faulty: Run): Run {
  let calls = 0;
  return (input) => (calls++ === 0 ? faulty : median)(input);
}

const FAULTS: Readonly<Record<string, readonly [() => Run, RegExp]>> = {
  throws: [() => () => Promise.reject(new Error('the database is down')), /threw an error/],
  'returns another key': [() => () => [{ row: { id: 1, price: 0 } }], /returned an invalid output/],
  'never returns': [() => () => new Promise(() => {}), /exceeded its time limit/],
  differs: [
    () => {
      let price = 100;
      return () => [{ row: { id: 2, price: price++ } }];
    },
    /returned the output \w{8}.*The outputs differ/,
  ],
};

describe.each(['shared', 'private'] as const)('under the %s profile', (profile) => {
  it('rows, changes, seals and receipts have the certified output, and follow a corrected row', async () => {
    const { consortium, prices, errors, rowsAt } = await create(median, { profile });
    const first = await consortium.runEpoch();
    expect(await rowsAt(BANKS, 0)).toEqual(BANKS.map(() => [AGREED, RESOLVED]));
    expect(first.explanations).toMatchObject([{ field: 'price', rule: 'function', supporters: ['south'] }]);
    const { resultRoot } = await verifySeal(first.manifest, first.seal);
    for (const id of [1, 2]) {
      const receipt = await consortium.banks.west.receipt({ epoch: 0, key: { id } });
      const row = id === 1 ? AGREED : RESOLVED;
      expect(await verifyReceipt(first.manifest, receipt)).toMatchObject({ resultRoot, claim: { row } });
    }

    expect(await all((await consortium.runEpoch()).changes)).toEqual([]);
    Object.assign(prices, { north: 30, south: 30 });
    const corrected = await consortium.runEpoch();
    expect(await all(corrected.changes)).toMatchObject([{ before: RESOLVED, after: { price: 30n } }]);
    expect(corrected.seal.resolution).toBeUndefined();
    prices.north = 10;
    prices.south = 20;
    expect(await all((await consortium.runEpoch()).changes)).toMatchObject([{ after: RESOLVED }]);
    expect(errors).toEqual([]);
  });
});

describe.each(Object.entries(FAULTS))('a function that %s', (_, [createRun, cause]) => {
  it('at every bank leaves the key unresolved, tells every operator why, and is tried again', async () => {
    const faulty = createRun();
    const run: Run = (input) => (input.epoch === 0 ? faulty : median)(input);
    const { consortium, errors, rowsAt } = await create(run, {}, 300);
    const { seal, manifest, partialRows, breaks } = await consortium.runEpoch();
    expect(seal).toMatchObject({ resolution: { isCertified: false }, totals: { unresolved: 1 } });
    expect(partialRows).toEqual([{ id: 2n }]);
    expect(breaks).toMatchObject([
      { state: 'unresolved', reason: expect.stringContaining('reconcile function') },
    ]);
    for (const bank of BANKS)
      expect(errors.find((error) => error.startsWith(`${bank}: epoch 0: no output`))).toMatch(cause);
    const receiptOf = (id: number) => consortium.banks.north.receipt({ epoch: 0, key: { id } });
    await expect(receiptOf(2)).rejects.toMatchObject({ code: 'RECEIPT_NOT_SIGNED' });
    expect(await verifyReceipt(manifest, await receiptOf(1))).toMatchObject({ claim: { row: AGREED } });

    await consortium.runEpoch();
    expect(await rowsAt(BANKS, 1)).toEqual(BANKS.map(() => [AGREED, RESOLVED]));
  });

  it('at one bank leaves every bank with the output of the others', async () => {
    const { consortium, rowsAt } = await create(faultyOnce(createRun()), {}, 300);
    await consortium.runEpoch();
    expect(await rowsAt(BANKS, 0)).toEqual(BANKS.map(() => [AGREED, RESOLVED]));
  });
});

it('a bank that restarts during the call makes no second one, and signs the output that f + 1 have signed', async () => {
  let calls = 0;
  let onAllCalled = (): void => {};
  const allCalled = new Promise<void>((resolve) => {
    onAllCalled = resolve;
  });
  const { consortium, errors, rowsAt } = await create(async (input) => {
    if (++calls === 4) onAllCalled();
    await consortium.clock.advance(30_000);
    return median(input);
  });
  consortium.makeByzantine('north', {
    name: 'no-resolution',
    attack: (outgoing, { decode }) =>
      outgoing.filter(({ bytes }) => !decode(bytes).type.startsWith('resolution')),
  });
  const result = consortium.runEpoch();
  await allCalled;
  await consortium.restart('west');
  expect((await result).seal.resolution).toMatchObject({
    isCertified: true,
    signers: expect.arrayContaining(['west']),
  });
  expect(await rowsAt(['south', 'east', 'west'], 0)).toEqual(Array(3).fill([AGREED, RESOLVED]));
  expect(calls).toBe(4);
  expect(errors).toEqual(['west: the reconcile function of epoch 0 was interrupted by a restart']);
});

it('a bank that was down gets the certificate with the history, and a new bank gets the function with the manifest', async () => {
  const { consortium, rowsAt } = await create(
    perField('price', (prices) => prices.find((price) => price === 20n)),
  );
  consortium.crash('west');
  const { seal } = await consortium.runEpoch();
  await consortium.runEpoch();
  const west = await consortium.restart('west');
  expect((await west.results().next()).value!.seal.resultRoot).toBe(seal.resultRoot);

  await consortium.changeManifest({ add: ['centre'] });
  const { epoch } = await consortium.runEpoch();
  expect(await rowsAt([...BANKS, 'centre'], epoch)).toEqual(Array(5).fill([AGREED, RESOLVED]));
});

it('a bank that returns after an unresolved epoch does not complete a certificate alone', async () => {
  let calls = 0;
  const run: Run = () => [{ row: { id: 2, price: calls++ === 0 ? 8 : 9 } }];
  const { consortium, rowsAt } = await create(run, {}, 300);
  consortium.crash('west');
  await consortium.runEpoch();
  await consortium.restart('west');
  await consortium.clock.advance(10_000);
  expect(await rowsAt(BANKS, 0)).toEqual(BANKS.map(() => [AGREED]));
  expect(calls).toBe(3);
});

it('warns the operator of a bank whose function never ends while the others certify theirs', async () => {
  const warnings: string[] = [];
  const ignore = (): void => {};
  const warn = ({ bank }: { bank?: unknown }, event: string) => void warnings.push(`${bank}: ${event}`);
  const logger = { debug: ignore, info: ignore, warn, error: warn };
  // Calls begin in the order of the lines that announce them.
  const callers: unknown[] = [];
  const { consortium } = await create(
    async (input) => {
      if (callers.shift() === 'west') await consortium.clock.advance(50_000);
      return median(input);
    },
    {
      logger: {
        ...logger,
        info: ({ bank }, event) => event === 'reconcile function called' && callers.push(bank),
      },
    },
  );
  for (let epoch = 0; epoch < 4; epoch++) await consortium.runEpoch();
  expect(warnings).toEqual([]);
  await consortium.runEpoch();
  expect(warnings).toEqual(['west: reconcile function cut short']);
});

it('the signal aborts when the bank closes', async () => {
  const signals: AbortSignal[] = [];
  const { consortium } = await create(async ({ signal }) => {
    signals.push(signal);
    await consortium.clock.advance(30_000);
    return [];
  });
  await Promise.all(BANKS.map((bank) => consortium.banks[bank].requestEpoch()));
  while (signals.length < 4) await consortium.clock.advance(100);
  expect(signals.some(({ aborted }) => aborted)).toBe(false);
  await consortium.close();
  expect(signals.every(({ aborted }) => aborted)).toBe(true);
});

it('refuses what is no reconcile function', async () => {
  const refusal = { message: expect.stringContaining('reconcileFunction') };
  await expect(create(median, { reconcileFunction: median as never })).rejects.toMatchObject(refusal);
  await expect(create(median, {}, 0)).rejects.toMatchObject(refusal);
  await expect(create(median, { schema: undefined, records: undefined })).rejects.toMatchObject(refusal);
});

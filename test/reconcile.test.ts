import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { defineSchema, parseSchema } from '../src/data/definition/schema-json.js';
import { Dataset } from '../src/data/records/dataset.js';
import type { ReconcileFunction } from '../src/data/resolve/reconcile-function.js';
import { perField, perKey, reconcile } from '../src/reconcile.js';
import { verifyReceipt, verifySeal } from '../src/verify.js';
import type { ReconcileProgress } from '../src/virtual/run-locally.js';
import { alterResults } from './sim/altered-results.js';

const definition = {
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    limit: { type: 'integer' },
    balance: { type: 'decimal', scale: 2 },
    seen: { type: 'timestamp', optional: true },
  },
} as const;
const schema = defineSchema(definition);
const seen = new Date('2024-12-31T08:30:00.123Z');

/** Key 1 is unanimous, 2 settled against west, 3 disputed in its balance, and 10 held by west alone. */
const datasets = Object.fromEntries(
  ['north', 'south', 'east', 'west'].map((bank, i) => [
    bank,
    Dataset.fromObjects(schema, [
      { id: 1, limit: 5, balance: '1', seen },
      { id: 2, limit: bank === 'west' ? 6 : 5, balance: '2' },
      { id: 3, limit: 5, balance: String(98 + i) },
      ...(bank === 'west' ? [{ id: 10, limit: 5, balance: '0' }] : []),
    ]),
  ]),
);
const options = { schema, datasets, seed: 1, statistics: 'none' } as const;
const others = ['north', 'south', 'east'];

describe('the result of reconcile', async () => {
  const result = await reconcile(options);

  it('has rows by field name, and keeps those with an unresolved field apart', () => {
    expect(result.notCompared).toEqual([]);
    expect(result.rows).toStrictEqual([
      { id: 1n, limit: 5n, balance: '1.00', seen },
      { id: 2n, limit: 5n, balance: '2.00', seen: null },
    ]);
    expect(result.partialRows).toStrictEqual([{ id: 3n, limit: 5n, seen: null }]);
  });

  it('has breaks and explanations with keys and values in the same forms', () => {
    expect(result.breaks).toMatchObject([
      {
        key: { id: 2n },
        field: 'limit',
        state: 'divergent',
        agreed: 5n,
        dissenters: ['west'],
        sides: [
          { banks: others, holds: 'agreed', value: 5n },
          { banks: ['west'], holds: 'other', value: 6n },
        ],
      },
      { key: { id: 3n }, field: 'balance', state: 'unresolved' },
      { key: { id: 10n }, field: null, sides: [{ value: { id: 10n, balance: '0.00' } }, { banks: others }] },
    ]);
    expect(result.breaks[1]).not.toHaveProperty('agreed');
    expect(result.explanations[0]).toEqual({
      key: { id: 2n },
      field: 'limit',
      value: 5n,
      rule: 'settled',
      supporters: others,
      dissenters: ['west'],
    });
  });

  it('can be written as JSON, whole or in any part', () => {
    const stringifyAll = (value: unknown): void => {
      if (typeof value !== 'object' || value === null) return;
      JSON.stringify(value);
      Object.values(value).forEach(stringifyAll);
    };
    stringifyAll(result);
    const json = JSON.parse(JSON.stringify(result));
    expect(json.rows[0]).toEqual({ id: '1', limit: '5', balance: '1.00', seen: '2024-12-31T08:30:00.123Z' });
    expect(json.breaks[0]).toMatchObject({
      key: { id: '2' },
      agreed: '5',
      sides: [{ value: '5' }, { value: '6' }],
    });
    expect(Dataset.fromObjects(schema, json.rows).toObjects()).toEqual(result.rows);
  });

  it('shows one bank only what it would learn', async () => {
    const { breaks } = await reconcile({ ...options, profile: 'shared', reportOf: 'north' });
    expect(breaks.map(({ key }) => key)).toEqual([{ id: 2n }, { id: 3n }, null]);
    expect(breaks[0]!.sides.at(-1)).toEqual({ banks: ['west'], holds: 'other' });
  });

  it('needs a named profile for one bank, and gives it column totals only on request', async () => {
    const own = { ...options, reportOf: 'north' };
    await expect(reconcile(own)).rejects.toMatchObject({
      detail: { code: 'OPTION_INVALID', option: 'profile' },
    });
    expect((await reconcile({ ...own, profile: 'shared' })).statistics).toBeNull();
    expect((await reconcile({ ...own, profile: 'shared', statistics: 'on' })).statistics).toBeInstanceOf(
      Object,
    );
  });

  it('is refused if the banks seal nothing', async () => {
    alterResults((computation) => computation);
    await expect(reconcile(options)).rejects.toMatchObject({ code: 'BANKS_LEFT_OUT' });
  });
});

describe('the manifest of a result', () => {
  it.each<[string, (result: object) => object]>([
    ['spreading', (result) => ({ ...result })],
    ['JSON.stringify', (result) => JSON.parse(JSON.stringify(result))],
    ['structuredClone', (result) => structuredClone(result)],
  ])('is copied by %s, although nobody has read it', async (_, copyOf) => {
    const result = await reconcile(options);
    const copy = copyOf(result);
    expect(Object.getOwnPropertyDescriptor(copy, 'manifest')?.value).toEqual(result.manifest);
    expect(Object.keys(copy).slice(-6)).toEqual([
      'raisedLimits',
      'manifest',
      'seal',
      'statistics',
      'traffic',
      'uncorrected',
    ]);
  });

  it('counts in a deep comparison, and is equal for equal seeds', async () => {
    const [first, second] = [await reconcile(options), await reconcile(options)];
    expect(isDeepStrictEqual(first, second)).toBe(true);
    expect(first).toStrictEqual(second);
    const altered = { ...second, manifest: { ...second.manifest, name: 'another' } };
    expect(isDeepStrictEqual(first, altered)).toBe(false);
    expect(first).not.toEqual(altered);
  });

  it('can be read from a frozen result', async () => {
    expect(Object.freeze(await reconcile(options)).manifest).toMatchObject({ dryRun: true });
  });

  it('has new keys in each run without a seed', async () => {
    const unseeded = { schema, datasets, statistics: 'none' } as const;
    const results = [await reconcile(unseeded), await reconcile(unseeded)];
    const banks = results.flatMap(({ manifest }) => manifest.banks);
    const keys = banks.flatMap(({ bls, identity, vrf, x25519 }) => [bls, identity, vrf, x25519]);
    expect(new Set(keys).size).toBe(2 * 4 * 4);
  });
});

describe('reconcile with a reconcile function', () => {
  type Run = ReconcileFunction<typeof schema>['run'];
  const using = (run: Run, timeLimitMs?: number) => ({
    ...options,
    reconcileFunction: { name: 'prudent', version: 2, run, timeLimitMs },
  });
  const prudent: Run = perField('balance', (values, { faults }) => values[faults]);
  const never = () => new Promise<never>(() => {});

  it.each(['shared', 'guarded', 'private'] as const)(
    'awaits one call, and certifies its output under %s',
    async (profile) => {
      const run = vi.fn<Run>(async (input) => {
        await new Promise((resolve) => setImmediate(resolve));
        return prudent(input);
      });
      const { rows, partialRows, seal, manifest, receipt } = await reconcile({ ...using(run), profile });
      expect(run).toHaveBeenCalledOnce();
      expect(run.mock.calls[0]![0].disputes.map(({ key }) => key)).toEqual([{ id: 3n }]);
      expect([rows.map(({ balance }) => balance), partialRows]).toEqual([['1.00', '2.00', '99.00'], []]);
      expect(manifest.parameters).toMatchObject({
        reconcileFunction: 'prudent@2',
        functionTimeLimit: 600_000,
      });
      const { resolution, totals, resultRoot } = await verifySeal(manifest, seal!);
      expect(resolution).toMatchObject({ name: 'prudent', version: 2, isCertified: true });
      expect(totals).toMatchObject({ disputed: 1, unresolved: 0 });
      // The first key is in the base, and the second in the resolution.
      for (const [id, balance] of [
        [1, '1.00'],
        [3, '99.00'],
      ] as const) {
        const verified = await verifyReceipt(manifest, await receipt({ key: { id } }));
        expect(verified).toMatchObject({ resultRoot, claim: { row: { balance } } });
      }
    },
  );

  it('does not call it if no key is disputed', async () => {
    const run = vi.fn(prudent);
    const rows = [{ id: 1, limit: 5, balance: '1' }];
    const { seal } = await reconcile({ ...using(run), datasets: { a: rows, b: rows, c: rows, d: [] } });
    expect(run).not.toHaveBeenCalled();
    expect(seal).toMatchObject({ totals: { settled: 1 } });
    expect(seal).not.toHaveProperty('resolution');
  });

  it('reports the error for one key to onError, and leaves that key unresolved', async () => {
    const cause = new Error('no rate');
    const onError = vi.fn();
    const result = await reconcile({ ...using(perKey(() => Promise.reject(cause))), onError });
    expect(result.partialRows).toEqual([{ id: 3n }]);
    expect(onError.mock.calls).toMatchObject([
      [{ code: 'FUNCTION_FAILED', detail: { failure: 'key' }, cause }],
    ]);
  });

  it.each<[string, Run, string]>([
    ['error', () => Promise.reject(new Error('no rate')), 'threw an error: no rate'],
    ['invalid', () => [{ row: { id: 1, balance: '7' } }], 'has a key that is not disputed'],
  ])('rejects if the whole call fails (%s)', async (failure, run, text) => {
    await expect(reconcile(using(run))).rejects.toMatchObject({
      detail: { code: 'FUNCTION_FAILED', epoch: 0, failure },
      message: expect.stringContaining(text),
    });
  });

  it('aborts the function’s signal at the time limit', async () => {
    const run = vi.fn<Run>(never);
    await expect(reconcile(using(run, 1))).rejects.toMatchObject({ detail: { failure: 'time-limit' } });
    expect(run.mock.calls[0]![0].signal.aborted).toBe(true);
  });

  it('passes the caller’s abort on to the function, and rejects with its reason', async () => {
    const controller = new AbortController();
    const run = vi.fn<Run>(() => {
      controller.abort('enough');
      return never();
    });
    await expect(reconcile({ ...using(run), signal: controller.signal })).rejects.toBe('enough');
    expect(run.mock.calls[0]![0].signal.aborted).toBe(true);
  });
});

describe('reconcile with plain rows', () => {
  const row = { id: 1, limit: 5, balance: '1' };

  it('gives the same result as with datasets, and takes both in one call', async () => {
    const mixed = { ...datasets, south: datasets.south!.toObjects(), west: datasets.west!.toObjects() };
    expect(await reconcile({ ...options, datasets: mixed })).toEqual(await reconcile(options));
  });

  it('reads an iterator once, and gives its rows to every bank that has it', async () => {
    const dataset = [row].values();
    const { rows, breaks } = await reconcile({
      ...options,
      datasets: [...others, 'west'].map((id) => ({ id, dataset })),
    });
    expect({ rows, breaks }).toEqual({
      rows: [{ id: 1n, limit: 5n, balance: '1.00', seen: null }],
      breaks: [],
    });
  });

  it.each([
    [{ ...row, id: 2, balance: '1.234' }, 'DATASET_ROW_INVALID', 'east, row 1: "balance"'],
    [{ ...row, id: 2, sen: seen }, 'DATASET_ROW_INVALID', 'east, row 1: "sen" is not a field'],
    [row, 'DATASET_DUPLICATE_KEY', 'east, row 1: row 0 has the key "1" too'],
  ])('names the bank and the row that it refuses (%#)', async (second, code, text) => {
    await expect(
      reconcile({ ...options, datasets: { ...datasets, east: [row, second] } }),
    ).rejects.toMatchObject({
      detail: { code, bank: 'east', row: 1 },
      message: expect.stringContaining(text),
    });
  });

  it('stops reading rows if the signal aborts', async () => {
    const controller = new AbortController();
    function* east() {
      yield row;
      controller.abort('enough');
      yield { ...row, id: 2 };
      throw new Error('read too far');
    }
    const run = reconcile({ ...options, datasets: { ...datasets, east: east() }, signal: controller.signal });
    await expect(run).rejects.toBe('enough');
  });
});

describe.each(['shared', 'guarded', 'private'] as const)(
  'a receipt from reconcile under the %s profile',
  async (profile) => {
    // Only two banks hold key 11, so they can neither vote it in nor be outvoted.
    const with11 = (bank: string) => [...datasets[bank]!.toObjects(), { id: 11, limit: 5, balance: '0' }];
    const result = await reconcile({
      ...options,
      profile,
      datasets: { ...datasets, north: with11('north'), east: with11('east') },
    });
    const { manifest, receipt } = result;
    const verify = async (request: Parameters<typeof receipt>[0]) =>
      verifyReceipt(manifest, JSON.parse(JSON.stringify(await receipt(request))));

    it('proves a whole row, a partial row, and an undecided key', async () => {
      expect(await verify({ key: { id: 2 } })).toMatchObject({
        resultRoot: result.seal!.resultRoot,
        dryRun: true,
        claim: { state: 'present', row: result.rows[1] },
      });
      expect(await verify({ key: { id: '3' } })).toMatchObject({
        claim: { state: 'partial', row: result.partialRows[0] },
        undecidedFields: ['balance'],
      });
      expect((await verify({ key: { id: 11n } })).claim.state).toBe('undecided');
    });

    it('proves an absence only on request', async () => {
      // West alone holds this key, and was outvoted.
      const key = { id: 10n };
      await expect(receipt({ key })).rejects.toMatchObject({ code: 'RECEIPT_KEY_ABSENT' });
      expect(await verify({ key, absent: true })).toMatchObject({ key, claim: { state: 'absent' } });
    });

    it.each<[object, string]>([
      [{ key: {} }, '"id" is missing'],
      [{ key: { id: 1.5 } }, '"id" is not a whole number'],
      [{ id: 1 }, 'id is not an option'],
      [{ key: { id: 99 }, absent: 'false' }, 'absent is neither true nor false'],
      [{ key: { id: 99 }, absence: true }, 'absence is not an option'],
    ])('is refused for a wrong request (%#)', async (request, text) => {
      await expect(receipt(request as never)).rejects.toThrow(text);
    });

    it('does not keep the result from being cloned', () => {
      expect(structuredClone(result).rows).toEqual(result.rows);
    });
  },
);

it('a value of every type is the same in the rows and in a verified receipt, in the key too', async () => {
  const fields = {
    integer: { type: 'integer' },
    decimal: { type: 'decimal', scale: 2 },
    date: { type: 'date' },
    timestamp: { type: 'timestamp' },
    boolean: { type: 'boolean' },
    string: { type: 'string' },
    enum: { type: 'enum', values: ['open', 'closed'] },
  } as const;
  const names = Object.keys(fields) as (keyof typeof fields)[];
  const optional = Object.fromEntries(
    names.map((name) => [`${name}Value`, { ...fields[name], optional: true }]),
  );
  const everyType = parseSchema({
    ...definition,
    key: names.toReversed(),
    fields: { ...fields, ...optional },
  });
  const key = {
    integer: -(2n ** 60n) - 1n,
    decimal: '12.50',
    date: '2024-12-31',
    timestamp: seen,
    boolean: false,
    string: '1',
    enum: 'open',
  };
  const filled = { ...key, ...Object.fromEntries(names.map((name) => [`${name}Value`, key[name]])) };
  const otherKey = { ...key, boolean: true, timestamp: new Date(0) };
  const empty = { ...otherKey, ...Object.fromEntries(names.map((name) => [`${name}Value`, null])) };
  const copies = [...others, 'west'].map((id) => ({ id, dataset: [filled, empty] }));
  const { rows, manifest, receipt } = await reconcile({ ...options, schema: everyType, datasets: copies });
  expect(rows).toStrictEqual([filled, empty]);
  for (const [i, row] of rows.entries()) {
    const verified = await verifyReceipt(manifest, await receipt({ key: row }));
    expect(verified.key).toStrictEqual([key, otherKey][i]);
    expect(verified.claim).toStrictEqual({ state: 'present', row });
    expect(JSON.parse(JSON.stringify(verified)).claim.row).toEqual(JSON.parse(JSON.stringify(row)));
  }
});

describe('a run of reconcile', () => {
  it.each([
    ['shared', ['setup', 'agreement', 'result', 'sealed']],
    ['private', ['setup', 'oprf', 'agreement', 'result', 'sealed']],
  ] as const)('reports its stages in order under the %s profile', async (profile, expected) => {
    const events: ReconcileProgress[] = [];
    await reconcile({ ...options, profile, onProgress: (event) => events.push(event) });
    const stages = events.map(({ stage }) => stage);
    expect(stages.filter((stage, i) => stage !== stages[i - 1])).toEqual(expected);
    expect(events.at(-1)!.messages).toBeGreaterThan(0);
  });

  it.each(['setup', 'oprf', 'agreement', 'result'])(
    'stops in the %s stage if the signal aborts there',
    async (last) => {
      const controller = new AbortController();
      const stages: string[] = [];
      const onProgress = ({ stage }: ReconcileProgress) => {
        stages.push(stage);
        if (stage === last) controller.abort('enough');
      };
      const run = reconcile({ ...options, profile: 'private', signal: controller.signal, onProgress });
      await expect(run).rejects.toBe('enough');
      expect(stages.at(-1)).toBe(last);
    },
  );

  it('lets timers fire, so that a timeout can stop it', async () => {
    const controller = new AbortController();
    const onProgress = ({ stage, messages }: ReconcileProgress) => {
      if (stage !== 'agreement' || messages > 0) return;
      setTimeout(() => controller.abort('timer'), 0);
      // Blocks like a long step, so that the test does not depend on the speed of the machine.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
    };
    await expect(reconcile({ ...options, signal: controller.signal, onProgress })).rejects.toBe('timer');
  });

  it.each<[object, string]>([
    [{ schema: definition }, 'schema is not a schema'],
    [{ schema: defineSchema({ ...definition, version: 2 }) }, 'under another schema: accounts version 1'],
    [{ datasets: new Map(Object.entries(datasets)) }, 'datasets is neither'],
    [{ datasets: Object.values(datasets) }, 'each item must be { id, dataset }'],
    [{ datasets: { ...datasets, west: Promise.resolve([]) } }, 'has "west", which is neither a list of rows'],
    [{ datasets: { ...datasets, west: 'west.csv' } }, 'has "west", which is neither a list of rows'],
    [{ signal: new AbortController() }, 'signal is not an AbortSignal'],
    [{ onprogress: () => {} }, 'did you mean "onProgress"?'],
    [{ onError: 'log' }, 'onError is not a function'],
    [{ reconcileFunction: () => [] }, 'must be { name, version, run }'],
    [{ reconcileFunction: { name: 'a@b', version: 1, run: () => [] } }, 'needs a name'],
    [{ reconcileFunction: { name: 'a', version: 0, run: () => [] } }, 'needs a whole version'],
    [{ reconcileFunction: { name: 'a', version: 1, timeLimitMs: 0, run: () => [] } }, 'needs a timeLimitMs'],
  ])('refuses a wrong option (%#)', async (wrong, text) => {
    await expect(reconcile({ ...options, ...wrong })).rejects.toThrow(text);
  });
});

it('gives a reconcile function the values of an enum in their declared order', async () => {
  const values = ['AAA', 'AA', 'A', 'BBB'] as const;
  const fields = { id: { type: 'integer' }, rating: { type: 'enum', values } } as const;
  const received: string[] = [];
  await reconcile({
    schema: defineSchema({ name: 'bonds', version: 1, absence: 'vote', key: ['id'], fields }),
    datasets: Object.fromEntries(values.toSorted().map((rating) => [rating, [{ id: 1, rating }]])),
    reconcileFunction: {
      name: 'worst',
      version: 1,
      run: perField('rating', (ratings) => void received.push(...ratings)),
    },
  });
  expect(received).toEqual(values);
});

it('a table of keys alone has no unresolved key after its reconcile function', async () => {
  const fields = { account: { type: 'integer' } } as const;
  const blocked = defineSchema({ name: 'blocked', version: 1, absence: 'vote', key: ['account'], fields });
  const short = [{ account: 1 }];
  const long = [...short, { account: 2 }];
  const { rows, seal } = await reconcile({
    schema: blocked,
    datasets: { a: long, b: long, c: long, d: short, e: short },
    reconcileFunction: { name: 'none', version: 1, run: () => [] },
  });
  expect(rows).toEqual([{ account: 1n }, { account: 2n }]);
  expect(seal).toMatchObject({ totals: { disputed: 1, unresolved: 0 }, resolution: { isCertified: true } });
});

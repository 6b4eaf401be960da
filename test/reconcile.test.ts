import { describe, expect, it } from 'vitest';
import { Dataset } from '../src/data/records/dataset.js';
import { defineSchema } from '../src/data/schema/schema-json.js';
import type { ReconcileProgress } from '../src/protocol/local/local-run.js';
import { reconcile } from './sim/remembered.js';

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
    expect(result.agreement).toBe(true);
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
    const { breaks } = await reconcile({ ...options, reportOf: 'north' });
    expect(breaks.map(({ key }) => key)).toEqual([{ id: 2n }, { id: 3n }, null]);
    expect(breaks[0]!.sides.at(-1)).toEqual({ banks: ['west'], holds: 'other' });
  });

  it('follows a custom rule', async () => {
    const { rows } = await reconcile({
      ...options,
      decide: ({ sorted, faults }) => ({ balance: sorted.balance[faults] }),
    });
    expect(rows[2]).toMatchObject({ id: 3n, balance: '99.00' });
  });

  it('is empty if a custom rule is not deterministic', async () => {
    let calls = 0;
    const failed = await reconcile({ ...options, decide: () => ({ limit: calls++ }) });
    expect(failed).toMatchObject({ agreement: false, seal: null, rows: [], breaks: [] });
  });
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
    [{ signal: new AbortController() }, 'signal is not an AbortSignal'],
    [{ onprogress: () => {} }, 'did you mean "onProgress"?'],
    [{ decide: {} }, 'decide is not a function'],
    [{ functions: new Map() }, 'functions is not an object'],
  ])('refuses a wrong option (%#)', async (wrong, text) => {
    await expect(reconcile({ ...options, ...wrong })).rejects.toThrow(text);
  });
});

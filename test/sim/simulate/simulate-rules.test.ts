import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import type { FieldRule, KeyRule } from '../../../src/data/outcome/host-rules.js';
import { reconcileOutcome } from '../../../src/data/outcome/outcome.js';
import type { ReconcileRequest } from '../../../src/data/outcome/request.js';
import { sortedRows } from '../../../src/data/outcome/result.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { DatasetsOptions } from '../../../src/protocol/local/options.js';
import type { Reconcile } from '../../../src/protocol/local/result-rules.js';
import type { ReconcileOutcome } from '../../../src/report/model/dry-run-report.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { datasetsOutcome, loadRememberingBls, SimulatedConsortium, simulationReport } from '../remembered.js';

const schema = defineSchema({
  name: 'prices',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: {
    id: { type: 'integer' },
    price: { type: 'integer', resolve: { function: 'highest-but-f' } },
    unit: { type: 'string' },
  },
});
/** Four banks: key 1 is disputed, no version of it has more than one holder; key 2 is unanimous, key 3 settled. */
const datasets = Object.fromEntries(
  [
    [100n, 'kg', 7n],
    [103n, 'kg', 7n],
    [101n, 'g', 7n],
    [190n, 'kg', 8n],
  ].map(([price, unit, third], i) => [
    `bank-${i}`,
    Dataset.fromRecords(schema, [
      [1n, price as bigint, unit as string],
      [2n, 5n, 'kg'],
      [3n, third as bigint, 'kg'],
    ]),
  ]),
);

/** The largest number but the f largest: no f Byzantine banks can raise it above what an honest bank says. */
const highestButF: FieldRule = ({ sorted, faults }) => sorted.at(-1 - faults);

const run = (options: Partial<DatasetsOptions> = {}): Promise<ReconcileOutcome> =>
  datasetsOutcome({ schema, datasets, ...options });
const cellOf = ({ result }: ReconcileOutcome, id: bigint, field: number) =>
  sortedRows(result!).find(({ values }) => values[0] === id)?.values[field];
const sound = ({ report }: ReconcileOutcome): void => {
  expect([report.agreement, report.violations]).toEqual([true, []]);
};

describe('a function that a schema names', () => {
  it('decides its field of a disputed key, and nothing else', async () => {
    const outcome = await run({ functions: { 'highest-but-f': highestButF } });
    sound(outcome);
    expect(outcome.report.keys).toMatchObject({ unanimous: 1, settled: 1, disputed: 1, unresolved: 0 });
    expect([1n, 2n, 3n].map((id) => cellOf(outcome, id, 1))).toEqual([103n, 5n, 7n]);
    expect(cellOf(outcome, 1n, 2)).toBe('kg');
    expect(outcome.explanations.find(({ key, field }) => key === '1' && field === 'price')).toMatchObject({
      value: 103n,
      rule: 'highest-but-f',
      supporters: ['bank-1'],
      dissenters: ['bank-0', 'bank-2', 'bank-3'],
      class: 'disputed',
    });
    expect(outcome.report.parameters.rules).toBe('highest-but-f');
  });

  it('that is not given, or throws, leaves its field open and says why', async () => {
    const failing: FieldRule = () => {
      throw new Error('no idea');
    };
    for (const [options, reason] of [
      [{}, 'no function "highest-but-f" is registered'],
      [{ functions: { 'highest-but-f': failing } }, 'function "highest-but-f" failed: no idea'],
    ] as const) {
      const outcome = await run(options);
      sound(outcome);
      expect(outcome.report.keys.unresolved).toBe(1);
      expect(cellOf(outcome, 1n, 1)).toBeUndefined();
      expect(cellOf(outcome, 1n, 2)).toBe('kg');
      expect(outcome.breaks.find(({ key }) => key === '1')).toMatchObject({ field: 'price', reason });
    }
  });
});

describe('a function that decides disputed keys', () => {
  it('is asked about them only, and decides what it answers', async () => {
    const asked: string[] = [];
    const decide: KeyRule = ({ versions, withheld, faults }) => {
      asked.push(String(versions[0]!.row.id));
      expect([versions.length, withheld, faults]).toEqual([4, [], 1]);
      return { price: 42n };
    };
    const outcome = await run({ decide, functions: { 'highest-but-f': highestButF } });
    sound(outcome);
    expect(new Set(asked)).toEqual(new Set(['1']));
    expect([1n, 2n, 3n].map((id) => cellOf(outcome, id, 1))).toEqual([42n, 5n, 7n]);
    expect(outcome.explanations.find(({ key, field }) => key === '1' && field === 'price')!.rule).toBe(
      'function',
    );
    expect(outcome.report.parameters.rules).toBe('highest-but-f, decide');
  });

  it('decides in a simulation too', async () => {
    const decide: KeyRule = () => ({ currency: 'PLN' });
    const options = {
      banks: 4,
      records: 40,
      divergence: 0,
      disputed: 0.5,
      disclosureRateLimit: 100,
    } as const;
    const [plain, decided] = [
      await simulationReport(options),
      await simulationReport({ ...options, decide }),
    ];
    expect([plain.accuracy, plain.violations]).toEqual([1, []]);
    expect([decided.agreement, decided.violations]).toEqual([true, []]);
    expect(decided.accuracy).toBeLessThan(1);
    expect(decided.keys).toEqual(plain.keys);
    expect(decided.resultRoot).not.toBe(plain.resultRoot);
  });
});

describe('a function that computes the whole result', () => {
  it('is taken at its word: what is sealed is the root that it gives', async () => {
    let requests: ReconcileRequest[] = [];
    const root = new Uint8Array(32).fill(7);
    const empty: Reconcile = (request) => {
      requests = [...requests, request];
      const outcome = reconcileOutcome(request);
      return {
        ...outcome,
        root,
        base: request.common.base,
        list: { ...outcome.list, rows: [] },
        breaks: [],
        explanations: [],
      };
    };
    const { report, rowCounts, seal } = await run({ reconcile: empty });
    expect([report.agreement, report.violations, rowCounts.all]).toEqual([true, [], 0]);
    expect(report.resultRoot).toBe(toHex(root));
    expect(seal).not.toBeNull();
    expect(requests).toHaveLength(4);
    expect(new Set(requests.map(({ common }) => common.records.size))).toEqual(new Set([1]));
  });

  it('may not stand beside rules that it would ignore', async () => {
    for (const rules of [{ decide: () => undefined }, { functions: { 'highest-but-f': highestButF } }])
      await expect(run({ ...rules, reconcile: reconcileOutcome })).rejects.toMatchObject({
        code: 'OPTION_INVALID',
        detail: { option: Object.keys(rules)[0] },
      });
  });

  it('may not be named otherwise than the schema has it', async () => {
    const functions = { 'highest-but-one': highestButF };
    await expect(run({ functions })).rejects.toMatchObject({
      code: 'OPTION_INVALID',
      detail: { option: 'functions', reason: expect.stringContaining('did you mean "highest-but-f"?') },
    });
  });
});

describe('a function that is not deterministic', () => {
  const suite = loadRememberingBls().then(defaultSuite);

  /** An epoch of four honest banks; `calls` counts how often a result was computed before. */
  async function epoch(change: (root: Uint8Array, calls: number) => Uint8Array) {
    let calls = 0;
    const simulation = new SimulatedConsortium({
      schema,
      banks: Object.entries(datasets).map(([id, dataset]) => ({ id, dataset })),
      faults: 1,
      adversaries: new Map(),
      network: networkPreset('synchronous', { banks: 4 }),
      suite: await suite,
      seed: 1,
      reconcile: (request) => {
        const outcome = reconcileOutcome(request);
        return { ...outcome, root: change(outcome.root, calls++) };
      },
    });
    const record = simulation.runEpoch();
    return { record, violations: simulation.checker.violations, calls };
  }
  const altered = (root: Uint8Array, by: number): Uint8Array => root.with(0, root[0]! ^ by);

  it('costs termination, never agreement: with every bank’s result another nothing is sealed', async () => {
    const { record, violations, calls } = await epoch((root, call) => altered(root, call));
    expect(calls).toBe(4);
    expect(record.complete).toBe(false);
    expect(record.sealed.every((sealed) => sealed === undefined)).toBe(true);
    // The inputs are agreed all the same, and alike.
    expect(new Set(record.agreed.map((agreed) => toHex(agreed!.value))).size).toBe(1);
    expect(violations.length).toBeGreaterThan(0);
    for (const violation of violations) expect(violation).toMatch(/^termination/);
  });

  it('seals nothing when two and two banks come to the same', async () => {
    const { record } = await epoch((root, call) => altered(root, call % 2));
    expect(record.sealed.every((sealed) => sealed === undefined)).toBe(true);
  });

  it('seals one result, the one of 2f + 1 executors, when a single bank comes to another', async () => {
    const { record, violations } = await epoch((root, call) => altered(root, call === 0 ? 1 : 0));
    expect(record.complete).toBe(true);
    expect(new Set(record.roots).size).toBe(1);
    const differing = record.sealed.filter((s) => toHex(s!.outcome!.root) !== toHex(s!.seal.root));
    expect(differing).toHaveLength(1);
    for (const violation of violations) expect(violation).not.toMatch(/^agreement/);
  });
});

describe('an error that a whole-result function throws', () => {
  it('comes out of the run as it is', async () => {
    const failure = new Error('my own');
    const failing: Reconcile = () => {
      throw failure;
    };
    const caught = await run({ reconcile: failing }).catch((error: unknown) => error);
    expect(caught).toBe(failure);
    expect(isConcordatError(caught)).toBe(false);
  });
});

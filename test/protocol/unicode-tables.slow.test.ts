// Verdicts under different Unicode tables. The tables are imitated, so these tests run on any runtime.

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import { Manifest } from '../../src/consortium/manifest/manifest.js';
import { proposeManifest } from '../../src/consortium/setup/setup.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { allPartitions, partition } from '../../src/data/schema/partition.js';
import type { Schema } from '../../src/data/schema/schema.js';
import { successorTerms } from '../../src/node/setup/membership.js';
import { Bank } from '../../src/protocol/bank/bank.js';
import type { Output } from '../../src/protocol/effects/effects.js';
import { inputOf, resultOf } from '../../src/protocol/model/outcome/function-call.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import { checkReceipt } from '../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../src/protocol/model/seal/receipts/issuer.js';
import type { SimulatedConsortiumOptions } from '../../src/sim/hosts/consortium-options.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { defineAdversary, networkPreset } from '../../src/sim/index.js';
import { type ConsortiumOptions, createConsortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';

/** Older tables find this text normalised. Unicode 17 assigns its first mark, and orders it after the second. */
const NAME = 'Zo\u1acf\u0316';
const REORDERED = 'Zo\u0316\u1acf';

let isNewer = false;
const { normalize } = String.prototype;
const { step } = Bank.prototype;

beforeEach(() => {
  isNewer = false;
  String.prototype.normalize = function (this: string, form?: string) {
    if (this !== NAME) return normalize.call(this, form);
    return isNewer ? REORDERED : NAME;
  };
  // Banks 0 and 1 have the newer tables.
  Bank.prototype.step = function (input) {
    isNewer = this.index < 2;
    try {
      return step.call(this, input);
    } finally {
      isNewer = false;
    }
  };
});

afterEach(() => {
  String.prototype.normalize = normalize;
  Bank.prototype.step = step;
});

const suite = await loadSuite();
const ids = ['a', 'b', 'c', 'd'];
const keyCache = new Map();
const schemaWith = (field: object = {}, name = 'names'): Schema =>
  parseSchema({
    name,
    version: 1,
    absence: 'abstain',
    key: ['id'],
    fields: { id: { type: 'string' }, name: { type: 'string', ...field } },
  });
const schema = schemaWith();
const create = (options: Partial<ConsortiumOptions> = {}) =>
  createConsortium({
    name: 'four',
    ids,
    faults: 1,
    schema,
    suite,
    random: new Random(1),
    keyCache,
    ...options,
  });

/** Runs an epoch, and returns the outputs of the first three banks, which are honest. */
function runEpoch(tables: string[][][], options: Partial<SimulatedConsortiumOptions> = {}) {
  const consortium = create({ parameters: options.parameters ?? {}, oprf: options.oprf && {} });
  const outputs: Output[] = [];
  new SimulatedConsortium({
    schema,
    suite,
    consortium,
    seed: 1,
    faults: 1,
    adversaries: new Map(),
    network: networkPreset('synchronous', { banks: 4 }),
    banks: ids.map((id, i) => ({ id, dataset: Dataset.fromRecords(schema, tables[i]!) })),
    onOutput: (bank, output) => bank < 3 && outputs.push(output),
    ...options,
  }).runEpoch();
  const sealed = outputs.filter((output) => output.type === 'sealed');
  const evidence = outputs.flatMap((output) => (output.type === 'evidence' ? [output.evidence] : []));
  const rows = sealed.map(({ outcome }) => sortedRows(outcome!).map(({ values }) => values));
  return { ...consortium, outputs, sealed, evidence, rows };
}

const signsNoResult = defineAdversary({
  name: 'signs-no-result',
  attack: (sends, { decode }) => sends.filter(({ bytes }) => !/result|seal/.test(decode(bytes).type)),
});
const adversaries = new Map([[3, signsNoResult]]);
const disputeWith = (last: string) => ['Zoé', 'Zoé', 'Zoey', last].map((name) => [['1', name]]);

describe.each([
  ['shared', undefined],
  ['private', {}],
])('under the %s profile, a Byzantine bank', (_, oprf) => {
  it('cannot split the executors with a text on which their tables differ', () => {
    const { sealed, evidence } = runEpoch(disputeWith(NAME), { adversaries, oprf });
    expect(sealed).toHaveLength(3);
    expect(evidence).toEqual([]);
  });

  it('gets neither a look-alike key nor a look-alike value into the table', () => {
    const honest = [['é', 'Zoé']];
    const lookAlikes = [
      ['é', 'Zoe\u0301'],
      ['e\u0301', 'Zoé'],
    ];
    const { rows, sealed } = runEpoch([honest, honest, honest, lookAlikes], { adversaries, oprf });
    expect(rows).toEqual([honest, honest, honest]);
    expect(sealed[0]!.outcome!.totals).toMatchObject({ settled: 1, unvouched: 1 });
  });
});

it('a reconcile function’s output and look-ups are not normalised', () => {
  const seen: unknown[] = [];
  runEpoch(
    disputeWith('Zo').map((rows) => [...rows, ['é', 'Ada']]),
    {
      parameters: { reconcileFunction: { name: 'own', version: 1, timeLimitMs: 5000 } },
      callFunction: ({ call, base }) => {
        const { agreed } = inputOf(call, base, new AbortController().signal);
        const result = resultOf(schema, call, [{ row: { id: '1', name: 'Zoe\u0301' } }]);
        seen.push([result.answer, agreed.get({ id: 'e\u0301' })?.name]);
        return { after: 300, take: () => result.answer };
      },
    },
  );
  expect(seen).toEqual(ids.map(() => [expect.any(Uint8Array), undefined]));
});

it('a bank’s own input is normalised, or else checked', () => {
  const rows = [{ id: 'e\u0301', name: 'Ada' }];
  expect(Dataset.fromObjects(schema, rows).toObjects()[0]!.id).toBe('é');
  expect(() => Dataset.fromObjects(schema, rows, { normalise: false })).toThrow('form C');
});

it.each([
  ['absent', []],
  ['undecided', [[NAME, 'Eve']]],
])('a receipt cannot show that the look-alike of a present key is %s', (state, planted) => {
  const honest = [[REORDERED, 'Ada']];
  const { manifest, sealed } = runEpoch([honest, honest, honest, [...honest, ...planted]]);
  const { seal, outcome } = sealed[0]!;
  const issuer = new ReceiptIssuer({ ...outcome!, manifest, seal });
  const receipt = issuer.receipt([NAME], { absent: true });
  expect(checkReceipt(manifest, receipt, suite).claim.state).toBe(state);
  isNewer = true;
  const unchecked = expect.objectContaining({ code: 'RECEIPT_SPELLING_UNCHECKED' });
  expect(() => checkReceipt(manifest, receipt, suite)).toThrow(unchecked);
  expect(() => issuer.receipt([NAME], { absent: true })).toThrow(unchecked);
  const forged = { ...receipt, salt: '00'.repeat(32) };
  expect(() => checkReceipt(manifest, forged, suite)).toThrow('do not prove its claim');
});

describe('a manifest', () => {
  const propose = ({ body }: Manifest) =>
    proposeManifest({ ...body, profile: 'shared', oprf: undefined }, suite.bls);

  it.each<[string, () => Partial<ConsortiumOptions>]>([
    ['its name', () => ({ name: NAME })],
    ['a bank’s name', () => ({ ids: ids.with(3, NAME) })],
    ['the schema’s name', () => ({ schema: schemaWith({}, NAME) })],
    ['a label', () => ({ schema: schemaWith({ type: 'enum', values: [NAME] }) })],
    ['a column', () => ({ schema: schemaWith({ columns: [NAME] }) })],
    ['a step', () => ({ schema: schemaWith({ normalise: [{ map: { [NAME]: 'Zo' } }] }) })],
    ['a partition’s bound', () => ({ schema: partition(schema, 2, [NAME])[0] })],
  ])('is read and rotated, but not proposed, where newer tables refuse %s', (_, terms) => {
    const { manifest } = create(terms());
    isNewer = true;
    const read = Manifest.decode(manifest.encode(), suite);
    expect(read.consortiumId).toEqual(manifest.consortiumId);
    expect(() => allPartitions(read.schema)).not.toThrow();
    const rotate = { bank: 'a', fingerprint: '' };
    const change = { add: {}, remove: [], roles: [], settings: {}, spell: String, rotate };
    const { agreed } = successorTerms(read, change);
    const next = { ...agreed, oprf: undefined, banks: read.banks };
    expect(() => proposeManifest(next, suite.bls, read.body)).not.toThrow();
    expect(() => propose(read)).toThrow('form C');
  });
});

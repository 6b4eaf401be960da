import { memoryBases } from '../../../src/data/base/base-store.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset, type Entry } from '../../../src/data/records/dataset.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import type { CheckerFacts } from '../../../src/sim/invariants/facts.js';
import { InvariantChecker } from '../../../src/sim/invariants/invariant-checker.js';
import { HEADER } from './checker-fixture.js';

const schema = defineSchema({
  name: 'tiny',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, text: { type: 'string' } },
});
export const datasetOf = (...rows: [number, string][]): Dataset =>
  Dataset.fromRecords(
    schema,
    rows.map(([id, text]) => [BigInt(id), text]),
  );
export const entry = (dataset: Dataset, id: number): Entry =>
  dataset.entries.find(({ values }) => values[0] === BigInt(id))!;

/** Four banks, of which the last is Byzantine. Key 1 is unanimous, key 2 settled, key 3 disputed. */
export const TRUTH = datasetOf([1, 'a'], [2, 'b'], [3, 'c']);
export const DATASETS = [
  TRUTH,
  datasetOf([1, 'a'], [2, 'x'], [3, 'd']),
  datasetOf([1, 'a'], [2, 'b'], [3, 'c']),
  datasetOf([1, 'a'], [2, 'b'], [3, 'd']),
];
export const FACTS: CheckerFacts = {
  ids: ['north', 'east', 'south', 'west'],
  faults: 1,
  schema,
  rateLimit: 100,
  honest: [0, 1, 2],
  timely: true,
};
export const RIGHT = [entry(TRUTH, 1), entry(TRUTH, 2)];
const bytes = (n: number): Uint8Array => new Uint8Array(32).fill(n);

export const view = (n: number): Output => ({ type: 'view', epoch: 0, view: n });
export const agreed = (value = 1, epoch = 0): Output => ({
  type: 'agreed',
  epoch,
  slot: { view: 0, index: 0 },
  value: bytes(value),
});

interface Sealed {
  readonly epoch?: number;
  readonly root?: number;
  readonly value?: number;
  readonly rows?: readonly Pick<Entry, 'keyDigest' | 'values'>[] | null;
  /** The records of the result's base. `rows` are those of its list. */
  readonly stored?: Dataset;
  readonly inputs?: readonly number[];
  /** The banks that signed the result. `signers` are those that signed the commit certificate. */
  readonly executors?: readonly number[];
  readonly signers?: readonly number[];
}
const EMPTY_BASE = memoryBases({ schema, oprf: null }).empty;
const baseOf = ({ entries }: Dataset) =>
  memoryBases({ schema, oprf: null }).empty.apply({
    salt: bytes(1),
    records: entries,
    removed: new Uint32Array(0),
    suspended: [],
  });

/** Returns a `sealed` output with the parts of a seal that the invariant checker reads. */
export function sealed({
  epoch = 0,
  root = 1,
  value = 1,
  rows = RIGHT,
  stored,
  inputs = [0, 1, 2, 3],
  executors = [0, 1, 2],
  signers = [0, 1, 2],
}: Sealed = {}): Output {
  return {
    type: 'sealed',
    epoch,
    seal: {
      header: { ...HEADER, epoch },
      unopened: [0, 0, 0, 0],
      agreed: { summed: [] },
      root: bytes(root),
      executors,
      base: { rows: 0 },
      commit: { signers, value: bytes(value) },
    },
    outcome: rows && { base: stored ? baseOf(stored) : EMPTY_BASE, list: { rows } },
    inputs,
  } as unknown as Output;
}
/** The ways in which a fabricated epoch deviates from a correct one. */
interface Deviation {
  readonly facts?: Partial<CheckerFacts>;
  readonly datasets?: readonly Dataset[];
  readonly sealed?: Readonly<Record<number, Sealed | null>>;
  readonly all?: Sealed;
  /** Runs before anything is agreed. */
  readonly early?: (checker: InvariantChecker) => void;
  /** Runs after consensus, before any bank seals. */
  readonly late?: (checker: InvariantChecker) => void;
}

/** Returns the violations that the invariant checker finds in a fabricated epoch. */
export function judge(deviation: Deviation = {}): string[] {
  const checker = new InvariantChecker({ ...FACTS, ...deviation.facts });
  checker.beginEpoch(0, deviation.datasets ?? DATASETS);
  for (let bank = 0; bank < 4; bank++) checker.onOutput(bank, view(0));
  deviation.early?.(checker);
  for (let bank = 0; bank < 4; bank++) checker.onOutput(bank, agreed());
  deviation.late?.(checker);
  for (let bank = 0; bank < 4; bank++) {
    const special = deviation.sealed?.[bank];
    if (special !== null) checker.onOutput(bank, sealed({ ...deviation.all, ...special }));
  }
  checker.endEpoch();
  return [...checker.violations];
}

export const guarantees = (violations: readonly string[]): string[] => [
  ...new Set(violations.map((v) => v.split(':')[0]!)),
];

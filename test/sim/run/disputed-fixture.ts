import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { ProtocolParameters } from '../../../src/protocol/config/parameters.js';
import type { EpochRecord } from '../../../src/protocol/local/epoch-record.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';
import type { Output } from '../../../src/protocol/wire/effects.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import type { SimulatedOprfOptions } from '../../../src/sim/hosts/simulation-options.js';
import type { NetworkModel } from '../../../src/sim/network/network.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { loadRememberingBls, Simulation } from '../remembered.js';

export const suite = defaultSuite(await loadRememberingBls(), await loadRistretto());

/** Positions of customers: text by majority, numbers by their median. */
export const POSITIONS: Schema = defineSchema({
  name: 'positions',
  version: 1,
  absence: 'vote',
  key: ['position'],
  fields: {
    position: { type: 'integer' },
    customer: { type: 'string', maxLength: 60 },
    reference: { type: 'string', maxLength: 60 },
    amount: { type: 'decimal', scale: 2, resolve: 'median', tolerance: '0.05' },
  },
});

/** Places of the fields. */
export const [CUSTOMER, REFERENCE, AMOUNT] = [1, 2, 3] as const;

const FIRST = 7_310_000_000_000_000_001n;

/** Record `i` as it should be. Its texts are long enough to be found in any bytes, and to be guessed by nobody. */
export const truthOf = (i: number): readonly Value[] => [
  FIRST + BigInt(i * 977),
  `Customer ${(i * 2_654_435_761) >>> 0} of Harbour Street`,
  `REF-${((i + 1) * 40_503_003_007).toString(36)}-${((i + 7) * 69_069_001).toString(36)}`,
  BigInt(100_000 + ((i * 48_271) % 900_000)),
];

/** How bank `bank` alters record `i`; null leaves it out. */
export type Alteration = (truth: readonly Value[], i: number, bank: number) => readonly Value[] | null;

/** Books of `banks` banks over `records` records, each altered. */
export const datasetsOf = (banks: number, records: number, alter: Alteration): Dataset[] =>
  Array.from({ length: banks }, (_, bank) =>
    Dataset.fromRecords(
      POSITIONS,
      Array.from({ length: records }, (__, i) => alter(truthOf(i), i, bank) ?? []).filter(
        (row) => row.length > 0,
      ),
    ),
  );

/** A run's options beyond its datasets. */
export interface Setup {
  readonly faults?: number;
  /** Adversaries by bank: their names, or what they are. */
  readonly byzantine?: Readonly<Record<number, string | Adversary>>;
  readonly seed?: number;
  readonly parameters?: Partial<ProtocolParameters>;
  readonly initialSymbols?: number;
  readonly network?: NetworkModel;
  readonly patience?: number;
  readonly oprf?: SimulatedOprfOptions | undefined;
  readonly onSend?: (from: number, to: number, bytes: Uint8Array) => void;
  readonly onOutput?: (bank: number, output: Output) => void;
}

/** A simulation of these datasets, with the most faults that so many banks tolerate. */
export function simulationOf(
  datasets: readonly Dataset[],
  setup: Setup = {},
): InstanceType<typeof Simulation> {
  const {
    faults = Math.floor((datasets.length - 1) / 3),
    byzantine = {},
    seed = 1,
    parameters,
    network,
  } = setup;
  const { onSend, onOutput } = setup;
  return new Simulation({
    schema: datasets[0]!.schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults,
    adversaries: new Map(
      Object.entries(byzantine).map(([bank, liar]) => [
        Number(bank),
        typeof liar === 'string' ? resolveAdversary(liar) : liar,
      ]),
    ),
    network: network ?? networkPreset('synchronous', { banks: datasets.length }),
    suite,
    seed,
    initialSymbols: setup.initialSymbols,
    parameters: { disclosureRateLimit: 1 << 14, ...parameters },
    oprf: setup.oprf,
    ...(setup.patience && { patience: setup.patience }),
    ...(onSend && { onSend }),
    ...(onOutput && { onOutput }),
  });
}

/** One epoch, in which nothing may be violated. */
export interface Ran {
  readonly simulation: InstanceType<typeof Simulation>;
  readonly record: EpochRecord;
  readonly honest: readonly number[];
  /** What honest banks and Byzantine banks reported, by bank. */
  readonly outputs: readonly (readonly Output[])[];
}

/** Runs one epoch of these datasets. */
export function run(datasets: readonly Dataset[], setup: Setup = {}): Ran {
  const outputs: Output[][] = datasets.map(() => []);
  const simulation = simulationOf(datasets, {
    ...setup,
    onOutput: (bank, output) => {
      outputs[bank]!.push(output);
      setup.onOutput?.(bank, output);
    },
  });
  const record = simulation.runEpoch();
  const honest = datasets.map((_, i) => i).filter((i) => setup.byzantine?.[i] === undefined);
  return { simulation, record, honest, outputs };
}

/** What a bank was to reconcile. */
export function requestOf(outputs: readonly Output[]) {
  for (const output of outputs) if (output.type === 'reconcile') return output.request;
  throw new Error('nothing to reconcile');
}

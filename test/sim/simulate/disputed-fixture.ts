import type { ProtocolParameters, TotalsRoute } from '../../../src/consortium/manifest/parameters.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Value } from '../../../src/data/schema/value.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import type { SimulatedOprfOptions } from '../../../src/sim/hosts/consortium-options.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import type { EpochRecord } from '../../../src/virtual/epoch-record.js';
import type { NetworkModel } from '../../../src/virtual/network.js';
import { CampaignConsortium } from '../../campaign/epochs/consortium.js';

export const suite = defaultSuite(await loadBls(), await loadRistretto());

/** A schema of customers' positions. Text is resolved by majority, and numbers by their median. */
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

// The indices of the fields.
export const CUSTOMER = 1;
export const REFERENCE = 2;
export const AMOUNT = 3;

const FIRST = 7_310_000_000_000_000_001n;

/**
 * Returns the true values of record `i`. Its texts are long enough that a search of raw bytes finds them, and
 * that nobody guesses them.
 */
export const truthOf = (i: number): readonly Value[] => [
  FIRST + BigInt(i * 977),
  `Customer ${(i * 2_654_435_761) >>> 0} of Harbour Street`,
  `REF-${((i + 1) * 40_503_003_007).toString(36)}-${((i + 7) * 69_069_001).toString(36)}`,
  BigInt(100_000 + ((i * 48_271) % 900_000)),
];

/** Returns a bank's version of record `i`, or null to leave the record out. */
export type Alteration = (truth: readonly Value[], i: number, bank: number) => readonly Value[] | null;

/** Returns a dataset for each bank, made by altering the true records. */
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
  /** The adversary of each Byzantine bank, by name or as an object. */
  readonly byzantine?: Readonly<Record<number, string | Adversary>>;
  readonly seed?: number;
  readonly parameters?: Partial<ProtocolParameters>;
  readonly initialSymbols?: number;
  readonly network?: NetworkModel;
  readonly sharesStatistics?: boolean;
  readonly patience?: number;
  readonly oprf?: SimulatedOprfOptions | undefined;
  readonly onSend?: (from: number, to: number, bytes: Uint8Array) => void;
  readonly onOutput?: (bank: number, output: Output) => void;
}

/** Creates a simulation of these datasets, by default with the largest f that the number of banks allows. */
export function simulationOf(datasets: readonly Dataset[], setup: Setup = {}): CampaignConsortium {
  const {
    faults = Math.floor((datasets.length - 1) / 3),
    byzantine = {},
    seed = 1,
    parameters,
    network,
  } = setup;
  const { onSend, onOutput } = setup;
  return new CampaignConsortium({
    schema: datasets[0]!.schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults,
    adversaries: new Map(
      Object.entries(byzantine).map(([bank, adversary]) => [
        Number(bank),
        typeof adversary === 'string' ? resolveAdversary(adversary) : adversary,
      ]),
    ),
    network: network ?? networkPreset('synchronous', { banks: datasets.length }),
    suite,
    seed,
    initialSymbols: setup.initialSymbols,
    parameters: { disclosureRateLimit: 1 << 14, ...parameters },
    oprf: setup.oprf,
    sharesStatistics: setup.sharesStatistics,
    ...(setup.patience && { patience: setup.patience }),
    ...(onSend && { onSend }),
    ...(onOutput && { onOutput }),
  });
}

/** The results of one simulated epoch. */
export interface Ran {
  readonly simulation: CampaignConsortium;
  readonly record: EpochRecord;
  readonly honest: readonly number[];
  /** The outputs of each bank, honest or Byzantine. */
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

/** Returns the reconcile request among a bank's outputs. */
export function requestOf(outputs: readonly Output[]) {
  for (const output of outputs) if (output.type === 'reconcile-by-rules') return output.request;
  throw new Error('nothing to reconcile');
}

/** Returns the options of a simulation under `shared` whose totals take this route. */
export const totalsBy = (route: TotalsRoute) => ({
  parameters: { statistics: route === 'none' ? 'none' : 'on' } as const,
  sharesStatistics: route === 'sharing',
});

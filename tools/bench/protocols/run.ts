// Runs one honest epoch under a given protocol, so that two protocols can be compared on the same records.

import { protocolRules } from '../../../src/consortium/manifest/protocol-version.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { Suite } from '../../../src/consortium/signing/suite.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { generate } from '../../../src/sim/datasets/generate.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import type { BankKeys } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';

/** The records of a comparison. */
export interface Workload {
  readonly banks: number;
  readonly records: number;
  /** The share of the records that have an error. The default is 1%. */
  readonly divergence?: number;
  /** The share of the keys that are disputed. */
  readonly disputed?: number;
  /** Whether the last bank has no records, so that all keys are new and it lacks them. */
  readonly isLastEmpty?: boolean;
}

export interface EpochCost {
  /** The message delays until the last bank has the seal. */
  readonly rounds: number;
  readonly messages: number;
  readonly bytes: number;
}

const keyCache = new Map<string, BankKeys>();

/** Returns the banks' records. */
export function datasetsOf({
  banks,
  records,
  divergence = 0.01,
  disputed = 0,
  isLastEmpty,
}: Workload): readonly Dataset[] {
  const honest = [...Array(banks).keys()];
  const { datasets } = generate({
    banks,
    honest,
    records,
    divergence,
    disputed,
    random: new Random(1),
  });
  return isLastEmpty ? datasets.with(-1, datasets.at(-1)!.subset(new Uint32Array(0))) : datasets;
}

/** Runs an epoch under `guarded`, in which the first bank leads. It allows unreadable rows if the protocol can. */
export function runEpoch(
  suite: Suite,
  datasets: readonly Dataset[],
  protocol: number,
  seed: number,
): EpochCost {
  const banks = datasets.length;
  const simulation = new SimulatedConsortium({
    protocol,
    schema: datasets[0]!.schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: maxFaults(banks),
    profile: 'guarded',
    parameters: protocolRules(protocol).allowsPlaceholders ? { maxUnreadableRows: 20 } : {},
    adversaries: new Map(),
    firstLeaders: [0],
    network: { ...networkPreset('synchronous', { banks }), latencyMs: { min: 20, max: 20 }, jitterMs: 0 },
    skipsRecomputation: true,
    suite,
    keyCache,
    seed,
  });
  const { complete, sealDelays, traffic } = simulation.runEpoch();
  if (!complete) throw new Error(`the epoch of protocol ${protocol} was not sealed`);
  return { rounds: Math.max(...sealDelays.map((delays) => delays ?? 0)), ...traffic.total };
}

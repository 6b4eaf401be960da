// Compares the bytes of a second epoch with those of a broadcast of compressed changes.

import { deflateSync } from 'fflate';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { ChangesCounter } from '../../../src/sim/baseline/changes-counter.js';
import { DEFAULT_CHURN, generateEpochs } from '../../../src/sim/datasets/generate.js';
import { withOwners } from '../../../src/sim/datasets/owned-payments.js';
import { newsBetween } from '../../../src/sim/metrics/news.js';
import { Random } from '../../../src/virtual/random.js';
import { dataOptionsOf, prepare, simulationOf } from './prepare.js';
import type { Scenario } from './scenario.js';

/** The bytes of all banks on a scenario's second day. */
export interface LaterDay {
  /** The number of true payments that have changed since the first day. */
  readonly changed: number;
  /** The number of those that the sealed table has. It is given if only their owners knew of them. */
  readonly arrived?: number;
  /** Concordat's bytes, or null if the banks did not seal both days. */
  readonly bytes: number | null;
  readonly compressedChangesBytes: number;
}

/**
 * Runs two days with the scenario's banks, data and profile. All banks are honest and the links reliable,
 * because the broadcast of changes models neither attacks nor losses.
 */
export function laterDay(scenario: Scenario, bls: Bls, onProgress: (text: string) => void): LaterDay {
  const calm: Scenario = { ...scenario, byzantine: 0, network: 'synchronous' };
  const days = generateEpochs({
    ...dataOptionsOf(calm),
    honest: [...Array(scenario.banks).keys()],
    random: new Random(scenario.seed),
    epochs: 2,
    churn: DEFAULT_CHURN,
  });
  const [first, second] = scenario.changes === 'owner' ? withOwners(days) : days;
  const prepared = prepare(calm, bls, onProgress, first);
  const { owners } = prepared.consortium.manifest;

  let delivered = 0;
  const simulation = simulationOf(prepared, {
    onTrace: ({ kind }) => kind === 'deliver' && onProgress(`a later day, message ${++delivered}`),
  });
  const record = simulation.runEpoch().complete ? simulation.runEpoch(second!.datasets) : null;

  // Browsers have no synchronous brotli.
  const counter = new ChangesCounter((message) => deflateSync(message, { level: 9 }));
  counter.add(first!.datasets, owners);
  counter.add(second!.datasets, owners);
  const sealed = record?.sealed[0]?.outcome?.base;
  return {
    changed: Math.round(scenario.records * DEFAULT_CHURN),
    ...(owners && { arrived: newsBetween(first!.truth, second!.truth, sealed).arrived }),
    bytes: record?.complete ? record.traffic.total.bytes : null,
    compressedChangesBytes: counter.count()!.compressed!,
  };
}

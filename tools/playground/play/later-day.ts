// Compares the bytes of a second epoch with those of a broadcast of compressed changes.
import { deflateSync } from 'fflate';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { ChangesCounter } from '../../../src/sim/baseline/changes-counter.js';
import { DEFAULT_CHURN, generateEpochs } from '../../../src/sim/datasets/generate.js';
import { Random } from '../../../src/virtual/random.js';
import { dataOptionsOf, prepare, simulationOf } from './prepare.js';
import type { Scenario } from './scenario.js';

/** The bytes of all banks on a scenario's second day. */
export interface LaterDay {
  /** The number of true payments that have changed since the first day. */
  readonly changed: number;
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
  const prepared = prepare(calm, bls, onProgress);
  const [first, second] = generateEpochs({
    ...dataOptionsOf(calm),
    honest: prepared.honest,
    random: new Random(scenario.seed),
    epochs: 2,
    churn: DEFAULT_CHURN,
  });

  let delivered = 0;
  const simulation = simulationOf(
    { ...prepared, data: first! },
    { onTrace: ({ kind }) => kind === 'deliver' && onProgress(`a later day, message ${++delivered}`) },
  );
  const record = simulation.runEpoch().complete ? simulation.runEpoch(second!.datasets) : null;

  // Browsers have no synchronous brotli.
  const counter = new ChangesCounter((message) => deflateSync(message, { level: 9 }));
  counter.add(first!.datasets);
  counter.add(second!.datasets);
  return {
    changed: Math.round(scenario.records * DEFAULT_CHURN),
    bytes: record?.complete ? record.traffic.total.bytes : null,
    compressedChangesBytes: counter.count()!.compressed!,
  };
}

import type { Scenario } from './scenario.js';

/** Four honest banks with small datasets on a synchronous network. */
export const calm: Scenario = {
  seed: 3,
  banks: 4,
  faults: 1,
  epochs: 1,
  records: 8,
  divergence: 0.1,
  disputed: 0,
  noise: 0,
  rateLimit: null,
  statistics: 'none',
  latencyMs: 20,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  partitions: [],
  unstable: null,
  byzantine: [],
  crashes: [],
  healsAtMs: 10_000,
};

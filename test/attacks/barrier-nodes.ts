// Fixed scenarios of the barrier's campaign, which run on whole nodes.

import { runBarrier } from '../campaign/barrier/run.js';
import type { BankSettings, BarrierScenario } from '../campaign/barrier/scenario.js';
import type { Tactic } from '../campaign/byzantine-relay.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { attackTitled, once } from './attack.js';

export const cryptography = once(loadCryptography);

const bank = (changes: Partial<BankSettings> = {}): BankSettings => ({
  periodMs: 5000,
  follow: [],
  skewMs: 0,
  readMs: 0,
  evaluateMs: 0,
  ...changes,
});

/** A scenario in which one bank is silent, so that every other is needed. */
const CALM: BarrierScenario = {
  seed: 1,
  honest: [bank(), bank(), bank()],
  byzantine: ['silent'],
  phaseMs: 3000,
  maxAgeMs: null,
  epochMs: 8000,
  requests: [],
  isUnanimous: false,
  placements: [],
  healMs: 0,
  crashes: [],
  writeCrashes: [],
  lateExports: [],
  clockErrors: [],
  partitions: [],
  unstable: null,
};

/** Returns a calm scenario in which the Byzantine bank leads an epoch. The victim's read takes `lagMs` longer. */
const attackedBy = (tactic: Tactic, lagMs: number): BarrierScenario => ({
  ...CALM,
  honest: [0, 0, lagMs].map((lag) => bank({ periodMs: 10_000, readMs: 1 + lag })),
  hasLinearStart: true,
  healMs: 50_000,
  calm: { untilMs: 50_000, victim: 2, farMs: 300, tactics: [tactic], stepCrashes: [] },
});

/** The scenarios by title. The first two are halts that the campaign has found, reduced to their causes. */
export const SCENARIOS: Readonly<Record<string, BarrierScenario>> = {
  'the clocks are several periods apart': {
    ...CALM,
    seed: 900279,
    honest: [
      bank({ periodMs: 7000, skewMs: 64_013, readMs: 11_836 }),
      bank({ periodMs: 7000, skewMs: 88_391, readMs: 6564 }),
      bank({ periodMs: 7000, skewMs: 35_304, readMs: 7952 }),
    ],
    // Every bank has a wish of its own before it hears another.
    healMs: 8000,
    partitions: [{ fromMs: 0, untilMs: 8000, groups: [[0], [1], [2]] }],
  },

  'a needed bank fails to read once, and its reads outlast the period': {
    ...CALM,
    seed: 930769,
    honest: [
      bank({ skewMs: 127_520, readMs: 7819 }),
      bank({ skewMs: 125_624, readMs: 8046 }),
      bank({ skewMs: 79_574, readMs: 10_573 }),
      bank({ skewMs: 125_175, readMs: 7113 }),
    ],
    healMs: 86_000,
    lateExports: [{ bank: 3, fromMs: 0, untilMs: 85_102, isMissing: true }],
  },

  'a Byzantine relay withholds the aggregate of ready from a far bank': attackedBy('withheld ready', 0),

  'a Byzantine relay withholds the aggregate of the wish from a far and slow bank': attackedBy(
    'withheld wish',
    3400,
  ),

  'a bank restarts in a run': { ...CALM, healMs: 7000, crashes: [{ bank: 0, fromMs: 5000, untilMs: 6000 }] },

  'a needed bank is down for long after a run has begun': {
    ...CALM,
    healMs: 100_000,
    crashes: [{ bank: 0, fromMs: 5000, untilMs: 100_000 }],
  },
};

/** Runs a scenario, and rejects with its first violation. */
export async function attack(title: string): Promise<void> {
  const { violations } = await runBarrier(attackTitled(SCENARIOS, title), await cryptography());
  if (violations.length > 0) throw new Error(violations[0]);
}

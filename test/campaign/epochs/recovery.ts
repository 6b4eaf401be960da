import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import type { Random } from '../../../src/virtual/random.js';
import { type ByzantineBank, honestOf, type ReconfigurationPlan, type Scenario } from './scenario.js';

/** The shares of scenarios with a lost disk, an outage and a reconfiguration. */
const LOST_DISKS = 0.1;
const OUTAGES = 0.12;
const RECONFIGURATIONS = 0.1;
/** Epochs after which a bank that lost its disk in the first one has signed again. */
const EPOCHS_OF_LOSS = 4;
/** A Byzantine bank that only answers history requests falsely. */
const FALSE_HISTORY: Pick<ByzantineBank, 'strategies' | 'trigger'> = {
  strategies: ['false-history'],
  trigger: { kind: 'always' },
};

/**
 * Sometimes adds a reconfiguration, or an honest bank that loses its disk or stays down for whole epochs.
 * Such a bank counts towards f, so it replaces a Byzantine one.
 */
export function drawRecovery(scenario: Scenario, delta: number, random: Random): Scenario {
  const drawn = random.next();
  if (drawn < RECONFIGURATIONS)
    return { ...scenario, reconfiguration: drawReconfiguration(scenario, random) };
  if (scenario.faults === 0 || drawn >= RECONFIGURATIONS + LOST_DISKS + OUTAGES) return scenario;
  const isLoss = drawn < RECONFIGURATIONS + LOST_DISKS;
  return isLoss ? withLostDisk(scenario, delta, random) : withOutage(scenario, delta, random);
}

/** Draws up to three crashes of honest banks. */
export function drawCrashes(honest: readonly number[], delta: number, random: Random): CrashPoint[] {
  const count = random.pick([0, 0, 1, 1, 2, 3]);
  return Array.from({ length: count }, () => ({
    bank: random.pick(honest),
    step: 1 + random.int(random.pick([5, 15, 40])),
    during: random.pick(['persist', 'send'] as const),
    share: random.next(),
    downMs: random.int(random.pick([2, 10, 40]) * delta),
  }));
}

/** Draws which banks join, leave, change their keys, or learn of the reconfiguration late. */
export function drawReconfiguration({ banks, byzantine }: Scenario, random: Random): ReconfigurationPlan {
  const joining = random.int(3);
  const places = random.shuffle([...Array(banks).keys()]);
  const honest = random.shuffle(honestOf(banks, byzantine));
  const leaving = places.slice(0, random.int(2)).filter((_, i) => {
    const size = banks + joining - i - 1;
    return size >= 4 && maxFaults(size) >= byzantine.length;
  });
  const rekeyed = honest.slice(0, random.int(3)).filter((bank) => !leaving.includes(bank));
  const late = random.chance(0.3) ? honest.slice(0, 1 + random.int(honest.length)) : [];
  return { joining, leaving, rekeyed, late, emptyStart: random.fork('empty start').chance(0.15) };
}

function withLostDisk(scenario: Scenario, delta: number, random: Random): Scenario {
  const byzantine = scenario.byzantine.slice(0, scenario.faults - 1);
  const bank = random.pick(honestOf(scenario.banks, byzantine));
  const crash = {
    bank,
    step: 1 + random.int(random.pick([5, 20, 50])),
    during: random.pick(['persist', 'send'] as const),
    share: random.next(),
    downMs: random.int(random.pick([2, 10, 40]) * delta),
    disk: 'lost' as const,
  };
  return {
    ...scenario,
    byzantine,
    epochs: EPOCHS_OF_LOSS,
    records: Math.min(scenario.records, 24),
    crashes: [...scenario.crashes.filter(({ step }) => step !== crash.step), crash],
    healsAtMs: Math.max(scenario.healsAtMs, 100 * delta),
  };
}

function withOutage(scenario: Scenario, delta: number, random: Random): Scenario {
  const others = scenario.byzantine.slice(0, scenario.faults - 1);
  // A bank that only answers history requests falsely still votes, so it may exceed f without blocking a
  // quorum.
  const places = honestOf(scenario.banks, others);
  const extra = random.chance(0.6) ? [{ bank: random.pick(places), ...FALSE_HISTORY }] : [];
  const byzantine = [...others, ...extra].sort((a, b) => a.bank - b.bank);
  const honest = honestOf(scenario.banks, byzantine);
  const bank = random.pick(honest);
  const from = random.int(2);
  const prunes = random.fork('pruning').chance(0.25);
  const until = from + (random.chance(0.3) ? 1 : 2) + (prunes ? 3 : 0);
  return {
    ...scenario,
    byzantine,
    epochs: until + 1,
    ...(prunes && { keepEpochs: 2 }),
    records: Math.min(scenario.records, 24),
    crashes: scenario.crashes.filter((crash) => crash.bank !== bank && honest.includes(crash.bank)),
    outages: [{ bank, from, afterMs: random.pick([0, 1, 20]) * random.int(delta), until }],
  };
}

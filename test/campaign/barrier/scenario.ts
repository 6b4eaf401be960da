/** The scenarios of the campaign for the start barrier and the reconfiguration handshake. Times are milliseconds. */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { Random } from '../../../src/protocol/local/random.js';
import type { Instability, Partition } from '../../../src/sim/network/network.js';
import { drawInstability } from '../instability.js';

export const DELTA = 500;
export const MINUTE = 60_000;

export const STRATEGIES = ['silent', 'random', 'agree', 'ladder', 'stall', 'ahead', 'forge'] as const;
/** The behaviour of a Byzantine bank; `byzantine-node.ts` describes each. */
export type Strategy = (typeof STRATEGIES)[number];

/** A period at one bank. */
export interface Outage {
  readonly bank: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** An operator's action on the `successors` folder for epoch 1. Successor 0 removes the manifest. */
export interface Placement {
  readonly bank: number;
  readonly atMs: number;
  readonly successor: number;
}

/** The settings of an honest bank. */
export interface BankSettings {
  /** The period of its schedule, or 0 for none. */
  readonly periodMs: number;
  readonly follow: readonly number[];
  /** The amount by which its wall clock is ahead. */
  readonly skewMs: number;
  /** The time that reading its export takes. */
  readonly readMs: number;
  /** The time that OPRF evaluation takes after a read. */
  readonly evaluateMs: number;
}

export interface BarrierScenario {
  readonly seed: number;
  /** The honest banks, which have the first indices. */
  readonly honest: readonly BankSettings[];
  readonly byzantine: readonly Strategy[];
  /** The amount by which all schedules are shifted. A shifted one never falls on a whole minute. */
  readonly phaseMs: number;
  /** The age limit of exports, or null. */
  readonly maxAgeMs: number | null;
  /** The time for which a quorum must offer records of one run for the epoch to be sealed. */
  readonly epochMs: number;
  /** The banks whose operators request epochs, and the time from which they do. */
  readonly requests: readonly { readonly bank: number; readonly atMs: number }[];
  /** Whether all honest operators place one successor in good time. Otherwise they remove theirs at `healMs`. */
  readonly isUnanimous: boolean;
  readonly placements: readonly Placement[];
  /** The time at which all faults below have ended. */
  readonly healMs: number;
  /** Crashes. With `backupMs`, the bank returns with the state folder of that time. */
  readonly crashes: readonly (Outage & { readonly backupMs?: number })[];
  /** Crashes at the moment at which a bank has written its n-th entry, before it sends anything. */
  readonly writeCrashes: readonly { readonly bank: number; readonly entry: number }[];
  /** Periods in which an export is missing or not renewed. */
  readonly lateExports: readonly (Outage & { readonly isMissing: boolean })[];
  /** Periods in which a wall clock is wrong by this amount. */
  readonly clockErrors: readonly (Outage & { readonly byMs: number })[];
  readonly partitions: readonly Partition[];
  readonly unstable: Instability | null;
}

export function drawBarrierScenario(seed: number): BarrierScenario {
  const random = new Random(seed).fork('barrier');
  const size = random.pick([4, 4, 4, 4, 5, 7]);
  const faults = maxFaults(size);
  const byzantine = Array.from({ length: random.chance(0.25) ? 0 : faults }, () => random.pick(STRATEGIES));
  const banks = Array.from({ length: size - byzantine.length }, (_, bank) => bank);
  const healMs = random.pick([1, 2, 4]) * MINUTE;
  const some = <T>(most: number, draw: () => T): T[] => Array.from({ length: random.int(most + 1) }, draw);
  const outage = (): Outage => {
    const fromMs = random.int(healMs - 1000);
    return { bank: random.pick(banks), fromMs, untilMs: fromMs + 1 + random.int(healMs - fromMs) };
  };

  const trigger = random.pick(['schedule', 'schedule', 'schedules', 'requests', 'follow', 'both', 'none']);
  const period = random.pick([5000, 20_000, MINUTE]);
  const periodOf = (bank: number): number => {
    if (trigger === 'schedules') return random.pick([7000, 20_000, 45_000, 2 * MINUTE]);
    if (trigger === 'schedule') return period;
    return (trigger === 'follow' || trigger === 'both') && bank === 0 ? period : 0;
  };
  const epochMs = random.pick([1000, 8000, 25_000, 50_000]);
  const maxSkew = random.pick([1, 2000, 20_000, 150_000]);
  const maxReadMs = random.pick([1, 500, 12_000]);
  const honest = banks.map((bank) => ({
    periodMs: periodOf(bank),
    follow: trigger === 'follow' && bank > 0 ? [0] : [],
    skewMs: random.int(maxSkew),
    readMs: random.int(maxReadMs),
    evaluateMs: random.chance(0.15) ? random.int(10_000) : 0,
  }));
  const requesters = trigger === 'requests' || trigger === 'both' ? banks.slice(-faults - 1) : [];

  const operators = random.pick(['none', 'none', 'unanimous', 'divided']);
  const place = (bank: number, atMs: number, successor: number): Placement => ({ bank, atMs, successor });
  const placements = {
    none: () => [],
    unanimous: () => banks.map((bank) => place(bank, 0, 1)),
    divided: () =>
      [...banks, ...banks].map((bank) =>
        place(bank, random.chance(0.5) ? 0 : random.int(healMs), random.pick([0, 1, 1, 1, 2])),
      ),
  }[operators]!().sort((a, b) => a.atMs - b.atMs);

  return {
    seed,
    honest,
    byzantine,
    // An export must outlive its read and its epoch.
    maxAgeMs: random.chance(0.3) ? null : 45_000 + epochMs,
    epochMs,
    requests: requesters.map((bank) => ({ bank, atMs: random.int(healMs) })),
    isUnanimous: operators === 'unanimous',
    placements,
    healMs,
    crashes: some(3, () => {
      const crash = outage();
      return random.chance(0.3) ? { ...crash, backupMs: random.int(crash.fromMs + 1) } : crash;
    }),
    writeCrashes: some(2, () => ({ bank: random.pick(banks), entry: 1 + random.int(5) })),
    lateExports: some(2, () => ({ ...outage(), isMissing: random.chance(0.5) })),
    clockErrors: random.chance(0.2) ? [{ ...outage(), byMs: random.pick([-5, 3]) * MINUTE }] : [],
    partitions: some(2, () => {
      const { fromMs, untilMs } = outage();
      const sides = banks.map(() => random.chance(0.5));
      return {
        fromMs,
        untilMs,
        groups: [true, false].map((side) => banks.filter((bank) => sides[bank] === side)),
      };
    }),
    unstable: drawInstability(healMs - 20 * DELTA, DELTA, random),
    phaseMs: trigger === 'schedules' ? 0 : random.pick([0, 3000]),
  };
}

/** Yields the scenario with one fault less. */
export function* smallerBarrierScenarios(scenario: BarrierScenario): Iterable<BarrierScenario> {
  for (const name of ['crashes', 'writeCrashes', 'lateExports', 'clockErrors', 'partitions'] as const)
    for (const i of scenario[name].keys())
      yield { ...scenario, [name]: scenario[name].filter((_, other) => other !== i) };
  if (scenario.unstable) yield { ...scenario, unstable: null };
  if (scenario.placements.length > 0) yield { ...scenario, placements: [], isUnanimous: false };
  if (scenario.byzantine.some((each) => each !== 'silent'))
    yield { ...scenario, byzantine: scenario.byzantine.map(() => 'silent') };
  for (const name of ['skewMs', 'readMs', 'evaluateMs'] as const)
    if (scenario.honest.some((bank) => bank[name] > 0))
      yield { ...scenario, honest: scenario.honest.map((bank) => ({ ...bank, [name]: 0 })) };
}

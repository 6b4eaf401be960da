/** The scenarios of the campaign for the start barrier and the reconfiguration handshake. Times are milliseconds. */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { Instability, Partition } from '../../../src/virtual/network.js';
import { Random } from '../../../src/virtual/random.js';
import type { Tactic } from '../byzantine-relay.js';
import { drawInstability } from '../instability.js';

export const DELTA = 500;
export const MINUTE = 60_000;
export const OPRF_WAIT_MS = 30_000;
/** The wait for the remaining banks in a scenario with a calm period. Other scenarios have the default of 2Δ. */
export const CALM_GATHER_MS = 4500;
/** The longest time of a message in such a scenario, unless the bank is far. */
export const CALM_LATENCY_MS = 20;
/** The wall clock time at which a simulation starts. */
export const START = Date.UTC(2030, 0, 1) + 1000;

export const nameOf = (bank: number): string => `bank-${bank}`;

export const isDuring = ({ fromMs, untilMs }: Omit<Outage, 'bank'>, time: number): boolean =>
  fromMs <= time && time < untilMs;

const STRATEGIES = ['silent', 'random', 'agree', 'ladder', 'stall', 'ahead', 'forge'] as const;
/** The behaviour of a Byzantine bank; `byzantine-bank.ts` describes each. */
export type Strategy = (typeof STRATEGIES)[number] | 'split-stop';

/** A period at one bank. */
export interface Outage {
  readonly bank: number;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** An operator's action on the `successors` folder. Successor 0 removes the manifest. */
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
  /** The time that its `records` function takes. With 0 it reads an export, which alone can be replaced or too old. */
  readonly readMs: number;
  /** The time that OPRF evaluation takes after a read. If any bank has one, the profile is `private`. */
  readonly evaluateMs: number;
}

/**
 * A first period in which only the Byzantine banks and `stepCrashes` disturb the linear start. Those banks follow
 * `tactics` in it, and their strategies afterwards.
 */
export interface CalmPeriod {
  readonly untilMs: number;
  /** The honest bank that they try to leave out. */
  readonly victim: number;
  /** The time that is added to each message between it and another honest bank. */
  readonly farMs: number;
  readonly tactics: readonly Tactic[];
  /** Crashes just after a bank has sent its n-th signed status. */
  readonly stepCrashes: readonly { readonly bank: number; readonly step: number; readonly downMs: number }[];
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
  /**
   * The time for which a bank's messages of the epoch are held back whenever it begins a run. That ends at `healMs`,
   * because an epoch need not terminate while messages take longer than Δ.
   */
  readonly epochMs: number;
  /** The banks whose operators request epochs, and the time from which they do. */
  readonly requests: readonly { readonly bank: number; readonly atMs: number }[];
  /** Whether all honest operators place one successor in good time. Otherwise they remove theirs at `healMs`. */
  readonly isUnanimous: boolean;
  readonly placements: readonly Placement[];
  /** The time at which all faults below have ended. */
  readonly healMs: number;
  /** Power failures. With `backupMs`, the bank returns with the state folder of that time. */
  readonly crashes: readonly (Outage & { readonly backupMs?: number })[];
  /** Crashes at the moment at which a bank has made its n-th commit to its state file, before it sends anything. */
  readonly writeCrashes: readonly { readonly bank: number; readonly entry: number }[];
  /** Periods in which an export is missing or not renewed. */
  readonly lateExports: readonly (Outage & { readonly isMissing: boolean })[];
  /** Periods in which a wall clock is wrong by this amount. */
  readonly clockErrors: readonly (Outage & { readonly byMs: number })[];
  readonly partitions: readonly Partition[];
  /** The losses and delays of statuses and forwarded reconfigurations. */
  readonly unstable: Instability | null;
  /** Whether the banks have the linear start although they are few. */
  readonly hasLinearStart?: boolean | undefined;
  readonly calm?: CalmPeriod | undefined;
}

export function drawBarrierScenario(seed: number, fixedSize?: number): BarrierScenario {
  const random = new Random(seed).fork('barrier');
  const drawnSize = random.pick([4, 4, 4, 4, 5, 7]);
  const size = fixedSize ?? drawnSize;
  const faults = maxFaults(size);
  // A bank that returns from a backup abstains for some epochs, so it is one of the f faulty banks.
  const backups = random.chance(0.25) ? 1 : 0;
  const byzantine = Array.from({ length: random.chance(0.1) ? 0 : faults - backups }, () =>
    random.pick(STRATEGIES),
  );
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
  const maxReadMs = random.pick([1, 500, 12_000, 12_000]);
  const operators = random.pick(['none', 'none', 'unanimous', 'divided']);
  // The cluster deals OPRF shares for only one successor of a manifest.
  const isPrivate = operators !== 'divided' && random.chance(0.15);
  const honest = banks.map((bank) => ({
    periodMs: periodOf(bank),
    follow: trigger === 'follow' && bank > 0 ? [0] : [],
    skewMs: random.int(maxSkew),
    readMs: random.chance(0.3) ? 0 : random.int(maxReadMs),
    evaluateMs: isPrivate && random.chance(0.5) ? random.int(10_000) : 0,
  }));
  const requesters = trigger === 'requests' || trigger === 'both' ? banks.slice(-faults - 1) : [];

  const place = (bank: number, atMs: number, successor: number): Placement => ({ bank, atMs, successor });
  const placements = {
    none: () => [],
    unanimous: () => banks.map((bank) => place(bank, 0, 1)),
    divided: () =>
      [...banks, ...banks].map((bank) =>
        place(bank, random.chance(0.5) ? 0 : random.int(healMs), random.pick([0, 1, 1, 1, 2])),
      ),
  }[operators]!().sort((a, b) => a.atMs - b.atMs);

  // If the others can sign without it, one bank often misses the whole handshake.
  const isOneSpare = byzantine.length < faults || byzantine.includes('agree');
  const isOneAbsent = operators === 'unanimous' && isOneSpare && random.chance(0.7);

  // A bank seldom reads during a short outage, so some exports are missing from the start.
  const missing = new Random(seed).fork('unreadable export');
  const neverExported = missing.chance(0.2)
    ? [{ bank: missing.pick(banks), fromMs: 0, untilMs: healMs / 2, isMissing: true }]
    : [];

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
    crashes: [
      ...(isOneAbsent ? [{ bank: 1, fromMs: 1000, untilMs: healMs }] : some(3 - backups, outage)),
      ...Array.from({ length: backups }, outage).map((crash) => ({
        ...crash,
        backupMs: random.int(crash.fromMs + 1),
      })),
    ],
    writeCrashes: some(2, () => ({ bank: random.pick(banks), entry: 1 + random.int(5) })),
    lateExports: [...some(2, () => ({ ...outage(), isMissing: random.chance(0.5) })), ...neverExported],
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

/**
 * Adds a change of manifest to most scenarios without one. Its consents arrive while the faults last, so they meet an
 * epoch at any stage. Half of the Byzantine banks attack a change. The regression tests pin seeds as they are before this step.
 */
export function withChange(scenario: BarrierScenario): BarrierScenario {
  const { seed, honest, healMs, placements } = scenario;
  const random = new Random(seed).fork('change');
  if (placements.length === 0 && random.chance(0.3)) return scenario;
  const byzantine = scenario.byzantine.map((strategy) => (random.chance(0.5) ? 'split-stop' : strategy));
  if (placements.length > 0) return { ...scenario, byzantine };
  const added = honest.map((_, bank) => ({ bank, atMs: random.int(healMs), successor: 1 }));
  return { ...scenario, byzantine, isUnanimous: true, placements: added.sort((a, b) => a.atMs - b.atMs) };
}

/** Adds a crash after a bank's first write to some scenarios. The drawn ones often wait for a write that never comes. */
export function withWriteCrash(scenario: BarrierScenario): BarrierScenario {
  const random = new Random(scenario.seed).fork('write crash');
  const [crash] = scenario.writeCrashes;
  return crash && random.chance(0.4)
    ? { ...scenario, writeCrashes: [...scenario.writeCrashes, { ...crash, entry: 1 }] }
    : scenario;
}

/** Yields the scenario with one fault less. */
export function* smallerBarrierScenarios(scenario: BarrierScenario): Iterable<BarrierScenario> {
  for (const name of ['crashes', 'writeCrashes', 'lateExports', 'clockErrors', 'partitions'] as const)
    for (const i of scenario[name].keys())
      yield { ...scenario, [name]: scenario[name].filter((_, other) => other !== i) };
  if (scenario.calm?.stepCrashes.length) yield { ...scenario, calm: { ...scenario.calm, stepCrashes: [] } };
  if (scenario.unstable) yield { ...scenario, unstable: null };
  if (scenario.placements.length > 0) yield { ...scenario, placements: [], isUnanimous: false };
  if (scenario.byzantine.some((each) => each !== 'silent'))
    yield { ...scenario, byzantine: scenario.byzantine.map(() => 'silent') };
  for (const name of ['skewMs', 'readMs', 'evaluateMs'] as const)
    if (scenario.honest.some((bank) => bank[name] > 0))
      yield { ...scenario, honest: scenario.honest.map((bank) => ({ ...bank, [name]: 0 })) };
}

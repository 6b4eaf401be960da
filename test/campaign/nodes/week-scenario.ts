/**
 * The scenarios of a week in which banks reconcile every night, as programs, as jobs and as services. Three or four
 * further nights follow it, for a failed read or a full disk.
 */

import type { Profile } from '../../../src/consortium/manifest/parameters.js';
import { Random } from '../../../src/virtual/random.js';
import type { NodeScenario } from './scenario.js';

const NIGHTS = 7;
/** The longest time by which a bank that is on time starts before or after the scheduled time. */
export const SPREAD_MS = 6000;

/** A bank's way to run: it calls `runOnce`, its scheduler starts `node --once`, or it stays open with a schedule. */
export type Role = 'program' | 'job' | 'service';

/** The event of one night. All but a blackout concern only the week's victim. */
export type Incident =
  /** An early start precedes the others by more than they wait for a bank, and a late one follows their seal. */
  | { readonly type: 'none' | 'missed' | 'early' | 'late' }
  /** A power failure of the victim or of all banks, this long after the victim has begun the night's epoch. */
  | { readonly type: 'crash' | 'blackout'; readonly afterMs: number }
  /** A restore of the first night's backup before the start. An archive lacks the state folder, and a snapshot has it. */
  | { readonly type: 'snapshot' | 'archive' }
  /**
   * The `records` function throws all night, or the export has an invalid row. With a `flaw`, the read itself
   * succeeds: the table has lost its rows, or a job's export is last night's.
   */
  | { readonly type: 'failed-read'; readonly flaw?: 'collapsed' | 'stale' | 'late' | undefined }
  /** The disk is full until the next evening: all night, or from this event of the victim's log on. */
  | { readonly type: 'full-disk'; readonly from: 'evening' | 'epoch begun' | 'epoch sealed' };

export interface Week {
  readonly seed: number;
  readonly profile: Profile;
  /** The banks by name. `startMs` is the usual start after the scheduled time. A service starts only if it is down. */
  readonly banks: Readonly<Record<string, { readonly role: Role; readonly startMs: number }>>;
  /** Whether programs and jobs have the services' `epochs.cron` too. */
  readonly hasCommonSchedule: boolean;
  readonly victim: string;
  /** A Byzantine bank that adds `by` to the epoch in each status that it sends to the victim. */
  readonly falseEpoch?: { readonly bank: string; readonly by: number } | undefined;
  readonly nights: readonly Incident[];
}

/**
 * Adds a week to every fourth seed. Such weeks take turns to have a restore, a Byzantine bank or neither, because the
 * first two both count against f.
 */
export function withWeek(scenario: NodeScenario): NodeScenario {
  const { seed, profile } = scenario;
  return seed % 4 === 1 ? { ...scenario, week: drawWeek(seed, profile) } : scenario;
}

export function drawWeek(seed: number, profile: Profile): Week {
  const random = new Random(seed).fork('week');
  const fault = (['restore', 'false epoch', 'none'] as const)[seed % 3];
  const size = random.pick(fault === 'none' ? [2, 3, 4, 4] : [4, 4, 4, 4, 6]);
  const names = [...'abcdef'.slice(0, size)];
  const [victim, byzantine] = random.shuffle(names) as [string, string];
  const roles = random.pick<readonly Role[]>([
    ['program', 'job'],
    ['service'],
    ['program', 'job', 'service'],
  ]);
  const drawBank = (name: string) => ({
    role: random.pick(name === victim ? (['program', 'program', 'job', 'job', 'service'] as const) : roles),
    startMs: random.pick([-SPREAD_MS, random.int(2 * SPREAD_MS) - SPREAD_MS]),
  });

  return {
    seed,
    // The other profiles need f > 0.
    profile: size < 4 ? 'shared' : profile,
    banks: Object.fromEntries(names.map((name) => [name, drawBank(name)])),
    hasCommonSchedule: random.chance(0.5),
    victim,
    falseEpoch: fault === 'false epoch' ? { bank: byzantine, by: random.pick([-1, -1, 1]) } : undefined,
    nights: [...drawNights(random, fault === 'restore'), ...drawFailingNights(random)],
  };
}

/** Draws two incidents, each followed by the nights that the victim may need to return. The first night is calm. */
function drawNights(random: Random, hasRestore: boolean): Incident[] {
  const drawIncident = (): Incident => {
    const type = random.pick(['missed', 'missed', 'late', 'crash', 'blackout'] as const);
    return type === 'missed' || type === 'late' ? { type } : { type, afterMs: random.int(300) };
  };
  const nights = Array.from({ length: NIGHTS }, (): Incident => ({ type: random.pick(['none', 'early']) }));
  nights[0] = { type: 'none' };
  if (hasRestore) return nights.with(2, { type: random.pick(['snapshot', 'archive']) });
  return nights.with(1, drawIncident()).with(random.pick([2, 4]), drawIncident());
}

/**
 * Draws the nights that follow the seventh: one on which the victim cannot read or write, and the two that it may need
 * to return. Sometimes it has missed the night before, and so fails while it catches up.
 */
function drawFailingNights(random: Random): Incident[] {
  const from = random.pick(['evening', 'epoch begun', 'epoch sealed'] as const);
  const flaw = random.fork('flaw').pick([undefined, 'collapsed', 'stale', 'stale'] as const);
  const failure = random.pick<Incident>([
    { type: 'failed-read', flaw },
    { type: 'full-disk', from },
  ]);
  const nights: Incident[] = [failure, { type: 'none' }, { type: 'none' }];
  return random.chance(0.25) ? [{ type: 'missed' }, ...nights] : nights;
}

/** Yields the week with one fault or one night less. */
export function* smallerWeeks(week: Week): Iterable<Week> {
  const { nights, falseEpoch } = week;
  if (falseEpoch) yield { ...week, falseEpoch: undefined };
  if (nights.length > 1) yield { ...week, nights: nights.slice(0, -1) };
  for (const [i, { type }] of nights.entries()) {
    if (type !== 'none') yield { ...week, nights: nights.with(i, { type: 'none' }) };
  }
}

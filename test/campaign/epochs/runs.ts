/** Adds runs to a scenario: banks get new records in the middle of an epoch, at different times or not at all. */

import type { PlannedRun } from '../../../src/sim/hosts/consortium-options.js';
import type { Random } from '../../../src/virtual/random.js';
import { runDatasetsOf } from './inputs.js';
import type { Scenario } from './scenario.js';

/** The time between two runs' numbers. They look like the Unix milliseconds of a daily schedule. */
const DAY_MS = 86_400_000;
const FIRST_RUN = 20_000 * DAY_MS;

/**
 * Draws two to four runs for every epoch. Each bank misses some, as if its export were late, and all get the
 * last. Half of the time the first commit votes are lost, so that a value of an early run is locked.
 */
export function withRuns(scenario: Scenario, delta: number, random: Random): Scenario {
  const count = 2 + random.int(3);
  const periodMs = delta * random.pick([1, 3, 10, 30]);
  const missed = random.pick([0, 0.2, 0.5]);
  const runs = Array.from({ length: count }, (_, place) =>
    Array.from({ length: scenario.banks }, () =>
      place < count - 1 && random.chance(missed) ? null : place * periodMs + random.int(2 * delta),
    ),
  );
  const byzantine = scenario.byzantine.map((member) =>
    // While an honest bank is down, an extra Byzantine bank must not withhold anything.
    random.chance(0.4) && !scenario.outages?.length
      ? { ...member, strategies: ['stale-run', ...member.strategies] }
      : member,
  );
  const { compared: _, ...rest } = scenario;
  return { ...rest, byzantine, runs, ...(random.chance(0.5) && { undecidedViews: 1 + random.int(2) }) };
}

/** Returns the runs of one epoch of a scenario. Under `private` they all have the epoch's datasets. */
export function plannedRuns(scenario: Scenario, epoch: number): PlannedRun[] {
  return (scenario.runs ?? []).map((startsMs, place, all) => ({
    run: FIRST_RUN + (epoch * all.length + place) * DAY_MS,
    startsMs,
    ...(place > 0 && !scenario.oprf && { datasets: runDatasetsOf(scenario, epoch, place) }),
  }));
}

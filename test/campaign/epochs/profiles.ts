import { OPRF_BATCH_SIZE } from '../../../src/protocol/bank/oprf/messages.js';
import { OPRF_STRATEGIES } from '../../../src/sim/adversaries/adversaries.js';
import { Random } from '../../../src/virtual/random.js';
import { drawCrashes, drawReconfiguration } from './recovery.js';
import { honestOf, type Scenario } from './scenario.js';

/** Every bank evaluates the OPRF for every record of every other, so datasets are small. */
const MOST_RECORDS = 8;
/** The strategies that the holder threshold is meant to stop. */
const CLAIMING = ['key-lister', 'key-lister', 'two-new-views', 'claimant', 'late-claimant'];

/** Puts a scenario under the `guarded` profile. Half of the Byzantine banks also claim the keys of others. */
export function withGuardedProfile(drawn: Scenario): Scenario {
  const random = new Random(drawn.seed).fork('guarded');
  // While an honest bank is down, an extra Byzantine bank must not withhold anything.
  const mayAttack = !drawn.outages || drawn.byzantine.length < drawn.faults;
  const byzantine = drawn.byzantine.map((member) =>
    mayAttack && random.chance(0.5)
      ? { ...member, strategies: [...new Set([random.pick(CLAIMING), ...member.strategies])] }
      : member,
  );
  return { ...drawn, guarded: true, faults: Math.max(1, drawn.faults), byzantine };
}

/** Returns the scenario with a successor of this profile, or null if it runs no epoch under a successor that could have it. */
export function withChangeTo(profile: 'guarded' | 'private', scenario: Scenario): Scenario | null {
  const { reconfiguration, banks, outlier } = scenario;
  if (!reconfiguration || reconfiguration.late.length > 0) return null;
  if (banks + reconfiguration.joining - reconfiguration.leaving.length < 4) return null;
  // The OPRF would take too long for the many records of an outlier.
  if (profile === 'private' && outlier !== undefined) return null;
  return { ...scenario, reconfiguration: { ...reconfiguration, profile } };
}

/**
 * Puts a scenario under the `private` profile. Most Byzantine banks also attack the OPRF or claim the keys of others, budgets are
 * ample or too small, hosts crash while they request and serve evaluations, and manifests change more often.
 */
export function withPrivateProfile(drawn: Scenario): Scenario {
  const random = new Random(drawn.seed).fork('tags');
  const { banks, faults, healsAtMs, latencyMs, outages } = drawn;
  const records = Math.min(drawn.records, MOST_RECORDS);
  // While an honest bank is down, an extra Byzantine bank must keep serving evaluations.
  const mayAttack = !outages || drawn.byzantine.length < faults;
  const common = random.pick(OPRF_STRATEGIES);
  const byzantine = drawn.byzantine.map((member) => {
    if (!mayAttack || random.chance(0.2)) return member;
    const added = [
      common,
      random.pick(OPRF_STRATEGIES),
      ...(random.chance(0.5) ? [random.pick(CLAIMING)] : []),
    ];
    const others = new Set(added.filter((name) => !member.strategies.includes(name)));
    return { ...member, strategies: [...others, ...member.strategies] };
  });
  const crashes = drawCrashes(honestOf(banks, byzantine), 2 * latencyMs + 1, random.fork('crashes'));
  const mayChange = !outages && !drawn.provenRows && !drawn.crashes.some(({ disk }) => disk);
  const reconfiguration =
    drawn.reconfiguration ??
    (mayChange && random.chance(0.25) && { ...drawReconfiguration(drawn, random), late: [] });
  return {
    ...drawn,
    // The private profile cannot have f = 0.
    faults: Math.max(1, faults),
    records,
    byzantine,
    ...(reconfiguration && { reconfiguration: { ...reconfiguration, newKey: random.chance(0.3) } }),
    oprf: {
      // Guessers spend whole buckets, so every bank has a small allowance, also one that joins later.
      allowances: Array(2 * banks).fill(1 + random.int(Math.ceil(records / (random.chance(0.6) ? 2 : 0.5)))),
      epochsPerDay: random.fork('periods').pick([1, 1, 2, 100]),
      maySitOut: byzantine.length < faults && !reconfiguration && !drawn.compared,
      batchSize: random.pick([3, 8, OPRF_BATCH_SIZE, OPRF_BATCH_SIZE]),
      crashes:
        healsAtMs === 0
          ? []
          : crashes.map(({ bank, step, share, downMs }) => ({
              bank,
              step: 1 + (step % (3 * banks)),
              share,
              downMs,
            })),
    },
  };
}

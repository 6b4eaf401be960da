import { TAG_BATCH } from '../../../protocol/tags/messages.js';
import { TAG_STRATEGIES } from '../../adversaries/adversaries.js';
import { Random } from '../../network/random.js';
import { drawSuccession } from './campaign-recovery.js';
import { drawAmong, drawCrashes } from './campaign-scenario.js';
import { honestOf, type Scenario } from './scenario.js';

/** Each of n banks evaluates for each: consortia and books are smaller than elsewhere. */
const SIZES = [4, 4, 4, 4, 4, 4, 5, 5, 7, 7];
const MOST_RECORDS = 10;

/**
 * A scenario of the campaign of epochs in which guessing takes a quorum: most liars attack tags too, budgets are ample or too small,
 * hosts crash while they ask and serve, and manifests change more often.
 */
export function drawTagScenario(seed: number): Scenario {
  // Books that lack tags differ by more than `room` was reckoned for.
  const { room: _, ...drawn } = drawAmong(SIZES, seed);
  const random = new Random(seed).fork('tags');
  const { banks, faults, healsAtMs, latencyMs, outages } = drawn;
  const records = Math.min(drawn.records, MOST_RECORDS);
  // Beside a bank that is down, a liar that is one too many must go on serving.
  const mayAttack = !outages || drawn.byzantine.length < faults;
  const common = random.pick(TAG_STRATEGIES);
  const byzantine = drawn.byzantine.map((liar) => {
    if (!mayAttack || random.chance(0.2)) return liar;
    const added = new Set([common, random.pick(TAG_STRATEGIES)]);
    return { ...liar, strategies: [...added, ...liar.strategies] };
  });
  const crashes = drawCrashes(honestOf(banks, byzantine), 2 * latencyMs + 1, random.fork('crashes'));
  const mayChange = !outages && !drawn.provenRows && !drawn.crashes.some(({ disk }) => disk);
  const succession =
    drawn.succession ?? (mayChange && random.chance(0.25) && { ...drawSuccession(drawn, random), late: [] });
  return {
    ...drawn,
    // The private profile cannot have f = 0.
    faults: Math.max(1, faults),
    records,
    byzantine,
    epochs: Math.max(drawn.epochs, !succession && random.chance(0.4) ? 2 : 1),
    ...(succession && { succession: { ...succession, newKey: random.chance(0.3) } }),
    guessing: {
      budget: 1 + random.int(2 * records),
      allowance: random.chance(0.6) ? 3 * records : random.int(2 * records),
      batchSize: random.pick([3, 8, TAG_BATCH, TAG_BATCH]),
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

/** Adds a reconcile function to the scenarios of the campaign of whole epochs. */

import type { CrashPoint } from '../../../src/virtual/process.js';
import { Random } from '../../../src/virtual/random.js';
import { drawScenario, networkOf, ON_RESOLUTIONS } from '../epochs/draw-scenario.js';
import { type FunctionBehaviour, honestOf, type Scenario } from '../epochs/scenario.js';
import { smallerScenarios } from '../shrink.js';
import { RESOLUTION_STRATEGIES } from './adversaries.js';

const FAULTS = ['late', 'never', 'throws', 'invalid', 'differs', 'differs'] as const;
/** The part of the time limit, in Δ, that a correct function leaves to a bank that has the seal before the records. */
const DATA_DELTAS = 30;

/** Draws several epochs with disputed keys, in which each bank's function has its own behaviour and duration. */
export function drawResolutionScenario(seed: number, size?: number): Scenario {
  const { compared: _, ...drawn } = drawScenario(seed, size);
  const random = new Random(seed).fork('function');
  const { banks, faults, outages } = drawn;
  const { deltaMs } = networkOf(drawn);
  const timeLimitMs = random.pick([40, 150]) * deltaMs;
  const attacks = [...ON_RESOLUTIONS, ...Object.keys(RESOLUTION_STRATEGIES)];
  // While an honest bank is down, an extra Byzantine bank must not attack anything else.
  const mayAttack = !outages || drawn.byzantine.length < faults;
  const byzantine = drawn.byzantine.map((member) => {
    if (!mayAttack || random.chance(0.15)) return member;
    const added = random.shuffle(attacks).slice(0, 1 + random.int(2));
    // A bank that other strategies silence never gets as far as the resolution.
    return { ...member, strategies: [...added, ...(random.chance(0.5) ? member.strategies : [])] };
  });
  const faulty = random.pick([0, faults, faults, faults + 1, random.int(banks + 1)]);
  const longestMs = timeLimitMs - DATA_DELTAS * deltaMs;
  const behaviours = Array.from({ length: banks }, (_, i): FunctionBehaviour => {
    const kind = i < faulty ? random.pick(FAULTS) : 'right';
    const afterMs = random.pick([0, random.int(longestMs), longestMs]);
    return { kind, afterMs: kind === 'late' ? timeLimitMs + afterMs / 4 : afterMs };
  });
  const lateCrashes = Array.from(
    { length: drawn.healsAtMs > 0 && !outages ? random.int(4) : 0 },
    (): CrashPoint => ({
      bank: random.pick(honestOf(banks, byzantine)),
      // The seal of the first epoch comes after about six steps for each bank.
      step: 5 * banks + random.int(10 * banks),
      during: random.pick(['persist', 'send'] as const),
      share: random.next(),
      downMs: random.int(random.pick([2, 10, 100]) * deltaMs),
    }),
  );
  return {
    ...drawn,
    records: Math.min(24, Math.max(8, drawn.records)),
    disputed: drawn.disputed || random.pick([0, 0.2, 0.5, 0.5]),
    ...(new Random(seed).fork('mixed').chance(0.3) && { mixed: 0.3 }),
    byzantine,
    crashes: [...drawn.crashes, ...lateCrashes],
    healsAtMs: drawn.healsAtMs + (lateCrashes.length > 0 ? timeLimitMs : 0),
    reconcileFunction: {
      timeLimitMs,
      behaviours: random.shuffle(behaviours),
      loopsOnZero: random.chance(0.3),
    },
  };
}

/** Yields the scenario with one faulty function or one other fault less. */
export function* smallerResolutionScenarios(scenario: Scenario): Iterable<Scenario> {
  const plan = scenario.reconcileFunction!;
  for (const [i, { kind, afterMs }] of plan.behaviours.entries()) {
    const behaviours = plan.behaviours.with(i, { kind: 'right', afterMs: 0 });
    if (kind !== 'right' || afterMs > 0) yield { ...scenario, reconcileFunction: { ...plan, behaviours } };
  }
  yield* smallerScenarios(scenario);
}

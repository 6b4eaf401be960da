/** The reconcile function of a campaign of nodes. With one, every bank holds its own value for one more key. */

import type { ReconcileFunction } from '../../../src/data/resolve/reconcile-function.js';
import type { BuiltInName } from '../../../src/sim/adversaries/adversaries.js';
import { Random } from '../../../src/virtual/random.js';
import { DELTA, type NodeScenario } from './scenario.js';
import { DISPUTED_KEY, resolvedValueOf } from './tables.js';

export const FUNCTION_TERMS = { name: 'campaign', version: 1, timeLimitMs: 15 * DELTA };

const STRATEGIES: readonly BuiltInName[] = [
  'withhold-resolution',
  'double-sign-resolution',
  'forge-resolution',
];

/** Gives a quarter of the scenarios a function. The regression tests pin seeds as they are before this step. */
export function withFunction(scenario: NodeScenario): NodeScenario {
  const { seed, banks, byzantine } = scenario;
  const random = new Random(seed).fork('function');
  if (!random.chance(0.25)) return scenario;
  return {
    ...scenario,
    byzantine: byzantine && { ...byzantine, strategy: random.pick([byzantine.strategy, ...STRATEGIES]) },
    reconcileFunction: {
      afterMs: random.pick([0, 2, 8]) * DELTA,
      faulty: random.shuffle([...banks]).slice(0, random.pick([0, 1, 1, 2, 3])),
      fault: random.pick(['throws', 'never', 'differs'] as const),
    },
  };
}

/**
 * Returns a bank's function.
 * @param wait resolves after this many virtual milliseconds
 */
export function functionAt(
  bank: string,
  { afterMs, faulty, fault }: NonNullable<NodeScenario['reconcileFunction']>,
  wait: (ms: number) => Promise<void>,
): ReconcileFunction {
  const kind = faulty.includes(bank) ? fault : 'right';
  return {
    ...FUNCTION_TERMS,
    // The cluster stops virtual time for this many real milliseconds. The banks follow the manifest's limit.
    timeLimitMs: 1,
    async run({ epoch, disputes }) {
      await (kind === 'never' ? new Promise(() => {}) : wait(afterMs));
      if (kind === 'throws') throw new Error('the function fails');
      const v = kind === 'differs' ? -1 - faulty.indexOf(bank) : resolvedValueOf(epoch);
      return disputes
        .filter(({ key }) => Number(key.k) === DISPUTED_KEY)
        .map(({ key }) => ({ row: { ...key, v } }));
    },
  };
}

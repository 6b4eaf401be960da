import type { BankDataset } from '../../virtual/options.js';
import { disarmed } from '../hosts/disarmed.js';
import { MeasuredConsortium, type SimulationPlan } from '../simulate/measured-consortium.js';

/**
 * Finds the strategies that have had no effect on a run. Each strategy has a control run, in which its banks
 * follow the protocol. That run ends after the first epoch in which it differs from the attacked one.
 */
export class ControlRuns {
  /** The control run of each strategy that has had no effect so far, by the strategy's name. */
  readonly #controls = new Map<string, MeasuredConsortium>();

  /** @param plan the plan of the attacked run */
  constructor(plan: SimulationPlan) {
    for (const strategy of new Set([...plan.adversaries.values()].map(({ name }) => name))) {
      const adversaries = new Map(plan.adversaries);
      for (const [bank, adversary] of plan.adversaries) {
        if (adversary.name === strategy) adversaries.set(bank, disarmed(adversary));
      }
      const control = { ...plan, adversaries, baseline: false, skipsRecomputation: true };
      this.#controls.set(strategy, new MeasuredConsortium(control));
    }
  }

  /**
   * Runs the next epoch, and returns the names of the strategies that have still had no effect.
   * @param traceDigest the digest of the attacked run after that epoch
   */
  runEpoch(banks: readonly BankDataset[], traceDigest: string): string[] {
    for (const [strategy, control] of this.#controls) {
      const runRest = control.startEpoch(banks);
      runRest();
      if (control.consortium.traceDigest !== traceDigest) this.#controls.delete(strategy);
    }
    return [...this.#controls.keys()];
  }
}

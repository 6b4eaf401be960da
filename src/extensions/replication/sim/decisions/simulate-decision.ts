/**
 * Simulates a decision among banks in one process, for `concordat decide`: honest hosts, Byzantine voters and
 * an invariant checker on a simulated network.
 */

import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { expectTolerance, maxFaults } from '../../../../consortium/manifest/quorum.js';
import { defaultSuite } from '../../../../consortium/signing/suite.js';
import { loadBls } from '../../../../crypto/bls/load.js';
import { throwOptionError } from '../../../../data/option-error.js';
import { type NetworkPreset, networkPreset } from '../../../../sim/network/presets.js';
import { createConsortium } from '../../../../virtual/consortium.js';
import { Random } from '../../../../virtual/random.js';
import type { Traffic } from '../../../../virtual/traffic.js';
import { DECISION_TIMEOUT_MS } from '../../core/decisions/decision.js';
import { decisionVoter } from '../../core/decisions/terms.js';
import type { DecisionOptions, DecisionOutcome, DecisionResult } from '../../core/decisions/types.js';
import type { DecisionChoice } from '../../core/decisions/votes.js';
import { DECISION_ADVERSARIES, type DecisionAdversary } from './adversaries.js';
import { DecisionSimulation } from './simulation.js';

/** A bank in a simulated decision. */
export interface SimulatedVoter {
  /** The bank's name. */
  readonly id: string;
  /**
   * The choice that the bank wants in each successive attempt to decide. With `absent`, or no entry, its host
   * does not vote, but the bank still receives messages.
   */
  readonly votes: readonly (DecisionChoice | 'absent')[];
  /** The bank's reason in each attempt. Default: none. */
  readonly reasons?: readonly string[] | undefined;
  /** Makes the bank Byzantine, in which case `votes` is ignored. */
  readonly adversary?: DecisionAdversary | undefined;
}

/** The options of {@link simulateDecision}. */
export interface SimulateDecisionOptions extends Omit<DecisionOptions, 'log'> {
  /** The banks, 1 to 100 of them. At least one must be honest. */
  readonly banks: readonly SimulatedVoter[];
  /** The number of tolerated faults, f. Default: ⌊(n − 1)/3⌋. */
  readonly faults?: number | undefined;
  /** The network preset. Default: `synchronous`. */
  readonly network?: NetworkPreset | undefined;
  /** The seed for keys, network and adversaries. Default: 1. */
  readonly seed?: number | undefined;
}

/** The result of {@link simulateDecision}. */
export interface SimulatedDecision {
  /** The manifest. It is marked as a dry run, because its keys follow from the seed. */
  readonly manifest: Manifest;
  /**
   * The result at the most advanced honest bank: one with a certificate if any has one, and in the latest
   * attempt.
   */
  readonly result: DecisionResult;
  /** The result at each bank, or null for a Byzantine one. */
  readonly results: readonly (DecisionResult | null)[];
  /** The outcome at the most advanced honest bank after each attempt. */
  readonly attempts: readonly DecisionOutcome[];
  /** The invariant checker's findings. Empty if all guarantees held. */
  readonly violations: readonly string[];
  /** The messages and bytes that were sent. */
  readonly traffic: Traffic;
}

/**
 * Runs a decision among banks in this process, with real keys and signatures on a simulated network. The
 * banks make further attempts until all honest ones have a certificate or their `votes` run out.
 * @throws `OPTION_INVALID`, a `DECISION_…` code, `TOO_MANY_FAULTS`
 */
export async function simulateDecision(options: SimulateDecisionOptions): Promise<SimulatedDecision> {
  const { banks, faults = maxFaults(banks.length), network = 'synchronous', seed = 1, ...question } = options;
  if (banks.length > 100) throwOptionError('banks', 'must be at most 100');
  expectTolerance(banks.length, faults);
  const byzantine = new Map(
    banks.flatMap(({ adversary }, bank) => (adversary ? [[bank, adversary] as const] : [])),
  );
  for (const name of byzantine.values()) {
    if (!DECISION_ADVERSARIES.includes(name)) {
      throwOptionError('adversary', `"${name}" is not one of ${DECISION_ADVERSARIES.join(', ')}`);
    }
  }
  if (byzantine.size === banks.length) throwOptionError('adversary', 'leaves no honest bank');
  const random = new Random(seed);
  const { manifest, secrets } = createConsortium({
    name: 'simulated',
    ids: banks.map(({ id }) => id),
    faults,
    suite: defaultSuite(await loadBls()),
    random,
  });
  const simulation = new DecisionSimulation({
    voters: secrets.map((secret) => decisionVoter(manifest, secret.identity)),
    question,
    byzantine,
    network: networkPreset(network, { banks: banks.length }),
    random,
  });
  const furthest = (): DecisionResult =>
    [...simulation.decisions.values()]
      .map(({ result }) => result)
      .sort((a, b) => Number(!a.certificate) - Number(!b.certificate) || b.attempt - a.attempt)[0]!;
  const attempts: DecisionOutcome[] = [];
  for (let i = 0; banks.some(({ votes }) => i < votes.length) && !simulation.isFinal; i++) {
    for (const bank of simulation.decisions.keys()) {
      const choice = banks[bank]!.votes[i] ?? 'absent';
      if (choice !== 'absent') simulation.vote(bank, i + 1, choice, banks[bank]!.reasons?.[i]);
    }
    simulation.wait(question.timeoutMs ?? DECISION_TIMEOUT_MS);
    attempts.push(furthest().outcome);
  }
  return {
    manifest,
    result: furthest(),
    results: banks.map((_, bank) => simulation.decisions.get(bank)?.result ?? null),
    attempts,
    violations: [...simulation.checker.violations],
    traffic: simulation.world.traffic,
  };
}

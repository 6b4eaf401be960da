import { loadBls } from '../../crypto/bls/bls-load.js';
import { defineSchema } from '../../data/schema/schema-json.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { expectTolerance, maxFaults } from '../../protocol/config/quorum.js';
import { createConsortium } from '../../protocol/local/consortium.js';
import { expectKnownOptions, optionError } from '../../protocol/local/option-error.js';
import { Random } from '../../protocol/local/random.js';
import type { Traffic } from '../../protocol/local/traffic.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { DECISION_TIMEOUT_MS } from '../../replication/decisions/decision.js';
import { decisionVoter } from '../../replication/decisions/terms.js';
import type { DecisionOptions, DecisionOutcome, DecisionResult } from '../../replication/decisions/types.js';
import type { DecisionChoice } from '../../replication/decisions/votes.js';
import { type NetworkPreset, networkPreset } from '../network/presets.js';
import { DECISION_ADVERSARIES, type DecisionAdversary } from './adversaries.js';
import { DecisionSimulation } from './simulation.js';

/** A bank in a simulated decision. */
export interface SimulatedVoter {
  /** Its name. */
  readonly id: string;
  /** Its opinion in each attempt; `absent`, or none, when its host does not vote. It hears the others all the same. */
  readonly votes: readonly (DecisionChoice | 'absent')[];
  /** Its reason in each attempt; none by default. */
  readonly reasons?: readonly string[] | undefined;
  /** Makes it a liar, whose `votes` play no part. */
  readonly adversary?: DecisionAdversary | undefined;
}

/** What {@link simulateDecision} runs. */
export interface SimulateDecisionOptions extends Omit<DecisionOptions, 'log'> {
  /** 1 to 100 banks, at least one of them honest. */
  readonly banks: readonly SimulatedVoter[];
  /** f; ⌊(n − 1)/3⌋ by default. */
  readonly faults?: number | undefined;
  /** `synchronous` by default. */
  readonly network?: NetworkPreset | undefined;
  /** Decides keys, network and liars; 1 by default. */
  readonly seed?: number | undefined;
}

/** What came of a simulated decision. */
export interface SimulatedDecision {
  /** Marked as a rehearsal: its keys follow from the seed. */
  readonly manifest: Manifest;
  /** That of an honest bank: one with a certificate if there is one, and in the latest attempt. */
  readonly result: DecisionResult;
  /** Of each bank; null for a liar. */
  readonly results: readonly (DecisionResult | null)[];
  /** The outcome after each attempt, as `result` would have had it. */
  readonly attempts: readonly DecisionOutcome[];
  /** The oracle's; empty when all guarantees held. */
  readonly violations: readonly string[];
  /** All that was sent. */
  readonly traffic: Traffic;
}

/**
 * Runs a decision among banks in this process, with real keys and signatures on a simulated network, attempt after attempt until
 * all have a certificate or no opinions are left.
 * @throws `OptionError`, `DecisionError`, `TOO_MANY_FAULTS`
 */
export async function simulateDecision(options: SimulateDecisionOptions): Promise<SimulatedDecision> {
  expectKnownOptions(options, {
    id: true,
    subject: true,
    rule: true,
    rounds: true,
    timeoutMs: true,
    banks: true,
    faults: true,
    network: true,
    seed: true,
  });
  const { banks, faults = maxFaults(banks.length), network = 'synchronous', seed = 1, ...question } = options;
  if (banks.length > 100) optionError('banks', 'are more than 100');
  expectTolerance(banks.length, faults);
  const byzantine = new Map(
    banks.flatMap(({ adversary }, bank) => (adversary ? [[bank, adversary] as const] : [])),
  );
  for (const name of byzantine.values())
    if (!DECISION_ADVERSARIES.includes(name))
      optionError('adversary', `"${name}" is none of ${DECISION_ADVERSARIES.join(', ')}`);
  if (byzantine.size === banks.length) optionError('adversary', 'leaves no honest bank');
  const random = new Random(seed);
  // A manifest has a schema, which a decision does not look at.
  const schema = defineSchema({
    name: 'none',
    version: 1,
    absence: 'abstain',
    key: ['id'],
    fields: { id: { type: 'integer' } },
  });
  const { manifest, secrets } = createConsortium({
    name: 'simulated',
    ids: banks.map(({ id }) => id),
    faults,
    schema,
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

import { expectObject } from '../../crypto/encoding/argument.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { type Decision, proposeDecision } from './decision.js';
import { byzantineRule, type DecisionRule, quorumRule, raftRule } from './rules.js';
import { type DecisionTerms, type DecisionVoter, decisionError } from './terms.js';
import type { DecisionOptions } from './types.js';
import type { ChangedVote } from './votes.js';

/** An entry in the history of faulty voters. */
export interface FaultyVoter {
  /** Index of the bank. */
  readonly bank: number;
  /** The decision in which it changed its vote. */
  readonly terms: DecisionTerms;
  /** What shows it. */
  readonly proof: ChangedVote;
}

/**
 * The decisions of one bank: rules by name, which decision a message is for, and who was caught changing votes.
 * It lives in memory: after a crash the host proposes each decision again, with its log.
 */
export class DecisionManager {
  readonly #voter: DecisionVoter;
  readonly #rules = new Map([byzantineRule, quorumRule(), raftRule].map((rule) => [rule.name, rule]));
  /** By digest. */
  readonly #open = new Map<string, Decision>();
  /** Digests by id, of closed decisions too. */
  readonly #used = new Map<string, string>();
  readonly #recorded = new WeakSet<ChangedVote>();
  #history: FaultyVoter[] = [];
  #default = byzantineRule.name;

  /** Begins with the rules `byzantine`, the default, `quorum` at 67 %, and `raft`. */
  constructor(voter: DecisionVoter) {
    this.#voter = voter;
  }

  /** Names of the rules. */
  get rules(): string[] {
    return [...this.#rules.keys()];
  }

  /** Name of the rule for a proposal that names none. */
  get defaultRule(): string {
    return this.#default;
  }

  /**
   * Makes a rule the default for later proposals.
   * @throws {@link DecisionError}
   */
  setDefault(name: string): void {
    this.#default = this.#rule(name).name;
  }

  /**
   * Adds a rule, such as `{ ...quorumRule(90), name: 'charter' }`.
   * @throws {@link DecisionError} when its name is taken
   */
  register(rule: DecisionRule): void {
    expectObject(rule, 'rule', 'threshold');
    if (this.#rules.has(rule.name))
      decisionError('DECISION_INVALID', `there is a rule "${rule.name}" already`);
    this.#rules.set(rule.name, rule);
  }

  /**
   * As {@link proposeDecision}, under the rule of this name.
   * @throws {@link DecisionError}, also for an id that this manager has seen: two machines for one decision could contradict each other
   */
  propose(options: Omit<DecisionOptions, 'rule'>, rule: string = this.#default): Decision {
    if ('rule' in options)
      decisionError('DECISION_INVALID', 'a manager takes the rule by name, as second argument');
    if (this.#used.has(options.id)) decisionError('DECISION_INVALID', `"${options.id}" was proposed before`);
    const decision = proposeDecision(this.#voter, { ...options, rule: this.#rule(rule) });
    this.#used.set(options.id, toHex(decision.digest));
    this.#open.set(toHex(decision.digest), decision);
    return decision;
  }

  /** The open decision with this id, which is also that of its timer; or null. */
  get(id: string): Decision | null {
    return this.#open.get(this.#used.get(id) ?? '') ?? null;
  }

  /** The open decision that a message is for; or null. No message opens one. */
  route(bytes: Uint8Array): Decision | null {
    return this.#open.get(toHex(bytes.subarray(0, 32))) ?? null;
  }

  /** Lets go of a decision, but for its id and its faulty voters. Returns whether it was open. */
  close(id: string): boolean {
    this.#recordFaults();
    return this.#open.delete(this.#used.get(id) ?? '');
  }

  /** Who was proven faulty since the history was cleared. For people to act on: it bars nobody from another decision. */
  get faultyVoters(): FaultyVoter[] {
    this.#recordFaults();
    return [...this.#history];
  }

  /** Empties the history. In the decision in which a bank was caught, it stays uncounted. */
  clearFaultyVoters(): void {
    this.#recordFaults();
    this.#history = [];
  }

  #recordFaults(): void {
    for (const { result } of this.#open.values())
      for (const proof of result.proofs) {
        if (!this.#recorded.has(proof))
          this.#history.push({ bank: proof.first.bank, terms: result.terms, proof });
        this.#recorded.add(proof);
      }
  }

  #rule(name: string): DecisionRule {
    return (
      this.#rules.get(name) ??
      decisionError(
        'DECISION_RULE_UNKNOWN',
        `no rule is called "${name}"; there are ${this.rules.join(', ')}`,
      )
    );
  }
}

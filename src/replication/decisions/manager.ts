import { expectObject } from '../../crypto/encoding/argument.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { type Decision, proposeDecision } from './decision.js';
import {
  byzantineRule,
  type DecisionRule,
  type DecisionTerms,
  type DecisionVoter,
  decisionError,
  quorumRule,
  raftRule,
} from './terms.js';
import type { DecisionOptions } from './types.js';
import type { ChangedVote } from './votes.js';

/** An entry in the history of faulty voters. */
export interface FaultyVoter {
  /** The index of the faulty bank. */
  readonly bank: number;
  /** The decision in which the bank changed its vote. */
  readonly terms: DecisionTerms;
  /** The two conflicting votes. */
  readonly proof: ChangedVote;
}

/**
 * Manages one bank's decisions: it keeps rules by name, routes messages to decisions, and records which banks
 * changed their votes. It lives in memory, so after a crash the host proposes each decision again with its
 * log.
 */
export class DecisionManager {
  readonly #voter: DecisionVoter;
  readonly #rules = new Map([byzantineRule, quorumRule(), raftRule].map((rule) => [rule.name, rule]));
  /** The open decisions by digest. */
  readonly #open = new Map<string, Decision>();
  /** The digest of every decision by id, including closed ones. */
  readonly #used = new Map<string, string>();
  readonly #recorded = new WeakSet<ChangedVote>();
  #history: FaultyVoter[] = [];
  #default = byzantineRule.name;

  /** Creates a manager with the rules `byzantine` (the default), `quorum` (67%) and `raft`. */
  constructor(voter: DecisionVoter) {
    this.#voter = voter;
  }

  /** The names of the registered rules. */
  get rules(): string[] {
    return [...this.#rules.keys()];
  }

  /** The name of the rule for proposals that specify none. */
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
   * Registers a rule, such as `{ ...quorumRule(90), name: 'charter' }`.
   * @throws {@link DecisionError} if its name is taken
   */
  register(rule: DecisionRule): void {
    expectObject(rule, 'rule', 'threshold');
    if (this.#rules.has(rule.name))
      decisionError('DECISION_INVALID', `a rule named "${rule.name}" already exists`);
    this.#rules.set(rule.name, rule);
  }

  /**
   * Calls {@link proposeDecision} with the named rule, and keeps the decision.
   * @throws {@link DecisionError}, also if the id was used before, because two state machines for one
   * decision could equivocate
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

  /** Returns the open decision with this id, or null. A decision's timer has the same id. */
  get(id: string): Decision | null {
    return this.#open.get(this.#used.get(id) ?? '') ?? null;
  }

  /** Returns the open decision that a message is for, or null. A message never opens a decision. */
  route(bytes: Uint8Array): Decision | null {
    return this.#open.get(toHex(bytes.subarray(0, 32))) ?? null;
  }

  /** Closes a decision, keeping only its id and its faulty voters. Returns whether it was open. */
  close(id: string): boolean {
    this.#recordFaults();
    return this.#open.delete(this.#used.get(id) ?? '');
  }

  /**
   * The banks proven faulty since the history was last cleared. It is informational and bars nobody from
   * other decisions.
   */
  get faultyVoters(): FaultyVoter[] {
    this.#recordFaults();
    return [...this.#history];
  }

  /** Clears the history of faulty voters. A bank stays excluded from the decision in which it was caught. */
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
        `there is no rule named "${name}"; the rules are ${this.rules.join(', ')}`,
      )
    );
  }
}

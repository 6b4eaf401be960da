import type { DecisionTerms } from '../../core/decisions/terms.js';
import type { DecisionOutcome, DecisionOutput, DecisionResult } from '../../core/decisions/types.js';
import type { DecisionChoice, DecisionVote } from '../../core/decisions/votes.js';

/**
 * Checks a decision's invariants from what honest banks send and report, without using the protocol's own
 * checks or counting. It assumes that Byzantine banks see everything and sign anything, so a certificate
 * exists as soon as they could assemble it.
 */
export class DecisionChecker {
  readonly violations = new Set<string>();
  /** Whether a lock made a bank vote against its opinion, that is, the choice that its host gave it. */
  overruled = false;
  /** The honest signers, by attempt, round and choice. */
  readonly #signers = new Map<string, Set<number>>();
  /** The hosts' opinions, by bank and attempt. */
  readonly #opinions = new Map<string, DecisionChoice>();
  readonly #choices = new Map<string, DecisionChoice>();
  /** For each choice, the last attempt (try at the decision) in which a certificate could be assembled. */
  protected readonly certifiable = new Map<DecisionChoice, number>();
  protected readonly final = new Map<number, DecisionOutcome>();
  protected attempts = 0;

  constructor(
    readonly terms: DecisionTerms,
    readonly size: number,
    readonly byzantine: ReadonlySet<number>,
  ) {}

  /** Records the opinion that a host gave its bank. */
  onOpinion(bank: number, attempt: number, choice: DecisionChoice): void {
    this.attempts = Math.max(this.attempts, attempt);
    this.#opinions.set(`${bank}/${attempt}`, choice);
  }

  /** Checks a vote that an honest bank has persisted or sent. */
  onSigned({ bank, attempt, round, choice }: DecisionVote): void {
    const voter = `${bank}/${attempt}`;
    const place = `${attempt}/${round}/${choice}`;
    if (this.#signers.get(place)?.has(bank)) return;
    if ((this.#choices.get(voter) ?? choice) !== choice) {
      this.violations.add(`integrity: honest bank ${bank} signed two choices in attempt ${attempt}`);
    }
    this.#choices.set(voter, choice);
    if (round > 1 && !this.#canAssemble(attempt, round - 1, choice)) {
      this.violations.add(`confirmation: bank ${bank} signed ${place} with no quorum in the round before`);
    }
    this.#signers.set(place, (this.#signers.get(place) ?? new Set<number>()).add(bank));
    this.overruled ||= this.#opinions.get(voter) !== choice;
    if (round !== this.terms.rounds || !this.#canAssemble(attempt, round, choice)) return;
    this.certifiable.set(choice, attempt);
    if (this.certifiable.size > 1) {
      this.violations.add(
        `agreement: certificates can be assembled for ${[...this.certifiable].map((each) => each.join(' in attempt ')).join(' and ')}`,
      );
    }
    if (!this.wasWanted(choice)) this.violations.add(`validity: no quorum ever wanted to ${choice}`);
  }

  /** Checks an output of an honest bank. */
  onOutput(bank: number, output: DecisionOutput): void {
    if (output.type === 'invited' && output.attempt > this.attempts) {
      this.violations.add(`attempts: bank ${bank} is invited to an attempt that no honest bank has reached`);
    }
    if (output.type === 'contested') this.violations.add(`contest: bank ${bank} doubts its certificate`);
    if (output.type === 'refused' && !this.byzantine.has(output.from)) {
      this.violations.add(`integrity: bank ${bank} refused honest bank ${output.from}: ${output.reason}`);
    }
  }

  /** Checks an honest bank's current result. */
  onResult(bank: number, { outcome, certificate, proofs, votes }: DecisionResult): void {
    if ((this.final.get(bank) ?? outcome) !== outcome) {
      this.violations.add(`finality: bank ${bank} went from ${this.final.get(bank)} to ${outcome}`);
    }
    for (const { first } of proofs) {
      if (!this.byzantine.has(first.bank)) {
        this.violations.add(`accusation: honest bank ${first.bank} is accused`);
      }
      if (votes.some((vote) => vote.bank === first.bank)) {
        this.violations.add(`counting: bank ${bank} counts bank ${first.bank}, which is proven faulty`);
      }
    }
    if (outcome !== 'approved' && outcome !== 'rejected') return;
    this.final.set(bank, outcome);
    const place = `${certificate?.[0]?.attempt}/${this.terms.rounds}/${outcome === 'approved' ? 'approve' : 'reject'}`;
    const genuine = (certificate ?? [])
      .map((vote) => vote.bank)
      .filter((signer) => this.byzantine.has(signer) || this.#signers.get(place)?.has(signer));
    if (new Set(genuine).size < this.terms.threshold) {
      this.violations.add(`certificate: bank ${bank} reports ${outcome}, which no quorum signed`);
    }
    if (new Set(this.final.values()).size > 1) {
      this.violations.add('agreement: honest banks report both approved and rejected');
    }
  }

  #canAssemble(attempt: number, round: number, choice: DecisionChoice): boolean {
    return (
      (this.#signers.get(`${attempt}/${round}/${choice}`)?.size ?? 0) + this.byzantine.size >=
      this.terms.threshold
    );
  }

  protected wasWanted(choice: DecisionChoice): boolean {
    for (let attempt = 1; attempt <= this.attempts; attempt++) {
      let supporters = this.byzantine.size;
      for (let bank = 0; bank < this.size; bank++) {
        if (this.#opinions.get(`${bank}/${attempt}`) === choice) supporters++;
      }
      if (supporters >= this.terms.threshold) return true;
    }
    return false;
  }
}

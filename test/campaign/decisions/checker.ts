import type { DecisionTerms } from '../../../src/extensions/replication/core/decisions/terms.js';
import type { DecisionOutcome } from '../../../src/extensions/replication/core/decisions/types.js';
import type { DecisionChoice } from '../../../src/extensions/replication/core/decisions/votes.js';
import { DecisionChecker } from '../../../src/extensions/replication/sim/decisions/checker.js';

/** Checks a decision's invariants across a change of manifest. */
export class HandoverChecker extends DecisionChecker {
  constructor(
    terms: DecisionTerms,
    size: number,
    byzantine: ReadonlySet<number>,
    /** The checker of the previous manifest, whose certificates still count. */
    private readonly previous?: HandoverChecker,
  ) {
    super(terms, size, byzantine);
    for (const [choice, attempt] of previous?.certifiable ?? []) this.certifiable.set(choice, attempt);
    this.attempts = previous?.attempts ?? 0;
  }

  /** Whether Byzantine banks could assemble a certificate that no honest bank has. */
  get isHidden(): boolean {
    return this.certifiable.size > 0 && this.final.size === 0;
  }

  /** Checks the outcome of an honest bank whose certificate is of an earlier manifest. */
  onInherited(bank: number, outcome: DecisionOutcome): void {
    const choices = this.previous ? [...this.previous.certifiable.keys()] : [];
    if (!choices.includes(outcome === 'approved' ? 'approve' : 'reject'))
      this.violations.add(`certificate: bank ${bank} inherited ${outcome}, which no quorum signed`);
  }

  protected override wasWanted(choice: DecisionChoice): boolean {
    return super.wasWanted(choice) || (this.previous?.wasWanted(choice) ?? false);
  }
}

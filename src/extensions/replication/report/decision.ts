import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { DRY_RUN_FACT, headlinePage } from '../../../report/text/facts.js';
import { counted } from '../../../report/text/numbers.js';
import type { Paint } from '../../../report/text/paint.js';
import type { VerifiedDecision } from '../core/decisions/document.js';
import type { DecisionGuarantee, DecisionTerms } from '../core/decisions/terms.js';

/**
 * Returns label and text pairs that describe a decision: its subject, its voting rule, and the faults that
 * the rule tolerates.
 */
export function decisionFacts(
  { size, faults }: Manifest,
  terms: DecisionTerms,
  { maxByzantine, maxAbsent, byzantineSafe }: DecisionGuarantee,
): [string, string][] {
  const facts: [string, string][] = [
    ['Decision', terms.id],
    ['Subject', terms.subject],
    ['Rule', `${terms.rule}: ${terms.threshold} of ${size} votes, the same in ${terms.rounds} rounds`],
    [
      'Tolerates',
      `${counted(maxByzantine, 'Byzantine bank')}; can decide without ${counted(maxAbsent, 'bank')}`,
    ],
  ];
  if (!byzantineSafe) {
    facts.push([
      'Not safe',
      maxByzantine < faults
        ? `${counted(maxByzantine + 1, 'Byzantine bank')} could get the opposite certified too`
        : 'too many banks are proven faulty',
    ]);
  }
  return facts;
}

/**
 * Marks a headline with a green tick only for an approval that is safe against Byzantine banks, and with a
 * warning otherwise.
 */
export const decisionHeadline = (
  text: string,
  { outcome, byzantineSafe }: { outcome: string | null; byzantineSafe: boolean },
  paint: Paint,
): string => (outcome === 'approved' && byzantineSafe ? paint.green(`✔ ${text}`) : paint.yellow(`! ${text}`));

/** Formats a verified decision for the terminal. */
export function verifiedDecisionLines(
  manifest: Manifest,
  decision: VerifiedDecision,
  paint: Paint,
): string[] {
  const { outcome, signers, faulty } = decision;
  const facts = decisionFacts(manifest, decision, decision);
  for (const [i, { bank, reason }] of signers.entries()) {
    facts.push([i === 0 ? 'Signed by' : '', reason ? `${bank}: ${reason}` : bank]);
  }
  facts.push(['Evidence', faulty.map((bank) => `${bank} changed its vote`).join('; ') || 'none']);
  if (decision.dryRun) facts.push(DRY_RUN_FACT);
  const text = outcome
    ? `the certificate is valid: ${outcome} in attempt ${decision.attempt}`
    : 'the evidence is valid; no outcome is certified';
  return headlinePage(decisionHeadline(text, decision, paint), facts, paint);
}

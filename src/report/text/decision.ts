import type { Manifest } from '../../protocol/config/manifest.js';
import type { VerifiedDecision } from '../../replication/decisions/document.js';
import type { DecisionGuarantee, DecisionTerms } from '../../replication/decisions/terms.js';
import type { Paint } from '../terminal/paint.js';
import { label } from '../terminal/table.js';
import { counted } from './amount.js';
import { DRY_RUN_FACT } from './seal.js';

export function decisionFacts(
  { size, faults }: Manifest,
  terms: DecisionTerms,
  { maxByzantine: liars, maxAbsent: absent, byzantineSafe }: DecisionGuarantee,
): [string, string][] {
  const facts: [string, string][] = [
    ['Decision', terms.id],
    ['Subject', terms.subject],
    ['Rule', `${terms.rule}: ${terms.threshold} of ${size} votes, the same in ${terms.rounds} rounds`],
    ['Bears', `${counted(liars, 'liar')}; can decide without ${counted(absent, 'bank')}`],
  ];
  if (!byzantineSafe)
    facts.push([
      'Not safe',
      liars < faults
        ? `${counted(liars + 1, 'liar')} could have the opposite certified too`
        : 'too many banks are proven faulty',
    ]);
  return facts;
}

export const page = (headline: string, facts: readonly [string, string][], paint: Paint): string[] => [
  '',
  `  ${paint.bold(headline)}`,
  '',
  ...facts.flatMap(([name, words]) => label(name, words, paint)),
];

/** What `verify` prints of a decision. */
export function verifiedDecisionLines(
  manifest: Manifest,
  decision: VerifiedDecision,
  paint: Paint,
): string[] {
  const { outcome, signers, faulty } = decision;
  const facts = decisionFacts(manifest, decision, decision);
  for (const [i, { bank, reason }] of signers.entries())
    facts.push([i === 0 ? 'Signed by' : '', reason ? `${bank}: ${reason}` : bank]);
  facts.push(['Evidence', faulty.map((bank) => `${bank} changed its vote`).join('; ') || 'none']);
  if (decision.dryRun) facts.push(DRY_RUN_FACT);
  const told = outcome
    ? `the certificate is valid: ${outcome} in attempt ${decision.attempt}`
    : 'the evidence is valid; no outcome is certified';
  return page(
    outcome === 'approved' && decision.byzantineSafe ? paint.green(`✔ ${told}`) : paint.yellow(`! ${told}`),
    facts,
    paint,
  );
}

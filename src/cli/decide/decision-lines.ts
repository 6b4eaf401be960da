import type { Manifest } from '../../protocol/config/manifest.js';
import type { DecisionOutcome } from '../../replication/decisions/decision-host.js';
import type { VerifiedDecision } from '../../replication/decisions/document.js';
import type { DecisionGuarantee } from '../../replication/decisions/rules.js';
import type { DecisionTerms } from '../../replication/decisions/terms.js';
import type { Paint } from '../../report/terminal/paint.js';
import { counted } from '../../report/text/amount.js';
import { label } from '../../report/text/summary.js';
import type { SimulatedDecision, SimulatedVoter } from '../../sim/decisions/simulate-decision.js';
import { REHEARSAL_FACT } from '../terminal/say.js';

const MEANINGS: Readonly<Record<DecisionOutcome, string>> = {
  approved: 'certified and final',
  rejected: 'certified and final',
  blocked: 'too many reject it, but no quorum has confirmed that',
  undecided: 'too few votes are left for either outcome',
  timeout: 'no quorum confirmed its vote in time',
  pending: 'no honest bank has voted',
};

/** Votes and proofs are as one honest bank has them; each outcome is the bank's own. */
const perBank = ({ result, results }: SimulatedDecision, banks: readonly SimulatedVoter[]) =>
  banks.map(({ id, adversary = null }, i) => {
    const vote = result.votes.find(({ bank }) => bank === i);
    return {
      id,
      adversary,
      vote: vote?.choice ?? null,
      reason: vote?.reason ?? null,
      faulty: result.proofs.some(({ first }) => first.bank === i),
      outcome: results[i]?.outcome ?? null,
    };
  });

/** What `decide --json` prints. */
export function decisionReport(ran: SimulatedDecision, banks: readonly SimulatedVoter[]): object {
  const { manifest, result, attempts, violations, traffic } = ran;
  const { terms, outcome, byzantineSafe, liars, absent, certificate } = result;
  return {
    ...terms,
    banks: manifest.size,
    faults: manifest.faults,
    outcome,
    final: certificate !== null,
    attempts,
    byzantineSafe,
    bears: { liars, absent },
    signers: certificate?.map(({ bank }) => banks[bank]!.id) ?? [],
    perBank: perBank(ran, banks),
    violations,
    ...traffic.total,
  };
}

function termsFacts(
  { size, faults }: Manifest,
  terms: DecisionTerms,
  { liars, absent, byzantineSafe }: DecisionGuarantee,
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

const page = (headline: string, facts: readonly [string, string][], paint: Paint): string[] => [
  '',
  `  ${paint.bold(headline)}`,
  '',
  ...facts.flatMap(([name, words]) => label(name, words, paint)),
];

/** What `decide` prints for people. */
export function decisionLines(
  ran: SimulatedDecision,
  banks: readonly SimulatedVoter[],
  out: string | undefined,
  paint: Paint,
): string[] {
  const { manifest, result, attempts, violations } = ran;
  const facts = termsFacts(manifest, result.terms, result);
  facts.push(['Attempts', attempts.join(', then ')]);
  for (const { id, adversary, vote, reason, faulty, outcome } of perBank(ran, banks)) {
    const said = faulty
      ? 'proven to have changed its vote'
      : `${vote ?? 'not heard'}${reason ? `: ${reason}` : ''}`;
    facts.push([
      id,
      said + (adversary ? ` (plays ${adversary})` : outcome === result.outcome ? '' : ` (sees ${outcome})`),
    ]);
  }
  for (const violation of violations) facts.push(['Violated', violation]);
  if (!result.certificate) facts.push(['Next', 'nothing is final; one more --votes makes another attempt']);
  facts.push(REHEARSAL_FACT);
  if (out !== undefined) facts.push(['Written', `decision.json and manifest.json in ${out}`]);
  const told = `${result.outcome}: ${MEANINGS[result.outcome]}`;
  if (violations.length > 0) return page(paint.red('✘ a guarantee was violated'), facts, paint);
  return page(
    result.outcome === 'approved' && result.byzantineSafe
      ? paint.green(`✔ ${told}`)
      : paint.yellow(`! ${told}`),
    facts,
    paint,
  );
}

/** What `verify` prints of a decision. */
export function verifiedDecisionLines(
  manifest: Manifest,
  decision: VerifiedDecision,
  paint: Paint,
): string[] {
  const { outcome, signers, faulty } = decision;
  const facts = termsFacts(manifest, decision, decision);
  for (const [i, { bank, reason }] of signers.entries())
    facts.push([i === 0 ? 'Signed by' : '', reason ? `${bank}: ${reason}` : bank]);
  facts.push(['Evidence', faulty.map((bank) => `${bank} changed its vote`).join('; ') || 'none']);
  if (decision.rehearsal) facts.push(REHEARSAL_FACT);
  const told = outcome
    ? `the certificate is valid: ${outcome} in attempt ${decision.attempt}`
    : 'the evidence is valid; no outcome is certified';
  return page(
    outcome === 'approved' && decision.byzantineSafe ? paint.green(`✔ ${told}`) : paint.yellow(`! ${told}`),
    facts,
    paint,
  );
}

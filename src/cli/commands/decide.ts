import { type Command, InvalidArgumentError } from 'commander';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { DECISION_TIMEOUT_MS } from '../../replication/decisions/decision.js';
import { decisionDocument } from '../../replication/decisions/document.js';
import {
  byzantineRule,
  MAX_ROUNDS,
  MIN_ROUNDS,
  quorumRule,
  raftRule,
} from '../../replication/decisions/terms.js';
import type { DecisionOutcome } from '../../replication/decisions/types.js';
import { DECISION_CHOICES } from '../../replication/decisions/votes.js';
import { jsonText } from '../../report/artifacts.js';
import type { Paint } from '../../report/terminal/paint.js';
import { paintFor } from '../../report/terminal/paint.js';
import { counted } from '../../report/text/amount.js';
import { decisionFacts, page } from '../../report/text/decision.js';
import { DRY_RUN_FACT } from '../../report/text/seal.js';
import { DECISION_ADVERSARIES, type DecisionAdversary } from '../../sim/decisions/adversaries.js';
import type { SimulatedDecision, SimulatedVoter } from '../../sim/decisions/simulate-decision.js';
import { NETWORK_PRESETS, type NetworkPreset } from '../../sim/network/presets.js';
import { usageError } from '../../system/errors.js';
import { expectDirectory, writeDirectory } from '../../system/output.js';
import { type Assignment, assignments, choice, names, oneOf, wholeNumber } from '../options.js';
import { progressOn } from '../progress.js';

const OPINIONS = [...DECISION_CHOICES, 'absent'] as const;
type Opinions = readonly (typeof OPINIONS)[number][];

interface DecideFlags {
  readonly id: string;
  readonly banks?: number;
  readonly faults?: number;
  readonly votes?: readonly Opinions[];
  readonly reason?: readonly string[];
  readonly rule: 'byzantine' | 'quorum' | 'raft';
  readonly percent?: number;
  readonly rounds: number;
  readonly timeout: number;
  readonly adversary?: readonly Assignment[];
  readonly network?: NetworkPreset;
  readonly seed: number;
  readonly out?: string;
  readonly json?: boolean;
}

const HELP = `
Banks are called bank-01, bank-02, and so on.

Outcomes:
  approved, rejected           certified and final; both end with 0
  blocked, undecided, timeout  one bank's view of one attempt; end with 1

Rules:
  byzantine  2f + 1 of 3f + 1 banks: safe while at most f lie
  quorum     a percentage of all banks: the result says what it bears
  raft       a simple majority: for banks that may crash and never lie

Examples:
  concordat decide "Adopt schema 2" --votes approve=5,reject=2 --out vote
  concordat verify --manifest vote/manifest.json --decision vote/decision.json
  concordat decide "Try again" --votes approve=4,reject=3 --votes approve=7
  concordat decide "Catch a liar" --adversary bank-07=change-vote`;

/** `concordat decide`: one decision among simulated banks. */
export function define(command: Command): void {
  command
    .argument('[subject]', 'the question', 'A rehearsal')
    .option(
      '--votes <list>',
      'approve, reject, abstain or absent for each bank, or with counts: approve=5,reject=2; once for each attempt (default: all approve)',
      opinions,
    )
    .option(
      '--reason <bank=text>',
      'what a bank signs beside its vote; repeatable',
      (reason, earlier: string[] = []) => [...earlier, reason],
    )
    .option('--banks <n>', 'banks (default: as many as --votes has, or 7)', wholeNumber(1, 100))
    .option('--faults <f>', 'liars to bear (default: the most with n ≥ 3f + 1)', wholeNumber(0))
    .addOption(
      choice('--rule <name>', 'how many votes decide', ['byzantine', 'quorum', 'raft']).default('byzantine'),
    )
    .option('--percent <p>', 'of the rule quorum (default: 67)', wholeNumber(51, 100))
    .option(
      '--rounds <r>',
      'rounds in which a vote must stay the same',
      wholeNumber(MIN_ROUNDS, MAX_ROUNDS),
      MIN_ROUNDS,
    )
    .option('--timeout <ms>', 'simulated time of an attempt', wholeNumber(4, 86_400_000), DECISION_TIMEOUT_MS)
    .option(
      '--adversary <bank=name>',
      `makes a bank lie, in place of its votes: ${DECISION_ADVERSARIES.join(', ')}; repeatable`,
      assignments,
    )
    .addOption(choice('--network <name>', 'the network, by default the first of', NETWORK_PRESETS))
    .option('--id <name>', 'names the decision', 'decision-1')
    .option('--seed <n>', 'decides keys, network and liars', wholeNumber(0), 1)
    .option('--out <directory>', 'write decision.json and manifest.json there')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', HELP)
    .action(run);
}

/** The opinions of one more attempt. */
function opinions(given: string, earlier: readonly Opinions[] = []): readonly Opinions[] {
  const attempt = names(given).flatMap((part) => {
    const [word, ...count] = part.split('=');
    const opinion = oneOf(OPINIONS)(word!);
    return Array.from({ length: count.length > 0 ? wholeNumber(0, 100)(count.join('=')) : 1 }, () => opinion);
  });
  if (attempt.every((opinion) => opinion === 'absent')) throw new InvalidArgumentError('Nobody votes.');
  return [...earlier, attempt];
}

function votersOf(flags: DecideFlags): SimulatedVoter[] {
  const size = flags.banks ?? flags.votes?.[0]?.length ?? 7;
  const ids = Array.from({ length: size }, (_, i) => `bank-${String(i + 1).padStart(2, '0')}`);
  const attempts = flags.votes ?? [ids.map(() => 'approve' as const)];
  for (const { length } of attempts)
    if (length !== size)
      usageError(`--votes is for ${counted(length, 'bank')}, not for ${size}; who does not vote is "absent"`);
  const byBank = (flag: string, pairs: readonly string[][]): Map<string, string> => {
    const found = new Map<string, string>();
    for (const [bank = '', ...value] of pairs) {
      if (!ids.includes(bank) || value.length === 0)
        usageError(`${flag} must begin with one of ${ids[0]} to ${ids.at(-1)} and "=", not with "${bank}"`);
      if (found.has(bank)) usageError(`${flag} names ${bank} twice`);
      found.set(bank, value.join('='));
    }
    return found;
  };
  const reasons = byBank('--reason', flags.reason?.map((each) => each.split('=')) ?? []);
  const liars = byBank('--adversary', flags.adversary?.map(({ bank, adversary }) => [bank, adversary]) ?? []);
  return ids.map((id, i) => ({
    id,
    votes: attempts.map((attempt) => attempt[i]!),
    reasons: attempts.map(() => reasons.get(id) ?? ''),
    adversary: liars.get(id) as DecisionAdversary | undefined,
  }));
}

async function run(subject: string, flags: DecideFlags): Promise<void> {
  const { id, faults, rounds, network, seed, out } = flags;
  if (flags.percent !== undefined && flags.rule !== 'quorum') usageError('--percent goes with --rule quorum');
  const rule = { byzantine: byzantineRule, quorum: quorumRule(flags.percent), raft: raftRule }[flags.rule];
  const banks = votersOf(flags);
  if (out !== undefined) expectDirectory(out);
  const simulator = await import('../../sim/decisions/simulate-decision.js');
  const progress = progressOn(process.stderr);
  progress.show('the banks vote');
  const ran = await simulator
    .simulateDecision({ id, subject, rule, rounds, timeoutMs: flags.timeout, banks, faults, network, seed })
    .finally(() => progress.clear());
  const { manifest, result, violations } = ran;
  // Also when nothing is certified: an older certificate must not stay there as if it were of this run.
  if (out !== undefined)
    writeDirectory(
      out,
      new Map([
        ['manifest.json', jsonText(manifestDocument(manifest))],
        ['decision.json', jsonText(decisionDocument(manifest, result))],
      ]),
    );
  process.stdout.write(
    flags.json
      ? jsonText({ version: 1, seed, ...decisionReport(ran, banks) })
      : `${decisionLines(ran, banks, out, paintFor(process.stdout, process.env)).join('\n')}\n\n`,
  );
  if (!result.certificate || violations.length > 0) process.exitCode = 1;
}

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
  const { terms, outcome, byzantineSafe, maxByzantine: liars, maxAbsent: absent, certificate } = result;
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

/** What `decide` prints for people. */
export function decisionLines(
  ran: SimulatedDecision,
  banks: readonly SimulatedVoter[],
  out: string | undefined,
  paint: Paint,
): string[] {
  const { manifest, result, attempts, violations } = ran;
  const facts = decisionFacts(manifest, result.terms, result);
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
  facts.push(DRY_RUN_FACT);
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

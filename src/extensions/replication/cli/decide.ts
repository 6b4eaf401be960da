import { type Command, InvalidArgumentError } from 'commander';
import {
  type Assignment,
  assignments,
  choice,
  names,
  oneOf,
  repeated,
  wholeNumber,
} from '../../../cli/options.js';
import { type JsonFlag, printPage } from '../../../cli/output.js';
import { progressOn } from '../../../cli/progress.js';
import { manifestDocument } from '../../../consortium/manifest/documents.js';
import { DRY_RUN_FACT, headlinePage } from '../../../report/text/facts.js';
import { counted } from '../../../report/text/numbers.js';
import type { Paint } from '../../../report/text/paint.js';
import { NETWORK_PRESETS, type NetworkPreset } from '../../../sim/network/presets.js';
import { throwUsageError } from '../../../system/errors.js';
import { jsonText } from '../../../system/json-file.js';
import { expectDirectory, writeDirectory } from '../../../system/output.js';
import { DECISION_TIMEOUT_MS } from '../core/decisions/decision.js';
import { decisionDocument } from '../core/decisions/document.js';
import { byzantineRule, MAX_ROUNDS, MIN_ROUNDS, quorumRule, raftRule } from '../core/decisions/terms.js';
import type { DecisionOutcome } from '../core/decisions/types.js';
import { DECISION_CHOICES } from '../core/decisions/votes.js';
import { decisionFacts, decisionHeadline } from '../report/decision.js';
import { DECISION_ADVERSARIES, type DecisionAdversary } from '../sim/decisions/adversaries.js';
import type { SimulatedDecision, SimulatedVoter } from '../sim/decisions/simulate-decision.js';

const VOTES = [...DECISION_CHOICES, 'absent'] as const;
type Votes = readonly (typeof VOTES)[number][];

interface DecideFlags extends JsonFlag {
  readonly id: string;
  readonly banks?: number;
  readonly faults?: number;
  readonly votes?: readonly Votes[];
  readonly reason?: readonly string[];
  readonly rule: 'byzantine' | 'quorum' | 'raft';
  readonly percent?: number;
  readonly rounds: number;
  readonly timeout: number;
  readonly adversary?: readonly Assignment[];
  readonly network?: NetworkPreset;
  readonly seed: number;
  readonly out?: string;
}

const HELP = `
Banks are called bank-01, bank-02, and so on.

Outcomes:
  approved, rejected           certified and final; exit code 0
  blocked, undecided, timeout  one bank's view of one attempt; exit code 1

Rules:
  byzantine  2f + 1 of 3f + 1 banks: safe while at most f are Byzantine
  quorum     a percentage of all banks: the result says what it tolerates
  raft       a simple majority: for banks that may crash but are never Byzantine

Examples:
  concordat decide "Adopt schema 2" --votes approve=5,reject=2 --out vote
  concordat verify --manifest vote/manifest.json --decision vote/decision.json
  concordat decide "Try again" --votes approve=4,reject=3 --votes approve=7
  concordat decide "Catch a cheat" --adversary bank-07=change-vote`;

/** `concordat decide`: runs one decision among simulated banks. */
export function define(command: Command): void {
  command
    .argument('[subject]', 'the question to vote on', 'A dry run')
    .option(
      '--votes <list>',
      'approve, reject, abstain or absent for each bank, or with counts: approve=5,reject=2; repeat it for further attempts (default: all approve)',
      parseVotes,
    )
    .option('--reason <bank=text>', 'a reason that the bank signs with its vote; may be repeated', repeated)
    .option('-n, --banks <n>', 'number of banks (default: as many as --votes has, or 7)', wholeNumber(1, 100))
    .option(
      '-f, --faults <f>',
      'Byzantine banks to tolerate (default: the most with n ≥ 3f + 1)',
      wholeNumber(0),
    )
    .addOption(
      choice('--rule <name>', 'the rule that sets how many votes are needed', [
        'byzantine',
        'quorum',
        'raft',
      ]).default('byzantine'),
    )
    .option('--percent <p>', 'the percentage for --rule quorum (default: 67)', wholeNumber(51, 100))
    .option(
      '--rounds <r>',
      'rounds in which a vote must stay the same',
      wholeNumber(MIN_ROUNDS, MAX_ROUNDS),
      MIN_ROUNDS,
    )
    .option(
      '--timeout <ms>',
      'simulated time limit of one attempt',
      wholeNumber(4, 86_400_000),
      DECISION_TIMEOUT_MS,
    )
    .option(
      '--adversary <bank=name>',
      `make a bank Byzantine, ignoring its --votes: ${DECISION_ADVERSARIES.join(', ')}; may be repeated`,
      assignments,
    )
    .addOption(choice('--network <name>', 'network model (default: synchronous)', NETWORK_PRESETS))
    .option('--id <name>', 'the id of the decision', 'decision-1')
    .option('--seed <n>', 'seed of the keys, the network and the adversaries', wholeNumber(0), 1)
    .option('--out <directory>', 'write decision.json and manifest.json into this directory')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', HELP)
    .action(run);
}

/**
 * Parses one `--votes`, which lists every bank's vote. Each repetition of the option adds another attempt to
 * decide.
 */
function parseVotes(given: string, earlier: readonly Votes[] = []): readonly Votes[] {
  const attempt = names(given).flatMap((part) => {
    const [word, ...count] = part.split('=');
    const vote = oneOf(VOTES)(word!);
    return Array.from({ length: count.length > 0 ? wholeNumber(0, 100)(count.join('=')) : 1 }, () => vote);
  });
  if (attempt.every((vote) => vote === 'absent')) throw new InvalidArgumentError('Nobody votes.');
  return [...earlier, attempt];
}

function votersOf(flags: DecideFlags): SimulatedVoter[] {
  const size = flags.banks ?? flags.votes?.[0]?.length ?? 7;
  const ids = Array.from({ length: size }, (_, i) => `bank-${String(i + 1).padStart(2, '0')}`);
  const attempts = flags.votes ?? [ids.map(() => 'approve' as const)];
  for (const { length } of attempts) {
    if (length !== size) {
      throwUsageError(
        `--votes lists ${counted(length, 'bank')}, but there are ${size}; write "absent" for a bank that does not vote`,
      );
    }
  }
  const byBank = (flag: string, pairs: readonly string[][]): Map<string, string> => {
    const found = new Map<string, string>();
    for (const [bank = '', ...value] of pairs) {
      if (!ids.includes(bank) || value.length === 0) {
        throwUsageError(
          `${flag} must begin with one of ${ids[0]} to ${ids.at(-1)} and "=", not with "${bank}"`,
        );
      }
      if (found.has(bank)) throwUsageError(`${flag} names ${bank} twice`);
      found.set(bank, value.join('='));
    }
    return found;
  };
  const reasons = byBank('--reason', flags.reason?.map((each) => each.split('=')) ?? []);
  const adversaries = byBank(
    '--adversary',
    flags.adversary?.map(({ bank, adversary }) => [bank, adversary]) ?? [],
  );
  return ids.map((id, i) => ({
    id,
    votes: attempts.map((attempt) => attempt[i]!),
    reasons: attempts.map(() => reasons.get(id) ?? ''),
    adversary: adversaries.get(id) as DecisionAdversary | undefined,
  }));
}

async function run(subject: string, flags: DecideFlags): Promise<void> {
  const { id, faults, rounds, network, seed, out } = flags;
  if (flags.percent !== undefined && flags.rule !== 'quorum') {
    throwUsageError('--percent requires --rule quorum');
  }
  const rule = { byzantine: byzantineRule, quorum: quorumRule(flags.percent), raft: raftRule }[flags.rule];
  const banks = votersOf(flags);
  if (out !== undefined) expectDirectory(out);
  // Loaded on demand, so that the command line starts fast.
  const { simulateDecision } = await import('../sim/decisions/simulate-decision.js');
  const progress = progressOn(process.stderr);
  progress.show('the banks vote');
  const simulated = await simulateDecision({
    id,
    subject,
    rule,
    rounds,
    timeoutMs: flags.timeout,
    banks,
    faults,
    network,
    seed,
  }).finally(progress.clear);
  const { manifest, result, violations } = simulated;
  // The files are written even if nothing was certified, so that an older certificate is not mistaken for
  // this run's.
  if (out !== undefined) {
    writeDirectory(
      out,
      new Map([
        ['manifest.json', jsonText(manifestDocument(manifest))],
        ['decision.json', jsonText(decisionDocument(manifest, result))],
      ]),
    );
  }
  printPage(flags, { version: 1, seed, ...decisionReport(simulated, banks) }, (paint) =>
    decisionLines(simulated, banks, out, paint),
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

/** Lists each bank's vote as one honest bank saw it, and the outcome that the bank itself reached. */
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

function decisionReport(simulated: SimulatedDecision, banks: readonly SimulatedVoter[]): object {
  const { manifest, result, attempts, violations, traffic } = simulated;
  const { terms, outcome, byzantineSafe, maxByzantine, maxAbsent, certificate } = result;
  return {
    ...terms,
    banks: manifest.size,
    faults: manifest.faults,
    outcome,
    final: certificate !== null,
    attempts,
    byzantineSafe,
    tolerates: { byzantine: maxByzantine, absent: maxAbsent },
    signers: certificate?.map(({ bank }) => banks[bank]!.id) ?? [],
    perBank: perBank(simulated, banks),
    violations,
    ...traffic.total,
  };
}

function decisionLines(
  simulated: SimulatedDecision,
  banks: readonly SimulatedVoter[],
  out: string | undefined,
  paint: Paint,
): string[] {
  const { manifest, result, attempts, violations } = simulated;
  const facts = decisionFacts(manifest, result.terms, result);
  facts.push(['Attempts', attempts.join(', then ')]);
  for (const { id, adversary, vote, reason, faulty, outcome } of perBank(simulated, banks)) {
    const text = faulty
      ? 'proven to have changed its vote'
      : `${vote ?? 'no vote received'}${reason ? `: ${reason}` : ''}`;
    facts.push([
      id,
      text +
        (adversary ? ` (adversary ${adversary})` : outcome === result.outcome ? '' : ` (sees ${outcome})`),
    ]);
  }
  for (const violation of violations) facts.push(['Violated', violation]);
  if (!result.certificate) {
    facts.push(['Next', 'nothing is final; add another --votes for a further attempt']);
  }
  facts.push(DRY_RUN_FACT);
  if (out !== undefined) facts.push(['Written', `decision.json and manifest.json in ${out}`]);
  const headline =
    violations.length > 0
      ? paint.red('✘ a guarantee was violated')
      : decisionHeadline(`${result.outcome}: ${MEANINGS[result.outcome]}`, result, paint);
  return headlinePage(headline, facts, paint);
}

/** Puts a halt into words for an operator: the fact first, and then the action. */

import { allInWords, counted, fewInWords } from '../../../report/text/numbers.js';
import { OLDER_PROTOCOL, upgradeAction } from '../../service/older-protocol.js';

/** The length that a halt's text never exceeds, so that it fits an alert. */
const MAX_HALT_LENGTH = 400;

const RUNBOOK = 'docs/guides/runbook.md';

/**
 * The fact that a node reports once the other banks have left its release behind, even while no epoch is due.
 */
export const OUTDATED = 'the other banks have moved to a protocol that this node’s release does not run';

/** The action that follows {@link OUTDATED}. */
export const UPGRADE = 'Upgrade Concordat, and restart the node';

/** The remedy and the fact of each cause. BANKS stands for the banks to which the cause applies. */
export const HALT_CAUSES = {
  'logs-lost': ['recover', 'too few banks may sign, because the write-ahead log is lost at BANKS'],
  'split-results': [
    'recover',
    'the banks have signed different results, and the most common one can never get the votes of BANKS',
  ],
  'base-lost': ['recover', 'the last sealed table is lost at BANKS, and no other bank supplies it'],
  'shares-lost': ['recover', 'too few shares of the OPRF key remain without those lost at BANKS'],
  unreachable: ['start-banks', 'this node has no link to BANKS'],
  stopped: ['consent', 'the banks have stopped for a new manifest, which BANKS must still sign'],
  stopping: [
    'compare-consents',
    'this node sees enough consents to a new manifest, but too few banks stop for it',
  ],
  'budget-spent': ['top-up', 'the OPRF budget is used up at BANKS'],
  'records-unavailable': ['fix-records', 'BANKS cannot offer any records'],
  'too-different': ['reduce-differences', 'this bank differs on too many keys from BANKS'],
  'table-full': ['reduce-differences', 'the banks together differ on more keys than the manifest allows'],
  'not-requested': ['request', 'it has not been requested at BANKS'],
  outdated: ['upgrade', OUTDATED],
  'older-protocol': ['change-protocol', OLDER_PROTOCOL],
  'not-switched': ['inspect', 'a new manifest is signed, but this node or its replicated log cannot switch'],
  unknown: ['inspect', 'this node cannot tell why'],
} as const;

const ACTIONS = {
  recover: `All operators must stop their nodes, and run \`concordat node recover\`. See docs/guides/recovery.md.`,
  'start-banks': `Have each such node started, or its link repaired. If a bank is gone for good, see ${RUNBOOK}.`,
  consent: [
    'All operators must finish that change, each by repeating its `node change`, `add-bank` or `remove-bank` command.',
    'If they no longer want it, run `concordat node recover`.',
  ].join(' '),
  'compare-consents': [
    'Compare the consents on the nodes’ pages, and repair any broken link.',
    'If they still differ, all operators must run the change’s command, or all withdraw: see docs/guides/change-problems.md.',
  ].join(' '),
  'top-up':
    'Check those exports. If they are right, every operator runs the `concordat node top-up` command that those nodes print.',
  'fix-records': 'Each named bank must run `concordat node check`, and correct what it reports.',
  'reduce-differences':
    'Correct any wrong export. If all are right, every operator runs `concordat node change --max-differences N`, with N well above the present LIMIT.',
  request: 'Request the epoch there with `POST /epochs`, or give all banks one schedule and correct clocks.',
  upgrade: `${UPGRADE}. See docs/guides/upgrade.md.`,
  'change-protocol': `${upgradeAction()}.`,
  inspect: `Compare the problems and logged errors of all nodes. If they show no cause, see "An epoch is halted" in ${RUNBOOK}.`,
};

/** Replaces the advice to raise the limit while the manifest has no seal, and so cannot be changed. */
const FIRST_EPOCH_ACTION = [
  'Correct any wrong export.',
  'If all are right, the limit can rise only after a first seal:',
  `see "The first epoch of a manifest is halted" in ${RUNBOOK}.`,
].join(' ');

/** Replaces that advice at the start of a table with owners, where a whole copy differs from a bank's own rows. */
const OWNERS_START_ACTION = [
  'Correct any wrong export.',
  'All banks must start in the same way: each with a whole copy, or each with only its own rows, which need not fit into one epoch.',
  'See docs/guides/owners.md.',
].join(' ');

const HEAVY_EPOCH =
  'Keep the nodes running, because it may only be slow. If it seals late, all operators should double Δ with `concordat node change --delta MILLISECONDS`.';

/** The findings from which the text of a halt is made. */
export interface HaltFindings {
  readonly epoch: number;
  readonly cause: keyof typeof HALT_CAUSES;
  readonly banks: readonly string[];
  /** Whether only the passing of time shows the cause, so that the epoch may merely be heavy. */
  readonly isGuess: boolean;
  /** Whether the manifest in force has yet to seal an epoch. */
  readonly isFirstEpoch: boolean;
  /** Whether this is epoch 0 of a table with owners, so that a bank with a copy claims all of it. */
  readonly isOwnersStart: boolean;
  /** The manifest's limit on the keys in which two banks differ. */
  readonly maxDifferences: number;
  /** The reason why this bank's last read of its records failed, as a clause, or null. */
  readonly readFailure: string | null;
}

/** Returns the text of a halt. If the banks' names make it too long, it counts the last of them instead. */
export function describeHalt(findings: HaltFindings): string {
  const { epoch, cause, banks } = findings;
  const [, fact] = HALT_CAUSES[cause];
  const advice = adviceOn(findings);
  const textWith = (names: string) =>
    `Epoch ${epoch} is halted: ${fact.replace('BANKS', () => names)}. ${advice}`;
  const whole = textWith(allInWords(banks));
  if (whole.length <= MAX_HALT_LENGTH) return whole;
  let named = 0;
  while (textWith(fewInWords(banks, named + 1)).length <= MAX_HALT_LENGTH && named < banks.length - 1) {
    named++;
  }
  return textWith(named > 0 ? fewInWords(banks, named) : counted(banks.length, 'bank'));
}

/** Returns the sentences that follow the cause. */
function adviceOn(findings: HaltFindings): string {
  const { cause, isGuess, readFailure } = findings;
  const [remedy] = HALT_CAUSES[cause];
  const action = actionOn(findings);
  // A recovery needs no export, so a failed read would only distract from it.
  if (remedy === 'recover') return action;
  if (readFailure && remedy === 'fix-records') return `At this bank, ${readFailure}. ${action}`;
  if (readFailure) return `${action} Also, at this bank ${readFailure}. Fix that first.`;
  const mayBeHeavy = isGuess && (remedy === 'start-banks' || remedy === 'inspect');
  return mayBeHeavy ? `${action} ${HEAVY_EPOCH}` : action;
}

function actionOn({ cause, isFirstEpoch, isOwnersStart, maxDifferences }: HaltFindings): string {
  const [remedy] = HALT_CAUSES[cause];
  if (remedy !== 'reduce-differences') return ACTIONS[remedy];
  if (isOwnersStart) return OWNERS_START_ACTION;
  return isFirstEpoch ? FIRST_EPOCH_ACTION : ACTIONS[remedy].replace('LIMIT', String(maxDifferences));
}

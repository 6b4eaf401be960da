import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import { choiceOption, expectKnownOptions, throwOptionError } from '../../../data/option-error.js';
import type { DecisionDocument } from '../core/decisions/document.js';
import type { DecisionRule } from '../core/decisions/terms.js';
import { DecisionHost, type HostedDecision, type VoteOptions } from './decision-host.js';
import { linksOf, MEMBER_OPTIONS, type MemberOptions, memberIndex } from './membership.js';

/**
 * The options of {@link openDecisions}.
 * @category Replication
 * @experimental
 */
export interface OpenDecisionsOptions extends MemberOptions {
  /** The folder for the bank's votes under this manifest. It is created if it is missing. */
  readonly directory: string;
  /**
   * The state in which you expect to find the log of votes: `existing` by default, `new` on the bank's first
   * start under a manifest, or `lost` if the log is missing or damaged. A bank that forgets a vote may
   * contradict itself, so a missing log is never replaced silently.
   */
  readonly log?: 'new' | 'existing' | 'lost';
  /** The number of equal votes that decide, the same at all banks; the Byzantine quorum by default. */
  readonly rule?: DecisionRule;
  /** The rounds of votes in each attempt, from 3 to 15 and the same at all banks; 3 by default. */
  readonly rounds?: number;
  /** The milliseconds from this bank's vote until an open decision shows `timeout`; 30,000 by default. */
  readonly timeoutMs?: number;
  /** Called once, with the cause, if the decisions stop because their log cannot be written. */
  readonly onFailure?: (error: unknown) => void;
}

/**
 * One bank's part in the consortium's decisions, as {@link openDecisions} returns it.
 * @category Replication
 * @experimental
 */
export interface DecisionsHandle {
  /**
   * Casts the bank's vote, and returns the decision's state once the vote is on disk. The first vote on a
   * question proposes it to the other banks. Repeating a vote signs nothing new.
   * @throws `DECISION_INVALID`, `DECISION_ID_USED`, `DECISION_ALREADY_VOTED`, `DECISION_VOTES_LOST`,
   * `DECISIONS_CLOSED`
   */
  vote(vote: VoteOptions): Promise<HostedDecision>;
  /**
   * Returns the state of a decision, or null for an unknown id. If banks have proposed several subjects under
   * the id, it prefers the certified one, and next the one that this bank has voted on.
   */
  get(id: string): Promise<HostedDecision | null>;
  /** Returns the states of all known decisions. `attempt` is 0 in those that this bank has not voted in. */
  list(): Promise<HostedDecision[]>;
  /**
   * Waits until a decision is approved or rejected, and returns its signed document for `verifyDecision`. If
   * the banks disagree, that may never happen.
   * @throws `DECISIONS_CLOSED`, or the error that stopped the decisions
   */
  decided(id: string): Promise<DecisionDocument>;
  /** Stops listening, and closes the log. */
  close(): Promise<void>;
}

/**
 * Starts one bank's part in signed votes among the banks. A decision needs no leader, epoch or replicated
 * log. Each vote is written to disk before it is sent.
 *
 * @throws `OPTION_INVALID`, `NODE_BANK_UNKNOWN`, `NODE_KEYS_MISMATCH`, `LOG_MISSING`, `LOG_LOCKED`, or an
 * error of the transport
 * @example
 * ```ts
 * import { mkdtemp } from 'node:fs/promises';
 * import { localTransport, openDecisions } from 'concordat/node';
 * import { createTestManifest } from 'concordat/sim';
 *
 * const banks = ['north', 'south', 'east', 'west'];
 * const { manifest, secrets } = await createTestManifest({ banks });
 * const transport = localTransport();
 * const voters = await Promise.all(
 *   banks.map(async (bank, i) =>
 *     openDecisions({
 *       manifest, bank, secrets: secrets[i]!, transport, directory: await mkdtemp(bank), log: 'new',
 *     }),
 *   ),
 * );
 * for (const voter of voters) await voter.vote({ id: 'fee', subject: 'Raise the fee', choice: 'approve' });
 * console.log((await voters[0]!.decided('fee')).outcome); // approved
 * for (const voter of voters) await voter.close();
 * ```
 * @category Replication
 * @experimental
 */
export async function openDecisions(options: OpenDecisionsOptions): Promise<DecisionsHandle> {
  expectKnownOptions(options, {
    ...MEMBER_OPTIONS,
    directory: true,
    log: true,
    rule: true,
    rounds: true,
    timeoutMs: true,
    onFailure: true,
  });
  const { directory, log = 'existing' } = options;
  if (typeof directory !== 'string' || directory === '') {
    throwOptionError('directory', 'is not the path of a folder');
  }
  choiceOption('log', log, ['new', 'existing', 'lost']);
  const suite = await loadSuite();
  return DecisionHost.open({
    ...options,
    suite,
    index: memberIndex(options, suite),
    transport: linksOf(options, 'decisions'),
  });
}

import { describe, expect, it } from 'vitest';
import {
  type Decision,
  proposeDecision,
} from '../../../../../src/extensions/replication/core/decisions/decision.js';
import { quorumRule, raftRule } from '../../../../../src/extensions/replication/core/decisions/terms.js';
import type {
  DecisionOptions,
  DecisionResult,
} from '../../../../../src/extensions/replication/core/decisions/types.js';
import {
  type DecisionChoice,
  DecisionContext,
  type DecisionMessage,
} from '../../../../../src/extensions/replication/core/decisions/votes.js';
import type { DecisionAdversary } from '../../../../../src/extensions/replication/sim/decisions/adversaries.js';
import { DecisionSimulation } from '../../../../../src/extensions/replication/sim/decisions/simulation.js';
import { networkPreset } from '../../../../../src/sim/network/presets.js';
import { Random } from '../../../../../src/virtual/random.js';
import { simulatedVoters } from '../../../../campaign/decisions/voters.js';
import { codeOf } from '../../../../code-of.js';

const QUESTION = { id: 'q', subject: 'whether' };
const LETTERS: Record<string, DecisionChoice> = { a: 'approve', r: 'reject', o: 'abstain' };
const ADVERSARIES: Record<string, DecisionAdversary> = { C: 'change-vote', T: 'two-faced' };

/** Attempts between spaces, a letter a bank; `-` is absent. Gives the results of the honest banks. */
function sat(attempts: string, options: Partial<DecisionOptions> = {}): DecisionResult[] {
  const rows = attempts.split(' ').map((row) => [...row]);
  const banks = rows[0]!.length;
  const byzantine = new Map(
    rows[0]!.flatMap((letter, bank) => (ADVERSARIES[letter] ? [[bank, ADVERSARIES[letter]] as const] : [])),
  );
  const simulation = new DecisionSimulation({
    voters: simulatedVoters(banks),
    question: { ...QUESTION, ...options },
    byzantine,
    network: networkPreset('synchronous', { banks }),
    random: new Random(1),
  });
  for (const [i, row] of rows.entries()) {
    for (const [bank, letter] of row.entries())
      if (LETTERS[letter]) simulation.vote(bank, i + 1, LETTERS[letter]);
    simulation.wait(30_000);
  }
  expect([...simulation.checker.violations]).toEqual([]);
  return [...simulation.decisions.values()].map(({ result }) => result);
}

describe('the published cases', () => {
  it.each([
    ['5 of 7 approve with f = 2', 'aaaaarr', 'approved', 5],
    ['3 of 7 rejections block, whatever the others say', 'rrrooa-', 'blocked', 5],
    ['2 of 7 rejections do not', 'rroaaaa', 'undecided', 5],
    ['7 of 10 approve with f = 3', 'aaaaaaarrr', 'approved', 7],
    ['4 to 3 of 7 is no decision', 'aaaarrr', 'blocked', 5],
    ['10 nodes commit with 7 ready', 'aaaaaaaoo-', 'approved', 7],
    ['and not with 6', 'aaaaaa----', 'timeout', 7],
    ['4 tenants decide with one absent', 'aaa-', 'approved', 3],
    ['a schema migration is blocked, fixed and approved', 'aaaarrr aaaaaaa', 'approved', 5],
    ['a rejection by 5 of 7 is final', 'rrrrraa aaaaaaa', 'rejected', 5],
    ['abstentions decide nothing', 'oooo', 'undecided', 3],
    ['f = 0', 'a', 'approved', 1],
  ])('%s', (_, attempts, outcome, threshold) => {
    const results = sat(attempts);
    expect(results[0]).toMatchObject({ outcome, terms: { threshold, rounds: 3 }, byzantineSafe: true });
    for (const { certificate } of results)
      expect(certificate !== null).toBe(outcome === 'approved' || outcome === 'rejected');
  });

  it.each([3, 5, 7])(
    'a bank that changes its vote in %i rounds is proven faulty, and the threshold is unchanged',
    (rounds) => {
      for (const [votes, outcome, byzantineSafe] of [
        ['aaaaaCC', 'approved', true],
        ['aaaaoCC', 'undecided', true],
        ['aaaaCCC', 'undecided', false],
      ] as const)
        for (const result of sat(votes, { rounds })) {
          expect(result).toMatchObject({ outcome, byzantineSafe });
          expect(result.proofs.map(({ first }) => votes[first.bank]).join('')).toBe(
            votes.replace(/[ao]/g, ''),
          );
        }
    },
  );

  it('a bank that sends conflicting votes to two banks is proven faulty when an attempt stalls', () => {
    for (const { proofs } of sat('aroT')) expect(proofs).toMatchObject([{ first: { bank: 3 } }]);
  });

  it.each([
    [raftRule, 4, 0, false],
    [quorumRule(51), 4, 0, false],
    [quorumRule(), 5, 2, true],
    [quorumRule(100), 7, 6, true],
  ])(
    'the fault tolerance of a rule follows from its threshold: %o, %i of 7',
    (rule, threshold, maxByzantine, byzantineSafe) => {
      const by = (count: number) => sat('a'.repeat(count).padEnd(7, 'o'), { rule })[0];
      expect(by(threshold)).toMatchObject({
        outcome: 'approved',
        maxByzantine,
        maxAbsent: 7 - threshold,
        byzantineSafe,
      });
      expect(by(threshold - 1)?.outcome).toBe('undecided');
    },
  );
});

const voters = simulatedVoters(4);
const open = (log: readonly Uint8Array[] = []) => proposeDecision(voters[0]!, { ...QUESTION, log });
const context = new DecisionContext(voters[0]!, open().result.terms);
const others = (attempt: number, round: number, choice: DecisionChoice) =>
  voters.slice(1).map((voter) => context.sign(voter, { attempt, round, choice }, ''));
const hear = (decision: Decision, parts: Partial<DecisionMessage>) =>
  decision.step({ type: 'message', from: 1, bytes: context.encode(parts) });
const vote = (decision: Decision, attempt: number, choice: DecisionChoice) =>
  decision.step({ type: 'vote', attempt, choice, reason: '' });

describe('a voter', () => {
  it.each([
    { rounds: 2 },
    { rounds: 3.5 },
    { id: '' },
    { timeoutMs: 0 },
    ...[2, 5, Number.NaN].map((t) => ({ rule: { name: `${t}`, threshold: () => t } })),
  ])('refuses the terms %j', (wrong) => {
    expect(codeOf(() => proposeDecision(voters[0]!, { ...QUESTION, ...wrong }))).toBe('DECISION_INVALID');
  });

  it.each([-1, 2])('refuses f = %i among 6', (faults) => {
    expect(codeOf(() => proposeDecision(simulatedVoters(6, faults)[0]!, QUESTION))).toBe('TOO_MANY_FAULTS');
  });

  it('times out after 30 s, and then is quiet', () => {
    const decision = open();
    let waited = 0;
    for (
      let [timer] = vote(decision, 1, 'approve').timers;
      timer;
      [timer] = decision.step({ type: 'timer', id: timer.id }).timers
    ) {
      expect(decision.result.outcome).toBe('pending');
      waited += timer.after!;
    }
    expect([waited, decision.result.outcome]).toEqual([30_000, 'timeout']);
  });

  it('replaces `blocked` with the outcome of a certificate, and proves the equivocating bank faulty', () => {
    const decision = open();
    vote(decision, 1, 'reject');
    hear(decision, { votes: others(1, 1, 'approve').with(2, others(1, 1, 'reject')[2]!) });
    expect(decision.result.outcome).toBe('blocked');
    hear(decision, { quorum: others(1, 3, 'approve') });
    expect(decision.result).toMatchObject({ outcome: 'approved', proofs: [{ first: { bank: 3 } }] });
  });

  it('keeps vote and lock over a crash, and yields to a later lock only', () => {
    const before = open();
    const after = open([
      ...vote(before, 2, 'reject').persist,
      ...hear(before, { quorum: others(2, 2, 'approve') }).persist,
    ]);
    expect(codeOf(() => vote(after, 2, 'approve'))).toBe('DECISION_INVALID');
    hear(after, { quorum: others(1, 2, 'reject') });
    hear(after, { quorum: others(3, 1, 'reject') });
    vote(after, 4, 'reject');
    expect(after.result.votes[0]).toMatchObject({
      choice: 'approve',
      reason: 'bound by the quorum of attempt 2; own opinion: reject',
    });
    hear(after, { quorum: others(3, 2, 'reject') });
    expect(after.result.lockedOn).toBe('reject');
  });

  it('refuses the log of another bank, of other terms, or out of order', () => {
    const logOf = (decision: Decision, attempt = 1) => vote(decision, attempt, 'approve').persist;
    for (const log of [
      logOf(proposeDecision(voters[1]!, QUESTION)),
      logOf(proposeDecision(voters[0]!, { ...QUESTION, rounds: 5 })),
      [...logOf(open(), 2), ...logOf(open())],
    ])
      expect(codeOf(() => open(log))).toBe('DECISION_LOG_INVALID');
  });

  it('is invited to an attempt by f + 1 banks, not by f', () => {
    const decision = open();
    expect(hear(decision, { votes: [others(9, 1, 'approve')[0]!] }).output).toEqual([]);
    expect(hear(decision, { votes: [others(4, 1, 'approve')[1]!] }).output).toEqual([
      { type: 'invited', attempt: 4 },
    ]);
  });

  it('answers votes with the certificate at most once per timer interval', () => {
    const decision = open();
    hear(decision, { quorum: others(1, 3, 'approve') });
    decision.step({ type: 'timer', id: 'q' });
    expect(
      [2, 3, 4].map((attempt) => hear(decision, { votes: others(attempt, 1, 'reject') }).send.length),
    ).toEqual([1, 0, 0]);
  });

  it('refuses a certificate that is cut or changed at any byte, and says so', () => {
    const [decision, whole] = [open(), context.encode({ quorum: others(1, 3, 'approve') })];
    for (const [i, byte] of whole.entries())
      for (const bytes of [whole.subarray(0, i), whole.with(i, byte ^ 1)])
        expect(decision.step({ type: 'message', from: 1, bytes })).toMatchObject({
          persist: [],
          output: [{ type: 'refused' }],
        });
  });
});

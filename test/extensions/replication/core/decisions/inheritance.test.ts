import { describe, expect, it } from 'vitest';
import {
  type Decision,
  proposeDecision,
} from '../../../../../src/extensions/replication/core/decisions/decision.js';
import type { DecisionVoter } from '../../../../../src/extensions/replication/core/decisions/terms.js';
import type { DecisionInput } from '../../../../../src/extensions/replication/core/decisions/types.js';
import { DecisionContext } from '../../../../../src/extensions/replication/core/decisions/votes.js';
import { simulatedVoters, successorVoters } from '../../../../campaign/decisions/voters.js';

const QUESTION = { id: 'q', subject: 'whether' };
const before = simulatedVoters(4);
const ids = before[0]!.banks.map(({ id }) => id);
const context = new DecisionContext(before[0]!, proposeDecision(before[0]!, QUESTION).result.terms);
const votesOf = (banks: number[], round: number) =>
  banks.map((bank) => context.sign(before[bank]!, { attempt: 1, round, choice: 'approve' }, ''));
const ownVote = (bank: number, round: number) => context.encode({ votes: votesOf([bank], round) });
const LOCK = context.encode({ quorum: votesOf([0, 1, 2], 2) });
const CERTIFICATE = context.encode({ quorum: votesOf([0, 1, 2], 3) });
const rotated = (count: number) => successorVoters(before[0]!, ids, ids.slice(0, count));
const open = (voter: DecisionVoter, log: Uint8Array[] = []) => proposeDecision(voter, { ...QUESTION, log });

/** Resumes the first banks of a committee, and delivers their messages and timers until they are quiet. */
function run(decisions: readonly Decision[]): void {
  const queue = decisions.map((_, bank): [number, DecisionInput] => [bank, { type: 'resume' }]);
  for (const [from, input] of queue) {
    const { send = [], timers = [] } = decisions[from]?.step(input) ?? {};
    for (const { to, bytes } of send) queue.push([to, { type: 'message', from, bytes }]);
    for (const { id } of timers) queue.push([from, { type: 'timer', id }]);
    expect(queue.length).toBeLessThan(1000);
  }
}

describe('a certificate of an earlier manifest', () => {
  it('needs f + 1 senders if it relies on a retired key', () => {
    const decision = open(rotated(1)[3]!);
    for (const from of [2, 2]) decision.step({ type: 'message', from, bytes: CERTIFICATE });
    expect(decision.result.outcome).toBe('pending');
    decision.step({ type: 'message', from: 1, bytes: CERTIFICATE });
    expect(decision.result.outcome).toBe('approved');
  });

  it('is not believed if f has grown so much that all its signers may be Byzantine', () => {
    const decision = open(successorVoters(before[0]!, [...ids, ...'uvwxyz'])[9]!);
    for (const from of [0, 1, 2])
      for (const bytes of [CERTIFICATE, LOCK]) decision.step({ type: 'message', from, bytes });
    expect(decision.result).toMatchObject({ outcome: 'pending', lockedOn: null });
  });

  it.each([
    ['is renewed with the vote of its only holder after two rotations', false, 'approved'],
    ['makes no holder vote that has lost its log', true, 'timeout'],
  ])('%s', (_, hasLostLog, outcome) => {
    const voters = rotated(2);
    const others = [1, 2].map((bank) => open(voters[bank]!, [ownVote(bank, 1), LOCK]));
    run([open({ ...voters[0]!, hasLostLog }, [CERTIFICATE]), ...others]);
    expect(others.map(({ result }) => result.outcome)).toEqual([outcome, outcome]);
  });

  it('causes no endless exchange between two holders whose new votes make no quorum', () => {
    const holders = [0, 1].map((bank) => open(rotated(0)[bank]!, [ownVote(bank, 1)]));
    for (const holder of holders) {
      holder.step({ type: 'resume' });
      holder.step({ type: 'message', from: 2, bytes: CERTIFICATE });
    }
    run(holders);
  });
});

describe('a lock of retired keys from one sender', () => {
  it.each([
    ['binds a bank that signed round 2', 2, 'approve'],
    ['does not bind a bank that signed only round 1', 1, null],
  ])('%s', (_, round, lockedOn) => {
    const decision = open(rotated(4)[0]!, [ownVote(0, round)]);
    decision.step({ type: 'message', from: 1, bytes: LOCK });
    expect(decision.result.lockedOn).toBe(lockedOn);
  });
});

import type { Random } from '../../../../virtual/random.js';
import { NO_EFFECTS, type NodeEffects, SILENT_NODE, type SimNode } from '../../../../virtual/world.js';
import type { DecisionVoter } from '../../core/decisions/terms.js';
import type { DecisionContext, DecisionMessage, DecisionVote } from '../../core/decisions/votes.js';

/** The names of all strategies of a Byzantine voter. */
export const DECISION_ADVERSARIES = [
  'silent',
  'change-vote',
  'two-faced',
  'hoard',
  'forge',
  'flood',
] as const satisfies readonly DecisionAdversary[];

/**
 * The strategy of a Byzantine voter. A decision runs in attempts, each with one or more rounds of votes.
 *
 * - `silent` sends nothing.
 * - `change-vote` approves in round 1 and rejects in round 2.
 * - `two-faced` echoes each bank's own vote.
 * - `hoard` helps some banks reach the last round, withholds the certificate, and shows old locks.
 * - `forge` sends false quorums and accusations.
 * - `flood` sends noise, and votes for attempts far in the future.
 */
export type DecisionAdversary = 'silent' | 'change-vote' | 'two-faced' | 'hoard' | 'forge' | 'flood';

/**
 * The Byzantine voters of a run. They share their keys, and instantly see every vote that an honest bank
 * sends.
 */
export class ByzantineVoters {
  /** The votes that honest banks have sent, by bank, attempt and round. */
  readonly observed = new Map<string, DecisionVote>();

  /** @param voteInOtherDecision returns the same vote as its bank would sign it in another decision */
  constructor(
    readonly context: DecisionContext,
    readonly voters: readonly DecisionVoter[],
    readonly random: Random,
    readonly voteInOtherDecision: (vote: DecisionVote) => DecisionVote,
  ) {}

  observe(vote: DecisionVote): void {
    this.observed.set(`${vote.bank}/${vote.attempt}/${vote.round}`, vote);
  }

  /** Returns a Byzantine node that responds to each bank's latest vote. */
  node(voter: DecisionVoter, adversary: DecisionAdversary): SimNode {
    const message = (to: number, bytes: Uint8Array): NodeEffects => {
      if (adversary === 'silent') return NO_EFFECTS;
      const vote = this.context.decode(bytes).votes.findLast(({ bank }) => bank === to);
      return vote
        ? { send: this.#answer(voter, adversary, vote).map((bytes) => ({ to, bytes })), timers: [] }
        : NO_EFFECTS;
    };
    return { ...SILENT_NODE, message };
  }

  #answer(
    voter: DecisionVoter,
    adversary: Exclude<DecisionAdversary, 'silent'>,
    vote: DecisionVote,
  ): Uint8Array[] {
    const { context, random } = this;
    const signed = (changes: Partial<DecisionVote>): Uint8Array =>
      context.encode({ votes: [context.sign(voter, { ...vote, ...changes }, '')] });
    switch (adversary) {
      case 'change-vote':
        return [signed({ round: 1, choice: 'approve' }), signed({ round: 2, choice: 'reject' })];
      case 'two-faced':
        return [signed({})];
      case 'hoard': {
        const { rounds, threshold } = context.terms;
        const helps =
          vote.round < rounds &&
          this.assemble({ ...vote, round: 1 }).length >= threshold &&
          random.chance(0.7);
        const old = [...this.observed.values()].find(
          ({ round, choice }) => round === rounds - 1 && choice !== vote.choice,
        );
        const shows = old && old.attempt < vote.attempt;
        return [
          ...(helps ? [signed({})] : []),
          ...(shows ? [context.encode({ quorum: this.assemble(old) })] : []),
        ];
      }
      case 'forge':
        return [context.encode(this.#forgery(voter, vote))];
      case 'flood':
        return [signed({ attempt: 100 + random.int(1e6) }), signed({}).subarray(0, random.int(100))];
    }
  }

  /**
   * Returns all votes for the same attempt, round and choice that the Byzantine voters have seen or can sign.
   */
  assemble(like: DecisionVote): DecisionVote[] {
    const observed = [...this.observed.values()].filter(
      ({ attempt, round, choice }) =>
        attempt === like.attempt && round === like.round && choice === like.choice,
    );
    return [...observed, ...this.voters.map((voter) => this.context.sign(voter, like, ''))].sort(
      (a, b) => a.bank - b.bank,
    );
  }

  #forgery(voter: DecisionVoter, vote: DecisionVote): Partial<DecisionMessage> {
    const { context, random } = this;
    const choice = vote.choice === 'approve' ? 'reject' : 'approve';
    const own = context.sign(voter, { ...vote, round: context.terms.rounds, choice }, '');
    const all = Array.from({ length: voter.size }, (_, bank) => ({ ...own, bank }));
    const otherwise = [...this.observed.values()].find(
      (each) => each.bank === vote.bank && each.choice !== vote.choice,
    );
    const last = context.sign(voter, { ...vote, round: own.round }, '');
    return random.pick<() => Partial<DecisionMessage>>([
      () => ({ quorum: [own] }),
      () => ({ quorum: all.map(() => own) }),
      () => ({ quorum: all }),
      () => ({ quorum: all.map(this.voteInOtherDecision) }),
      () => ({ quorum: [last, ...this.assemble(vote).filter(({ bank }) => bank > voter.bank)] }),
      () => ({ votes: all }),
      () => ({ proofs: [{ first: vote, second: own }] }),
      () => ({ proofs: [{ first: vote, second: { ...vote, choice } }] }),
      () => ({ proofs: [{ first: vote, second: otherwise ?? vote }] }),
    ])();
  }
}

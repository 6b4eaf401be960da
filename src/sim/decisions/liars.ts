import type { Random } from '../../protocol/local/random.js';
import type { Bulletin, DecisionVote, Poll } from '../../replication/decisions/poll.js';
import type { DecisionSeat } from '../../replication/decisions/terms.js';
import type { NodeEffects, SimNode } from '../network/world.js';

/**
 * What a faulty voter does. `silent`: nothing. `change-vote`: approves in round 1 and rejects after. `two-faced`: agrees with every
 * bank, whatever it votes. `hoard`: helps some banks to the last round, keeps the certificate to itself, and shows old locks.
 * `forge`: sends false quorums and accusations. `flood`: sends noise, and votes of far attempts.
 */
export const DECISION_ADVERSARIES = [
  'silent',
  'change-vote',
  'two-faced',
  'hoard',
  'forge',
  'flood',
] as const;

/** One of {@link DECISION_ADVERSARIES}. */
export type DecisionAdversary = (typeof DECISION_ADVERSARIES)[number];

export const IDLE: NodeEffects = { send: [], timers: [] };

/** The liars of a run. They share their keys, and hear at once all that honest banks send to anybody. */
export class Coalition {
  readonly #heard = new Map<string, DecisionVote>();

  /** @param elsewhere the vote that a bank gave in another decision */
  constructor(
    readonly poll: Poll,
    readonly seats: readonly DecisionSeat[],
    readonly random: Random,
    readonly elsewhere: (vote: DecisionVote) => DecisionVote,
  ) {}

  overhear(vote: DecisionVote): void {
    this.#heard.set(`${vote.bank}/${vote.attempt}/${vote.round}`, vote);
  }

  /** A liar that answers each bank's latest vote. */
  node(seat: DecisionSeat, adversary: DecisionAdversary): SimNode {
    const message = (to: number, bytes: Uint8Array): NodeEffects => {
      const vote = this.poll.read(bytes).votes.findLast(({ bank }) => bank === to);
      return vote
        ? { send: this.#answer(seat, adversary, vote).map((bytes) => ({ to, bytes })), timers: [] }
        : IDLE;
    };
    return { start: () => IDLE, timer: () => IDLE, message };
  }

  #answer(seat: DecisionSeat, adversary: DecisionAdversary, vote: DecisionVote): Uint8Array[] {
    const { poll, random } = this;
    const say = (changes: Partial<DecisionVote>): Uint8Array =>
      poll.write({ votes: [poll.sign(seat, { ...vote, ...changes }, '')] });
    switch (adversary) {
      case 'silent':
        return [];
      case 'change-vote':
        return [say({ round: 1, choice: 'approve' }), say({ round: 2, choice: 'reject' })];
      case 'two-faced':
        return [say({})];
      case 'hoard': {
        const { rounds, threshold } = poll.terms;
        const helps =
          vote.round < rounds &&
          this.#assemble({ ...vote, round: 1 }).length >= threshold &&
          random.chance(0.7);
        const old = [...this.#heard.values()].find(
          ({ round, choice }) => round === rounds - 1 && choice !== vote.choice,
        );
        const shows = old && old.attempt < vote.attempt;
        return [...(helps ? [say({})] : []), ...(shows ? [poll.write({ quorum: this.#assemble(old) })] : [])];
      }
      case 'forge':
        return [poll.write(this.#forgery(seat, vote))];
      case 'flood':
        return [say({ attempt: 100 + random.int(1e6) }), say({}).subarray(0, random.int(100))];
    }
  }

  /** All votes like this one that they have heard or can sign. */
  #assemble(like: DecisionVote): DecisionVote[] {
    const heard = [...this.#heard.values()].filter(
      ({ attempt, round, choice }) =>
        attempt === like.attempt && round === like.round && choice === like.choice,
    );
    return [...heard, ...this.seats.map((seat) => this.poll.sign(seat, like, ''))].sort(
      (a, b) => a.bank - b.bank,
    );
  }

  #forgery(seat: DecisionSeat, vote: DecisionVote): Partial<Bulletin> {
    const { poll, random } = this;
    const choice = vote.choice === 'approve' ? 'reject' : 'approve';
    const own = poll.sign(seat, { ...vote, round: poll.terms.rounds, choice }, '');
    const all = Array.from({ length: seat.size }, (_, bank) => ({ ...own, bank }));
    const otherwise = [...this.#heard.values()].find(
      (each) => each.bank === vote.bank && each.choice !== vote.choice,
    );
    const last = poll.sign(seat, { ...vote, round: own.round }, '');
    return random.pick<() => Partial<Bulletin>>([
      () => ({ quorum: [own] }),
      () => ({ quorum: all.map(() => own) }),
      () => ({ quorum: all }),
      () => ({ quorum: all.map(this.elsewhere) }),
      () => ({ quorum: [last, ...this.#assemble(vote).filter(({ bank }) => bank > seat.bank)] }),
      () => ({ votes: all }),
      () => ({ proofs: [{ first: vote, second: own }] }),
      () => ({ proofs: [{ first: vote, second: { ...vote, choice } }] }),
      () => ({ proofs: [{ first: vote, second: otherwise ?? vote }] }),
    ])();
  }
}

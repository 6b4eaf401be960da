import { SignatureCollector } from '../../crypto/bls/bls-certificate.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import {
  ballotStatement,
  type QuorumCertificate,
  type Round,
  roundKey,
  type SignedBallot,
  type Voters,
} from './certificate.js';

/** The votes of one phase of one slot. */
interface RoundVotes {
  readonly round: Round;
  readonly voters: Set<number>;
  /** The signatures, grouped by the signed digest in hex; null once one group has been certified. */
  ballots: Map<string, SignatureCollector> | null;
}

/**
 * Aggregates the votes that banks send to all. Votes may overtake their proposal, so unlike a leader's tally
 * the pool does not know the value and groups equal votes. It keeps one vote of each bank in each round; the
 * caller bounds the number of rounds.
 */
export class VotePool {
  readonly #rounds = new Map<string, RoundVotes>();

  constructor(
    private readonly manifest: Voters,
    private readonly suite: Pick<Suite, 'bls'>,
  ) {}

  /**
   * Adds an unverified vote. Returns the verified certificate that it completes, at most once for each round.
   */
  add(bank: number, vote: SignedBallot): QuorumCertificate | null {
    const { consortiumId, keys, quorum, size } = this.manifest;
    const { phase, epoch, slot, value, electorate } = vote;
    // A Byzantine bank can name any electorate, even one that contains only itself.
    if (electorate && (phase !== 'prepare' || electorate.length < quorum || !electorate.includes(bank)))
      return null;
    const pooled = this.#votesOf({ phase, slot });
    if (!pooled.ballots || pooled.voters.has(bank)) return null;
    pooled.voters.add(bank);
    const digest = statementDigest(consortiumId, ballotStatement(vote, size));
    const name = toHex(digest);
    const alike = pooled.ballots.get(name) ?? new SignatureCollector(this.suite.bls, keys, digest);
    pooled.ballots.set(name, alike);
    alike.add(bank, vote.signature);
    const aggregate = alike.aggregate(electorate?.length ?? quorum);
    if (!aggregate) return null;
    pooled.ballots = null;
    return { phase, epoch, slot, value, attested: electorate !== null, ...aggregate };
  }

  /** Drops the votes of the rounds that no longer count. */
  retain(counts: (round: Round) => boolean): void {
    for (const [name, { round }] of this.#rounds) if (!counts(round)) this.#rounds.delete(name);
  }

  #votesOf(round: Round): RoundVotes {
    const pooled = this.#rounds.get(roundKey(round)) ?? { round, voters: new Set(), ballots: new Map() };
    this.#rounds.set(roundKey(round), pooled);
    return pooled;
  }
}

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
  /** By the digest (hex) of what was signed; null once one of them is certified. */
  ballots: Map<string, SignatureCollector> | null;
}

/**
 * Makes certificates of votes that banks send to all. Unlike a leader's tally it does not know what was proposed, as votes may
 * overtake the proposal: it counts those that are alike. Holds one vote of each bank in a phase and slot; the caller bounds the
 * slots.
 */
export class VotePool {
  readonly #rounds = new Map<string, RoundVotes>();

  constructor(
    private readonly manifest: Voters,
    private readonly suite: Pick<Suite, 'bls'>,
  ) {}

  /** Takes a vote, unverified. Returns the certificate that it completes, verified; once in a phase and slot. */
  add(bank: number, vote: SignedBallot): QuorumCertificate | null {
    const { consortiumId, keys, quorum, size } = this.manifest;
    const { phase, epoch, slot, value, electorate } = vote;
    // Liars may name any electorate, themselves alone too.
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

  /** Drops the votes of all rounds but those that still count. */
  retain(counts: (round: Round) => boolean): void {
    for (const [name, { round }] of this.#rounds) if (!counts(round)) this.#rounds.delete(name);
  }

  #votesOf(round: Round): RoundVotes {
    const pooled = this.#rounds.get(roundKey(round)) ?? { round, voters: new Set(), ballots: new Map() };
    this.#rounds.set(roundKey(round), pooled);
    return pooled;
  }
}

import { SignatureCollector } from '../../crypto/bls/bls-certificate.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Manifest } from '../config/manifest.js';
import { compareSlots } from '../signing/slot.js';
import { statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type Ballot, ballotStatement, type QuorumCertificate, type SignedBallot } from './certificate.js';

/** The leader's count of the votes for one ballot. */
export interface Tally<V extends SignedBallot = SignedBallot> {
  /** Adds a bank's first vote for this ballot, and ignores any other. */
  add(bank: number, vote: V): void;
  /** The members of the electorate that have not voted; empty if any quorum suffices. */
  readonly missing: number[];
  /** Returns the certificate once enough banks have voted, and null before. */
  certify(): QuorumCertificate | null;
}

/** The tally of a ballot without an electorate, which any quorum certifies. */
export class VoteCollector implements Tally {
  readonly #signatures: SignatureCollector;

  constructor(
    private readonly manifest: Manifest,
    suite: Suite,
    private readonly ballot: Omit<Ballot, 'electorate'>,
  ) {
    const digest = statementDigest(
      manifest.consortiumId,
      ballotStatement({ ...ballot, electorate: null }, manifest.size),
    );
    this.#signatures = new SignatureCollector(suite.bls, manifest.keys, digest);
  }

  add(bank: number, { phase, slot, value, electorate, signature }: SignedBallot): void {
    const { ballot } = this;
    if (phase !== ballot.phase || compareSlots(slot, ballot.slot) !== 0) return;
    if (electorate === null && equalBytes(value, ballot.value)) this.#signatures.add(bank, signature);
  }

  get missing(): number[] {
    return [];
  }

  certify(): QuorumCertificate | null {
    const aggregate = this.#signatures.aggregate(this.manifest.quorum);
    if (!aggregate) return null;
    const { phase, epoch, slot, value } = this.ballot;
    return { phase, epoch, slot, value, attested: false, ...aggregate };
  }
}

import { type Codec, struct, u16 } from '../../crypto/encoding/encoding.js';
import { MAX_BANKS, type Manifest } from '../config/manifest.js';
import {
  ballotStatement,
  certificateCodec,
  certifiedBallot,
  type QuorumCertificate,
} from '../consensus/certificate.js';
import type { Statement } from '../signing/statement.js';
import { type SignedStatement, signedStatementCodec } from './signed-statement.js';

/**
 * Two votes in one phase and slot, of which one is known only inside a certificate: where votes go to all, the halves of an
 * equivocation lie at different banks. Sound because every key has a proof of possession: an aggregate that holds has the
 * signature of each honest bank that it names.
 */
export interface ContraryVote {
  /** Tells it from other `Evidence`. */
  readonly kind: 'contrary-vote';
  /** Index of the faulty bank. */
  readonly accused: number;
  /** Names the accused among its signers. */
  readonly certificate: QuorumCertificate;
  /** The accused's vote for something else in the certificate's epoch, phase and slot. */
  readonly vote: SignedStatement;
}

/** The canonical form of {@link ContraryVote}, without its kind. Evidence is read without a manifest, hence the widest bitmap. */
export const contraryVoteCodec: Codec<Omit<ContraryVote, 'kind'>> = struct<Omit<ContraryVote, 'kind'>>({
  accused: u16,
  certificate: certificateCodec(MAX_BANKS),
  vote: signedStatementCodec,
});

/** What each signer of a verified certificate signed. */
export const certifiedStatement = ({ size }: Manifest, certificate: QuorumCertificate): Statement =>
  ballotStatement(certifiedBallot(certificate), size);

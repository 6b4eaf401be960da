/** PBFT's signed statements, the votes and certificates made of them, and proofs of equivocation. */

import { maxFaults, quorum } from '../../../../consortium/manifest/quorum.js';
import type { VerifiedMark } from '../../../../consortium/signing/verified.js';
import { equalBytes, utf8 } from '../../../../crypto/encoding/bytes.js';
import {
  decode,
  encode,
  fixed,
  list,
  oneOf,
  struct,
  u16,
  varint,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { unlessRefused } from '../../../../errors/error.js';
import { type Authenticator, SIGNATURE_LENGTH } from '../engine/authenticator.js';

/** The kinds of signed statement. A primary's pre-prepare is signed as its `prepare`. */
const KINDS = ['prepare', 'commit', 'checkpoint', 'view-change', 'new-view'] as const;

/**
 * The common form of everything that PBFT signs. A checkpoint has view 0; a view change and a new view have
 * index 0.
 */
export interface PbftStatement {
  readonly kind: (typeof KINDS)[number];
  readonly view: number;
  /** The paper's sequence number. */
  readonly index: number;
  /** The 32-byte digest of a payload, a state or a message body. */
  readonly digest: Uint8Array;
}

/** A signature with the index of its signer. */
export interface ReplicaSignature {
  readonly replica: number;
  readonly signature: Uint8Array;
}

/** A statement signed by one replica. Any replica may relay it. */
export interface PbftVote extends PbftStatement, ReplicaSignature {}

/** A statement signed by a quorum. */
export interface PbftCertificate extends PbftStatement {
  /** Exactly a quorum of signatures, by ascending replica index. */
  readonly signers: readonly ReplicaSignature[];
}

/** A vote that this replica has verified or signed itself. */
export type VerifiedPbftVote = PbftVote & VerifiedMark;

/**
 * A certificate that this replica has verified, or built from verified votes. No other can change its state.
 */
export type VerifiedPbftCertificate = PbftCertificate & VerifiedMark;

/** The largest supported number of replicas. */
export const MAX_REPLICAS = 1024;

export const digestCodec = fixed(32, 'digest');
export const signatureFields = { replica: u16, signature: fixed(SIGNATURE_LENGTH, 'signature') };
const statementFields = { kind: oneOf(KINDS, 'kind'), view: varint, index: varint, digest: digestCodec };
/** Encodes a vote in about 100 bytes. */
export const voteCodec = struct<PbftVote>({ ...statementFields, ...signatureFields });
/** Encodes a certificate, at 66 bytes per signer. */
export const certificateCodec = struct<PbftCertificate>({
  ...statementFields,
  signers: list(struct<ReplicaSignature>(signatureFields), MAX_REPLICAS, 'signers'),
});

/**
 * The domain separation tag. A signed batch starts with its bank's index, which is never 0xffff, so one
 * authenticator may sign both batches and statements.
 */
const DOMAIN = Uint8Array.of(0xff, 0xff, ...utf8('pbft/1'));
const signedCodec = struct<PbftStatement & { readonly tag: Uint8Array }>({
  tag: fixed(DOMAIN.length),
  ...statementFields,
});

/** Returns the bytes that an authenticator signs for a statement. */
export const statementBytes = ({ kind, view, index, digest }: PbftStatement): Uint8Array =>
  encode(signedCodec, { tag: DOMAIN, kind, view, index, digest });

/** Returns the 32-byte digest by which statements name a payload or message body. */
export const digestOf = (content: Uint8Array): Uint8Array => hash('replication', DOMAIN, content);

/** Returns whether two statements are equal, ignoring their signers. */
export const isSame = (a: PbftStatement, b: PbftStatement): boolean =>
  a.kind === b.kind && a.view === b.view && a.index === b.index && equalBytes(a.digest, b.digest);

/**
 * The replica set as one replica sees it: quorum size, primaries, and the signing and verification of
 * statements.
 */
export class PbftCommittee {
  /** The number of tolerated Byzantine replicas, f. */
  readonly faults: number;
  /** The quorum size. Any two quorums share an honest replica. */
  readonly quorum: number;

  constructor(
    readonly self: number,
    readonly replicas: number,
    readonly keys: Authenticator,
    /** The index after which these replicas order. It is the low watermark until a checkpoint is stable. */
    readonly base = 0,
  ) {
    this.faults = maxFaults(replicas);
    this.quorum = quorum(replicas, this.faults);
  }

  primary(view: number): number {
    return view % this.replicas;
  }

  sign({ kind, view, index, digest }: PbftStatement): VerifiedPbftVote {
    const statement = { kind, view, index, digest };
    const signature = this.keys.sign(statementBytes(statement));
    return { ...statement, replica: this.self, signature } as VerifiedPbftVote;
  }

  isSigned(vote: PbftVote): vote is VerifiedPbftVote {
    return (
      vote.replica < this.replicas && this.keys.verify(vote.replica, statementBytes(vote), vote.signature)
    );
  }

  /** Returns whether the signers are exactly a quorum of distinct replicas, in ascending order. */
  isQuorum(signers: readonly ReplicaSignature[]): boolean {
    if (signers.length !== this.quorum) return false;
    return signers.every(({ replica }, i) => replica < (signers[i + 1]?.replica ?? this.replicas));
  }

  /** Returns whether the certificate is of this kind and a quorum signed it. */
  verifyCertificate(
    certificate: PbftCertificate,
    kind: PbftStatement['kind'],
  ): certificate is VerifiedPbftCertificate {
    if (certificate.kind !== kind || !this.isQuorum(certificate.signers)) return false;
    const signed = statementBytes(certificate);
    return certificate.signers.every(({ replica, signature }) =>
      this.keys.verify(replica, signed, signature),
    );
  }

  /** Builds a certificate for a statement from verified votes, or returns null if too few match. */
  certify(
    statement: PbftStatement,
    votes: ReadonlyMap<number, VerifiedPbftVote>,
  ): VerifiedPbftCertificate | null {
    if (votes.size < this.quorum) return null;
    const matching = [...votes.values()].filter((vote) => isSame(vote, statement));
    if (matching.length < this.quorum) return null;
    const { kind, view, index, digest } = statement;
    const certificate: PbftCertificate = { kind, view, index, digest, signers: this.firstQuorum(matching) };
    return certificate as VerifiedPbftCertificate;
  }

  /** Takes the first quorum of signatures and sorts it as {@link PbftCommittee.isQuorum} requires. */
  firstQuorum<T extends ReplicaSignature>(all: readonly T[]): T[] {
    return all.slice(0, this.quorum).sort((a, b) => a.replica - b.replica);
  }
}

/** An equivocation that a PBFT proof establishes. */
export interface PbftFault {
  /** The index of the replica that signed two conflicting statements. */
  readonly replica: number;
  /**
   * The kind of fault: `two-prepares` (for a primary, two pre-prepares), `two-commits` or `two-checkpoints`.
   */
  readonly fault: string;
}

export const proofCodec = struct({ first: voteCodec, second: voteCodec });

/** Encodes two conflicting votes as a proof of at most 230 bytes. */
export const proofOf = (first: PbftVote, second: PbftVote): Uint8Array =>
  encode(proofCodec, { first, second });

/**
 * Returns whether two votes are an equivocation, which no honest replica signs. Two view changes for one view
 * are not, because the checkpoint may move between them.
 */
export function areConflicting(a: PbftVote, b: PbftVote): boolean {
  if (a.kind === 'view-change' || a.kind === 'new-view') return false;
  const sameSlot = a.kind === b.kind && a.view === b.view && a.index === b.index;
  return a.replica === b.replica && sameSlot && !equalBytes(a.digest, b.digest);
}

/**
 * Verifies the `proof` of PBFT's `proven` output offline, with only the replicas' public keys. A proof does
 * not show intent: a replica that lost its log, or runs twice, may also equivocate.
 * @returns the fault, or null if the bytes prove nothing; never throws
 */
export function verifyPbftProof(proof: Uint8Array, keys: Pick<Authenticator, 'verify'>): PbftFault | null {
  const votes = unlessRefused(() => decode(proofCodec, proof));
  if (!votes || !areConflicting(votes.first, votes.second)) return null;
  const { replica, kind } = votes.first;
  for (const vote of [votes.first, votes.second]) {
    if (!keys.verify(replica, statementBytes(vote), vote.signature)) return null;
  }
  return { replica, fault: `two-${kind}s` };
}

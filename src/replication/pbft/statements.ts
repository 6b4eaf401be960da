import { equalBytes, utf8 } from '../../crypto/encoding/bytes.js';
import { encode, fixed, list, oneOf, struct, u16, varint } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { maxFaults, quorum } from '../../protocol/config/quorum.js';
import { type Authenticator, SIGNATURE_LENGTH } from '../engine/authenticator.js';

/** What can be signed. The pre-prepare of a primary is signed as its `prepare`. */
const KINDS = ['prepare', 'commit', 'checkpoint', 'view-change', 'new-view'] as const;

/** The one shape of all that is signed. A checkpoint has view 0; a view change and a new view have index 0. */
export interface PbftStatement {
  readonly kind: (typeof KINDS)[number];
  readonly view: number;
  /** The paper's sequence number. */
  readonly index: number;
  /** 32 bytes: of a payload, a state, or the body of a message. */
  readonly digest: Uint8Array;
}

/** Who signed, and the signature. */
export interface ReplicaSignature {
  readonly replica: number;
  readonly signature: Uint8Array;
}

/** A statement of one replica; anybody may pass it on. */
export interface PbftVote extends PbftStatement, ReplicaSignature {}

/** A statement of a quorum. */
export interface PbftCertificate extends PbftStatement {
  /** Exactly q, by rising index of replica. */
  readonly signers: readonly ReplicaSignature[];
}

/** Most replicas that a message can name. */
export const MAX_REPLICAS = 1024;

/** 32 bytes. */
export const digestCodec = fixed(32, 'digest');
/** The fields of an {@link ReplicaSignature}. */
export const signatureFields = { replica: u16, signature: fixed(SIGNATURE_LENGTH, 'signature') };
const statementFields = { kind: oneOf(KINDS, 'kind'), view: varint, index: varint, digest: digestCodec };
/** About 100 bytes. */
export const voteCodec = struct<PbftVote>({ ...statementFields, ...signatureFields });
/** 66 bytes a signer. */
export const certificateCodec = struct<PbftCertificate>({
  ...statementFields,
  signers: list(struct<ReplicaSignature>(signatureFields), MAX_REPLICAS, 'signers'),
});

/** Begins like a batch of a bank that cannot exist: one authenticator may sign both. */
const DOMAIN = Uint8Array.of(0xff, 0xff, ...utf8('pbft/1'));
const signedCodec = struct<PbftStatement & { readonly tag: Uint8Array }>({
  tag: fixed(DOMAIN.length),
  ...statementFields,
});

/** What an authenticator signs for a statement. */
export const statementBytes = ({ kind, view, index, digest }: PbftStatement): Uint8Array =>
  encode(signedCodec, { tag: DOMAIN, kind, view, index, digest });

/** 32 bytes that stand for a payload or a body in statements. */
export const digestOf = (content: Uint8Array): Uint8Array => hash('replication', DOMAIN, content);

/** Whether both say the same, whoever signed them. */
export const isSame = (a: PbftStatement, b: PbftStatement): boolean =>
  a.kind === b.kind && a.view === b.view && a.index === b.index && equalBytes(a.digest, b.digest);

/** The replicas as one of them sees them: how many make a quorum, who leads, what they signed. */
export class PbftCommittee {
  /** f. */
  readonly faults: number;
  /** q: any two sets of so many share an honest replica. */
  readonly quorum: number;

  constructor(
    readonly self: number,
    readonly replicas: number,
    readonly keys: Authenticator,
  ) {
    this.faults = maxFaults(replicas);
    this.quorum = quorum(replicas, this.faults);
  }

  primary(view: number): number {
    return view % this.replicas;
  }

  sign(statement: PbftStatement): PbftVote {
    const { kind, view, index, digest } = statement;
    return {
      kind,
      view,
      index,
      digest,
      replica: this.self,
      signature: this.keys.sign(statementBytes(statement)),
    };
  }

  isSigned(vote: PbftVote): boolean {
    return (
      vote.replica < this.replicas && this.keys.verify(vote.replica, statementBytes(vote), vote.signature)
    );
  }

  /** Whether these are q different replicas, in rising order. */
  isQuorum(signers: readonly ReplicaSignature[]): boolean {
    if (signers.length !== this.quorum) return false;
    return signers.every(({ replica }, i) => replica < (signers[i + 1]?.replica ?? this.replicas));
  }

  /** Whether a quorum has signed it, and as a statement of this kind. */
  verifyCertificate(certificate: PbftCertificate, kind: PbftStatement['kind']): boolean {
    if (certificate.kind !== kind || !this.isQuorum(certificate.signers)) return false;
    const signed = statementBytes(certificate);
    return certificate.signers.every(({ replica, signature }) =>
      this.keys.verify(replica, signed, signature),
    );
  }

  /** The certificate that verified votes, by replica, make for a statement; null while they are too few. */
  certify(statement: PbftStatement, votes: ReadonlyMap<number, PbftVote>): PbftCertificate | null {
    if (votes.size < this.quorum) return null;
    const matching = [...votes.values()].filter((vote) => isSame(vote, statement));
    if (matching.length < this.quorum) return null;
    const { kind, view, index, digest } = statement;
    return { kind, view, index, digest, signers: this.firstQuorum(matching) };
  }

  /** The first q, in the order that {@link PbftCommittee.isQuorum} wants. */
  firstQuorum<T extends ReplicaSignature>(all: readonly T[]): T[] {
    return all.slice(0, this.quorum).sort((a, b) => a.replica - b.replica);
  }
}

import type { Bls } from '../../crypto/bls/bls.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, decode, encode, struct, varint } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import {
  certificateCodec,
  type QuorumCertificate,
  roundKey,
  VOTE_PHASES,
  type Voters,
  verifyCertificate,
} from '../../protocol/consensus/certificate.js';
import { type LinearContext, type LinearKeys, votersOf } from './context.js';

/** Two votes of one replica in one phase of one round, for different blocks: each alone, or within an aggregate. */
interface Equivocation {
  readonly replica: number;
  readonly one: QuorumCertificate;
  readonly other: QuorumCertificate;
}

export function equivocationCodec(replicas: number): Codec<Equivocation> {
  const votes = certificateCodec(replicas);
  return struct<Equivocation>({ replica: varint, one: votes, other: votes });
}

/** Whether all that it names signed it, however few they are. */
export const isSigned = (voters: Voters, bls: Bls, votes: QuorumCertificate): boolean =>
  verifyCertificate({ ...voters, quorum: 1 }, { bls }, votes);

function convicted(voters: Voters, bls: Bls, proof: Uint8Array): number | null {
  try {
    const { replica, one, other } = decode(equivocationCodec(voters.size), proof);
    if (one.epoch !== other.epoch || roundKey(one) !== roundKey(other)) return null;
    if (equalBytes(one.value, other.value)) return null;
    return [one, other].every((votes) => votes.signers.includes(replica) && isSigned(voters, bls, votes))
      ? replica
      : null;
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return null;
  }
}

/**
 * Checks the `proof` of a `proven` output of the linear engine, with public keys alone: that a replica voted for two blocks in one phase
 * of one round. A proposal is its leader's vote. Not guaranteed: ill will; a replica that lost its log may do the same.
 * @returns the index of that replica; null for any bytes that do not prove it
 */
export function verifyLinearProof({ manifest, bls }: LinearKeys, proof: Uint8Array): number | null {
  return convicted(votersOf(manifest), bls, proof);
}

/** Compares the votes of the current round, and keeps one proof against each replica. Signatures are checked only where two differ. */
export class Witness {
  readonly proven = new Map<number, Uint8Array>();
  readonly #seen = {
    prepare: new Map<number, QuorumCertificate>(),
    commit: new Map<number, QuorumCertificate>(),
  };

  constructor(private readonly context: LinearContext) {}

  /** Another round begins. */
  clear(): void {
    for (const phase of VOTE_PHASES) this.#seen[phase].clear();
  }

  /** A vote from its signer, or a certificate that holds. */
  see(other: QuorumCertificate): void {
    const seen = this.#seen[other.phase];
    for (const replica of other.signers) {
      const one = seen.get(replica);
      seen.set(replica, other);
      if (!one || equalBytes(one.value, other.value) || this.proven.has(replica)) continue;
      if (!this.take(encode(equivocationCodec(this.context.voters.size), { replica, one, other })))
        this.context.outbox.output({ type: 'suspected', replica, reason: 'bad-signature' });
    }
  }

  /** Whether this is a proof. One that is news is kept, and shown to all. */
  take(proof: Uint8Array): boolean {
    const { context } = this;
    const replica = convicted(context.voters, context.bls, proof);
    if (replica === null) return false;
    if (this.proven.has(replica)) return true;
    this.proven.set(replica, proof);
    context.write({ type: 'proven', replica, proof });
    context.send(context.others, { type: 'proof', proof });
    context.outbox.output({ type: 'proven', replica, fault: 'equivocation', proof });
    return true;
  }
}

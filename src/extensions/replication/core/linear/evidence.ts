import {
  certificateCodec,
  type QuorumCertificate,
  roundKey,
  type VerifiedCertificate,
  verifyCertificate,
} from '../../../../consortium/consensus/certificate.js';
import type { Voters } from '../../../../consortium/consensus/committee.js';
import { EquivocationDetector } from '../../../../consortium/signing/equivocation-detector.js';
import type { Bls } from '../../../../crypto/bls/bls.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { decode, encode, struct, varint } from '../../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../../errors/error.js';
import { type LinearContext, type LinearKeys, votersOf } from './context.js';

/**
 * Returns the codec of an equivocation: two votes of one replica for different blocks in the same phase and
 * round. Each may be part of an aggregate.
 */
export function equivocationCodec(replicas: number) {
  const votes = certificateCodec(replicas);
  return struct({ replica: varint, one: votes, other: votes });
}

/** Returns whether all listed signers signed the votes, even if they are fewer than a quorum. */
export const isSigned = (voters: Voters, bls: Bls, votes: QuorumCertificate): boolean =>
  verifyCertificate({ ...voters, quorum: 1 }, { bls }, votes);

function convicted(voters: Voters, bls: Bls, proof: Uint8Array): number | null {
  const equivocation = unlessRefused(() => decode(equivocationCodec(voters.size), proof));
  if (!equivocation) return null;
  const { replica, one, other } = equivocation;
  if (one.epoch !== other.epoch || roundKey(one) !== roundKey(other)) return null;
  if (equalBytes(one.value, other.value)) return null;
  return [one, other].every((votes) => votes.signers.includes(replica) && isSigned(voters, bls, votes))
    ? replica
    : null;
}

/**
 * Verifies the `proof` of the linear engine's `proven` output with public keys alone: that a replica voted
 * for two blocks in one phase of one round. A proposal counts as its leader's vote. A proof does not show
 * intent, since a replica that lost its log may also equivocate.
 * @returns the index of the faulty replica, or null if the bytes prove nothing
 */
export function verifyLinearProof({ manifest, bls }: LinearKeys, proof: Uint8Array): number | null {
  return convicted(votersOf(manifest), bls, proof);
}

/** Finds replicas that vote twice in the current round, and logs and broadcasts one proof against each. */
export class LinearEvidencePool {
  readonly detector: EquivocationDetector<QuorumCertificate, Uint8Array>;

  constructor(private readonly context: LinearContext) {
    const { voters, bls, outbox } = context;
    this.detector = new EquivocationDetector<QuorumCertificate, Uint8Array>({
      positionOf: ({ phase }) => phase,
      conflict: (earlier, later) => !equalBytes(earlier.value, later.value),
      verify: (_, votes) => isSigned(voters, bls, votes),
      prove: (replica, one, other) => encode(equivocationCodec(voters.size), { replica, one, other }),
      onInvalidSignature: (replica) => {
        context.allowances.spend(replica, 'forgeries');
        outbox.output({ type: 'suspected', replica, reason: 'bad-signature' });
      },
    });
  }

  /** Records an unverified vote of the current round that came from its signer. */
  onVote(replica: number, vote: QuorumCertificate): void {
    const proof = this.detector.observe(replica, vote, false);
    if (proof) this.#publish(replica, proof);
  }

  /** Records a verified certificate of the current round. */
  onCertificate(certificate: VerifiedCertificate): void {
    for (const replica of certificate.signers) {
      for (const proof of this.detector.observeAggregate([replica], certificate)) {
        this.#publish(replica, proof);
      }
    }
  }

  /** Handles a proof that another replica sent. Returns whether it is valid. */
  onProof(proof: Uint8Array): boolean {
    const replica = convicted(this.context.voters, this.context.bls, proof);
    if (replica !== null && this.detector.adopt(replica, proof)) this.#publish(replica, proof);
    return replica !== null;
  }

  #publish(replica: number, proof: Uint8Array): void {
    const { context } = this;
    context.write({ type: 'proven', replica, proof });
    context.send(context.others, { type: 'proof', proof });
    context.outbox.output({ type: 'proven', replica, fault: 'equivocation', proof });
  }
}

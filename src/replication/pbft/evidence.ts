import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode, struct } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import { type PbftVote, statementBytes, voteCodec } from './statements.js';

/** An equivocation that a PBFT proof establishes. */
export interface PbftFault {
  /** The index of the replica that signed two conflicting statements. */
  readonly replica: number;
  /**
   * The kind of fault: `two-prepares` (for a primary, two pre-prepares), `two-commits` or `two-checkpoints`.
   */
  readonly fault: string;
  /** The view of both statements; 0 for checkpoints. */
  readonly view: number;
  /** The index that both statements are for. */
  readonly index: number;
}

const proofCodec = struct({ first: voteCodec, second: voteCodec });

/** Encodes two conflicting votes as a proof of at most 230 bytes. */
export const proofOf = (first: PbftVote, second: PbftVote): Uint8Array =>
  encode(proofCodec, { first, second });

/**
 * Returns whether no honest replica signs both votes. Two view changes for one view do not conflict, because
 * the checkpoint may move between them.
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
  const { replica, kind, view, index } = votes.first;
  for (const vote of [votes.first, votes.second])
    if (!keys.verify(replica, statementBytes(vote), vote.signature)) return null;
  return { replica, fault: `two-${kind}s`, view, index };
}

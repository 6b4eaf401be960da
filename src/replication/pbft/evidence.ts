import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode, struct } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import { type PbftVote, statementBytes, voteCodec } from './statements.js';

/** What a proof of PBFT shows. */
export interface PbftFault {
  /** Index of the replica that signed two statements which contradict each other. */
  readonly replica: number;
  /** `two-prepares` (of a primary: two pre-prepares), `two-commits` or `two-checkpoints`. */
  readonly fault: string;
  /** The view that both are of; 0 for checkpoints. */
  readonly view: number;
  /** The index that both are for. */
  readonly index: number;
}

const proofCodec = struct({ first: voteCodec, second: voteCodec });

/** The proof that two votes make, at most 230 bytes. */
export const proofOf = (first: PbftVote, second: PbftVote): Uint8Array =>
  encode(proofCodec, { first, second });

/** Whether no honest replica signs both. It may sign two view changes for one view: its checkpoint can move in between. */
export function areConflicting(a: PbftVote, b: PbftVote): boolean {
  if (a.kind === 'view-change' || a.kind === 'new-view') return false;
  const sameSlot = a.kind === b.kind && a.view === b.view && a.index === b.index;
  return a.replica === b.replica && sameSlot && !equalBytes(a.digest, b.digest);
}

/**
 * Checks the `proof` of a `proven` output of PBFT, offline: it takes nothing but the replicas' public keys.
 * Not shown: intent. A replica that came back without its log, or runs twice, signs such things too.
 * @returns null for anything that proves nothing; never throws
 */
export function verifyPbftProof(proof: Uint8Array, keys: Pick<Authenticator, 'verify'>): PbftFault | null {
  const votes = unlessRefused(() => decode(proofCodec, proof));
  if (!votes || !areConflicting(votes.first, votes.second)) return null;
  const { replica, kind, view, index } = votes.first;
  for (const vote of [votes.first, votes.second])
    if (!keys.verify(replica, statementBytes(vote), vote.signature)) return null;
  return { replica, fault: `two-${kind}s`, view, index };
}

import type { Voters } from '../../../../consortium/consensus/committee.js';
import type { Bls } from '../../../../crypto/bls/bls.js';
import {
  SignatureCollector,
  certificateCodec as signersCodec,
  verifyCertificate as verifySigners,
} from '../../../../crypto/bls/certificate.js';
import { equalBytes, equalOrAbsent, uint64, utf8 } from '../../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { unlessRefused } from '../../../../errors/error.js';
import { type Checkpoint, throwStateDiverged } from '../engine/engine.js';
import type { Chain } from './block.js';
import type { LinearContext } from './context.js';
import type { LinearMessage, VerifiedCheckpoint } from './messages.js';

/**
 * Once this many checkpoints are unstable, checkpoint votes go to all replicas, because the leader is
 * evidently not aggregating them.
 */
const BROADCAST_AFTER = 8;
/**
 * The number of unstable checkpoints at which a replica stops voting on blocks. It also bounds the checkpoint
 * votes kept per peer.
 */
export const MAX_UNSTABLE = 32;

type Vote = LinearMessage<'checkpoint'>;
const CHECKPOINT_DOMAIN = utf8('linear/1/checkpoint');

/** Returns the digest that a checkpoint vote signs. */
export const checkpointDigest = (
  { consortiumId }: Voters,
  { index, root }: Omit<Checkpoint, 'proof'>,
): Uint8Array => hash('replication', CHECKPOINT_DOMAIN, consortiumId, uint64(index), root);

/**
 * Certifies checkpoints with aggregate signatures. Only the first checkpoint within a block is signed, so the
 * cost is per block. Votes go to the leader, which broadcasts the aggregate; if it fails to, they go to all
 * replicas.
 */
export class LinearCheckpoints {
  /** The latest certified checkpoint that this replica has reached. */
  stable: VerifiedCheckpoint | null = null;
  /** A certified checkpoint that this replica has not reached yet. */
  #ahead: VerifiedCheckpoint | null = null;
  /** The index of the latest local checkpoint. */
  #reached = 0;
  /** This replica's votes after the stable checkpoint. */
  #own: Vote[] = [];
  /** The oldest of those votes as of the last heartbeat. */
  #oldest: Vote | undefined;
  /** Each replica's votes, by checkpoint index. */
  readonly #votes: Map<number, Vote>[];

  constructor(
    private readonly context: LinearContext,
    private readonly chain: Chain,
  ) {
    this.#votes = context.voters.keys.map(() => new Map());
  }

  get index(): number {
    return this.stable?.index ?? this.context.base;
  }

  /** Whether so many checkpoints are unstable that this replica must stop voting on blocks. */
  get isFull(): boolean {
    return this.#own.length >= MAX_UNSTABLE;
  }

  /** Handles a local checkpoint, and votes for it if it is the first in its block or the final one. */
  onLocalCheckpoint(index: number, root: Uint8Array, leader: number, isFinal = false): void {
    const { context } = this;
    const before = Math.max(this.#reached, this.index);
    this.#reached = index;
    if (isFinal || before < (this.chain.at(index)?.block.first ?? index)) {
      const signature = context.sign(checkpointDigest(context.voters, { index, root }));
      const vote = { type: 'checkpoint', index, root, signature } as const;
      this.#own.push(vote);
      context.send(this.#own.length >= BROADCAST_AFTER ? context.others : [leader], vote);
      this.onVote(context.self, vote, leader);
    }
    if (this.#ahead) this.onCertified(this.#ahead);
  }

  /** Counts an unverified vote. Signatures are verified in aggregate once a quorum agrees. */
  onVote(from: number, vote: Vote, leader: number): void {
    const { context } = this;
    const { voters } = context;
    const { index, root } = vote;
    const held = this.#votes[from]!;
    if (index <= this.index || held.has(index)) return;
    held.set(index, vote);
    if (held.size > MAX_UNSTABLE) held.delete(Math.min(...held.keys()));
    const matching = [...this.#votes.keys()].filter((each) =>
      equalOrAbsent(this.#votes[each]!.get(index)?.root ?? null, root),
    );
    if (matching.length < voters.quorum || index === this.#ahead?.index) return;
    const collector = new SignatureCollector(context.bls, voters.keys, checkpointDigest(voters, vote));
    for (const each of matching) collector.add(each, this.#votes[each]!.get(index)!.signature);
    const aggregate = collector.aggregate(voters.quorum);
    for (const each of collector.bad) {
      this.#votes[each]!.delete(index);
      context.refuse(each, 'bad-signature');
    }
    if (!aggregate) return;
    const checkpoint = { index, root, proof: encode(signersCodec(voters.size), aggregate) };
    if (leader === context.self) context.send(context.others, { type: 'stable', checkpoint, gone: false });
    this.onCertified(checkpoint as VerifiedCheckpoint);
  }

  /** Returns whether {@link onCertified} would keep this checkpoint. Otherwise it is not worth verifying. */
  hasUseFor({ index }: Checkpoint): boolean {
    return index > this.index && (index <= this.#reached || this.#ahead === null);
  }

  /** Returns whether a quorum signed the checkpoint. */
  verify(checkpoint: Checkpoint): checkpoint is VerifiedCheckpoint {
    const { voters, bls } = this.context;
    return isCertified(voters, bls, checkpoint);
  }

  /**
   * Handles a verified checkpoint. Among those ahead of this replica it keeps the first, because a slow
   * replica would never reach the latest.
   */
  onCertified(checkpoint: VerifiedCheckpoint): void {
    if (checkpoint.index <= this.index) return;
    if (checkpoint.index <= this.#reached) this.stabilize(checkpoint);
    else this.#ahead ??= checkpoint;
  }

  /**
   * Makes a verified checkpoint stable, once this replica has reached it.
   * @throws `EngineError` `STATE_DIVERGED` if the local state differs, since the replica must not answer
   * clients from it
   */
  stabilize(checkpoint: VerifiedCheckpoint): void {
    const { index, root } = checkpoint;
    if (index <= this.index) return;
    if (this.#own.some((vote) => vote.index === index && !equalBytes(vote.root, root))) {
      throwStateDiverged(index, decode(signersCodec(this.context.voters.size), checkpoint.proof).signers);
    }
    this.stable = checkpoint;
    if (this.#ahead && this.#ahead.index <= index) this.#ahead = null;
    this.#own = this.#own.filter((vote) => vote.index > index);
    for (const held of this.#votes) for (const each of held.keys()) if (each <= index) held.delete(each);
    this.chain.truncate(index, this.context.settings.kept);
    this.context.write({ type: 'stable', checkpoint });
    this.context.outbox.output({ type: 'stable', checkpoint });
  }

  /**
   * Broadcasts this replica's latest checkpoint vote if its oldest unstable checkpoint has not changed for a
   * whole heartbeat.
   */
  onHeartbeat(): void {
    if (this.#oldest && this.#oldest === this.#own[0]) {
      this.context.send(this.context.others, this.#own.at(-1)!);
    }
    this.#oldest = this.#own[0];
  }
}

/** Returns whether a quorum signed the checkpoint. Returns false for a malformed proof. */
export function isCertified(voters: Voters, bls: Bls, checkpoint: Checkpoint): boolean {
  const aggregate = unlessRefused(() => decode(signersCodec(voters.size), checkpoint.proof));
  return (
    aggregate !== null &&
    verifySigners(bls, voters.keys, voters.quorum, checkpointDigest(voters, checkpoint), aggregate)
  );
}

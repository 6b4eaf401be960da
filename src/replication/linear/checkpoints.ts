import type { Bls } from '../../crypto/bls/bls.js';
import {
  SignatureCollector,
  certificateCodec as signersCodec,
  verifyCertificate as verifySigners,
} from '../../crypto/bls/bls-certificate.js';
import { equalBytes, equalOrAbsent, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Voters } from '../../protocol/consensus/certificate.js';
import type { Checkpoint, EngineError } from '../engine/engine.js';
import type { Chain } from './chain.js';
import type { LinearContext } from './context.js';
import type { LinearMessage } from './messages.js';

/** Own checkpoints that are not stable, from which on votes go to all: the leader does not do its part. */
const BROADCAST_AFTER = 8;
/** Those from which on nothing more is voted for; and the votes that are held of each replica. */
export const MAX_UNSTABLE = 32;

type Vote = LinearMessage<'checkpoint'>;
const CHECKPOINT_DOMAIN = utf8('linear/1/checkpoint');

/** What is signed of a state. */
export const checkpointDigest = (
  { consortiumId }: Voters,
  { index, root }: Omit<Checkpoint, 'proof'>,
): Uint8Array => hash('replication', CHECKPOINT_DOMAIN, consortiumId, uint64(index), root);

/**
 * Which state a quorum has. Of the checkpoints within one block the first is signed, so that signatures are paid by the block here too.
 * Votes go to the leader, which shows their sum to all; and to all where it does not.
 */
export class LinearCheckpoints {
  /** The last one that a quorum and this replica have. */
  stable: Checkpoint | null = null;
  /** One that a quorum has, and this replica not yet. */
  #ahead: Checkpoint | null = null;
  /** Index of the last state that this replica has made. */
  #reached = 0;
  /** Own votes after the stable checkpoint. */
  #own: Vote[] = [];
  /** The oldest of them at the last heartbeat. */
  #oldest: Vote | undefined;
  /** Of each replica, by index. */
  readonly #votes: Map<number, Vote>[];

  constructor(
    private readonly context: LinearContext,
    private readonly chain: Chain,
  ) {
    this.#votes = context.voters.keys.map(() => new Map());
  }

  get index(): number {
    return this.stable?.index ?? 0;
  }

  /** Whether so much is not stable that this replica helps to decide no more. */
  get isFull(): boolean {
    return this.#own.length >= MAX_UNSTABLE;
  }

  /** This replica has made a state. */
  onLocalCheckpoint(index: number, root: Uint8Array, leader: number): void {
    const { context } = this;
    const before = Math.max(this.#reached, this.index);
    this.#reached = index;
    if (before < (this.chain.at(index)?.block.first ?? index)) {
      const signature = context.sign(checkpointDigest(context.voters, { index, root }));
      const vote = { type: 'checkpoint', index, root, signature } as const;
      this.#own.push(vote);
      context.send(this.#own.length >= BROADCAST_AFTER ? context.others : [leader], vote);
      this.onVote(context.self, vote, leader);
    }
    if (this.#ahead) this.onCertified(this.#ahead);
  }

  /** Takes a vote, unverified. */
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
    this.onCertified(checkpoint);
  }

  /** Whether a quorum signed it. */
  verify(checkpoint: Checkpoint): boolean {
    const { voters, bls } = this.context;
    return isCertified(voters, bls, checkpoint);
  }

  /** A checkpoint holds. Of those ahead the first is kept: a slow replica would never reach the latest. */
  onCertified(checkpoint: Checkpoint): void {
    if (checkpoint.index <= this.index) return;
    if (checkpoint.index <= this.#reached) this.stabilize(checkpoint);
    else this.#ahead ??= checkpoint;
  }

  /**
   * A checkpoint holds, and this replica has come so far.
   * @throws `EngineError` `ENGINE_MISUSED` when it came to another state: it must answer nobody from that
   */
  stabilize(checkpoint: Checkpoint): void {
    const { index, root } = checkpoint;
    if (index <= this.index) return;
    if (this.#own.some((vote) => vote.index === index && !equalBytes(vote.root, root)))
      throw new ConcordatError<EngineError>(
        { code: 'ENGINE_MISUSED', input: 'checkpoint', reason: 'diverged' },
        `a quorum has another state after entry ${index}: the state machine is not deterministic, or the store is damaged`,
      );
    this.stable = checkpoint;
    if (this.#ahead && this.#ahead.index <= index) this.#ahead = null;
    this.#own = this.#own.filter((vote) => vote.index > index);
    for (const held of this.#votes) for (const each of held.keys()) if (each <= index) held.delete(each);
    this.chain.truncate(index, this.context.settings.kept);
    this.context.write({ type: 'stable', checkpoint });
    this.context.outbox.output({ type: 'stable', checkpoint });
  }

  /** Where a vote has had no effect for a whole heartbeat, the latest goes to all. */
  onHeartbeat(): void {
    if (this.#oldest && this.#oldest === this.#own[0])
      this.context.send(this.context.others, this.#own.at(-1)!);
    this.#oldest = this.#own[0];
  }
}

/** Whether a quorum signed a checkpoint; false for a proof that is malformed. */
export function isCertified(voters: Voters, bls: Bls, checkpoint: Checkpoint): boolean {
  try {
    const aggregate = decode(signersCodec(voters.size), checkpoint.proof);
    return verifySigners(bls, voters.keys, voters.quorum, checkpointDigest(voters, checkpoint), aggregate);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return false;
  }
}

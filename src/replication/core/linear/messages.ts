import {
  certificateCodec,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutCertificateCodec,
  VOTE_PHASES,
  type VotePhase,
} from '../../../consortium/consensus/certificate.js';
import { type Statement, statementCodec } from '../../../consortium/signing/statement.js';
import {
  bool,
  bytes,
  type Codec,
  fixed,
  list,
  nullable,
  oneOf,
  struct,
  union,
  varint,
} from '../../../crypto/encoding/encoding.js';
import type { Checkpoint } from '../engine/engine.js';
import { type Block, blockCodec, type CertifiedBlock } from './block.js';

/** The most blocks in one response to a lagging replica. */
export const MAX_BLOCKS = 32;

/**
 * One round of voting on the block at a height. Round r takes place in view v + r, where v is the previous
 * block's view.
 */
export interface HeightRound {
  readonly height: number;
  readonly round: number;
}

/** A leader's proposal of a block. */
export interface BlockProposal extends HeightRound {
  readonly block: Block;
  /** The timeout certificate that ended the previous round, or null in round 0. */
  readonly justification: TimeoutCertificate | null;
}

/** A replica's progress, sent at heartbeats. It is unsigned, so it means nothing to third parties. */
export interface LinearStatus {
  readonly view: number;
  /** The highest view that the sender wants to enter. */
  readonly wish: number;
  /** The first height that the sender does not know to be decided. */
  readonly height: number;
  readonly committed: number;
  readonly stable: number;
  /** Whether the sender asks for everything that it lacks, including blocks that may still be in transit. */
  readonly asks: boolean;
  /** Whether the sender abstains after the loss of its log, so that nobody should wait for it to lead. */
  readonly abstains: boolean;
}

interface Signed {
  readonly signature: Uint8Array;
}

type Messages = {
  /** A proposal. Its signature is also the leader's prepare vote. */
  proposal: BlockProposal & Signed;
  vote: HeightRound & Signed & { readonly phase: VotePhase; readonly value: Uint8Array };
  certificate: { readonly certificate: QuorumCertificate };
  /**
   * Tells the leader of `round` that the sender has given up all earlier rounds, and reports the sender's
   * lock.
   */
  timeout: HeightRound & Signed & { readonly lock: CertifiedBlock | null };
  status: LinearStatus;
  /** Decided blocks, in order. */
  blocks: { readonly blocks: CertifiedBlock[] };
  /** A vote for a checkpoint that the sender has reached. */
  checkpoint: Signed & { readonly index: number; readonly root: Uint8Array };
  /**
   * A certified checkpoint. `gone` says that the sender has pruned the block that the receiver needs next.
   */
  stable: { readonly checkpoint: Checkpoint; readonly gone: boolean };
  proof: { readonly proof: Uint8Array };
};

type Records = {
  /** An accepted proposal, written before the first vote for it. */
  proposal: BlockProposal;
  signed: { readonly statement: Statement };
  locked: { readonly certificate: QuorumCertificate };
  /** A decided block. `block` is null if a `proposal` record of the same height already holds it. */
  decided: { readonly certificate: QuorumCertificate; readonly block: Block | null };
  view: { readonly view: number; readonly wish: number };
  stable: { readonly checkpoint: Checkpoint };
  proven: { readonly replica: number; readonly proof: Uint8Array };
  /** The replica lost its log, and abstains at all heights up to `through`; null while that is unknown. */
  abstains: { readonly through: number | null };
};

/** A message between replicas of the linear engine. */
export type LinearMessage<T extends keyof Messages = keyof Messages> = {
  [K in T]: { readonly type: K } & Messages[K];
}[T];
/** A message that belongs to the consensus of one height. */
export type HeightMessage = LinearMessage<'proposal' | 'vote' | 'certificate' | 'timeout'>;
/** A record in the linear engine's write-ahead log. */
export type LinearRecord<T extends keyof Records = keyof Records> = {
  [K in T]: { readonly type: K } & Records[K];
}[T];

/** Returns the height and round that a message belongs to. */
export function heightRoundOf(message: HeightMessage): HeightRound {
  if (message.type !== 'certificate') return message;
  return { height: message.certificate.epoch, round: message.certificate.slot.view };
}

/** Returns the message and record codecs for this number of replicas. Every length is bounded. */
export function linearCodecs(replicas: number): {
  readonly message: Codec<LinearMessage>;
  readonly record: Codec<LinearRecord>;
} {
  const digest = fixed(32, 'digest');
  const signature = fixed(96, 'signature');
  const proof = bytes(512 + replicas, 'proof');
  const certificate = certificateCodec(replicas);
  const certified = struct<CertifiedBlock>({ block: blockCodec, certificate });
  const checkpoint = struct<Checkpoint>({ index: varint, root: digest, proof });
  const heightRound = { height: varint, round: varint };
  const proposal = {
    ...heightRound,
    block: blockCodec,
    justification: nullable(timeoutCertificateCodec(replicas)),
  };
  return {
    message: union<Messages>({
      proposal: struct({ ...proposal, signature }),
      vote: struct({ ...heightRound, phase: oneOf(VOTE_PHASES), value: digest, signature }),
      certificate: struct({ certificate }),
      timeout: struct({ ...heightRound, lock: nullable(certified), signature }),
      status: struct({
        view: varint,
        wish: varint,
        height: varint,
        committed: varint,
        stable: varint,
        asks: bool,
        abstains: bool,
      }),
      blocks: struct({ blocks: list(certified, MAX_BLOCKS, 'blocks') }),
      checkpoint: struct({ index: varint, root: digest, signature }),
      stable: struct({ checkpoint, gone: bool }),
      proof: struct({ proof }),
    }),
    record: union<Records>({
      proposal: struct(proposal),
      signed: struct({ statement: statementCodec }),
      locked: struct({ certificate }),
      decided: struct({ certificate, block: nullable(blockCodec) }),
      view: struct({ view: varint, wish: varint }),
      stable: struct({ checkpoint }),
      proven: struct({ replica: varint, proof }),
      abstains: struct({ through: nullable(varint) }),
    }),
  };
}

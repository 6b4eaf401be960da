import {
  certificateCodec,
  timeoutCertificateCodec,
  type VerifiedCertificate,
  type VerifiedTimeouts,
  VOTE_PHASES,
} from '../../../../consortium/consensus/certificate.js';
import { statementCodec } from '../../../../consortium/signing/statement.js';
import type { VerifiedMark } from '../../../../consortium/signing/verified.js';
import {
  bool,
  bytes,
  type Codec,
  type Decoded,
  fixed,
  list,
  nullable,
  oneOf,
  struct,
  union,
  varint,
} from '../../../../crypto/encoding/encoding.js';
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

/** A leader's proposal of a block that this replica has accepted. */
export interface BlockProposal extends HeightRound {
  readonly block: Block;
  /** The timeout certificate that ended the previous round, or null in round 0. */
  readonly justification: VerifiedTimeouts | null;
}

/** A checkpoint whose aggregate signature this replica has verified. */
export type VerifiedCheckpoint = Checkpoint & VerifiedMark;

/** A replica's progress, sent at heartbeats. It is unsigned, so it means nothing to third parties. */
export type LinearStatus = LinearMessage<'status'>;

type Messages = Decoded<ReturnType<typeof linearCodecs>['message']>;
type Records = Decoded<ReturnType<typeof linearCodecs>['record']>;

/** A message between replicas of the linear engine. */
export type LinearMessage<T extends Messages['type'] = Messages['type']> = Extract<Messages, { type: T }>;
/** A message that belongs to the consensus of one height. */
export type HeightMessage = LinearMessage<'proposal' | 'vote' | 'certificate' | 'timeout'>;
/** A record in the linear engine's write-ahead log. */
export type LinearRecord<T extends Records['type'] = Records['type']> = Extract<Records, { type: T }>;

/** Returns the height and round that a message belongs to. */
export function heightRoundOf(message: HeightMessage): HeightRound {
  if (message.type !== 'certificate') return message;
  return { height: message.certificate.epoch, round: message.certificate.slot.view };
}

/** Returns the message and record codecs for this number of replicas. Every length is bounded. */
export function linearCodecs(replicas: number) {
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
  // Only verified certificates can be written to the log, so they are not verified again when it is read.
  const verified = certificate as Codec<VerifiedCertificate>;
  return {
    message: union({
      /** A proposal. Its signature is also the leader's prepare vote. */
      proposal: struct({ ...proposal, signature }),
      vote: struct({ ...heightRound, phase: oneOf(VOTE_PHASES), value: digest, signature }),
      certificate: struct({ certificate }),
      /**
       * Tells the leader of `round` that the sender has given up all earlier rounds, and reports the sender's
       * lock.
       */
      timeout: struct({ ...heightRound, lock: nullable(certified), signature }),
      status: struct({
        view: varint,
        /** The highest view that the sender wants to enter. */
        wish: varint,
        /** The first height that the sender does not know to be decided. */
        height: varint,
        committed: varint,
        stable: varint,
        /**
         * Whether the sender asks for everything that it lacks, including blocks that may still be in
         * transit.
         */
        asks: bool,
        /**
         * Whether the sender abstains after the loss of its log, so that nobody should wait for it to lead.
         */
        abstains: bool,
      }),
      /** Decided blocks, in order. */
      blocks: struct({ blocks: list(certified, MAX_BLOCKS, 'blocks') }),
      /** A vote for a checkpoint that the sender has reached. */
      checkpoint: struct({ index: varint, root: digest, signature }),
      /**
       * A certified checkpoint. `gone` says that the sender has pruned the block that the receiver needs
       * next.
       */
      stable: struct({ checkpoint, gone: bool }),
      proof: struct({ proof }),
    }),
    record: union({
      /** An accepted proposal, written before the first vote for it. */
      proposal: struct(proposal) as Codec<BlockProposal>,
      signed: struct({ statement: statementCodec }),
      locked: struct({ certificate: verified }),
      /** A decided block. `block` is null if a `proposal` record of the same height already holds it. */
      decided: struct({ certificate: verified, block: nullable(blockCodec) }),
      view: struct({ view: varint, wish: varint }),
      stable: struct({ checkpoint: checkpoint as Codec<VerifiedCheckpoint> }),
      proven: struct({ replica: varint, proof }),
      /**
       * The replica lost its log, and abstains at all heights up to `through`; null while that is unknown.
       */
      abstains: struct({ through: nullable(varint) }),
    }),
  };
}

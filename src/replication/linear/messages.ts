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
} from '../../crypto/encoding/encoding.js';
import {
  certificateCodec,
  type QuorumCertificate,
  type TimeoutCertificate,
  timeoutCertificateCodec,
  VOTE_PHASES,
  type VotePhase,
} from '../../protocol/consensus/certificate.js';
import { type Statement, statementCodec } from '../../protocol/signing/statement.js';
import type { Checkpoint } from '../engine/engine.js';
import { type Block, blockCodec, type CertifiedBlock } from './block.js';

/** Most blocks in one answer to a replica that is behind. */
export const MAX_BLOCKS = 32;

/** A round of a height. Round r is held in the view of the block before, plus r. */
export interface HeightRound {
  readonly height: number;
  readonly round: number;
}

/** What a leader wants decided. */
export interface BlockProposal extends HeightRound {
  readonly block: Block;
  /** What ended the round before; null in round 0. */
  readonly justification: TimeoutCertificate | null;
}

/** Where a replica stands. Not signed: it counts only for who hears it. */
export interface LinearStatus {
  readonly view: number;
  /** The highest view that it wants to be in. */
  readonly wish: number;
  /** The first height that it does not know to be decided. */
  readonly height: number;
  readonly committed: number;
  readonly stable: number;
  /** Whether it asks for all that it lacks, also for what may be under way. */
  readonly asks: boolean;
}

interface Signed {
  readonly signature: Uint8Array;
}

type Messages = {
  /** The signature is the leader's first vote. */
  proposal: BlockProposal & Signed;
  vote: HeightRound & Signed & { readonly phase: VotePhase; readonly value: Uint8Array };
  certificate: { readonly certificate: QuorumCertificate };
  /** To the leader of `round`: the sender has given up all rounds before, with this lock. */
  timeout: HeightRound & Signed & { readonly lock: CertifiedBlock | null };
  status: LinearStatus;
  /** Decided blocks, in order. */
  blocks: { readonly blocks: CertifiedBlock[] };
  /** The sender has this state. */
  checkpoint: Signed & { readonly index: number; readonly root: Uint8Array };
  /** A quorum has this state. `gone`: the sender no longer has the block that the receiver lacks. */
  stable: { readonly checkpoint: Checkpoint; readonly gone: boolean };
  proof: { readonly proof: Uint8Array };
};

type Records = {
  /** Written before the first vote for it. */
  proposal: BlockProposal;
  signed: { readonly statement: Statement };
  locked: { readonly certificate: QuorumCertificate };
  /** Without the block where a `proposal` of the open height has it. */
  decided: { readonly certificate: QuorumCertificate; readonly block: Block | null };
  view: { readonly view: number; readonly wish: number };
  stable: { readonly checkpoint: Checkpoint };
  proven: { readonly replica: number; readonly proof: Uint8Array };
};

/** What replicas say to each other. */
export type LinearMessage<T extends keyof Messages = keyof Messages> = {
  [K in T]: { readonly type: K } & Messages[K];
}[T];
/** What is said about one height. */
export type HeightMessage = LinearMessage<'proposal' | 'vote' | 'certificate' | 'timeout'>;
/** What a replica writes into its log. */
export type LinearRecord<T extends keyof Records = keyof Records> = {
  [K in T]: { readonly type: K } & Records[K];
}[T];

/** Height and round that a message is about. */
export function heightRoundOf(message: HeightMessage): HeightRound {
  if (message.type !== 'certificate') return message;
  return { height: message.certificate.epoch, round: message.certificate.slot.view };
}

/** The encodings among so many replicas; every length is bounded. */
export function linearCodecs(replicas: number): {
  readonly message: Codec<LinearMessage>;
  readonly record: Codec<LinearRecord>;
} {
  const [digest, signature, proof] = [
    fixed(32, 'digest'),
    fixed(96, 'signature'),
    bytes(512 + replicas, 'proof'),
  ];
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
    }),
  };
}

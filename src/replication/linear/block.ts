import { equalBytes, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, list, struct, varint } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { QuorumCertificate } from '../../protocol/consensus/certificate.js';
import { MAX_PAYLOAD } from '../engine/engine.js';

/** Most payloads of a block. */
export const MAX_PAYLOADS = 64;
/** Most bytes of all payloads of a block. */
export const MAX_BLOCK = MAX_PAYLOAD;

/** What is decided at one height. With its certificate it says where the next one begins, to who has none before it. */
export interface Block {
  /** The view in which it was first proposed: that of round 0 of the next height. */
  readonly view: number;
  /** Index of its first payload. */
  readonly first: number;
  readonly payloads: readonly Uint8Array[];
}

/** A block with a quorum's votes for it; the certificate's `epoch` is the height, its `slot.view` the round. */
export interface CertifiedBlock {
  readonly block: Block;
  readonly certificate: QuorumCertificate;
}

export const blockCodec = struct<Block>({
  view: varint,
  first: varint,
  payloads: list(bytes(MAX_PAYLOAD, 'payload'), MAX_PAYLOADS, 'payloads') as Codec<readonly Uint8Array[]>,
});

const BLOCK_DOMAIN = utf8('linear/1/block');
const digests = new WeakMap<Block, Uint8Array>();

/** The 32 bytes that are voted for. */
export function digestOf(block: Block): Uint8Array {
  const digest =
    digests.get(block) ??
    hash('replication', BLOCK_DOMAIN, uint64(block.view), uint64(block.first), ...block.payloads);
  digests.set(block, digest);
  return digest;
}

/** Whether the certificate is about this block; not whether it holds. */
export const isCertificateFor = (certificate: QuorumCertificate, block: Block): boolean =>
  equalBytes(certificate.value, digestOf(block));

/** Index of the last payload. */
export const lastIndexOf = ({ first, payloads }: Block): number => first + payloads.length - 1;

/** Bytes of all payloads. */
export const sizeOf = (payloads: readonly Uint8Array[]): number =>
  payloads.reduce((sum, { length }) => sum + length, 0);

/** Bytes of a block with its certificate, about; never none. */
export const weightOf = ({ block }: CertifiedBlock): number => 256 + sizeOf(block.payloads);

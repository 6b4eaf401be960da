import type { QuorumCertificate, VerifiedCertificate } from '../../../../consortium/consensus/certificate.js';
import { equalBytes, uint64, utf8 } from '../../../../crypto/encoding/bytes.js';
import { bytes, type Decoded, list, struct, varint } from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { getOrInsert } from '../../../../data/maps.js';
import { partitionPoint } from '../../../../data/schema/integer.js';
import { MAX_PAYLOAD } from '../engine/engine.js';

/** The most payloads in a block. */
export const MAX_PAYLOADS = 64;
/** The most bytes in all payloads of a block together. */
export const MAX_BLOCK = MAX_PAYLOAD;

/**
 * The value that is decided at one height. A certified block tells a replica where the next one starts, even
 * without the earlier blocks.
 */
export type Block = Decoded<typeof blockCodec>;

/**
 * A block with a quorum certificate. The certificate's `epoch` is the height, and its `slot.view` is the
 * round.
 */
export interface CertifiedBlock {
  readonly block: Block;
  readonly certificate: QuorumCertificate;
}

/** A block whose commit certificate this replica has verified. */
export type DecidedBlock = CertifiedBlock & { readonly certificate: VerifiedCertificate };

export const blockCodec = struct({
  /** The view in which the block was first proposed. Round 0 of the next height is held in this view. */
  view: varint,
  /** The index of the block's first payload. */
  first: varint,
  payloads: list(bytes(MAX_PAYLOAD, 'payload'), MAX_PAYLOADS, 'payloads'),
});

const BLOCK_DOMAIN = utf8('linear/1/block');
const digests = new WeakMap<Block, Uint8Array>();

/** Returns the block's 32-byte digest, which votes sign. */
export function digestOf(block: Block): Uint8Array {
  return getOrInsert(digests, block, () =>
    hash('replication', BLOCK_DOMAIN, uint64(block.view), uint64(block.first), ...block.payloads),
  );
}

/** Returns whether the certificate names this block. It does not verify the signature. */
export const isCertificateFor = (certificate: QuorumCertificate, block: Block): boolean =>
  equalBytes(certificate.value, digestOf(block));

/** Returns the index of the block's last payload. */
export const lastIndexOf = ({ first, payloads }: Block): number => first + payloads.length - 1;

/** Returns the total length of the payloads in bytes. */
export const sizeOf = (payloads: readonly Uint8Array[]): number =>
  payloads.reduce((sum, { length }) => sum + length, 0);

/** Estimates the bytes of a block with its certificate. Never zero. */
export const weightOf = ({ block }: CertifiedBlock): number => 256 + sizeOf(block.payloads);

/** The retained decided blocks, in order. A state transfer leaves a gap. */
export class Chain {
  readonly #blocks: DecidedBlock[] = [];

  /**
   * The highest block. It is never pruned, because it tells the replica which height is being decided, and so
   * keeps it from voting at an earlier one.
   */
  get tip(): DecidedBlock | undefined {
    return this.#blocks.at(-1);
  }

  /** Inserts a block that the chain does not have yet. */
  add(decided: DecidedBlock): void {
    this.#blocks.splice(this.#find(decided.block.first), 0, decided);
  }

  /** Returns the block that contains the payload with this index. */
  at(index: number): DecidedBlock | undefined {
    const found = this.#blocks[this.#find(index)];
    return found && found.block.first <= index ? found : undefined;
  }

  /** Returns the blocks with payloads after `index`, and always at least the tip. */
  after(index: number): DecidedBlock[] {
    return this.#blocks.slice(this.#cut(index));
  }

  /** Prunes all blocks except those {@link after} `index` and up to `kept` bytes before them. */
  truncate(index: number, kept: number): void {
    let cut = this.#cut(index);
    for (let left = kept; cut > 0; cut--) {
      left -= weightOf(this.#blocks[cut - 1]!);
      if (left < 0) break;
    }
    this.#blocks.splice(0, cut);
  }

  #cut(index: number): number {
    return Math.min(this.#find(index + 1), this.#blocks.length - 1);
  }

  /** Returns the array position of the first block that ends at `index` or later. */
  #find(index: number): number {
    return partitionPoint(this.#blocks, ({ block }) => lastIndexOf(block) < index);
  }
}

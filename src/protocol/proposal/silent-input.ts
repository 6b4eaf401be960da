import { bytes, type Codec, fixed, struct, u16 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { VERSION_DIGEST_LENGTH } from '../../data/conflict/conflict.js';
import type { Manifest } from '../config/manifest.js';
import { type Statement, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type DraftHeader, MAX_TABLE_ROWS } from './draft.js';

/**
 * An input that did not attest a draft. It signed the digest of all its records with the first part of its
 * sketch, so any bank that holds the common records can check its column. The leader need neither wait for it
 * nor redraft without it.
 */
export interface NonAttester {
  /** The index of the bank. */
  readonly bank: number;
  /** The digest of all its records under the sketch key, 32 bytes, from the first part of its sketch. */
  readonly records: Uint8Array;
  /** The digest of the symbols in that part, 32 bytes. */
  readonly symbols: Uint8Array;
  /** The bank's Ed25519 signature over that part, 64 bytes. */
  readonly signature: Uint8Array;
  /** The bank's versions in the rows where the conflict table hides them, 16 bytes each, concatenated. */
  readonly versions: Uint8Array;
}

export const nonAttesterCodec: Codec<NonAttester> = struct<NonAttester>({
  bank: u16,
  records: fixed(32, 'records'),
  symbols: fixed(32, 'symbols'),
  signature: fixed(64, 'signature'),
  versions: bytes(VERSION_DIGEST_LENGTH * MAX_TABLE_ROWS, 'versions'),
});

/** A part of a sketch with its symbols replaced by their digest. */
export interface HashedSketchPart {
  readonly epoch: number;
  readonly view: number;
  readonly part: number;
  /** The digest of the symbols, 32 bytes. */
  readonly symbols: Uint8Array;
  /** The digest of all the bank's records; null except in part 0. */
  readonly records: Uint8Array | null;
}

/**
 * Returns the statement for a part of a sketch. It has the symbols by digest, so the signature can be
 * verified without them.
 */
export function hashedSketchStatement({ epoch, view, part, symbols, records }: HashedSketchPart): Statement {
  const body = records ? hash('statement', symbols, records) : symbols;
  return { type: 'sketch', epoch, slot: { view, index: part }, body };
}

/** Verifies that a non-attesting bank signed for these records in the view of the draft. */
export function verifyNonAttester(
  manifest: Manifest,
  suite: Suite,
  { epoch, slot }: DraftHeader,
  { bank, records, symbols, signature }: NonAttester,
): boolean {
  const statement = hashedSketchStatement({
    epoch,
    view: slot.view,
    part: 0,
    symbols,
    records,
  });
  const digest = statementDigest(manifest.consortiumId, statement);
  return suite.identity.verify(manifest.banks[bank]!.identity, digest, signature);
}

import { bytes, type Codec, fixed, struct, u16 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { VERSION_DIGEST_LENGTH } from '../../data/conflict/conflict.js';
import type { Manifest } from '../config/manifest.js';
import { type Statement, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type DraftHeader, MAX_TABLE_ROWS } from './draft.js';

/**
 * An input that did not attest a draft. It had signed for all its records with the first part of its sketch, so whoever holds
 * the records under U can tell whether the draft has its column right: nobody need wait for it, nor draft without it.
 */
export interface NonAttester {
  /** Index of the bank. */
  readonly bank: number;
  /** Digest of all its records under the view's key, 32 bytes, as it stands in the first part of its sketch. */
  readonly records: Uint8Array;
  /** Digest of the symbols that it signed with it, 32 bytes. */
  readonly symbols: Uint8Array;
  /** Its Ed25519 signature over the first part of its sketch, 64 bytes. */
  readonly signature: Uint8Array;
  /** Its versions, 16 bytes each, in the rows of the draft's table that show no digest of them, one after the other. */
  readonly versions: Uint8Array;
}

export const nonAttesterCodec: Codec<NonAttester> = struct<NonAttester>({
  bank: u16,
  records: fixed(32, 'records'),
  symbols: fixed(32, 'symbols'),
  signature: fixed(64, 'signature'),
  versions: bytes(VERSION_DIGEST_LENGTH * MAX_TABLE_ROWS, 'versions'),
});

/** A part of a sketch as it is signed. */
export interface HashedSketchPart {
  readonly epoch: number;
  readonly view: number;
  readonly part: number;
  /** Digest of its symbols, 32 bytes. */
  readonly symbols: Uint8Array;
  /** Digest of all records of the bank; null but in part 0. */
  readonly records: Uint8Array | null;
}

/** What a bank signs with a part of its sketch: whoever is shown later that it signed for its records need not see the symbols. */
export function hashedSketchStatement({ epoch, view, part, symbols, records }: HashedSketchPart): Statement {
  const body = records ? hash('statement', symbols, records) : symbols;
  return { type: 'sketch', epoch, slot: { view, index: part }, body };
}

/** Whether a bank signed for these records in the view of the draft. */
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

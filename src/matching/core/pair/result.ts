/**
 * The pair result: the one statement that two banks sign in a period. It shows nothing of the rows. Its signature has a
 * hash domain of its own, so it is not valid in an epoch or in the log.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import {
  bool,
  type Codec,
  encode,
  fixed,
  nullable,
  struct,
  text,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { MAX_NAME_BYTES } from '../../../data/schema/field.js';
import { SIDES } from '../rows.js';
import type { BothSides, PairOutcome, ReconciledTotal } from '../types.js';

/**
 * A pair result. `first` and `second` are the banks' names. Through `parent`, `withdrawals` and `body` it commits to all
 * standing matches: those of its parent, less the withdrawn ones, and its own.
 */
export interface PairResult extends BothSides<string> {
  /** The id of the manifest with the rules and the keys, which binds the version of the protocol too. */
  readonly consortiumId: Uint8Array;
  /** The number of the result in the pair's chain, from 1. */
  readonly period: number;
  /** The digest of the result before, or null for the first. */
  readonly parent: Uint8Array | null;
  /** The day on which each bank says that it read its export, since 1970-01-01. Each vouches only for its own. */
  readonly days: BothSides<number>;
  /** Whether it dissolves all earlier matches, and voids any other result with its parent. */
  readonly isRestart: boolean;
  /** The root of the salted tree of new matches, which also binds both banks' rows and manual matches. */
  readonly body: Uint8Array;
  /** The salted hash of the names of the withdrawn matches. */
  readonly withdrawals: Uint8Array;
  /** The result of {@link balanceDigest}. */
  readonly balance: Uint8Array;
}

/** A pair result with the Ed25519 signatures of both banks on its digest. */
export interface CoSignedResult {
  readonly result: PairResult;
  readonly signatures: BothSides<Uint8Array>;
}

/** A result with all that stands behind it. */
export interface ComputedPair {
  readonly result: PairResult;
  readonly outcome: PairOutcome;
  /** The key of the result's salts. Receipts need it. */
  readonly bodyKey: Uint8Array;
}

/** A result that both banks have signed, with all that stands behind it. */
export interface CoSignedPair extends ComputedPair, CoSignedResult {}

export const signatureCodec: Codec<Uint8Array> = fixed(64, 'signature');
export const digestCodec: Codec<Uint8Array> = fixed(32, 'digest');
const nameCodec = text(MAX_NAME_BYTES, 'name');

const pairResultCodec: Codec<PairResult> = struct<PairResult>({
  consortiumId: digestCodec,
  first: nameCodec,
  second: nameCodec,
  period: varint,
  parent: nullable(digestCodec),
  days: struct<BothSides<number>>({ first: varint, second: varint }),
  isRestart: bool,
  body: digestCodec,
  withdrawals: digestCodec,
  balance: digestCodec,
});

export const coSignedResultCodec: Codec<CoSignedResult> = struct<CoSignedResult>({
  result: pairResultCodec,
  signatures: struct<BothSides<Uint8Array>>({ first: signatureCodec, second: signatureCodec }),
});

/** Returns the digest of a result, which both banks sign. It can be guessed only with the pair's secret. */
export const pairResultDigest = (result: PairResult): Uint8Array =>
  hash('pair-result', encode(pairResultCodec, result));

/** Returns the salt that opens a result's agreed balance, and nothing else. */
export const balanceSalt = (bodyKey: Uint8Array): Uint8Array =>
  hash('pair-body', bodyKey, utf8('agreed balance'));

/** Returns the commitment to an agreed balance, as in `PairOutcome.agreed`. */
export function balanceDigest(salt: Uint8Array, agreed: readonly ReconciledTotal[]): Uint8Array {
  const totals = agreed.map(({ account, currency, ours, theirs }) => [
    account,
    currency,
    `${ours}`,
    `${theirs}`,
  ]);
  return hash('pair-balance', salt, utf8(JSON.stringify(totals)));
}

/** Returns whether a result names this manifest and two of its banks in the right order, and both have signed it. */
export function isCoSigned(
  { manifest, suite }: { readonly manifest: Manifest; readonly suite: Pick<Suite, 'identity'> },
  { result, signatures }: CoSignedResult,
): boolean {
  if (!equalBytes(result.consortiumId, manifest.consortiumId) || result.first >= result.second) return false;
  return SIDES.every((side) => {
    const key = manifest.banks[manifest.indexOf(result[side])]?.identity;
    return key !== undefined && suite.identity.verify(key, pairResultDigest(result), signatures[side]);
  });
}

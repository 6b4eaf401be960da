/** The pair result: the one statement that two banks sign about their rows in a period. It shows nothing of the rows. */

import { type Codec, encode, fixed, nullable, struct, varint } from '../../../crypto/encoding/encoding.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { SIDES } from '../rows.js';
import { isStatementSigned, type MatchingStatement, signatureCodec, type Verifier } from '../signing.js';
import type { BothSides } from '../types.js';

/** A pair result. `first` and `second` are the banks' indexes in the manifest; the first's name sorts first. */
export interface PairResult extends BothSides<number> {
  readonly period: number;
  /**
   * The period of the pair's last confirmed result before this one, or null if there is none. By signing, both banks
   * give up any result that they signed in between.
   */
  readonly previous: number | null;
  /** The root of the salted tree of matches, which also binds both banks' rows and manual actions. */
  readonly body: Uint8Array;
}

/** A pair result with the Ed25519 signatures of both banks. */
export interface CoSignedResult {
  readonly result: PairResult;
  readonly signatures: BothSides<Uint8Array>;
}

const pairResultCodec: Codec<PairResult> = struct<PairResult>({
  period: varint,
  first: varint,
  second: varint,
  previous: nullable(varint),
  body: fixed(32, 'body'),
});

export const coSignedResultCodec: Codec<CoSignedResult> = struct<CoSignedResult>({
  result: pairResultCodec,
  signatures: struct<BothSides<Uint8Array>>({ first: signatureCodec, second: signatureCodec }),
});

/** Returns the digest of a result, without its signatures. It can be guessed only with the pair's secret. */
export const pairResultDigest = (result: PairResult): Uint8Array =>
  hash('pair-result', encode(pairResultCodec, result));

/** Returns the statement that each bank signs for a result. */
export const resultStatement = (result: PairResult): MatchingStatement => ({
  type: 'result',
  period: result.period,
  body: pairResultDigest(result),
});

/** Returns whether a result names two banks of the manifest in the right order, and both have signed it. */
export function isCoSigned(verifier: Verifier, { result, signatures }: CoSignedResult): boolean {
  const first = verifier.manifest.banks[result.first];
  const second = verifier.manifest.banks[result.second];
  if (!first || !second || first.id >= second.id) return false;
  const statement = resultStatement(result);
  return SIDES.every((side) => isStatementSigned(verifier, result[side], statement, signatures[side]));
}

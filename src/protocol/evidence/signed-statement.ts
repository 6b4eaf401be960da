import { bytes, type Codec, struct } from '../../crypto/encoding/encoding.js';
import type { Manifest } from '../config/manifest.js';
import { type Statement, type StatementType, statementCodec, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';

/** A statement with its bank's signature: BLS (96 bytes) for votes, timeouts and results, else Ed25519 (64 bytes). */
export interface SignedStatement {
  /** What was signed. */
  readonly statement: Statement;
  /** The bank's, over the statement's digest. */
  readonly signature: Uint8Array;
}

/** Strict encoding of a testimony. */
export const signedStatementCodec: Codec<SignedStatement> = struct<SignedStatement>({
  statement: statementCodec,
  signature: bytes(96, 'signature'),
});

/** Statements that are signed with BLS, because they are aggregated; all others with Ed25519. */
export const BLS_STATEMENTS: ReadonlySet<StatementType> = new Set(['prepare', 'commit', 'timeout', 'result']);

/** Whether `bank` signed this testimony's statement. Never throws. */
export function verifySignedStatement(
  manifest: Manifest,
  suite: Suite,
  bank: number,
  signed: SignedStatement,
): boolean {
  const entry = manifest.banks[bank];
  if (!entry) return false;
  const digest = statementDigest(manifest.consortiumId, signed.statement);
  return BLS_STATEMENTS.has(signed.statement.type)
    ? suite.bls.verify(manifest.keys[bank]!, digest, signed.signature)
    : suite.identity.verify(entry.identity, digest, signed.signature);
}

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import {
  type Statement,
  type StatementType,
  statementCodec,
  statementDigest,
} from '../../../consortium/signing/statement.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { bytes, type Codec, struct } from '../../../crypto/encoding/encoding.js';

/**
 * A statement with a bank's signature: BLS (96 bytes) for votes, timeouts, results and resolutions, and
 * otherwise Ed25519 (64 bytes).
 */
export interface SignedStatement {
  /** The statement that was signed. */
  readonly statement: Statement;
  /** The bank's signature over the statement's digest. */
  readonly signature: Uint8Array;
}

export const signedStatementCodec: Codec<SignedStatement> = struct<SignedStatement>({
  statement: statementCodec,
  signature: bytes(96, 'signature'),
});

/**
 * The statement types that are signed with BLS, because their signatures are aggregated. All others use
 * Ed25519.
 */
export const BLS_STATEMENTS: ReadonlySet<StatementType> = new Set([
  'prepare',
  'commit',
  'timeout',
  'result',
  'resolution',
]);

/** Returns whether `bank` signed the statement. Never throws. */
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

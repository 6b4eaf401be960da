/** The seal of a period, its JSON document and its verification. */

import { canonicalBytes, expectSummary, readManifest } from '../../../consortium/manifest/documents.js';
import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import type { Bls } from '../../../crypto/bls/bls.js';
import { type Certificate, certificateCodec, verifyCertificate } from '../../../crypto/bls/certificate.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import {
  type Codec,
  decode,
  encode,
  list,
  mapped,
  nullable,
  restricted,
  struct,
  varint,
} from '../../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import { type CoSignedResult, coSignedResultCodec, isCoSigned } from '../pair/result.js';
import { matchingDigest } from '../signing.js';
import { isConfirmed, type PeriodStatements, periodStatementCodec } from './statement.js';

/** The seal of a consortium of three or more banks: the statements that count, signed by a quorum. */
export interface ConsortiumSeal {
  readonly type: 'consortium';
  readonly period: number;
  readonly statements: PeriodStatements;
  readonly certificate: Certificate;
}

/** The seal of two parties: their co-signed result. */
export interface TwoPartySeal {
  readonly type: 'pair';
  readonly period: number;
  readonly result: CoSignedResult;
}

/** The record of which pairs completed a period. */
export type PeriodSeal = ConsortiumSeal | TwoPartySeal;

/** The reasons why the seal of a period is refused, apart from a malformed document. */
export type PeriodSealError =
  /** The seal belongs to another manifest. */
  | { readonly code: 'SEAL_WRONG_CONSORTIUM' }
  /** The seal lacks the signatures of a quorum, or of both parties. */
  | { readonly code: 'SEAL_PERIOD_INVALID'; readonly period: number };

function statementsCodec(size: number): Codec<PeriodStatements> {
  const codec = list(nullable(periodStatementCodec(size)), size, 'statements') as Codec<PeriodStatements>;
  return restricted(codec, 'statements', ({ length }) => length === size);
}

/** Returns the codec of a seal in a consortium of `size` banks. */
export const consortiumSealCodec = (size: number): Codec<ConsortiumSeal> =>
  mapped(
    struct<Omit<ConsortiumSeal, 'type'>>({
      period: varint,
      statements: statementsCodec(size),
      certificate: certificateCodec(size),
    }),
    (seal: ConsortiumSeal) => seal,
    (seal) => ({ type: 'consortium', ...seal }),
  );

/** Returns the seal that a co-signed result is for two parties. */
export const twoPartySeal = ({ result, signatures }: CoSignedResult): TwoPartySeal => ({
  type: 'pair',
  period: result.period,
  result: { result, signatures },
});

const twoPartySealCodec = mapped(coSignedResultCodec, (seal: TwoPartySeal) => seal.result, twoPartySeal);

/** The manifest decides the form of its seals, so that two members of a larger consortium cannot make one. */
const sealCodecOf = (manifest: Manifest): Codec<PeriodSeal> =>
  manifest.size === 2 ? twoPartySealCodec : consortiumSealCodec(manifest.size);

/** Returns the digest that a quorum signs with BLS. */
export const sealDigest = (manifest: Manifest, period: number, statements: PeriodStatements): Uint8Array =>
  matchingDigest(manifest, {
    type: 'seal',
    period,
    body: encode(statementsCodec(manifest.size), statements),
  });

/** Returns whether a quorum has signed the seal's period and statements. */
export function isCertified(manifest: Manifest, bls: Bls, seal: ConsortiumSeal): boolean {
  const digest = sealDigest(manifest, seal.period, seal.statements);
  return verifyCertificate(bls, manifest.keys, manifest.quorum, digest, seal.certificate);
}

/** Returns the indexes of the banks whose pair with `bank` a seal confirms, ascending. */
export function confirmedPeers(seal: PeriodSeal, bank: number): number[] {
  if (seal.type === 'pair') return [1 - bank];
  const { statements } = seal;
  return (statements[bank]?.pairs ?? []).filter((peer) => isConfirmed(statements, bank, peer));
}

/**
 * The seal of a period of matching as JSON, as in `seal.json`. `canonical` is the seal itself, and every other member
 * is a summary for people. A document whose summary disagrees with its bytes is refused.
 * @category Verifying
 * @experimental
 */
export interface PeriodSealDocument {
  /** The kind of document. */
  readonly format: 'concordat-period-seal';
  /** The version of the format. */
  readonly version: 1;
  /** The digest of the manifest, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The number of the period, from 1. */
  readonly period: number;
  /** The numbers of pairs of banks whose result has effect, and of all other pairs. */
  readonly pairs: { readonly confirmed: number; readonly unconfirmed: number };
  /** The names of the banks that have no statement in the seal. None of their pairs is confirmed. */
  readonly absent: readonly string[];
  /** The names of the banks that signed the seal. */
  readonly signers: readonly string[];
  /** The consortium's id and the seal's canonical bytes, in hexadecimal. */
  readonly canonical: string;
}

/** Returns the JSON document of a seal that was made under this manifest. */
export function periodSealDocument(manifest: Manifest, seal: PeriodSeal): PeriodSealDocument {
  const names = manifest.banks.map(({ id }) => id);
  const confirmed = names.reduce((sum, _, bank) => sum + confirmedPeers(seal, bank).length, 0) / 2;
  return {
    format: 'concordat-period-seal',
    version: 1,
    consortiumId: toHex(manifest.consortiumId),
    period: seal.period,
    pairs: { confirmed, unconfirmed: (manifest.size * (manifest.size - 1)) / 2 - confirmed },
    absent: seal.type === 'pair' ? [] : names.filter((_, bank) => !seal.statements[bank]),
    signers: seal.type === 'pair' ? names : seal.certificate.signers.map((bank) => names[bank]!),
    canonical: toHex(manifest.consortiumId) + toHex(encode(sealCodecOf(manifest), seal)),
  };
}

/**
 * Reads a seal from untrusted parsed JSON, and verifies it.
 * @throws {@link PeriodSealError}, or a `DOCUMENT_…` or `ENCODING_…` code
 */
export function checkPeriodSeal(manifest: Manifest, document: unknown, suite: SignatureSuite): PeriodSeal {
  const canonical = canonicalBytes('period-seal', document);
  if (!equalBytes(canonical.subarray(0, 32), manifest.consortiumId))
    throw new ConcordatError<PeriodSealError>(
      { code: 'SEAL_WRONG_CONSORTIUM' },
      'the seal belongs to another manifest',
    );
  const seal = decode(sealCodecOf(manifest), canonical.subarray(32));
  expectSummary('period-seal', document, periodSealDocument(manifest, seal));
  const isValid =
    seal.type === 'pair'
      ? isCoSigned({ manifest, suite }, seal.result)
      : isCertified(manifest, suite.bls, seal);
  if (isValid) return seal;
  throw new ConcordatError<PeriodSealError>(
    { code: 'SEAL_PERIOD_INVALID', period: seal.period },
    `the seal of period ${seal.period} is not signed by ${seal.type === 'pair' ? 'both parties' : 'a quorum'}`,
  );
}

/**
 * The facts that a valid seal of a period establishes.
 * @category Verifying
 * @experimental
 */
export interface VerifiedPeriodSeal extends Omit<PeriodSealDocument, 'format' | 'version' | 'canonical'> {
  /**
   * Only for two parties: the period of the result that this one follows, or null for their first. Both parties have
   * given up any result in between, so its seal and receipts no longer count.
   */
  readonly previous?: number | null;
  /** For each bank, by name, the names of the banks with which its result is confirmed. */
  readonly confirmed: ReadonlyMap<string, readonly string[]>;
  /** Whether one process made all keys, as in `concordat match`. Such a seal proves nothing to others. */
  readonly dryRun: boolean;
}

/**
 * Verifies the seal of a period of matching against a manifest, offline. With at most f Byzantine banks, a valid seal
 * is the only one for its period, and shows which pairs of banks have a result with effect. It shows nothing about
 * their rows. The seal of two parties is a result that both have signed.
 *
 * The manifest must come from a source that you trust. Check `period` and `dryRun` yourself.
 *
 * @param manifest the parsed JSON of `manifest.json`
 * @param seal the parsed JSON of `seal.json`
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for a malformed document, `MANIFEST_…` or
 * `BLS_…` for an invalid manifest, and `SEAL_WRONG_CONSORTIUM` or `SEAL_PERIOD_INVALID` for an invalid seal
 * @category Verifying
 * @experimental
 */
export async function verifyPeriodSeal(manifest: unknown, seal: unknown): Promise<VerifiedPeriodSeal> {
  const suite = await loadSuite();
  const trusted = readManifest(manifest, suite);
  const verified = checkPeriodSeal(trusted, seal, suite);
  const { consortiumId, period, pairs, absent, signers } = periodSealDocument(trusted, verified);
  const names = trusted.banks.map(({ id }) => id);
  const confirmed = new Map(
    names.map((name, bank) => [name, confirmedPeers(verified, bank).map((peer) => names[peer]!)]),
  );
  const link = verified.type === 'pair' && { previous: verified.result.result.previous };
  return { consortiumId, period, ...link, pairs, absent, signers, confirmed, dryRun: trusted.dryRun };
}

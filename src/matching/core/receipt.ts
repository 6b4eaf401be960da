/**
 * Receipts: proofs for a third party that two banks matched certain rows, in a result that has effect.
 *
 * A receipt leads from the rows to a leaf of the result's body, from the body to both banks' signatures, and from the
 * result to the statement of the issuing bank in the period's seal. For two parties, the result is the seal.
 */

import { canonicalBytes, expectSummary, readManifest } from '../../consortium/manifest/documents.js';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../consortium/signing/suite.js';
import { equalBytes, toHex, uint64 } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  decode,
  encode,
  fixed,
  list,
  oneOf,
  struct,
  u32,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError, refusalOf } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { leafHash, verifyInclusion } from '../../crypto/merkle/merkle.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import type { MatchingRules } from '../../data/schema/matching/rules.js';
import { type Row, toRow } from '../../data/schema/row.js';
import { formatValue, type Value } from '../../data/schema/value.js';
import {
  BODY_DEPTH,
  BODY_SIZE,
  type BodyProof,
  BodyTree,
  type ReconciledMatch,
  reconciledMatchCodec,
  saltedLeaf,
} from './pair/body.js';
import { type CoSignedResult, coSignedResultCodec, isCoSigned, pairResultDigest } from './pair/result.js';
import {
  checkPeriodSeal,
  type PeriodSeal,
  type PeriodSealDocument,
  periodSealDocument,
} from './period/seal.js';
import { isConfirmed, statementTree } from './period/statement.js';
import { otherSide, SIDES, type Side, sharedRow } from './rows.js';

/** The reasons why a receipt is refused, apart from a malformed document or an invalid seal. */
const FAULTS = {
  RECEIPT_RESULT_UNSIGNED: 'the pair’s result is not signed by both parties',
  RECEIPT_RESULT_UNCONFIRMED: 'the seal does not confirm the pair’s result',
  RECEIPT_MATCH_NOT_IN_RESULT: 'the pair’s result does not contain this match',
} as const;

/** The error for a receipt that does not prove its match. */
export type MatchReceiptError = { readonly code: keyof typeof FAULTS };

/** A co-signed result, with the proof that one of its banks has stated it in the seal. */
export interface SealedResult {
  readonly coSigned: CoSignedResult;
  /** The side of that bank. */
  readonly issuer: Side;
  /** The path in the tree of its statement. It is empty for two parties. */
  readonly path: Uint8Array[];
}

const hashes = list(fixed(32, 'hash'), BODY_DEPTH, 'path');

export const sealedResultCodec: Codec<SealedResult> = struct<SealedResult>({
  coSigned: coSignedResultCodec,
  issuer: oneOf(SIDES, 'side'),
  path: hashes,
});

/**
 * Returns each result that a bank has stated in a seal, with its proof, by the index of the other bank.
 * @param completed the bank's co-signed results of the period, also those that the seal does not confirm
 */
export function sealedResults(
  seal: PeriodSeal,
  bank: number,
  completed: readonly CoSignedResult[],
): Map<number, SealedResult> {
  const issuerOf = ({ result }: CoSignedResult): Side => (result.first === bank ? 'first' : 'second');
  if (seal.type === 'pair')
    return new Map([[1 - bank, { coSigned: seal.result, issuer: issuerOf(seal.result), path: [] }]]);
  const stated = new Set(seal.statements[bank]?.pairs);
  const results = new Map(
    completed
      .map((each) => [each.result[otherSide(issuerOf(each))], each] as const)
      .filter(([peer]) => stated.has(peer)),
  );
  const tree = statementTree(
    seal.statements.map((_, peer) =>
      results.has(peer) ? pairResultDigest(results.get(peer)!.result) : null,
    ),
  );
  return new Map(
    [...results].map(([peer, coSigned]) => [
      peer,
      { coSigned, issuer: issuerOf(coSigned), path: tree.proof(peer) },
    ]),
  );
}

/** The canonical part of a receipt. */
export interface MatchReceipt {
  readonly sealed: SealedResult;
  readonly proof: BodyProof;
  readonly match: ReconciledMatch;
}

const receiptCodec = (rules: MatchingRules): Codec<MatchReceipt> =>
  struct<MatchReceipt>({
    sealed: sealedResultCodec,
    proof: struct<BodyProof>({ salt: fixed(32, 'salt'), position: u32, path: hashes }),
    match: reconciledMatchCodec(rules),
  });

/** Returns the receipt for one leaf of a result's body. It does not verify it. */
export function matchReceipt(
  rules: MatchingRules,
  { sealed, bodyKey, contents }: ReceiptSource,
  leaf: number,
): MatchReceipt {
  const match = decode(reconciledMatchCodec(rules), contents[leaf]!);
  return { sealed, proof: new BodyTree(bodyKey, contents).proof(leaf), match };
}

/** All that a bank needs to issue receipts for one result. */
export interface ReceiptSource {
  readonly sealed: SealedResult;
  readonly bodyKey: Uint8Array;
  /** The contents of all leaves. */
  readonly contents: readonly Uint8Array[];
}

/**
 * A receipt for one match as JSON, as `concordat receipt --match` writes it. `seal` and `canonical` are the proof, and
 * every other member is a summary for people. A document whose summary disagrees with its bytes is refused.
 * @category Verifying
 * @experimental
 */
export interface MatchReceiptDocument {
  /** The kind of document. */
  readonly format: 'concordat-match-receipt';
  /** The version of the format. */
  readonly version: 1;
  /** The number of the period in which the rows were matched. */
  readonly period: number;
  /** The way in which they were matched. Rows that are paired with differences have no receipt. */
  readonly kind: 'exact' | 'within-tolerance' | 'grouped' | 'manual';
  /**
   * The two parties, in the order of their names, each with its rows as it booked them. A row has the text of each
   * shared field by name, or null for an empty one.
   */
  readonly parties: readonly {
    readonly name: string;
    readonly rows: readonly Readonly<Record<string, string | null>>[];
  }[];
  /** The seal of the period. */
  readonly seal: PeriodSealDocument;
  /** The match, the pair's result and their Merkle paths, in hexadecimal. */
  readonly canonical: string;
}

/**
 * Returns the JSON document of a receipt.
 * @throws `RECEIPT_RESULT_UNSIGNED` if its result names a bank that the manifest lacks
 */
export function matchReceiptDocument(
  manifest: Manifest,
  seal: PeriodSeal,
  receipt: MatchReceipt,
): MatchReceiptDocument {
  const rules = matchingRules(manifest.schema);
  const { result } = receipt.sealed.coSigned;
  const texts = (row: readonly Value[]) =>
    Object.fromEntries(
      rules.shared.map((index) => {
        const field = rules.fields[index]!;
        return [field.name, row[index] === null ? null : formatValue(field, row[index]!)];
      }),
    );
  return {
    format: 'concordat-match-receipt',
    version: 1,
    period: result.period,
    kind: receipt.match.kind,
    parties: SIDES.map((side) => ({
      name: manifest.banks[result[side]]?.id ?? refuse('RECEIPT_RESULT_UNSIGNED'),
      // Mirroring is its own inverse, so this gives the second bank's rows back.
      rows: receipt.match[side].map((row) => texts(sharedRow(rules, row, side))),
    })),
    seal: periodSealDocument(manifest, seal),
    canonical: toHex(encode(receiptCodec(rules), receipt)),
  };
}

/** Returns whether a verified seal gives effect to a co-signed result. */
function confirms(seal: PeriodSeal, { coSigned: { result }, issuer, path }: SealedResult): boolean {
  const digest = pairResultDigest(result);
  if (seal.type === 'pair')
    return path.length === 0 && equalBytes(digest, pairResultDigest(seal.result.result));
  const { period, statements } = seal;
  if (result.period !== period || !isConfirmed(statements, result.first, result.second)) return false;
  // Without this path, two banks could sign another result after the seal, and date it back.
  const { root } = statements[result[issuer]]!;
  const index = result[otherSide(issuer)];
  return !refusalOf(() =>
    verifyInclusion({ index, size: statements.length, leaf: leafHash(digest), proof: path, root }),
  );
}

function isInBody(rules: MatchingRules, { sealed, proof, match }: MatchReceipt): boolean {
  const leaf = saltedLeaf(proof.salt, encode(reconciledMatchCodec(rules), match));
  const root = sealed.coSigned.result.body;
  return !refusalOf(() =>
    verifyInclusion({ index: proof.position, size: BODY_SIZE, leaf, proof: proof.path, root }),
  );
}

function refuse(code: MatchReceiptError['code']): never {
  throw new ConcordatError<MatchReceiptError>({ code }, FAULTS[code]);
}

/**
 * The facts that a valid receipt for a match establishes.
 * @category Verifying
 * @experimental
 */
export interface VerifiedMatchReceipt extends Pick<MatchReceiptDocument, 'period' | 'kind'> {
  /**
   * The two parties, in the order of their names, each with the shared fields of its rows as it booked them. Values have
   * the same types as in a `Row`, and `JSON.stringify` accepts them.
   */
  readonly parties: readonly { readonly name: string; readonly rows: readonly Row[] }[];
  /** The digest of the manifest, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /**
   * An identifier of the match, as 64 hexadecimal digits. Both parties' receipts for a match have the same one, and
   * two matches of equal rows have different ones.
   */
  readonly matchId: string;
  /** Whether one process made all keys, as in `concordat match`. Such a receipt proves nothing to others. */
  readonly dryRun: boolean;
}

/**
 * Reads a receipt from untrusted parsed JSON, and verifies it.
 * @throws {@link MatchReceiptError}, or as `checkPeriodSeal`
 */
export function checkMatchReceipt(
  manifest: Manifest,
  document: unknown,
  suite: SignatureSuite,
): VerifiedMatchReceipt {
  const rules = matchingRules(manifest.schema);
  const canonical = canonicalBytes('match-receipt', document);
  const seal = checkPeriodSeal(manifest, (document as { seal?: unknown }).seal, suite);
  const receipt = decode(receiptCodec(rules), canonical);
  const { coSigned } = receipt.sealed;
  if (!isCoSigned({ manifest, suite }, coSigned)) refuse('RECEIPT_RESULT_UNSIGNED');
  if (!confirms(seal, receipt.sealed)) refuse('RECEIPT_RESULT_UNCONFIRMED');
  if (!isInBody(rules, receipt)) refuse('RECEIPT_MATCH_NOT_IN_RESULT');
  const expected = matchReceiptDocument(manifest, seal, receipt);
  expectSummary('match-receipt', document, expected);
  const { period, kind } = expected;
  const sharedFields = (row: readonly Value[]): Row =>
    toRow(
      manifest.schema,
      row.map((value, field) => (rules.shared.includes(field) ? value : undefined)),
    );
  const parties = SIDES.map((side, i) => ({
    name: expected.parties[i]!.name,
    rows: receipt.match[side].map((row) => sharedFields(sharedRow(rules, row, side))),
  }));
  const matchId = toHex(hash('match-id', pairResultDigest(coSigned.result), uint64(receipt.proof.position)));
  return {
    consortiumId: toHex(manifest.consortiumId),
    period,
    kind,
    parties,
    matchId,
    dryRun: manifest.dryRun,
  };
}

/**
 * Verifies offline that two parties matched the rows in a receipt, in a result that the period's seal confirms. If
 * either party is honest, the match follows from the rules, or both approved it by hand. The receipt shows nothing of
 * their other rows, not even how many there are.
 *
 * A receipt does not show that a payment was made, or that no later period has reversed the match. Of two parties
 * without a log, one can also disown a result whose last signature it kept; their next seal then skips this period.
 * The manifest must come from a source that you trust. Check `parties`, `period` and `dryRun` yourself.
 *
 * @param manifest the parsed JSON of `manifest.json`
 * @param receipt the parsed JSON of the receipt
 * @throws a `ConcordatError` with a code: those of {@link verifyPeriodSeal}, `SCHEMA_INVALID` for a manifest without
 * matching rules, `VALUE_INVALID` for a malformed row, and `RECEIPT_RESULT_UNSIGNED`, `RECEIPT_RESULT_UNCONFIRMED` or
 * `RECEIPT_MATCH_NOT_IN_RESULT` for an invalid proof
 * @category Verifying
 * @experimental
 */
export async function verifyMatchReceipt(manifest: unknown, receipt: unknown): Promise<VerifiedMatchReceipt> {
  const suite = await loadSuite();
  return checkMatchReceipt(readManifest(manifest, suite), receipt, suite);
}

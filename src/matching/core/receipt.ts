/**
 * Receipts: proofs for a third party that two banks matched certain rows in one period. A receipt leads from the rows to
 * a leaf of a result's body, and from the body to both banks' signatures.
 */

import { expectSummary, readManifest } from '../../consortium/manifest/documents.js';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../consortium/signing/suite.js';
import { toHex, uint64 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  struct,
  u32,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError, refusalOf } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { verifyInclusion } from '../../crypto/merkle/merkle.js';
import { formatCell } from '../../data/matching-rules/amounts.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { type Row, toRow } from '../../data/schema/row.js';
import type { Value } from '../../data/schema/value.js';
import type { PackedBytes } from './exchange/row-codec.js';
import {
  BODY_DEPTH,
  BODY_SIZE,
  type BodyProof,
  BodyTree,
  reconciledMatchCodec,
  saltedLeaf,
} from './pair/body.js';
import {
  canonicalBytesUnder,
  checkSigners,
  type PairResultDocument,
  statedDays,
  type VerifiedPairResult,
} from './pair/document.js';
import { type CoSignedResult, coSignedResultCodec, pairResultDigest } from './pair/result.js';
import { SIDES, sharedRow } from './rows.js';
import { manifestsAfter } from './succession.js';

/** The pair's result does not contain the receipt's match. */
export type MatchReceiptError = { readonly code: 'RECEIPT_MATCH_NOT_IN_RESULT' };

/** The canonical part of a receipt. */
export interface MatchReceipt {
  readonly coSigned: CoSignedResult;
  readonly proof: BodyProof;
  /** The content of the leaf. The manifest that the result names has the fields by which to decode it. */
  readonly content: Uint8Array;
}

/** The most bytes that a document's `canonical` can hold. */
const MAX_CONTENT_BYTES = 2 ** 24;

export const matchReceiptCodec: Codec<MatchReceipt> = struct<MatchReceipt>({
  coSigned: coSignedResultCodec,
  proof: struct<BodyProof>({
    salt: fixed(32, 'salt'),
    position: u32,
    path: list(fixed(32, 'hash'), BODY_DEPTH, 'path'),
  }),
  content: bytes(MAX_CONTENT_BYTES, 'match'),
});

/** All that a bank needs to issue receipts for one result. */
export interface ReceiptSource {
  readonly coSigned: CoSignedResult;
  readonly bodyKey: Uint8Array;
  /** The contents of all leaves. */
  readonly contents: PackedBytes;
}

/**
 * A receipt for one match as JSON, as `concordat receipt --match` writes it. `canonical` is the proof, and
 * every other member is a summary for people. A document whose summary disagrees with its bytes is refused.
 * @category Verifying
 * @experimental
 */
export interface MatchReceiptDocument extends Pick<PairResultDocument, 'day' | 'days'> {
  /** The kind of document. */
  readonly format: 'concordat-match-receipt';
  /** The version of the format. */
  readonly version: 1;
  /** The digest of the manifest under which both parties signed, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The number of the pair's period in which the rows were matched. */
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
  /** The match, the pair's result and the Merkle path between them, in hexadecimal. */
  readonly canonical: string;
}

/**
 * The facts that a valid receipt for a match establishes.
 * @category Verifying
 * @experimental
 */
export interface VerifiedMatchReceipt
  extends Pick<MatchReceiptDocument, 'consortiumId' | 'period' | 'day' | 'days' | 'kind'>,
    Pick<VerifiedPairResult, 'retiredKeys'> {
  /**
   * The two parties, in the order of their names, each with the shared fields of its rows as it booked them. Values have
   * the same types as in a `Row`, and `JSON.stringify` accepts them.
   */
  readonly parties: readonly { readonly name: string; readonly rows: readonly Row[] }[];
  /**
   * An identifier of the match, as 64 hexadecimal digits. Both parties' receipts for a match have the same one, and
   * two matches of equal rows have different ones.
   */
  readonly matchId: string;
  /** Whether one process made all keys, as in a test. Such a receipt proves nothing to others. */
  readonly dryRun: boolean;
}

function expectInBody({ coSigned, proof, content }: MatchReceipt): void {
  const leaf = saltedLeaf(proof.salt, content);
  const root = coSigned.result.body;
  if (
    refusalOf(() =>
      verifyInclusion({ index: proof.position, size: BODY_SIZE, leaf, proof: proof.path, root }),
    )
  )
    throw new ConcordatError<MatchReceiptError>(
      { code: 'RECEIPT_MATCH_NOT_IN_RESULT' },
      'the pair’s result does not contain this match',
    );
}

/** Verifies a receipt, and returns its document and its facts. */
function openReceipt(
  manifests: readonly Manifest[],
  receipt: MatchReceipt,
  suite: SignatureSuite,
): { document: MatchReceiptDocument; verified: VerifiedMatchReceipt } {
  const { manifest, retiredKeys } = checkSigners(manifests, receipt.coSigned, suite);
  expectInBody(receipt);
  const { schema, dryRun } = manifest;
  const rules = matchingRules(schema);
  const { result } = receipt.coSigned;
  const match = decode(reconciledMatchCodec(rules), receipt.content);
  const asTexts = (row: readonly Value[]) =>
    Object.fromEntries(
      rules.shared.map((field) => [
        rules.fields[field]!.name,
        row[field] === null ? null : formatCell(rules, row, field),
      ]),
    );
  const asValues = (row: readonly Value[]): Row =>
    toRow(
      schema,
      row.map((value, field) => (rules.shared.includes(field) ? value : undefined)),
    );
  // Mirroring is its own inverse, so this gives the second bank's rows back.
  const partiesWith = <R>(convert: (row: readonly Value[]) => R) =>
    SIDES.map((side) => ({
      name: result[side],
      rows: match[side].map((row) => convert(sharedRow(rules, row, side))),
    }));
  const facts = {
    consortiumId: toHex(result.consortiumId),
    period: result.period,
    ...statedDays(result),
    kind: match.kind,
  };
  const canonical = toHex(encode(matchReceiptCodec, receipt));
  const matchId = toHex(hash('match-id', pairResultDigest(result), uint64(receipt.proof.position)));
  return {
    document: {
      format: 'concordat-match-receipt',
      version: 1,
      ...facts,
      parties: partiesWith(asTexts),
      canonical,
    },
    verified: { ...facts, parties: partiesWith(asValues), matchId, dryRun, retiredKeys },
  };
}

/**
 * Returns the receipt for one leaf of a result's body, after verifying it as its reader will.
 * @throws as {@link checkMatchReceipt}
 */
export function issueMatchReceipt(
  manifests: readonly Manifest[],
  { coSigned, bodyKey, contents }: ReceiptSource,
  leaf: number,
  suite: SignatureSuite,
): MatchReceiptDocument {
  const proof = new BodyTree(bodyKey, contents).proof(leaf);
  return openReceipt(manifests, { coSigned, proof, content: contents.at(leaf) }, suite).document;
}

/**
 * Reads a receipt from untrusted parsed JSON, and verifies it.
 * @param manifests a trusted manifest and its verified successors, oldest first
 * @throws {@link MatchReceiptError}, or as `checkPairResult`
 */
export function checkMatchReceipt(
  manifests: readonly Manifest[],
  json: unknown,
  suite: SignatureSuite,
): VerifiedMatchReceipt {
  const receipt = decode(matchReceiptCodec, canonicalBytesUnder(manifests, 'match-receipt', json));
  const { document, verified } = openReceipt(manifests, receipt, suite);
  expectSummary('match-receipt', json, document);
  return verified;
}

/**
 * Verifies offline that two parties matched the rows in a receipt, in a result that both have signed. If either party is
 * honest, the match follows from the rules, or both approved it by hand. The receipt shows nothing of their other rows,
 * not even how many there are.
 *
 * A receipt does not show that a payment was made, or that the match still stands: a later period may have withdrawn
 * it. The manifest must come from a source that you trust. Check `parties`, `period`, `retiredKeys` and `dryRun` yourself.
 *
 * @param manifest the parsed JSON of `manifest.json`
 * @param receipt the parsed JSON of the receipt
 * @param successions the parsed JSON of each `N.succession.json` that follows that manifest
 * @throws a `ConcordatError` with a code: those of {@link verifyPairResult}, `VALUE_INVALID` for a malformed row, and
 * `RECEIPT_MATCH_NOT_IN_RESULT` for an invalid proof
 * @category Verifying
 * @experimental
 */
export async function verifyMatchReceipt(
  manifest: unknown,
  receipt: unknown,
  successions: readonly unknown[] = [],
): Promise<VerifiedMatchReceipt> {
  const suite = await loadSuite();
  return checkMatchReceipt(manifestsAfter(readManifest(manifest, suite), successions, suite), receipt, suite);
}

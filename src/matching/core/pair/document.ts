/** A pair's co-signed result as a JSON document, and its verification. */

import {
  canonicalBytes,
  expectSummary,
  namesOtherManifest,
  readManifest,
} from '../../../consortium/manifest/documents.js';
import { loadSuite } from '../../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../../consortium/signing/suite.js';
import { equalBytes, equalOrAbsent, toHex } from '../../../crypto/encoding/bytes.js';
import {
  decode,
  encode,
  list,
  mapped,
  nullable,
  restricted,
  struct,
  text,
} from '../../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import { formatAmount } from '../../../data/matching-rules/amounts.js';
import { matchingRules } from '../../../data/matching-rules/compile.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { formatDay } from '../../../data/schema/date.js';
import { counterpartySign } from '../balance-proof.js';
import { manifestsAfter } from '../succession.js';
import type { ReconciledTotal } from '../types.js';
import {
  balanceDigest,
  balanceSalt,
  type CoSignedPair,
  type CoSignedResult,
  coSignedResultCodec,
  digestCodec,
  isCoSigned,
  type PairResult,
  pairResultDigest,
} from './result.js';

const FAULTS = {
  RESULT_WRONG_CONSORTIUM: 'the pair’s result belongs to another manifest',
  RESULT_UNSIGNED: 'the pair’s result is not signed by both parties',
  RESULT_BALANCE_INVALID: 'the balance is not the one that the parties signed',
} as const;

/** The error for a document that does not prove a pair's result. */
export type PairResultError = { readonly code: keyof typeof FAULTS };

function refuse(code: PairResultError['code']): never {
  throw new ConcordatError<PairResultError>({ code }, FAULTS[code]);
}

/**
 * A pair's co-signed result as JSON. `canonical` is the proof, and every other member is a summary for people. A
 * document whose summary disagrees with its bytes is refused.
 * @category Verifying
 * @experimental
 */
export interface PairResultDocument {
  /** The kind of document. */
  readonly format: 'concordat-pair-result';
  /** The version of the format. */
  readonly version: 1;
  /** The digest of the manifest, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The names of the two parties, in their order. */
  readonly parties: readonly string[];
  /** The number of the result in the pair's chain, from 1. */
  readonly period: number;
  /** The day on which both parties read their exports, as yyyy-mm-dd, or null if they read on different days. */
  readonly day: string | null;
  /** The day of each party's reading, in the order of `parties`. Each party vouches only for its own. */
  readonly days: readonly string[];
  /** The digest of the result, as 64 hexadecimal digits. */
  readonly digest: string;
  /** The digest of the result before, or null for the first. */
  readonly parent: string | null;
  /** Whether the result dissolves all earlier matches, and voids any other result with its parent. */
  readonly isRestart: boolean;
  /**
   * The agreed balance: for each account and currency, each party's total over the standing matches, in its own signs
   * and in the order of `parties`. It is null if the amount, the account or the currency is a sensitive field.
   */
  readonly agreed:
    | readonly {
        readonly account: string | null;
        readonly currency: string | null;
        readonly totals: readonly string[];
      }[]
    | null;
  /** The result, its signatures and the opening of its balance, in hexadecimal. */
  readonly canonical: string;
}

interface OpenedResult {
  readonly coSigned: CoSignedResult;
  readonly balance: { readonly salt: Uint8Array; readonly agreed: ReconciledTotal[] } | null;
}

const name = nullable(text(2 ** 20, 'name'));
const digits = restricted(text(128, 'total'), 'total', (each) => /^(0|-?[1-9]\d*)$/.test(each));
const total = mapped(digits, (each: bigint) => `${each}`, BigInt);
const totals = list(
  struct<ReconciledTotal>({ account: name, currency: name, ours: total, theirs: total }),
  2 ** 24,
  'totals',
);
export const openedCodec = struct<OpenedResult>({
  coSigned: coSignedResultCodec,
  balance: nullable(struct({ salt: digestCodec, agreed: totals })),
});

/** Returns the days of a result as its documents show them. Only a day that both parties state is the result's own. */
export function statedDays({ days }: PairResult): Pick<PairResultDocument, 'day' | 'days'> {
  const first = formatDay(days.first);
  const second = formatDay(days.second);
  return { day: first === second ? first : null, days: [first, second] };
}

function documentOf(rules: MatchingRules, opened: OpenedResult): PairResultDocument {
  const { result } = opened.coSigned;
  const sign = counterpartySign(rules);
  const agreed = opened.balance?.agreed.map(({ account, currency, ours, theirs }) => ({
    account,
    currency,
    totals: [ours, sign * theirs].map((each) => formatAmount(rules, each, currency)),
  }));
  return {
    format: 'concordat-pair-result',
    version: 1,
    consortiumId: toHex(result.consortiumId),
    parties: [result.first, result.second],
    period: result.period,
    ...statedDays(result),
    digest: toHex(pairResultDigest(result)),
    parent: result.parent && toHex(result.parent),
    isRestart: result.isRestart,
    agreed: agreed ?? null,
    canonical: toHex(encode(openedCodec, opened)),
  };
}

/** Returns the JSON document of a result. */
export function pairResultDocument(rules: MatchingRules, pair: CoSignedPair): PairResultDocument {
  const isSecret = [rules.amount, rules.account, rules.currency].some(
    (field) => rules.fields[field ?? -1]?.sensitive,
  );
  const balance = isSecret ? null : { salt: balanceSalt(pair.bodyKey), agreed: [...pair.outcome.agreed] };
  return documentOf(rules, { coSigned: pair, balance });
}

/**
 * Returns the canonical bytes of a document that begins with a result, if that names one of these manifests.
 * @throws `RESULT_WRONG_CONSORTIUM`, or the errors of {@link canonicalBytes}
 */
export function canonicalBytesUnder(
  manifests: readonly Manifest[],
  kind: 'pair-result' | 'match-receipt',
  document: unknown,
): Uint8Array {
  const canonical = canonicalBytes(kind, document);
  if (namesOtherManifest(canonical, manifests)) refuse('RESULT_WRONG_CONSORTIUM');
  return canonical;
}

/**
 * Verifies both signatures on a result. Returns its manifest, and the parties whose keys a later manifest has retired.
 * @param manifests a trusted manifest and its verified successors, oldest first
 * @throws {@link PairResultError}
 */
export function checkSigners(
  manifests: readonly Manifest[],
  coSigned: CoSignedResult,
  suite: SignatureSuite,
): { manifest: Manifest; retiredKeys: string[] } {
  const { consortiumId, first, second } = coSigned.result;
  const index = manifests.findIndex((each) => equalBytes(each.consortiumId, consortiumId));
  const manifest = manifests[index] ?? refuse('RESULT_WRONG_CONSORTIUM');
  if (!isCoSigned({ manifest, suite }, coSigned)) refuse('RESULT_UNSIGNED');
  const keyIn = (each: Manifest, party: string) => each.banks[each.indexOf(party)]?.identity ?? null;
  const isRetired = (party: string): boolean =>
    manifests.slice(index + 1).some((later) => !equalOrAbsent(keyIn(later, party), keyIn(manifest, party)));
  return { manifest, retiredKeys: [first, second].filter(isRetired) };
}

/**
 * The facts that a valid result of a pair establishes.
 * @category Verifying
 * @experimental
 */
export interface VerifiedPairResult extends Omit<PairResultDocument, 'format' | 'version' | 'canonical'> {
  /** Whether one process made all keys, as in a test. Such a result proves nothing to others. */
  readonly dryRun: boolean;
  /**
   * The parties whose signing keys the given successions have replaced or removed. Whoever has such a key can still sign
   * under the old manifest, and nothing shows when a signature was made.
   */
  readonly retiredKeys: readonly string[];
}

/**
 * Reads a result from untrusted parsed JSON, and verifies it.
 * @throws {@link PairResultError}, or a `DOCUMENT_…` or `ENCODING_…` code
 */
export function checkPairResult(
  manifests: readonly Manifest[],
  document: unknown,
  suite: SignatureSuite,
): VerifiedPairResult {
  const { coSigned, balance } = decode(openedCodec, canonicalBytesUnder(manifests, 'pair-result', document));
  const { manifest, retiredKeys } = checkSigners(manifests, coSigned, suite);
  if (balance && !equalBytes(balanceDigest(balance.salt, balance.agreed), coSigned.result.balance))
    refuse('RESULT_BALANCE_INVALID');
  const expected = documentOf(matchingRules(manifest.schema), { coSigned, balance });
  expectSummary('pair-result', document, expected);
  const { format, version, canonical, ...facts } = expected;
  return { ...facts, dryRun: manifest.dryRun, retiredKeys };
}

/**
 * Verifies a pair's co-signed result against a manifest, offline. If either party is honest, it is the only result with
 * its parent, apart from a restart, and its agreed balance is that of the matches which then stood.
 *
 * It does not show that the result is the pair's latest. The manifest must come from a source that you trust. Check
 * `parties`, `period`, `retiredKeys` and `dryRun` yourself.
 *
 * @param manifest the parsed JSON of `manifest.json`
 * @param result the parsed JSON of the result
 * @param successions the parsed JSON of each `N.succession.json` that follows that manifest
 * @throws a `ConcordatError` with a code: `DOCUMENT_…` or `ENCODING_…` for a malformed document, `MANIFEST_…` or
 * `BLS_…` for an invalid manifest, and `RESULT_WRONG_CONSORTIUM`, `RESULT_UNSIGNED` or `RESULT_BALANCE_INVALID`.
 * Only `VERSION_UNSUPPORTED` is no verdict: this release cannot check that version, so treat the document as unverified.
 * @category Verifying
 * @experimental
 */
export async function verifyPairResult(
  manifest: unknown,
  result: unknown,
  successions: readonly unknown[] = [],
): Promise<VerifiedPairResult> {
  const suite = await loadSuite();
  return checkPairResult(manifestsAfter(readManifest(manifest, suite), successions, suite), result, suite);
}

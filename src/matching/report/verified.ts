/** The descriptions of a verified result of a pair, and of a verified receipt for a match. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../consortium/signing/suite.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { redactValue } from '../../data/schema/redaction.js';
import { DRY_RUN_FACT, type Fact } from '../../report/text/facts.js';
import { neutralise } from '../../report/text/formats.js';
import { grouped } from '../../report/text/numbers.js';
import { checkPairResult, type VerifiedPairResult } from '../core/pair/document.js';
import { checkMatchReceipt, type MatchReceiptDocument, type VerifiedMatchReceipt } from '../core/receipt.js';

/** A verified document, as JSON and as facts for the terminal. */
export interface Description {
  /** The manifest under which it was signed. */
  readonly manifest: Manifest;
  readonly json: object;
  readonly verdict: string;
  readonly facts: readonly Fact[];
}

type Heading = VerifiedPairResult | VerifiedMatchReceipt;

const manifestOf = (manifests: readonly Manifest[], { consortiumId }: Heading): Manifest =>
  manifests.find((each) => toHex(each.consortiumId) === consortiumId)!;

const headingFacts = (manifest: Manifest, verified: Heading): Fact[] => [
  ...(verified.dryRun ? [DRY_RUN_FACT] : []),
  ...verified.retiredKeys.map(
    (party): Fact => [
      'Retired key',
      `${party} signed with a key that has been retired; whoever has it could have signed later`,
    ],
  ),
  ['Consortium', manifest.name],
  ['Period', `${grouped(verified.period)}, of ${verified.day ?? verified.days.join(' and ')}`],
];

/**
 * Verifies a pair's result, and describes it.
 * @throws as `checkPairResult`
 */
export function describePairResult(
  manifests: readonly Manifest[],
  document: unknown,
  suite: SignatureSuite,
): Description {
  const verified = checkPairResult(manifests, document, suite);
  const manifest = manifestOf(manifests, verified);
  const { parties, digest, parent, isRestart, agreed } = verified;
  const balances = agreed?.map(({ account, currency, totals }): Fact => {
    const amounts = parties.map((party, index) => `${party} ${totals[index]}`);
    return ['Agreed', [account, currency, ...amounts].filter((part) => part !== null).join(', ')];
  });
  return {
    manifest,
    json: { valid: true, ...verified },
    verdict: '✔ the result is valid: both parties signed it',
    facts: [
      ...headingFacts(manifest, verified),
      ['Parties', parties.join(' and ')],
      ['Digest', digest],
      ['Follows', parent ?? 'no earlier result'],
      ['Restart', isRestart ? 'it dissolves all earlier matches' : null],
      ...(balances ?? []),
      ['Not proven', 'that this is the pair’s latest result'],
    ],
  };
}

/**
 * Verifies the receipt for a match, and describes it. Sensitive values are redacted.
 * @throws as `checkMatchReceipt`
 */
export function describeMatchReceipt(
  manifests: readonly Manifest[],
  document: unknown,
  suite: SignatureSuite,
): Description {
  const verified = checkMatchReceipt(manifests, document, suite);
  const manifest = manifestOf(manifests, verified);
  const fields = new Map(manifest.schema.fields.map((field) => [field.name, field]));
  const redacted = (row: Readonly<Record<string, string | null>>) =>
    Object.fromEntries(
      Object.entries(row).map(([name, text]) => [name, text && redactValue(fields.get(name), text)]),
    );
  // The command line shows values as text. The check has compared these texts with the proven rows.
  const parties = (document as MatchReceiptDocument).parties.map(({ name, rows }) => ({
    name,
    rows: rows.map(redacted),
  }));
  // Values are quoted and invisible characters escaped, so that a row cannot pass for another that looks the same.
  const quoted = (row: object): string =>
    Object.entries(row)
      .map(([name, text]) => `${name}: ${neutralise(JSON.stringify(text))}`)
      .join(', ');
  return {
    manifest,
    json: { valid: true, ...verified, parties },
    verdict: '✔ the receipt is valid: both parties matched these rows',
    facts: [
      ...headingFacts(manifest, verified),
      ['Match', verified.matchId],
      ['Kind', verified.kind],
      ...parties.flatMap(({ name, rows }): Fact[] => [
        ['Party', name],
        ...rows.map((row): Fact => ['Booked', quoted(row)]),
      ]),
      ['Not proven', 'that the match still stands: a later period may have withdrawn it'],
    ],
  };
}

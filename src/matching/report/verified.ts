/** The descriptions of a verified seal of a period, and of a verified receipt for a match. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { SignatureSuite } from '../../consortium/signing/suite.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { redactValue } from '../../data/schema/redaction.js';
import { DRY_RUN_FACT, type Fact } from '../../report/text/facts.js';
import { neutralise } from '../../report/text/formats.js';
import { grouped } from '../../report/text/numbers.js';
import { checkPeriodSeal, confirmedPeers, periodSealDocument } from '../core/period/seal.js';
import { checkMatchReceipt, type MatchReceiptDocument } from '../core/receipt.js';

/** A verified document, as JSON and as facts for the terminal. */
export interface Description {
  readonly json: object;
  readonly verdict: string;
  readonly facts: readonly Fact[];
}

const headingFacts = (manifest: Manifest, period: number): Fact[] => [
  ...(manifest.dryRun ? [DRY_RUN_FACT] : []),
  ['Consortium', manifest.name],
  ['Period', grouped(period)],
];

/**
 * Verifies the seal of a period, and describes it.
 * @throws as `checkPeriodSeal`
 */
export function describePeriodSeal(
  manifest: Manifest,
  document: unknown,
  suite: SignatureSuite,
): Description {
  const seal = checkPeriodSeal(manifest, document, suite);
  const { consortiumId, period, pairs, absent, signers } = periodSealDocument(manifest, seal);
  const names = manifest.banks.map(({ id }) => id);
  const unconfirmed = names.flatMap((name, bank) => {
    const confirmed = new Set(confirmedPeers(seal, bank));
    return names.flatMap((other, peer) => (peer > bank && !confirmed.has(peer) ? [[name, other]] : []));
  });
  // Only a result of two parties can be disowned, and the next one shows that by skipping it.
  const link = seal.type === 'pair' ? { previous: seal.result.result.previous } : null;
  const { dryRun } = manifest;
  return {
    json: { valid: true, consortiumId, period, ...link, pairs, unconfirmed, absent, signers, dryRun },
    verdict: '✔ the seal is valid',
    facts: [
      ...headingFacts(manifest, period),
      [
        'Follows',
        link && (link.previous === null ? 'no earlier result' : `period ${grouped(link.previous)}`),
      ],
      ['Pairs', `${grouped(pairs.confirmed)} of ${grouped(pairs.confirmed + pairs.unconfirmed)} confirmed`],
      [
        'Unconfirmed',
        unconfirmed.length > 0 ? listedNames(unconfirmed.map((pair) => pair.join(' with '))) : null,
      ],
      ['Absent', absent.length > 0 ? listedNames(absent) : null],
      ['Signed by', listedNames(signers)],
    ],
  };
}

/**
 * Verifies the receipt for a match, and describes it. Sensitive values are redacted.
 * @throws as `checkMatchReceipt`
 */
export function describeMatchReceipt(
  manifest: Manifest,
  document: unknown,
  suite: SignatureSuite,
): Description {
  const verified = checkMatchReceipt(manifest, document, suite);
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
    json: { valid: true, ...verified, parties },
    verdict: '✔ the receipt is valid: both parties matched these rows',
    facts: [
      ...headingFacts(manifest, verified.period),
      ['Match', verified.matchId],
      ['Kind', verified.kind],
      ...parties.flatMap(({ name, rows }): Fact[] => [
        ['Party', name],
        ...rows.map((row): Fact => ['Booked', quoted(row)]),
      ]),
    ],
  };
}

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { DRY_RUN_FACT } from '../../../report/text/facts.js';
import { label } from '../../../report/text/layout.js';
import { grouped } from '../../../report/text/numbers.js';
import type { Paint } from '../../../report/text/paint.js';
import type { VerifiedAudit } from '../core/operations/audit-export.js';

/**
 * Returns the JSON that `concordat verify` prints for an audit log.
 * @param retiredAt the first epoch of the manifest's successor, if one is known
 */
export function auditFacts(manifest: Manifest, audit: VerifiedAudit, retiredAt?: number) {
  const operations = { done: 0, failed: 0, denied: 0, 'rolled-back': 0 };
  for (const batch of audit.records.flatMap(({ batches }) => batches)) {
    for (const { outcome } of batch.operations) operations[outcome]++;
  }
  return {
    valid: true,
    dryRun: manifest.body.dryRun === true,
    consortium: manifest.body.name,
    consortiumId: toHex(manifest.consortiumId),
    ...(retiredAt !== undefined && { retiredAt }),
    engine: audit.engine,
    exporter: manifest.banks[audit.bank]!.id,
    certified: audit.certified,
    whole: audit.complete,
    checkpoint: audit.checkpoint.index,
    root: toHex(audit.checkpoint.root),
    previous: toHex(audit.previous),
    head: toHex(audit.head),
    records: audit.records.length,
    operations,
  };
}

/** Formats the result of {@link auditFacts} for the terminal. */
export function auditLines(audit: ReturnType<typeof auditFacts>, paint: Paint): string[] {
  const reservations = [
    ...(audit.certified ? [] : ['is one bank’s word']),
    ...(audit.whole ? [] : ['lacks its beginning']),
    ...(audit.retiredAt ? [`is signed under a manifest that was retired at epoch ${audit.retiredAt}`] : []),
  ];
  const facts: [string, string][] = [
    ['Consortium', audit.consortium],
    ['Exported by', audit.exporter],
    [
      'Checkpoint',
      `entry ${grouped(audit.checkpoint)} of ${audit.engine}, signed by ${audit.certified ? 'a quorum' : 'the exporter alone'}; there may be later ones`,
    ],
    ['Records', grouped(audit.records)],
    [
      'Operations',
      Object.entries(audit.operations)
        .map(([outcome, count]) => `${grouped(count)} ${outcome}`)
        .join(', '),
    ],
    ['Follows', audit.whole ? 'nothing: it begins with the first record' : audit.previous],
    ['Head', audit.head],
  ];
  if (audit.dryRun) facts.unshift(DRY_RUN_FACT);
  const verdict =
    reservations.length === 0
      ? paint.green('✔ the audit log is valid')
      : paint.yellow(`! the audit log is unbroken, but ${reservations.join(' and ')}`);
  return ['', `  ${paint.bold(verdict)}`, '', ...facts.flatMap(([name, text]) => label(name, text, paint))];
}

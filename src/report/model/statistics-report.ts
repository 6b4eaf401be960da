import type { Manifest } from '../../consortium/manifest/manifest.js';
import { FIGURES, type OpenedStatistics, statisticsFields } from '../../data/records/statistics.js';
import { divideHalfEven } from '../../data/resolve/order-statistics.js';
import { redactValue } from '../../data/schema/redaction.js';
import { formatValue } from '../../data/schema/value.js';
import { minSummedBanks } from '../../protocol/model/draft/draft.js';
import { AS_DECLARED } from '../../protocol/model/outcome/named-statistics.js';
import type { Outcome } from '../../protocol/model/outcome/outcome.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import type { StatisticsReport } from './report.js';

/** The parts of a manifest that the figures of an epoch depend on. */
export type ReportedManifest = Pick<Manifest, 'banks' | 'parameters' | 'schema' | 'quorum' | 'faults'> &
  Partial<Pick<Manifest, 'oprf' | 'owners' | 'proofs' | 'totalsRoute'>>;

/**
 * Returns a sentence on why a sealed epoch has no statistics totals although the statistics mode is
 * `on`; otherwise null.
 */
export function statisticsWithheld(
  manifest: ReportedManifest,
  seal: Seal | undefined,
  outcome: Pick<Outcome, 'statistics'> | null,
): string | null {
  const { banks, totalsRoute = 'none' } = manifest;
  if (totalsRoute === 'none' || !seal || !outcome || outcome.statistics) return null;
  const least = minSummedBanks(manifest);
  const summed = totalsRoute === 'leader' ? seal.header.inputs : seal.agreed.summed;
  if (summed.length >= least) {
    return manifest.proofs
      ? 'no totals: the figures of a bank in the sum were not proven'
      : `no totals: ${AS_DECLARED}, they were impossible for the agreed data, so some bank’s figures are false`;
  }
  return banks.length < least
    ? `no totals: with so few banks they would reveal one bank’s figures; they are opened over ${least} or more`
    : `no totals: the statistics of fewer than ${least} banks were available, so their sum would reveal one bank’s figures`;
}

/**
 * Formats the opened statistics and redacts those of sensitive fields. Returns null if nothing was opened.
 */
export function statisticsReport(
  { schema, parameters, proofs }: Pick<ReportedManifest, 'parameters' | 'schema' | 'proofs'>,
  opened: OpenedStatistics | null,
): StatisticsReport | null {
  if (!opened) return null;
  const fields = statisticsFields(schema);
  return {
    mode: parameters.statistics,
    basis: proofs ? 'proven' : AS_DECLARED,
    banks: opened.banks,
    fields: fields.map((field, f) => {
      const [count = 0n, sum = 0n] = opened.totals.slice(FIGURES * f);
      return {
        field: field.name,
        count: String(count),
        sum: redactValue(field, formatValue(field, sum)),
        mean: count > 0n ? redactValue(field, formatValue(field, divideHalfEven(sum, count))) : null,
      };
    }),
  };
}

import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import { FIGURES, type OpenedStatistics, statisticsFields } from '../../data/records/statistics.js';
import { divideHalfEven } from '../../data/resolve/order-statistics.js';
import { redactValue } from '../../data/schema/redaction.js';
import { formatValue } from '../../data/schema/value.js';
import { minSummedBanks } from '../../protocol/draft/draft.js';
import type { StatisticsReport } from './report.js';

/**
 * Returns a sentence on why a sealed epoch has no statistics totals although the statistics mode is
 * `on`; otherwise null.
 */
export function statisticsWithheld(
  manifest: Pick<Manifest, 'parameters' | 'schema' | 'banks' | 'quorum' | 'faults'>,
  outcome: Pick<Outcome, 'statistics'> | null,
): string | null {
  const { parameters, schema, banks } = manifest;
  const mode = statisticsFields(schema).length > 0 ? parameters.statistics : 'none';
  if (mode !== 'on' || !outcome || outcome.statistics) return null;
  const least = minSummedBanks(manifest);
  return banks.length < least
    ? `no totals: with ${banks.length} banks they would reveal one bank’s figures; they are opened over ${least} or more`
    : `no totals: the statistics of fewer than ${least} banks were available, so their sum would reveal one bank’s figures`;
}

/**
 * Formats the opened statistics and redacts those of sensitive fields. Returns null if nothing was opened.
 */
export function statisticsReport(
  { schema, parameters }: Pick<Manifest, 'parameters' | 'schema'>,
  opened: OpenedStatistics | null,
): StatisticsReport | null {
  if (!opened) return null;
  const fields = statisticsFields(schema);
  return {
    mode: parameters.statistics,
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

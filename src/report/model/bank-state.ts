import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { ConflictTable } from '../../data/conflict/conflict.js';
import { mayAbstain } from '../../data/schema/field.js';
import type { EpochRecord } from '../../protocol/local/epoch-record.js';
import { resultRootOf } from '../../protocol/seal/seal.js';
import type { BankState } from './report.js';

/**
 * Returns the state of every bank after an epoch. A Byzantine bank's state is the one that the honest banks
 * can observe.
 * @param faulty the banks against which there is evidence
 */
export function bankStates(
  record: EpochRecord,
  honest: readonly number[],
  faulty: ReadonlySet<number>,
): BankState[] {
  const reference = honest.map((bank) => record.sealed[bank]).find((sealed) => sealed?.table);
  const inputs = new Set(reference?.inputs ?? []);
  const schema = record.requests.find((request) => request !== undefined)?.schema;
  const isPartial = schema !== undefined && mayAbstain(schema);
  const outliers = reference?.table
    ? divergentInputs(reference.table, reference.inputs, isPartial)
    : new Set<number>();
  return record.sealed.map((sealed, bank) => {
    if (faulty.has(bank)) return 'faulty';
    const known = honest.includes(bank) || inputs.has(bank) || record.senders.has(bank);
    if (!known) return 'silent';
    if (!sealed) return honest.includes(bank) || record.lateSenders.has(bank) ? 'behind' : 'silent';
    if (!sealed.outcome) return 'behind';
    const same = equalBytes(sealed.outcome.root, resultRootOf(sealed.seal));
    return outliers.has(bank) || !same ? 'divergent' : 'agreed';
  });
}

/**
 * Returns the inputs whose version lost on unusually many settled keys. The threshold is the median count of
 * all inputs plus five times the median absolute deviation, taken as at least 2. Medians are used because a
 * minority of inputs cannot shift them far.
 * @param isPartial true if the schema treats some empty fields as abstentions; a version that differs from
 * the winner has then not necessarily lost
 */
export function divergentInputs(
  table: ConflictTable,
  inputs: readonly number[],
  isPartial = false,
): Set<number> {
  const lost = inputs.map(
    (_, i) =>
      table.rows.filter(({ classification: standing, column }) => {
        if (standing.class !== 'settled' || column[i] === standing.winner) return false;
        return column[i] === 0 ? standing.voterCount === table.inputs : !isPartial || standing.winner === 0;
      }).length,
  );
  const middle = median(lost);
  const spread = median(lost.map((count) => Math.abs(count - middle)));
  const bound = middle + 5 * Math.max(spread, 2);
  return new Set(inputs.filter((_, i) => lost[i]! > bound));
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[half]! : (sorted[half - 1]! + sorted[half]!) / 2;
}

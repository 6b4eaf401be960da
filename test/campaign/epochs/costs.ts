import type { EpochRecord } from '../../../src/protocol/local/epoch-record.js';

/** The cost of some epochs to a set of banks. */
export interface Cost {
  /** Bytes that they sent, apart from parts of bases. Those grow with the table, and have a limit of their own. */
  readonly bytes: number;
  /** Simulated milliseconds until all honest banks had sealed. */
  readonly ms: number;
  /** Views of all epochs together. */
  readonly views: number;
}

/** The factor by which one Byzantine bank may raise the others' cost in each view. */
const MAX_COST_FACTOR = { bytes: 5, ms: 3 } as const;

export function costOf(records: readonly EpochRecord[], banks: readonly number[]): Cost {
  const sum = (figure: (record: EpochRecord) => number): number =>
    records.reduce((total, record) => total + figure(record), 0);
  return {
    bytes:
      sum(({ traffic }) => banks.reduce((total, bank) => total + traffic.sent[bank]!.bytes, 0)) -
      sum(({ traffic }) => traffic.byLabel['base-part']?.bytes ?? 0),
    ms: sum(({ tookMs }) => tookMs),
    views: sum(({ views }) => views),
  };
}

/**
 * Returns one violation for each cost that the Byzantine banks raised beyond {@link MAX_COST_FACTOR}.
 *
 * @param cost the cost with Byzantine banks
 * @param honest the cost of the same datasets when all banks are honest
 */
export function checkCost(cost: Cost, honest: Cost, byzantineCount: number): string[] {
  return (['bytes', 'ms'] as const).flatMap((unit) => {
    const times = (cost[unit] * honest.views) / (honest[unit] * cost.views);
    const most = 1 + (MAX_COST_FACTOR[unit] - 1) * byzantineCount;
    if (!(times > most)) return []; // nor when it is not known
    return [
      `cost: honest banks took ${times.toFixed(1)} times the ${unit} of a run with only honest banks, where ${most} suffice`,
    ];
  });
}

import type { EpochRecord } from '../../../src/protocol/local/epoch-record.js';

/** What epochs took of some banks. */
export interface Cost {
  /** Bytes that they sent. */
  readonly bytes: number;
  /** Simulated milliseconds until all honest banks had sealed. */
  readonly ms: number;
  /** Views of all epochs together. */
  readonly views: number;
}

/** How many times as much as an honest bank in its place a liar may cost the others, in each view. */
export const MAX_COST_FACTOR = { bytes: 5, ms: 3 } as const;

/** What these epochs took of these banks. */
export function costOf(records: readonly EpochRecord[], banks: readonly number[]): Cost {
  const sum = (figure: (record: EpochRecord) => number): number =>
    records.reduce((total, record) => total + figure(record), 0);
  return {
    bytes: sum(({ traffic }) => banks.reduce((total, bank) => total + traffic.sent[bank]!.bytes, 0)),
    ms: sum(({ tookMs }) => tookMs),
    views: sum(({ views }) => views),
  };
}

/**
 * What liars made the others spend beyond what they may, one sentence each.
 * @param cost beside the liars
 * @param honest of the same banks with the same records, where nobody lies
 */
export function checkCost(cost: Cost, honest: Cost, liars: number): string[] {
  return (['bytes', 'ms'] as const).flatMap((unit) => {
    const times = (cost[unit] * honest.views) / (honest[unit] * cost.views);
    const most = 1 + (MAX_COST_FACTOR[unit] - 1) * liars;
    if (!(times > most)) return []; // nor when it is not known
    return [
      `cost: honest banks took ${times.toFixed(1)} times the ${unit} of a run without liars, where ${most} suffice`,
    ];
  });
}

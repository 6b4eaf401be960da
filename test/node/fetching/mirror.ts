import type { EpochResult } from '../../../src/node/bank/types.js';
import { DISPUTED_KEY, resolvedValueOf, tableOf } from '../../campaign/nodes/tables.js';

/** Keeps a copy of the table as the embedding tutorial does. */
export class Mirror {
  readonly table = new Map<number, number>();
  readonly doubtful = new Set<number>();
  #lastSeen: number | undefined;

  async apply(result: EpochResult | Error | undefined): Promise<void> {
    if (!result || result instanceof Error || result.state !== 'complete') return;
    if (result.changesSince !== this.#lastSeen) {
      for (const key of this.table.keys()) this.doubtful.add(key);
      for await (const { k, v } of result.rows) {
        this.table.set(Number(k), Number(v));
        this.doubtful.delete(Number(k));
      }
    }
    this.#lastSeen = result.epoch;
    for await (const { type, before, after } of result.changes) {
      const key = Number((after ?? before).k);
      this.doubtful.delete(key);
      if (type === 'complete') this.table.set(key, Number(after.v));
      else if (type === 'removed') this.table.delete(key);
      else this.doubtful.add(key);
    }
  }
}

/** Returns the banks' own records of a day, with the value that their function gives the disputed key. */
export function trueTableOf(day: number): Map<number, number> {
  const rows = [...tableOf(day, 40), { k: DISPUTED_KEY, v: resolvedValueOf(day) }];
  return new Map(rows.map(({ k, v }) => [k, Number(v)]));
}

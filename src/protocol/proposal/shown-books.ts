import type { EpochContext } from '../context.js';
import type { DecodedDraft } from './reading.js';

/**
 * Detects leaders that requested symbols for a dataset other than their own. While a leader asks, nobody
 * knows what it holds. The agreed conflict table later shows on how many keys it differs from this bank; if
 * its symbols differed on more, it made this bank reveal records for nothing.
 */
export class LeaderSketchAudit {
  readonly #differences = new Map<number, number>();

  constructor(private readonly context: EpochContext) {}

  /** Records that a leader's symbols differed from this bank's on at least `keys` keys. */
  record(leader: number, keys: number): void {
    this.#differences.set(leader, Math.max(keys, this.#differences.get(leader) ?? 0));
  }

  /**
   * Reports as `suspected` each leader whose symbols do not fit its column of the agreed draft. This is not
   * provable to others.
   */
  report({ draft, table }: DecodedDraft): void {
    const { self, chain, outbox } = this.context;
    const { inputs } = draft.header;
    const own = inputs.indexOf(self);
    for (const [bank, keys] of this.#differences) {
      const place = inputs.indexOf(bank);
      if (own < 0 || place < 0) continue;
      // Two banks that are listed with the same hidden version may still hold different ones.
      const most = table.rows.filter(({ column, digests }) => {
        const version = column[own]!;
        return version !== column[place] || (version > 0 && !digests[version - 1]);
      }).length;
      if (keys > most)
        outbox.output({
          type: 'suspected',
          epoch: chain.epoch,
          bank,
          reason: `asked for what another book than its own lacks: ${keys} keys or more, where it differs on ${most}`,
        });
    }
    this.#differences.clear();
  }
}

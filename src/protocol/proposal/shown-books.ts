import type { EpochContext } from '../context.js';
import type { DecodedDraft } from './reading.js';

/**
 * The books that the leaders of an epoch showed this bank, to be given symbols for what they lack, held against what each of
 * them is an input with. Nobody knows what a leader holds while it asks. The agreed table tells on how many keys it differs
 * from this bank: if its symbols differed in more, it showed another book than its own, and had this bank list records for
 * nothing.
 */
export class LeaderSketchAudit {
  readonly #differences = new Map<number, number>();

  constructor(private readonly context: EpochContext) {}

  /** @param keys on which the book that a leader shows differs from this bank's, at least */
  record(leader: number, keys: number): void {
    this.#differences.set(leader, Math.max(keys, this.#differences.get(leader) ?? 0));
  }

  /** The inputs are agreed: reports leaders that showed other books than they are inputs with. No proof of a fault. */
  report({ draft, table }: DecodedDraft): void {
    const { self, chain, outbox } = this.context;
    const { inputs } = draft.header;
    const own = inputs.indexOf(self);
    for (const [bank, keys] of this.#differences) {
      const place = inputs.indexOf(bank);
      if (own < 0 || place < 0) continue;
      // Two that are listed in one version of which the table shows no digest may hold different ones.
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

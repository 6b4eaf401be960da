/** The metrics of the break ledger. They have no key or value. */

import type { Scrape } from '../../../node/operator/panel.js';
import { inTurns, sleep } from '../../../system/time.js';
import type { LedgerOptions } from '../contract.js';
import { isOutstanding, Ledger } from '../ledger.js';

/**
 * The longest time that a scrape waits for the ledger. Prometheus gives up after ten seconds, and then takes
 * the node for down.
 */
const MAX_WAIT_MS = 2000;
const ROWS_PER_TURN = 1000;

/**
 * The outstanding breaks by status, and the age of the oldest. `stamp` changes with each epoch and statement.
 */
interface Counts {
  readonly stamp: string;
  readonly byStatus: Readonly<Record<string, number>>;
  readonly oldest: number;
}

function* count(ledger: Ledger, before: Counts | null): Generator<void, Counts> {
  const stamp = `${ledger.epoch} ${ledger.journal.head}`;
  if (before?.stamp === stamp) return before;
  const byStatus: Record<string, number> = {
    open: 0,
    lapsed: 0,
    proposed: 0,
    unnamed: ledger.latest.unnamed,
  };
  let oldest = 0;
  for (const [i, id] of ledger.ids().entries()) {
    if (i > 0 && i % ROWS_PER_TURN === 0) yield;
    const row = ledger.row(id);
    if (!isOutstanding(row)) continue;
    byStatus[row.status]!++;
    oldest = Math.max(oldest, row.age);
  }
  return { stamp, byStatus, oldest };
}

/**
 * Returns the function that adds the ledger's metrics to a scrape. While it reads a large ledger, it reports
 * the previous counts.
 */
export function ledgerMeter(options: LedgerOptions): (scrape: Scrape) => Promise<void> {
  const ledger = new Ledger(options, { isForCounting: true });
  /**
   * Null until the ledger has been read, and while it cannot be read, because the counts would be too low.
   */
  let counts: Counts | null = null;
  let updating: Promise<void> | null = null;
  const update = async (): Promise<void> => {
    counts = await ledger
      .refresh()
      .then(() => inTurns(count(ledger, counts)))
      .catch(() => null);
    updating = null;
  };
  return async ({ single, labelled }) => {
    updating ??= update();
    const waiting = new AbortController();
    await Promise.race([updating, sleep(MAX_WAIT_MS, waiting.signal)]).finally(() => waiting.abort());
    single('concordat_ledger_readable', '1 if the break ledger has been read.', Boolean(counts));
    if (!counts) return;
    const { byStatus, oldest } = counts;
    labelled(
      'concordat_ledger_breaks',
      'Breaks that are neither resolved nor cleared.',
      'status',
      Object.entries(byStatus),
    );
    single('concordat_ledger_oldest_break_age_epochs', 'Age of the oldest of those breaks, or 0.', oldest);
  };
}

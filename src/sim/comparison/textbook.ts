import { MAX_BANKS_VOTING_TO_ALL } from '../../protocol/config/parameters.js';
import { maxFaults, quorum } from '../../protocol/config/quorum.js';
import type { ComparisonRow, Expectation, OperationsRow } from '../../report/model/comparison.js';
import { UPLINK_BYTES_PER_MS } from './engine-run.js';

type Textbook = ComparisonRow['textbook'];
const is = (formula: string, value: number | null = null): Expectation => ({ formula, value });
const aggregate = (n: number): Expectation => is('96 + ⌈n/8⌉', 96 + Math.ceil(n / 8));

/**
 * Returns an engine's normal-case costs as papers count them, without checkpoints, heartbeats or framing:
 * Ongaro and Ousterhout 2014, Castro and Liskov 1999, Malkhi and Nayak 2023 (two phases through a leader).
 * Delays include the request and the reply.
 */
export function engineTextbook(row: Omit<OperationsRow, 'textbook'>): Textbook {
  const { banks: n, entries: e, payloadBytes } = row;
  const copies = (n - 1) * payloadBytes;
  const throughput = is(
    '≤ uplink · operations / (n − 1)P',
    Math.round((1000 * UPLINK_BYTES_PER_MS * row.answered) / copies),
  );
  if (row.protocol === 'raft')
    return {
      messages: is('2(n − 1)e', 2 * (n - 1) * e),
      bytes: is('(n − 1)P', copies),
      delays: is('2 + 2', 4),
      certificateBytes: is('none', 0),
      throughput,
    };
  if (row.protocol === 'pbft')
    return {
      messages: is('2n(n − 1)e', 2 * n * (n - 1) * e),
      bytes: is('(n − 1)P + 96 · 2n(n − 1)e', copies + 96 * 2 * n * (n - 1) * e),
      delays: is('3 + 2', 5),
      certificateBytes: is('64q', 64 * quorum(n, row.faults)),
      throughput,
    };
  return {
    messages: is('5(n − 1)e', 5 * (n - 1) * e),
    bytes: is('(n − 1)P + 128 · 5(n − 1)e', copies + 128 * 5 * (n - 1) * e),
    delays: is('5 + 2', 7),
    certificateBytes: aggregate(n),
    throughput,
  };
}

/**
 * Returns the costs of reconciliation from docs/analysis.md and docs/complexity.md, without the records that
 * banks lack.
 */
export function reconciliationTextbook(protocol: string, n: number): Textbook {
  if (protocol === 'naive')
    return {
      messages: is('2n(n − 1)', 2 * n * (n - 1)),
      bytes: is('n(n − 1)D'),
      delays: is('2', 2),
      certificateBytes: is('none', 0),
    };
  const toAll = n <= MAX_BANKS_VOTING_TO_ALL;
  return {
    messages: is(
      `(n − 1)(2n + 7, or 8 for n > ${MAX_BANKS_VOTING_TO_ALL}) + 3f`,
      (toAll ? 2 * n + 7 : 8) * (n - 1) + 3 * maxFaults(n),
    ),
    bytes: is('O(nd + n²)'),
    delays: is(`5, or 7 for n > ${MAX_BANKS_VOTING_TO_ALL}`, toAll ? 5 : 7),
    certificateBytes: aggregate(n),
  };
}

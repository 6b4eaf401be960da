/**
 * Compares protocols in the simulator, with and without faults: one workload on each replication engine, and
 * one dataset through reconciliation and naive broadcast. Measurements are shown next to the textbook
 * formulas.
 */

import { MAX_BANKS_VOTING_TO_ALL } from '../../../../consortium/manifest/parameters.js';
import { maxFaults, quorum } from '../../../../consortium/manifest/quorum.js';
import { defaultSuite } from '../../../../consortium/signing/suite.js';
import { loadBls } from '../../../../crypto/bls/load.js';
import type { Report } from '../../../../report/model/report.js';
import { simulationReport } from '../../../../sim/simulate/generated-plan.js';
import { memoisedSuite } from '../../../../virtual/memoised-suite.js';
import { BATCH_SIZE } from '../../core/operations/operation.js';
import { ENGINE_NAMES } from '../../core/setup.js';
import type { Comparison, ComparisonRow, Expectation, OperationsRow } from '../../report/comparison/model.js';
import { EngineTrials, LATENCY_MS, UPLINK_BYTES_PER_MS } from './engine-trials.js';
import { FAULTS } from './faults.js';
import { dryRunConsortium, spreadOverClients } from './workload.js';

/** The options of {@link compare}. */
export interface CompareOptions {
  /** The consortium sizes to run, each 4 to 100. Default: 4, 7, 10 and 31. */
  readonly banks?: readonly number[];
  /** The number of operations in a batch, 1 to 100. Default: 100. */
  readonly batch?: number;
  /** The total number of operations. Default: 1,000. */
  readonly operations?: number;
  /** The number of records per bank; 0 skips reconciliation. Default: 1,000. */
  readonly records?: number;
  /** The largest size that is also run under faults. Default: 7. */
  readonly faultsUpTo?: number;
  /** Called with a description of each trial as it starts. */
  readonly onProgress?: (text: string) => void;
}

/** The reconciliation faults that also apply to naive broadcast. Each affects f banks. */
const RECONCILIATION_FAULTS = ['none', 'silent', 'falsify'];

/**
 * Runs every protocol in the simulator, with real signatures and invariant checkers. The same options give
 * the same figures. Each fault is run once, which shows one possible outcome; only campaigns search for the
 * others.
 * The command checks the ranges of the options.
 */
export async function compare(options: CompareOptions = {}): Promise<Comparison> {
  const { banks: given = [4, 7, 10, 31], onProgress } = options;
  const sizes = [...new Set(given)].sort((a, b) => a - b);
  const parameters = {
    operations: options.operations ?? 1000,
    batch: options.batch ?? BATCH_SIZE,
    records: options.records ?? 1000,
    faultsUpTo: options.faultsUpTo ?? 7,
    latencyMs: LATENCY_MS,
    uplinkBytesPerMs: UPLINK_BYTES_PER_MS,
  };
  // With a single batch a Byzantine leader has nothing to reorder or censor, and Raft would appear to
  // tolerate it.
  const shared = spreadOverClients(parameters);
  const reconciliation: ComparisonRow[] = [];
  const operations: OperationsRow[] = [];
  for (const banks of sizes) {
    const among = (faults: readonly string[]) => (banks <= parameters.faultsUpTo ? faults : ['none']);
    const suite = memoisedSuite(defaultSuite(await loadBls()));
    const consortium = dryRunConsortium(banks, suite);
    for (const name of ENGINE_NAMES) {
      const trials = new EngineTrials(name, consortium, suite, parameters);
      const byzantineTrials =
        shared === parameters ? trials : new EngineTrials(name, consortium, suite, shared);
      for (const fault of among(Object.keys(FAULTS))) {
        onProgress?.(`${banks} banks, ${name}, fault: ${fault}`);
        const row = (FAULTS[fault]!.adversary ? byzantineTrials : trials).run(fault);
        operations.push({ ...row, textbook: fault === 'none' ? engineTextbook(row) : {} });
      }
    }
    if (parameters.records === 0) continue;
    for (const protocol of ['concordat', 'naive'] as const) {
      for (const fault of among(RECONCILIATION_FAULTS)) {
        onProgress?.(`${banks} banks, ${protocol}, fault: ${fault}`);
        const adversaries = fault === 'none' ? [] : [fault];
        // Statistics are off because naive broadcast has no secret sums to compare them with.
        const report = await simulationReport({
          protocol,
          banks,
          records: parameters.records,
          adversaries,
          statistics: 'none',
        });
        reconciliation.push(rowOf(report, fault));
      }
    }
  }
  return { version: 1, parameters, reconciliation, operations };
}

const rowOf = (report: Report, fault: string): ComparisonRow => ({
  protocol: report.protocol,
  banks: report.banks,
  faults: report.faults,
  fault,
  messages: report.messages.total,
  bytes: report.bytes.total,
  delays: report.rounds,
  certificateBytes: report.certificateBytes,
  agreement: report.agreement,
  violations: report.violations,
  promised: report.protocol !== 'naive' || fault === 'none',
  textbook: fault === 'none' ? reconciliationTextbook(report.protocol, report.banks) : {},
});

type Textbook = ComparisonRow['textbook'];
const is = (formula: string, value: number | null = null): Expectation => ({ formula, value });
const aggregate = (n: number): Expectation => is('96 + ⌈n/8⌉', 96 + Math.ceil(n / 8));

/**
 * Returns an engine's normal-case costs as papers count them, without checkpoints, heartbeats or framing:
 * Ongaro and Ousterhout 2014, Castro and Liskov 1999, Malkhi and Nayak 2023 (two phases through a leader).
 * Delays include one for the request of a bank that does not lead, and under Raft one for telling it of the
 * commit.
 */
function engineTextbook(row: Omit<OperationsRow, 'textbook'>): Textbook {
  const { banks: n, entries: e, payloadBytes } = row;
  const copies = (n - 1) * payloadBytes;
  const throughput = is(
    '≤ uplink · operations / (n − 1)P',
    Math.round((1000 * UPLINK_BYTES_PER_MS * row.answered) / copies),
  );
  if (row.protocol === 'raft') {
    return {
      messages: is('2(n − 1)e', 2 * (n - 1) * e),
      bytes: is('(n − 1)P', copies),
      delays: is('2 + 2', 4),
      certificateBytes: is('none', 0),
      throughput,
    };
  }
  if (row.protocol === 'pbft') {
    return {
      messages: is('2n(n − 1)e', 2 * n * (n - 1) * e),
      bytes: is('(n − 1)P + 96 · 2n(n − 1)e', copies + 96 * 2 * n * (n - 1) * e),
      delays: is('3 + 1', 4),
      certificateBytes: is('64q', 64 * quorum(n, row.faults)),
      throughput,
    };
  }
  return {
    messages: is('5(n − 1)e', 5 * (n - 1) * e),
    bytes: is('(n − 1)P + 128 · 5(n − 1)e', copies + 128 * 5 * (n - 1) * e),
    delays: is('5 + 1', 6),
    certificateBytes: aggregate(n),
    throughput,
  };
}

/**
 * Returns the costs of reconciliation from docs/explanation/costs.md, without the records that
 * banks lack.
 */
function reconciliationTextbook(protocol: string, n: number): Textbook {
  if (protocol === 'naive') {
    return {
      messages: is('2n(n − 1)', 2 * n * (n - 1)),
      bytes: is('n(n − 1)D'),
      delays: is('2', 2),
      certificateBytes: is('none', 0),
    };
  }
  const toAll = n <= MAX_BANKS_VOTING_TO_ALL;
  return {
    messages: is(
      `(n − 1)(6n + 7, or 14 for n > ${MAX_BANKS_VOTING_TO_ALL}) + 3f`,
      (toAll ? 6 * n + 7 : 14) * (n - 1) + 3 * maxFaults(n),
    ),
    bytes: is('O(nd + n²)'),
    delays: is(`8, or 10 for n > ${MAX_BANKS_VOTING_TO_ALL}`, toAll ? 8 : 10),
    certificateBytes: aggregate(n),
  };
}

import { loadBls } from '../../crypto/bls/bls-load.js';
import { memoisedSuite } from '../../protocol/local/memoised-suite.js';
import { expectKnownOptions, integerOption, optionError } from '../../protocol/local/option-error.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { BATCH_SIZE } from '../../replication/operations/operation.js';
import { ENGINE_NAMES } from '../../replication/setup.js';
import type { Comparison, ComparisonRow, OperationsRow } from '../../report/model/comparison.js';
import type { Report } from '../../report/model/report.js';
import { simulate } from '../run/simulate.js';
import { EngineRuns, LATENCY_MS, UPLINK_BYTES_PER_MS } from './engine-run.js';
import { FAULTS } from './faults.js';
import { engineTextbook, reconciliationTextbook } from './textbook.js';
import { dryRunConsortium, spreadOverClients } from './workload.js';

/** Options of {@link compare}. */
export interface CompareOptions {
  /** Sizes of the consortium, each 4 to 100; 4, 7, 10 and 31 by default. */
  readonly banks?: readonly number[];
  /** Operations in a batch, 1 to 100; 100 by default. */
  readonly batch?: number;
  /** Operations in all; 1,000 by default. */
  readonly operations?: number;
  /** Records of each bank; 1,000 by default. With 0 nothing is reconciled. */
  readonly records?: number;
  /** The largest size that is run under faults too; 7 by default. */
  readonly faultsUpTo?: number;
  /** Told what is going on. */
  readonly onProgress?: (text: string) => void;
}

/** Those that naive broadcast can be run under too; f banks have them. */
const RECONCILIATION_FAULTS = ['none', 'silent', 'falsify'];

/**
 * Runs every protocol in the simulator, with real signatures and an oracle watching. The same options give the same figures.
 * One run under a fault shows what can happen, not that nothing else can: campaigns search for that.
 * @throws `OPTION_INVALID`
 */
export async function compare(options: CompareOptions = {}): Promise<Comparison> {
  expectKnownOptions(options, {
    banks: true,
    batch: true,
    operations: true,
    records: true,
    faultsUpTo: true,
    onProgress: true,
  });
  const { banks: given = [4, 7, 10, 31], onProgress } = options;
  if (!Array.isArray(given) || given.length === 0) optionError('banks', 'is no list of sizes');
  const sizes = [...new Set(given.map((banks) => integerOption('banks', banks, 4, 100)))].sort(
    (a, b) => a - b,
  );
  const parameters = {
    operations: integerOption('operations', options.operations ?? 1000, 1, 100_000),
    batch: integerOption('batch', options.batch ?? BATCH_SIZE, 1, BATCH_SIZE),
    records: integerOption('records', options.records ?? 1000, 0, 1_000_000),
    faultsUpTo: integerOption('faultsUpTo', options.faultsUpTo ?? 7, 0, 100),
    latencyMs: LATENCY_MS,
    uplinkBytesPerMs: UPLINK_BYTES_PER_MS,
  };
  // One batch has no two orders, and no second bank to pass over: a liar would have nothing to do, and Raft would seem to bear it.
  const shared = spreadOverClients(parameters);
  const [reconciliation, operations]: [ComparisonRow[], OperationsRow[]] = [[], []];
  for (const banks of sizes) {
    const among = (faults: readonly string[]) => (banks <= parameters.faultsUpTo ? faults : ['none']);
    const suite = memoisedSuite(defaultSuite(await loadBls()));
    const consortium = dryRunConsortium(banks, suite);
    for (const name of ENGINE_NAMES) {
      const runs = new EngineRuns(name, consortium, suite, parameters);
      const byzantineRuns = shared === parameters ? runs : new EngineRuns(name, consortium, suite, shared);
      for (const fault of among(Object.keys(FAULTS))) {
        onProgress?.(`${banks} banks, ${name}, fault: ${fault}`);
        const row = (FAULTS[fault]!.adversary ? byzantineRuns : runs).run(fault);
        operations.push({ ...row, textbook: fault === 'none' ? engineTextbook(row) : {} });
      }
    }
    if (parameters.records === 0) continue;
    for (const protocol of ['concordat', 'naive'] as const)
      for (const fault of among(RECONCILIATION_FAULTS)) {
        onProgress?.(`${banks} banks, ${protocol}, fault: ${fault}`);
        const adversaries = fault === 'none' ? [] : [fault];
        // Naive broadcast hides nothing, so it has no secret sums to set those of statistics against.
        const report = await simulate({
          protocol,
          banks,
          records: parameters.records,
          adversaries,
          statistics: 'none',
          compress: false,
        });
        reconciliation.push(rowOf(report, fault));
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

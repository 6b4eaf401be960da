/** What the literature expects of a figure without faults. Never a measurement. */
export interface Expectation {
  /** In n, the banks; q, a quorum; e, the entries; P, their bytes; D, the bytes of a bank's records; d, those that differ. */
  readonly formula: string;
  /** For this row; null for a formula that gives an order of growth only. */
  readonly value: number | null;
}

/** One run of one protocol. All figures but `textbook` are measured. */
export interface ComparisonRow {
  /** Its name. */
  readonly protocol: string;
  /** n. */
  readonly banks: number;
  /** Faulty banks that it bears: crashed ones for Raft. */
  readonly faults: number;
  /** What went wrong; `none` for nothing. */
  readonly fault: string;
  /** Sent between banks. */
  readonly messages: number;
  /** Of those messages, without headers of a transport. */
  readonly bytes: number;
  /** Reconciliation: message delays to the commit. Operations: whole link delays until the first batch was answered, or given up. */
  readonly delays: number;
  /** What convinces an outsider: a commit certificate, or the proof of a stable checkpoint; 0 where there is none. */
  readonly certificateBytes: number;
  /** Whether honest banks have one result, or one order and state. */
  readonly agreement: boolean;
  /** What the oracle found; of operations, the first of each guarantee. */
  readonly violations: readonly string[];
  /** Whether the protocol claims to bear this fault. */
  readonly promised: boolean;
  /** By the name of a figure; empty under a fault. */
  readonly textbook: Readonly<Record<string, Expectation>>;
}

/** One run of an engine. */
export interface OperationsRow extends ComparisonRow {
  /** Operations whose clients were answered. */
  readonly answered: number;
  /** Simulated milliseconds from the first submission to the last answer, or until the run was given up. */
  readonly durationMs: number;
  /** Operations a simulated second: links take time, computing takes none. */
  readonly throughput: number;
  /** Entries with operations that were ordered. */
  readonly entries: number;
  /** Their bytes, once. */
  readonly payloadBytes: number;
  /** Requests and replies, which `messages` leaves out. */
  readonly clientMessages: number;
  /** Their bytes. */
  readonly clientBytes: number;
  /** Views or terms that the furthest honest bank went on by. */
  readonly viewChanges: number;
  /** Banks against which an honest one has a proof. */
  readonly proven: number;
}

/** What `concordat compare --json` prints. */
export interface Comparison {
  /** Of the format. */
  readonly version: 1;
  /** What decided the runs; latency and uplink are those of the operations. */
  readonly parameters: Readonly<
    Record<'operations' | 'batch' | 'records' | 'faultsUpTo' | 'latencyMs' | 'uplinkBytesPerMs', number>
  >;
  /** Concordat and naive broadcast on one data set. */
  readonly reconciliation: readonly ComparisonRow[];
  /** The engines on one workload. */
  readonly operations: readonly OperationsRow[];
}

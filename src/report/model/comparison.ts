/** The value that the literature predicts for a figure without faults. It is never a measurement. */
export interface Expectation {
  /**
   * The formula, in terms of n banks, a quorum q, e entries of P bytes in total, D bytes of records per bank,
   * and d differing records.
   */
  readonly formula: string;
  /** The formula's value for this row, or null if it gives only an order of growth. */
  readonly value: number | null;
}

/** One run of one protocol. All figures except `textbook` are measured. */
export interface ComparisonRow {
  /** The protocol's name. */
  readonly protocol: string;
  /** The number of banks, n. */
  readonly banks: number;
  /** The number of faulty banks that the protocol tolerates; for Raft, crashed ones. */
  readonly faults: number;
  /** The name of the injected fault, or `none`. */
  readonly fault: string;
  /** The number of messages between banks. */
  readonly messages: number;
  /** The bytes of those messages, without transport headers. */
  readonly bytes: number;
  /**
   * The latency in message delays: to the commit for reconciliation, and to the first batch's result (or the
   * end of the run) for operations.
   */
  readonly delays: number;
  /**
   * The size of the proof for third parties: a commit certificate or a stable checkpoint's proof. 0 if there
   * is none.
   */
  readonly certificateBytes: number;
  /** Whether the honest banks have the same result, or the same order and state. */
  readonly agreement: boolean;
  /** The invariant checker's findings. For operations, only the first for each guarantee. */
  readonly violations: readonly string[];
  /** Whether the protocol claims to tolerate this fault. */
  readonly promised: boolean;
  /** The textbook values by the name of the figure. Empty under a fault. */
  readonly textbook: Readonly<Record<string, Expectation>>;
}

/** One run of a replication engine. */
export interface OperationsRow extends ComparisonRow {
  /** The number of operations whose clients got a result. */
  readonly answered: number;
  /**
   * The simulated milliseconds from the first submission to the last result, or until the run was abandoned.
   */
  readonly durationMs: number;
  /** The operations per simulated second. Links take time, but computation does not. */
  readonly throughput: number;
  /** The number of ordered entries that contain operations. */
  readonly entries: number;
  /** The total bytes of those entries, counted once. */
  readonly payloadBytes: number;
  /** The number of client requests and replies, which `messages` excludes. */
  readonly clientMessages: number;
  /** The bytes of client requests and replies. */
  readonly clientBytes: number;
  /** The most views or terms by which an honest bank advanced. */
  readonly viewChanges: number;
  /** The number of banks that an honest bank proved faulty. */
  readonly proven: number;
}

/** The result of `compare`, as `concordat compare --json` prints it. */
export interface Comparison {
  /** The version of the format. */
  readonly version: 1;
  /** The parameters of the runs. Latency and uplink apply to the engines' runs. */
  readonly parameters: Readonly<
    Record<'operations' | 'batch' | 'records' | 'faultsUpTo' | 'latencyMs' | 'uplinkBytesPerMs', number>
  >;
  /** The runs of Concordat and naive broadcast on one dataset. */
  readonly reconciliation: readonly ComparisonRow[];
  /** The runs of the engines on one workload. */
  readonly operations: readonly OperationsRow[];
}

/**
 * The value that the literature predicts for a figure, such as messages, in a fault-free run. Never measured.
 */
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
   * The latency in message delays. For reconciliation it runs until the commit. For a replication engine it
   * runs until the first batch's result, or else the end of the run.
   */
  readonly delays: number;
  /**
   * The size of the proof for third parties: a commit certificate or a stable checkpoint's proof. 0 if there
   * is none.
   */
  readonly certificateBytes: number;
  /** Whether the honest banks have the same result or, for a replication engine, the same order and state. */
  readonly agreement: boolean;
  /**
   * The violations that the invariant checker found. For a replication engine, only the first of each
   * guarantee.
   */
  readonly violations: readonly string[];
  /** Whether the protocol claims to tolerate this fault. */
  readonly promised: boolean;
  /** The predicted values, by the name of the figure, such as `messages`. Empty if a fault was injected. */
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
  /** The number of messages that carry submitted batches to other replicas, which `messages` excludes. */
  readonly clientMessages: number;
  /** The bytes of those messages. */
  readonly clientBytes: number;
  /** The largest number of view changes (new terms, in Raft) that any honest bank went through. */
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

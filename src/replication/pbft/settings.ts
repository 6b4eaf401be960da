/** What PBFT is set up with. Times are milliseconds; all but `retransmit` double with every f + 1 views that fail. */
export interface PbftSettings {
  /** How long the oldest operation may wait at a backup; 5,000 by default. */
  readonly request: number;
  /** How long the next index may lack its pre-prepare while a later one has one; 3,000 by default. */
  readonly prePrepare: number;
  /** How long the next index may take from pre-prepared to prepared; 2,000 by default. */
  readonly prepare: number;
  /** How long it may take from prepared to committed; 2,000 by default. */
  readonly commit: number;
  /** How long a view may take to begin once a quorum has come to it; 10,000 by default. */
  readonly viewChange: number;
  /** How often a replica looks whether it has to ask for something again; 500 by default. */
  readonly retransmit: number;
  /** Indexes between the watermarks, the same at all replicas, and no fewer than operations between checkpoints; 200 by default. */
  readonly window: number;
  /** Payloads that a primary may have proposed and not committed; 32 by default. */
  readonly inflight: number;
  /** Bytes of payloads before the stable checkpoint that stay in memory for replicas which are a little behind; 2^20 by default. */
  readonly kept: number;
}

/** Times for a wide-area network, and the paper's window. */
export const PBFT_DEFAULTS: PbftSettings = {
  request: 5000,
  prePrepare: 3000,
  prepare: 2000,
  commit: 2000,
  viewChange: 10_000,
  retransmit: 500,
  window: 200,
  inflight: 32,
  kept: 1 << 20,
};

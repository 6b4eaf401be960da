/**
 * The timeouts and sizes of PBFT. Times are in milliseconds, and all except `retransmit` double with every f
 * + 1 failed views.
 */
export interface PbftSettings {
  /** The time that the oldest operation may wait at a backup. Default: 5,000. */
  readonly request: number;
  /** The time that the next index may lack a pre-prepare while a later index has one. Default: 3,000. */
  readonly prePrepare: number;
  /** The time that the next index may take from pre-prepared to prepared. Default: 2,000. */
  readonly prepare: number;
  /** The time that the next index may take from prepared to committed. Default: 2,000. */
  readonly commit: number;
  /** The time that a view may take to start once a quorum has moved to it. Default: 10,000. */
  readonly viewChange: number;
  /** The time between checks for lost messages. Default: 500. */
  readonly retransmit: number;
  /**
   * The distance between the watermarks. It must be equal at all replicas and at least the checkpoint
   * interval. Default: 200.
   */
  readonly window: number;
  /** The most uncommitted payloads that a primary may have proposed. Default: 32. */
  readonly inflight: number;
  /**
   * The bytes of payloads before the stable checkpoint that stay in memory for slightly lagging replicas.
   * Default: 1 MiB.
   */
  readonly kept: number;
}

/** The default settings: timeouts for a wide-area network, and the paper's window. */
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

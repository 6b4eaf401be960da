/**
 * The leader's view of one follower's log, as in etcd's `tracker.Progress`. The state decides how entries are
 * sent:
 *
 * - `probe`: the point of divergence is unknown, so the leader sends one append at a time.
 * - `replicate`: the logs match, so the leader pipelines appends up to the in-flight limit.
 * - `snapshot`: the follower needs compacted entries, and must fetch a checkpoint's state first.
 */
export class FollowerProgress {
  #state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** The last index up to which the logs are known to match. */
  match = 0;
  /**
   * The last index that the follower acknowledged while it did not abstain. Only this counts toward a commit.
   */
  counted = 0;
  /** The index of the next entry to send. */
  next: number;
  /** The commit index that was sent last. */
  sentCommit = 0;
  /** Whether the follower has responded since the leader's last quorum check. */
  active = false;
  /** Whether the follower's latest answer said that it abstains. */
  abstains = false;
  /** Whether appends are paused until the follower answers an append or a heartbeat. */
  paused = false;
  /** The last index of each unacknowledged append, oldest first. */
  readonly #inflight: number[] = [];

  constructor(
    lastIndex: number,
    private readonly limit: number,
  ) {
    this.next = lastIndex + 1;
  }

  get state(): 'probe' | 'replicate' | 'snapshot' {
    return this.#state;
  }

  /** Whether only heartbeats may be sent. */
  get isPaused(): boolean {
    return this.#state === 'snapshot' || this.paused;
  }

  /** Whether the in-flight window is full. */
  get isFull(): boolean {
    return this.#inflight.length >= this.limit;
  }

  becomeProbe(): void {
    this.#become('probe');
    this.next = this.match + 1;
    this.sentCommit = Math.min(this.sentCommit, this.match);
  }

  /** Forgets what a follower held before it lost its log, and probes again after the index `hint`. */
  restart(hint: number): void {
    this.match = 0;
    this.becomeProbe();
    this.next = hint + 1;
  }

  becomeReplicate(): void {
    this.#become('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(): void {
    this.#become('snapshot');
  }

  #become(state: 'probe' | 'replicate' | 'snapshot'): void {
    this.#state = state;
    this.paused = false;
    this.#inflight.length = 0;
  }

  /** Records a sent append with this many entries and this commit index. */
  onSent(entries: number, commit: number): void {
    this.sentCommit = commit;
    if (this.#state === 'probe') {
      this.paused ||= entries > 0;
      return;
    }
    if (entries > 0) {
      this.next += entries;
      this.#inflight.push(this.next - 1);
    }
    // The append that fills the window acts as a probe. Otherwise the leader would never notice if the whole
    // window were lost.
    this.paused = this.isFull;
  }

  /** Records that the follower's log matches up to `index`. Returns whether `match` advanced. */
  updateMatch(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.paused = false;
    return true;
  }

  /** Removes the appends up to `index` from the in-flight window. */
  freeInflight(index: number): void {
    while (this.#inflight.length > 0 && this.#inflight[0]! <= index) this.#inflight.shift();
  }

  /**
   * Moves `next` back after the follower rejected the entry at `rejected`; the logs may match at `hint`.
   * Returns false for a stale rejection.
   */
  onRejected(rejected: number, hint: number): boolean {
    if (this.#state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      if (this.next - 1 !== rejected) return false;
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.paused = false;
    return true;
  }
}

/**
 * What a leader knows of one follower's log, and how it sends to it:
 *
 * - `probe`: it does not know where the logs part; one message at a time asks;
 * - `replicate`: it does, and sends on without waiting for answers, up to a number of messages;
 * - `snapshot`: the follower lacks what the leader no longer has, and gets the state of a checkpoint first.
 */
export class FollowerProgress {
  #state: 'probe' | 'replicate' | 'snapshot' = 'probe';
  /** The last index up to which the logs are known to be equal. */
  match = 0;
  /** The next entry to send. */
  next: number;
  /** The commit index that was sent last. */
  sentCommit = 0;
  /** Whether it was heard from since the leader last asked itself whether a quorum is there. */
  active = false;
  /** Nothing is sent until an answer comes, or a heartbeat's. */
  paused = false;
  /** The last index of each message with entries that has no answer, oldest first. */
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

  /** Whether nothing may be sent but heartbeats. */
  get isPaused(): boolean {
    return this.#state === 'snapshot' || this.paused;
  }

  /** Whether no more messages with entries may be under way. */
  get isFull(): boolean {
    return this.#inflight.length >= this.limit;
  }

  becomeProbe(): void {
    this.#become('probe');
    this.next = this.match + 1;
    this.sentCommit = Math.min(this.sentCommit, this.match);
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

  /** A message with so many entries and this commit index goes out. */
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
    // The one that fills the window asks like a probe: else, were all in it lost, nothing would ever tell.
    this.paused = this.isFull;
  }

  /** The follower's log is equal up to `index`. Whether that was not known. */
  updateMatch(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.paused = false;
    return true;
  }

  /** Messages up to this index are answered. */
  freeInflight(index: number): void {
    while (this.#inflight.length > 0 && this.#inflight[0]! <= index) this.#inflight.shift();
  }

  /**
   * The follower has no entry `rejected`, or another; they may agree at `hint`. Whether that is news: an answer to a message of long
   * ago is none.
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

import { MAX_GROWTH } from '../../../../consortium/consensus/pacemaker.js';
import type { LinearContext } from './context.js';
import type { LinearRecord } from './messages.js';

/** The timer that expires when the leader has failed to make progress. */
export const LEADER_TIMER = 'linear/leader';

/**
 * The pacemaker: tracks this replica's view independently of its height, using the synchronizer of Bravo,
 * Chockler and Gotsman (DISC 2020). A replica that has waited too long *wishes* for the next view and keeps
 * voting. It joins a wish of f + 1 replicas, and enters a view that a quorum wishes for. It stores one number
 * per replica. Safety does not depend on this class.
 */
export class ViewSynchronizer {
  #view = 0;
  readonly #wishes: number[];
  /**
   * The last view in which the oldest operation made progress or nothing was pending. The timeout grows with
   * the number of views since then.
   */
  #lastServedView = 0;
  #isWaiting = false;
  /** The view for which the timer is set; null if it is not set, and −1 if it must be restarted. */
  #timerView: number | null = null;

  constructor(private readonly context: LinearContext) {
    this.#wishes = context.voters.keys.map(() => 0);
  }

  get view(): number {
    return this.#view;
  }

  get wish(): number {
    return this.#wishes[this.context.self]!;
  }

  get leader(): number {
    return this.context.leaderOf(this.#view);
  }

  get record(): LinearRecord<'view'> {
    return { type: 'view', view: this.#view, wish: this.wish };
  }

  restore({ view, wish }: LinearRecord<'view'>): void {
    this.#view = view;
    this.#lastServedView = view;
    this.#wishes[this.context.self] = wish;
  }

  /** Records that a replica, possibly this one, wishes for a view. */
  onWish(from: number, wish: number): void {
    if (wish <= this.#wishes[from]!) return;
    const { self, voters } = this.context;
    const before = this.record;
    this.#wishes[from] = wish;
    // Join: one of f + 1 replicas that wish for a view is honest.
    this.#wishes[self] = Math.max(this.wish, this.#wishedBy(voters.faults + 1));
    // Enter: a quorum includes f + 1 honest replicas, whose wish all others will join.
    this.#view = Math.max(this.#view, this.#wishedBy(voters.quorum));
    if (this.#view > before.view || this.wish > before.wish) this.context.write(this.record);
  }

  wishNextView(): void {
    this.onWish(this.context.self, this.#view + 1);
  }

  /** Jumps to the view of a decided block, since honest replicas must have been in it. */
  catchUpTo(view: number): void {
    if (view <= this.#view) return;
    this.#view = view;
    this.#wishes[this.context.self] = Math.max(this.wish, view);
    this.context.write(this.record);
  }

  /**
   * Notes that the operations log has seen progress, which restarts the leader's timer. A decided block alone
   * does not restart it.
   */
  onOldestChanged(isWaiting: boolean): void {
    if (this.#isWaiting) this.#lastServedView = this.#view;
    this.#isWaiting = isWaiting;
    if (this.#timerView !== null) this.#timerView = -1;
  }

  /**
   * Keeps the timer running while the leader is expected to deliver the oldest operation or the first block
   * of its view.
   * @param base the view of the last decided block
   * @param isFetching whether a state transfer is running, during which this replica cannot judge the leader
   */
  updateTimer(base: number, isFetching: boolean): void {
    const { outbox, voters, settings } = this.context;
    const timed = !isFetching && (this.#isWaiting || base < this.#view) ? this.#view : null;
    if (timed === null) this.#lastServedView = this.#view;
    if (timed === this.#timerView) return;
    this.#timerView = timed;
    // One of f + 1 views has an honest leader. After those, the timeout doubles with each view, as in PBFT.
    const doublings = Math.max(this.#view - this.#lastServedView - voters.faults, 0);
    const timeout = settings.timeout * Math.min(2 ** doublings, MAX_GROWTH);
    outbox.timer(LEADER_TIMER, timed === null ? null : timeout);
  }

  /** Returns the highest view for which at least `count` replicas wish, counting wishes for later views. */
  #wishedBy(count: number): number {
    return this.#wishes.toSorted((a, b) => b - a)[count - 1]!;
  }
}

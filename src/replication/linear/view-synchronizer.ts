import { deltaIn } from '../../protocol/consensus/pacemaker.js';
import type { LinearContext } from './context.js';
import type { LinearRecord } from './messages.js';

/** Runs out when the leader has had its time. */
export const LEADER_TIMER = 'linear/leader';

/**
 * Which view this replica is in, whatever its height: the synchroniser of Bravo, Chockler and Gotsman (DISC 2020). A replica that has waited
 * too long *wishes* for the next view, and goes on voting; it joins the wish of f + 1, and enters the view that a quorum wishes for.
 * One number is held of each replica. Nothing here bears on safety.
 */
export class ViewSynchronizer {
  #view = 0;
  readonly #wishes: number[];
  /** The last view in which nothing was owed, or something was delivered. */
  #lastServedView = 0;
  #isWaiting = false;
  /** The view for which the timer is set; null when it is not, −1 when it has to be set anew. */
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
    [this.#view, this.#lastServedView] = [view, view];
    this.#wishes[this.context.self] = wish;
  }

  /** A replica, perhaps this one, wishes for a view. */
  onWish(from: number, wish: number): void {
    if (wish <= this.#wishes[from]!) return;
    const { self, voters } = this.context;
    const before = this.record;
    this.#wishes[from] = wish;
    this.#wishes[self] = Math.max(this.wish, this.#wishedBy(voters.faults + 1));
    this.#view = Math.max(this.#view, this.#wishedBy(voters.quorum));
    if (this.#view > before.view || this.wish > before.wish) this.context.write(this.record);
  }

  /** Wishes for the next leader. */
  wishNextView(): void {
    this.onWish(this.context.self, this.#view + 1);
  }

  /** A block of this view is decided, so honest replicas were in it. */
  catchUpTo(view: number): void {
    if (view <= this.#view) return;
    this.#view = view;
    this.#wishes[this.context.self] = Math.max(this.wish, view);
    this.context.write(this.record);
  }

  /** Another operation is the oldest that waits, or none. Only this gives a leader more time: deciding other things does not. */
  onOldestChanged(isWaiting: boolean): void {
    if (this.#isWaiting) this.#lastServedView = this.#view;
    this.#isWaiting = isWaiting;
    if (this.#timerView !== null) this.#timerView = -1;
  }

  /**
   * Has the timer run while the leader owes something: the oldest operation, or the first block of its view.
   * @param base the view of the last block
   * @param isFetching whether this replica fetches a state, and cannot tell
   */
  updateTimer(base: number, isFetching: boolean): void {
    const { outbox, voters, settings } = this.context;
    const timed = !isFetching && (this.#isWaiting || base < this.#view) ? this.#view : null;
    if (timed === null) this.#lastServedView = this.#view;
    if (timed === this.#timerView) return;
    this.#timerView = timed;
    const pace = { faults: voters.faults, delta: settings.timeout };
    outbox.timer(LEADER_TIMER, timed === null ? null : deltaIn(pace, timed - this.#lastServedView));
  }

  /** The highest view that so many wish for, or for a later one. */
  #wishedBy(count: number): number {
    return this.#wishes.toSorted((a, b) => b - a)[count - 1]!;
  }
}

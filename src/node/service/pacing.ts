import { duration } from '../../report/text/numbers.js';
import { monotonicTime, sleep, startTimer, wallTime } from '../../system/time.js';
import type { Monitor } from '../operator/monitor.js';
import type { NoticeTopic } from '../operator/notices.js';
import { errorFields, type NodeLog } from './logger.js';
import { nextAttemptAt, PAUSE_MS } from './schedule.js';

/** The jump of the wall clock against the monotonic clock above which the operator is warned. */
const CLOCK_JUMP_MS = 5000;

/** Paces the loop of a node's service: its sleep between ticks, and its retries of failed work. */
export class Pacer {
  /** The monotonic time from which each failed work may be retried, by its topic. */
  readonly #retryAt = new Map<NoticeTopic, number>();
  #clockOffset = wallTime() - monotonicTime();
  #isWoken = false;
  #endSleep = (): void => {};

  constructor(
    private readonly log: NodeLog,
    private readonly monitor: Monitor,
    private readonly onError: (error: unknown) => void,
  ) {}

  /** The topic of the first work that has failed and not yet succeeded. */
  get failedWork(): NoticeTopic | undefined {
    const [topic] = this.#retryAt.keys();
    return topic;
  }

  /**
   * Runs work whose failure must not stop the node from serving others. A failure is an alert on `topic`, and
   * retries are rate-limited.
   * @returns whether the work ran and succeeded
   */
  async attempt(topic: NoticeTopic, work: () => void | Promise<void>): Promise<boolean> {
    const start = monotonicTime();
    if (start < (this.#retryAt.get(topic) ?? 0)) return false;
    try {
      await work();
      if (this.#retryAt.delete(topic)) this.monitor.end(topic);
      return true;
    } catch (error) {
      this.#retryAt.set(topic, nextAttemptAt(start));
      this.log.alert('error', topic, errorFields(error));
      this.onError(error);
      return false;
    }
  }

  /** Forgets the failure of work that is no longer needed. */
  forget(topic: NoticeTopic): void {
    this.#retryAt.delete(topic);
    this.monitor.end(topic);
  }

  /** Lets all failed work be retried at once. */
  allowRetries(): void {
    this.#retryAt.clear();
  }

  /** Warns the operator if the wall clock has jumped since the last call. */
  detectClockJump(): void {
    const byMs = Math.round(wallTime() - monotonicTime() - this.#clockOffset);
    this.#clockOffset += byMs;
    if (Math.abs(byMs) <= CLOCK_JUMP_MS) return;
    const reason = `this machine’s clock was set ${byMs > 0 ? 'forward' : 'back'} by ${duration(Math.abs(byMs))}`;
    this.log.alert('warn', 'clock jumped', { byMs, reason });
  }

  /** Ends the present sleep, or else the next one. */
  wake(): void {
    this.#isWoken = true;
    this.#endSleep();
  }

  /** Lets the next sleep last, although `wake` has been called. */
  ignoreWake(): void {
    this.#isWoken = false;
  }

  /** Sleeps for a short pause, and then for this long or until it is woken. */
  async sleep(milliseconds: number): Promise<void> {
    await sleep(PAUSE_MS);
    if (!this.#isWoken) {
      await new Promise<void>((resolve) => {
        const cancel = startTimer(milliseconds, resolve);
        this.#endSleep = () => resolve(cancel());
      });
    }
    this.#isWoken = false;
  }
}

import type { PbftContext } from './context.js';

/** The timed phases, each with the reason that is reported against the primary when it times out. */
const REASONS = {
  request: 'request-timeout',
  prePrepare: 'pre-prepare-timeout',
  prepare: 'prepare-timeout',
  commit: 'commit-timeout',
  viewChange: 'view-change-timeout',
} as const;

/** A phase with its own timeout setting. */
type TimedPhase = keyof typeof REASONS;

/** Timeouts grow to at most 1,024 times their setting. */
const MAX_DOUBLINGS = 10;
/**
 * The ticks after a change of the backoff level during which it does not fall. Every entry may end in a
 * checkpoint, and even a view with too short timeouts orders one entry. Without this pause each such view
 * would cancel its own failure, and the timeouts would never grow.
 */
const HOLD_TICKS = 20;
/** Longer delays overflow the timers of hosts. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

interface Wait {
  readonly phase: TimedPhase;
  readonly subject: number;
  readonly view: number;
  hasExpired: boolean;
}

/**
 * The timeouts by which a replica monitors its primary. An expired one keeps counting as overdue until the
 * awaited event happens.
 */
export class PhaseTimers {
  readonly #waits = new Map<string, Wait>();
  /**
   * The backoff level: it rises with each view change and falls with a stable checkpoint in a lasting view.
   */
  #failures = 0;
  /** The number of ticks since the backoff level last changed. */
  #heldTicks = 0;
  #view: number;
  #stable: number;

  constructor(private readonly context: PbftContext) {
    this.#view = context.wal.view;
    this.#stable = context.wal.stable;
  }

  /** Whether a timeout has expired and its event is still outstanding. */
  get isOverdue(): boolean {
    return [...this.#waits.values()].some(({ hasExpired }) => hasExpired);
  }

  /**
   * Sets what timer `id` waits for; a null phase cancels it. `subject` identifies the awaited thing, such as
   * an index. The timer restarts when the phase, subject or view changes.
   */
  set(id: string, phase: TimedPhase | null, subject: number): void {
    const { wal, outbox, settings, committee } = this.context;
    const { view } = wal;
    this.#updateBackoff();
    const wait = this.#waits.get(id);
    if (!phase) {
      if (this.#waits.delete(id)) outbox.timer(id, null);
    } else if (wait?.phase !== phase || wait.subject !== subject || wait.view !== view) {
      // One of any f + 1 consecutive primaries is honest, so only that many failures suggest that the
      // timeouts are too short.
      const doublings = Math.min(Math.floor(this.#failures / (committee.faults + 1)), MAX_DOUBLINGS);
      this.#waits.set(id, { phase, subject, view, hasExpired: false });
      outbox.timer(id, Math.min(settings[phase] * 2 ** doublings, MAX_TIMEOUT_MS));
    }
  }

  tick(): void {
    this.#heldTicks++;
  }

  onExpired(id: string): void {
    const { outbox, primary, isPrimary } = this.context;
    const wait = this.#waits.get(id);
    if (!wait) return;
    wait.hasExpired = true;
    if (!isPrimary) outbox.output({ type: 'suspected', replica: primary, reason: REASONS[wait.phase] });
  }

  #updateBackoff(): void {
    const { view, stable } = this.context.wal;
    if (view !== this.#view) {
      this.#failures++;
      this.#heldTicks = 0;
    } else if (stable !== this.#stable && this.#failures > 0 && this.#heldTicks >= HOLD_TICKS) {
      this.#failures--;
      this.#heldTicks = 0;
    }
    this.#view = view;
    this.#stable = stable;
  }
}

import type { PbftContext } from './context.js';

/** What can take too long, with the reason for which the primary is then suspected. */
const REASONS = {
  request: 'request-timeout',
  prePrepare: 'pre-prepare-timeout',
  prepare: 'prepare-timeout',
  commit: 'commit-timeout',
  viewChange: 'view-change-timeout',
} as const;

/** A phase that has a time of its own. */
export type TimedPhase = keyof typeof REASONS;

/** Timeouts grow to 1,024 times their setting. */
const MAX_DOUBLINGS = 10;
/** Milliseconds beyond which the timers of hosts overflow. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

interface Wait {
  readonly phase: TimedPhase;
  readonly subject: number;
  readonly view: number;
  hasExpired: boolean;
}

/** When a replica loses patience with its primary. A wait that is over counts until what was waited for has come. */
export class PhaseTimers {
  readonly #waits = new Map<string, Wait>();
  /** One more for each view that was left, one less for each stable checkpoint. */
  #failures = 0;
  #view: number;
  #stable: number;

  constructor(private readonly context: PbftContext) {
    [this.#view, this.#stable] = [context.wal.view, context.wal.stable];
  }

  /** Whether something has taken too long, and still does. */
  get isOverdue(): boolean {
    for (const { hasExpired: isOver } of this.#waits.values()) if (isOver) return true;
    return false;
  }

  /** Says what timer `id` is for now, null for nothing. It begins anew when phase, subject or view are others than before. */
  set(id: string, phase: TimedPhase | null, subject: number): void {
    const { wal, outbox, settings, committee } = this.context;
    const { view, stable } = wal;
    if (view !== this.#view) this.#failures++;
    if (stable !== this.#stable && this.#failures > 0) this.#failures--;
    this.#view = view;
    this.#stable = stable;
    const wait = this.#waits.get(id);
    if (!phase) {
      if (this.#waits.delete(id)) outbox.timer(id, null);
    } else if (wait?.phase !== phase || wait.subject !== subject || wait.view !== view) {
      // Of f + 1 primaries in a row one is honest: only then does it seem that the times are too short.
      const doublings = Math.min(Math.floor(this.#failures / (committee.faults + 1)), MAX_DOUBLINGS);
      this.#waits.set(id, { phase, subject, view, hasExpired: false });
      outbox.timer(id, Math.min(settings[phase] * 2 ** doublings, MAX_TIMEOUT_MS));
    }
  }

  onExpired(id: string): void {
    const { outbox, primary, isPrimary } = this.context;
    const wait = this.#waits.get(id);
    if (!wait) return;
    wait.hasExpired = true;
    if (!isPrimary) outbox.output({ type: 'suspected', replica: primary, reason: REASONS[wait.phase] });
  }
}

import { isConcordatError } from '../../errors/error.js';
import { failureLine } from '../../report/terminal/failure.js';
import { monotonicTime } from '../../system/time.js';
import type { NoticeTopic } from '../operator/notices.js';

/** The time during which repetitions of a throttled event are only counted. */
const THROTTLE_MS = 10_000;
const MAX_THROTTLED_EVENTS = 1024;

/**
 * The fields of a log line. The type admits no byte arrays, objects or errors, so that keys and records are
 * not logged by accident.
 *
 * @category Running a bank
 * @stable
 */
export type LogFields = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly string[]>
>;

/**
 * A logger with a method for each level, such as pino or `console`. Each call passes the fields of one line,
 * and a short name of the event.
 *
 * @category Running a bank
 * @stable
 */
export interface Logger {
  /** Receives details that help to trace a problem. */
  readonly debug: (fields: LogFields, event: string) => void;
  /** Receives the ordinary events of a bank's life. */
  readonly info: (fields: LogFields, event: string) => void;
  /** Receives events that may need an operator's attention. */
  readonly warn: (fields: LogFields, event: string) => void;
  /** Receives failures. */
  readonly error: (fields: LogFields, event: string) => void;
}

/** The severity of a log event. */
type LogLevel = keyof Logger;

/** Returns the code and the message of an error as log fields. */
export const errorFields = (error: unknown): { code: string; reason: string } => ({
  code: isConcordatError(error) ? error.code : 'INTERNAL',
  reason: failureLine(error),
});

/** The log of a node. Events that peers or retries can repeat are throttled. */
export class NodeLog {
  readonly #recent = new Map<string, { until: number; count: number }>();
  /** Called for each {@link alert}, to show it on the operator page. */
  onAlert: (level: 'warn' | 'error', sentence: string, topic: NoticeTopic) => void = () => {};

  constructor(private readonly logger?: Logger) {}

  write(level: LogLevel, event: string, fields: LogFields = {}): void {
    try {
      this.logger?.[level](fields, event);
    } catch {
      // A broken logger must not stop the bank, and there is nowhere to report it.
    }
  }

  /**
   * Logs a throttled event that needs the operator's attention, and passes it to {@link onAlert}. The event
   * is named after the topic, whose rule says when the notice ends. The page shows only that and the `reason`.
   */
  alert(
    level: 'warn' | 'error',
    topic: NoticeTopic,
    fields: LogFields & { readonly reason: string },
    times = 1,
  ): void {
    this.throttled(level, topic, fields, times);
    this.onAlert(level, `${topic}: ${fields.reason}`, topic);
  }

  /**
   * Logs an event at most `times` times in ten seconds for each code and peer. The next line reports how many
   * were suppressed.
   */
  throttled(level: LogLevel, event: string, fields: LogFields = {}, times = 1): void {
    const key = [event, fields.code, fields.peer].join();
    const known = this.#recent.get(key);
    const now = monotonicTime();
    if (known && now < known.until) {
      if (++known.count <= times) this.write(level, event, fields);
      return;
    }
    if (this.#recent.size >= MAX_THROTTLED_EVENTS) this.#recent.clear();
    this.#recent.set(key, { until: now + THROTTLE_MS, count: 1 });
    this.write(level, event, {
      ...fields,
      repeated: known && known.count > times ? known.count - times : undefined,
    });
  }
}

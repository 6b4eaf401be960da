import { destination, type Logger, pino, stdTimeFunctions } from 'pino';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { failureLine } from '../../report/terminal/failure.js';
import type { NodeConfig } from './config.js';

/** The size limit of the lines that wait for a slow reader or disk. Further lines are dropped and counted. */
const MAX_BUFFER_BYTES = 1 << 22;
/** The time during which repetitions of a throttled event are only counted. */
const THROTTLE_MS = 10_000;
const MAX_THROTTLED_EVENTS = 1024;

/**
 * The fields of a log line. The type admits no byte arrays, objects or errors, so that keys and records are
 * not logged by accident.
 */
export type LogFields = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly string[]>
>;

/**
 * Opens a logger that writes JSON lines to standard output (1) or standard error (2). A failed write does not
 * stop the node.
 */
export function openLogger({ logLevel: level, bank }: NodeConfig, dest: 1 | 2): Logger {
  const stream = destination({ dest, sync: true, maxLength: MAX_BUFFER_BYTES, retryEAGAIN: () => false });
  let dropped = 0;
  stream.on('error', () => {});
  stream.on('drop', () => {
    dropped++;
    stream.write(''); // Retries the buffered lines.
  });
  return pino(
    {
      level,
      base: { bank, pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      mixin: () => (dropped > 0 ? { droppedLines: dropped } : {}),
    },
    stream,
  );
}

/** Returns the code and the message of an error as log fields. */
export const errorFields = (error: unknown): { code: string; reason: string } => ({
  code: isConcordatError(error) ? error.code : 'INTERNAL',
  reason: failureLine(error),
});

/** The log of a node. Events that peers or retries can repeat are throttled. */
export class NodeLog {
  readonly #recent = new Map<string, { until: number; count: number }>();
  /** Called for each {@link alert}, to show it on the operator page. */
  onAlert: (level: 'warn' | 'error', sentence: string) => void = () => {};

  constructor(private readonly logger: Logger) {}

  write(level: NodeConfig['logLevel'], event: string, fields: LogFields = {}): void {
    this.logger[level](fields, event);
  }

  /** Logs a throttled event that needs the operator's attention, and passes it to {@link onAlert}. */
  alert(level: 'warn' | 'error', event: string, fields: LogFields): void {
    this.throttled(level, event, fields);
    this.onAlert(level, `${event}: ${fields.reason ?? Object.entries(fields).flat().join(' ')}`);
  }

  /**
   * Logs an event at most `times` times in ten seconds for each code and peer. The next line reports how many
   * were suppressed.
   */
  throttled(level: NodeConfig['logLevel'], event: string, fields: LogFields = {}, times = 1): void {
    const key = [event, fields.code, fields.peer].join();
    const known = this.#recent.get(key);
    const now = performance.now();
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

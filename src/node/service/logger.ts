import { destination, type Logger, pino, stdTimeFunctions } from 'pino';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { failureLine } from '../../report/terminal/failure.js';
import type { NodeConfig } from './config-schema.js';

/** Bytes of lines that wait for a reader or a disk; beyond, lines are dropped and counted. */
const MAX_BUFFER_BYTES = 1 << 22;
/** How long the same trouble is only counted. */
const THROTTLE_MS = 10_000;
const MAX_THROTTLED_EVENTS = 1024;

/** All that a line can hold: no keys, records or errors with their causes fit. */
export type LogFields = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly string[]>
>;

/** Lines of JSON on standard output or error. One that cannot be written does not stop the node. */
export function openLogger({ logLevel: level, bank }: NodeConfig, dest: 1 | 2): Logger {
  const stream = destination({ dest, sync: true, maxLength: MAX_BUFFER_BYTES, retryEAGAIN: () => false });
  let dropped = 0;
  stream.on('error', () => {});
  stream.on('drop', () => {
    dropped++;
    stream.write(''); // tries again what waits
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

/** Code and words of a failure. */
export const errorFields = (error: unknown): { code: string; reason: string } => ({
  code: isConcordatError(error) ? error.code : 'INTERNAL',
  reason: failureLine(error),
});

/** A node's log. What peers or retries can repeat is said once in ten seconds, with how often it was not. */
export class NodeLog {
  readonly #recent = new Map<string, { until: number; count: number }>();
  /** Hears of each {@link alert}, for the operator's page. */
  onAlert: (level: 'warn' | 'error', sentence: string) => void = () => {};

  constructor(private readonly logger: Logger) {}

  write(level: NodeConfig['logLevel'], event: string, facts: LogFields = {}): void {
    this.logger[level](facts, event);
  }

  alert(level: 'warn' | 'error', event: string, facts: LogFields): void {
    this.throttled(level, event, facts);
    this.onAlert(level, `${event}: ${facts.reason ?? Object.entries(facts).flat().join(' ')}`);
  }

  throttled(level: NodeConfig['logLevel'], event: string, facts: LogFields = {}, times = 1): void {
    const key = [event, facts.code, facts.peer].join();
    const known = this.#recent.get(key);
    const now = performance.now();
    if (known && now < known.until) {
      if (++known.count <= times) this.write(level, event, facts);
      return;
    }
    if (this.#recent.size >= MAX_THROTTLED_EVENTS) this.#recent.clear();
    this.#recent.set(key, { until: now + THROTTLE_MS, count: 1 });
    this.write(level, event, {
      ...facts,
      repeated: known && known.count > times ? known.count - times : undefined,
    });
  }
}

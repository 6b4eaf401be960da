import { destination, type Logger, pino, stdTimeFunctions } from 'pino';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { failureLine } from '../../report/terminal/failure.js';
import type { NodeConfig } from './config-schema.js';

/** Bytes of lines that wait for a reader or a disk; beyond, lines are dropped and counted. */
const MAX_BUFFER = 1 << 22;
/** How long the same trouble is only counted. */
const QUIET_MS = 10_000;
const MAX_TROUBLES = 1024;

/** All that a line can hold: no keys, records or errors with their causes fit. */
export type Facts = Readonly<
  Record<string, string | number | boolean | null | undefined | readonly string[]>
>;

/** Lines of JSON on standard output or error. One that cannot be written does not stop the node. */
export function openLogger({ logLevel: level, bank }: NodeConfig, dest: 1 | 2): Logger {
  const stream = destination({ dest, sync: true, maxLength: MAX_BUFFER, retryEAGAIN: () => false });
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
export const factsOf = (error: unknown): { code: string; reason: string } => ({
  code: isConcordatError(error) ? error.code : 'INTERNAL',
  reason: failureLine(error),
});

/** A node's log. What peers or retries can repeat is said once in ten seconds, with how often it was not. */
export class Log {
  readonly #troubles = new Map<string, { until: number; count: number }>();
  /** Hears of each {@link trouble}, for the operator's page. */
  onTrouble: (level: 'warn' | 'error', sentence: string) => void = () => {};

  constructor(private readonly logger: Logger) {}

  say(level: NodeConfig['logLevel'], event: string, facts: Facts = {}): void {
    this.logger[level](facts, event);
  }

  trouble(level: 'warn' | 'error', event: string, facts: Facts): void {
    this.seldom(level, event, facts);
    this.onTrouble(level, `${event}: ${facts.reason ?? Object.entries(facts).flat().join(' ')}`);
  }

  seldom(level: NodeConfig['logLevel'], event: string, facts: Facts = {}, times = 1): void {
    const key = [event, facts.code, facts.peer].join();
    const known = this.#troubles.get(key);
    const now = performance.now();
    if (known && now < known.until) {
      if (++known.count <= times) this.say(level, event, facts);
      return;
    }
    if (this.#troubles.size >= MAX_TROUBLES) this.#troubles.clear();
    this.#troubles.set(key, { until: now + QUIET_MS, count: 1 });
    this.say(level, event, {
      ...facts,
      repeated: known && known.count > times ? known.count - times : undefined,
    });
  }
}

import { printable } from '../report/terminal/printable.js';
import { duration } from '../report/text/amount.js';

/** Shows what a run is at, on one line that the next text overwrites. */
export interface Progress {
  /** Replaces the line. */
  show(text: string): void;
  /** Removes the line; what is printed next starts on a clean one. */
  clear(): void;
  /** Writes the line again, where it tells how long it has been. */
  tick(): void;
}

/** Shows a line, or removes it (null). */
type Show = (text: string | null) => void;

let elsewhere: Show | null = null;

/** From here on this thread has no terminal: `show` takes its progress to the one that has. */
export function redirectProgress(show: Show): void {
  elsewhere = show;
}

/** The part of a stream that progress needs. */
export interface ProgressStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const CLEAR_LINE = '\r\u001b[K';

/** A line that says the same with other figures is written again after this: a terminal is slower than a run. */
const PAUSE_MS = 100;

/** A run that has lasted as long is told how long. */
const PATIENCE_MS = 2000;

/**
 * Progress on a terminal; on anything else, where it would pile up in a file, nothing. After two seconds the line tells
 * how long it has been. Lines that differ in figures alone come at most ten times a second.
 * @param now milliseconds from any beginning
 */
export function progressOn(
  stream: ProgressStream,
  now: () => number = () => globalThis.performance.now(),
): Progress {
  const remote = elsewhere;
  if (remote !== null) return { show: remote, clear: () => remote(null), tick: () => {} };
  if (stream.isTTY !== true) return { show: () => {}, clear: () => {}, tick: () => {} };
  const start = now();
  let shown = { pattern: '', at: start };
  let current: string | null = null;
  const draw = (text: string, passed: number): void => {
    const line = passed < PATIENCE_MS ? text : `${duration(passed)}: ${text}`;
    stream.write(CLEAR_LINE + printable(line).slice(0, (stream.columns || 80) - 1));
  };
  return {
    show: (text) => {
      current = text;
      const at = now();
      const pattern = text.replaceAll(/[0-9]+/g, '0');
      if (pattern === shown.pattern && at - shown.at < PAUSE_MS) return;
      shown = { pattern, at };
      draw(text, at - start);
    },
    clear: () => {
      // Nothing is there to be removed: a terminal that others write to is left alone.
      if (current !== null) stream.write(CLEAR_LINE);
      current = null;
      shown = { pattern: '', at: start };
    },
    tick: () => {
      if (current !== null && now() - start >= PATIENCE_MS) draw(current, now() - start);
    },
  };
}

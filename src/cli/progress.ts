import { duration } from '../report/text/numbers.js';
import { printable } from '../report/text/printable.js';

/** A status line on the terminal, which each new text overwrites. */
export interface Progress {
  /** Replaces the line. */
  show(text: string): void;
  /** Removes the line, so that the next output starts on a clean one. */
  clear(): void;
  /** Redraws the line if it shows the elapsed time. */
  tick(): void;
}

/** Shows a line, or removes it if `text` is null. */
type Show = (text: string | null) => void;

let redirect: Show | null = null;

/**
 * Sends all later progress of this thread to `show`. A worker thread uses it, because only the main thread
 * has the terminal.
 */
export function redirectProgress(show: Show): void {
  redirect = show;
}

/** The part of a stream that progress needs. */
export interface ProgressStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const CLEAR_LINE = '\r\u001b[K';

/**
 * The least time between two lines that differ only in their numbers. Drawing each one would slow the run
 * down.
 */
const MIN_REDRAW_MS = 100;

/** The time after which the line also shows the elapsed time. */
const SHOW_ELAPSED_AFTER_MS = 2000;

/**
 * Creates a status line on `stream`. It does nothing unless the stream is a terminal, since the lines would
 * pile up in a file.
 * @param now a monotonic clock in milliseconds
 */
export function progressOn(
  stream: ProgressStream,
  now: () => number = () => globalThis.performance.now(),
): Progress {
  const remote = redirect;
  if (remote !== null) return { show: remote, clear: () => remote(null), tick: () => {} };
  if (stream.isTTY !== true) return { show: () => {}, clear: () => {}, tick: () => {} };
  const start = now();
  let shown = { pattern: '', at: start };
  let current: string | null = null;
  const draw = (text: string, elapsed: number): void => {
    const line = elapsed < SHOW_ELAPSED_AFTER_MS ? text : `${duration(elapsed)}: ${text}`;
    stream.write(CLEAR_LINE + printable(line).slice(0, (stream.columns || 80) - 1));
  };
  return {
    show: (text) => {
      current = text;
      const at = now();
      const pattern = text.replaceAll(/[0-9]+/g, '0');
      if (pattern === shown.pattern && at - shown.at < MIN_REDRAW_MS) return;
      shown = { pattern, at };
      draw(text, at - start);
    },
    clear: () => {
      // Clear only a line that this process drew, because another process may be writing to the terminal.
      if (current !== null) stream.write(CLEAR_LINE);
      current = null;
      shown = { pattern: '', at: start };
    },
    tick: () => {
      if (current !== null && now() - start >= SHOW_ELAPSED_AFTER_MS) draw(current, now() - start);
    },
  };
}

import type { Manifest } from '../../protocol/config/manifest.js';
import type { OverrideSet } from '../../protocol/config/override-set.js';
import { gracePeriodOf } from '../../protocol/sync/epoch-sync.js';
import { nodeError } from './node-error.js';
import type { Clock } from './transport.js';

/** How long a caller waits for the seal of an epoch. What is left out does not end the wait. */
export interface WaitOptions {
  /** Ends the wait when it is aborted. */
  readonly signal?: AbortSignal;
  /** Milliseconds after which the wait ends, from 0. */
  readonly timeoutMs?: number;
  /** The epoch that the records are for: where the bank has caught up beyond it, none is begun (`NODE_EPOCH_OTHER`). */
  readonly epoch?: number;
  /** Signed registers of overrides, at most 64: the bank brings the latest that may hold. After a restart, also those of before. */
  readonly overrideSets?: readonly OverrideSet[];
}

/**
 * Milliseconds for which a node stays open after its own seal, so that every bank that it is connected with has from it what
 * it needs for its own result. One that closes earlier counts to the f banks that may fail.
 */
export const lingerMs = (manifest: Manifest): number => gracePeriodOf(manifest) + manifest.parameters.delta;

/** What ended a wait. */
export type WaitEnd = 'aborted' | 'timeout';

/** Refuses a time that is none: a timer would take it for the shortest one. */
export function expectWait({ timeoutMs = 0 }: WaitOptions): void {
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0 && timeoutMs <= MAX_WAIT))
    throw nodeError(
      { code: 'NODE_WAIT_INVALID', timeoutMs },
      `timeoutMs is ${String(timeoutMs)}, not a number from 0 to ${MAX_WAIT}`,
    );
}

/** Refuses to begin another epoch than the caller meant. */
export function expectEpoch(epoch: number | undefined, next: number): void {
  if (epoch !== undefined && epoch !== next)
    throw nodeError({ code: 'NODE_EPOCH_OTHER', epoch, next }, `the next epoch is ${next}, not ${epoch}`);
}

/** The longest time that timers of hosts take, in milliseconds. */
const MAX_WAIT = 2 ** 31 - 1;

/**
 * The same promise, but that it rejects with what `end` makes of the reason once the wait is over. Leaves neither a timer nor
 * a listener behind.
 */
export function waitFor<T>(
  result: Promise<T>,
  { signal, timeoutMs }: WaitOptions,
  clock: Clock,
  end: (by: WaitEnd) => unknown,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => over('aborted');
    const cancel = timeoutMs === undefined ? null : clock.after(timeoutMs, () => over('timeout'));
    const release = (): void => {
      cancel?.();
      signal?.removeEventListener('abort', abort);
    };
    const over = (by: WaitEnd): void => {
      release();
      reject(end(by));
    };
    signal?.addEventListener('abort', abort);
    result.finally(release).then(resolve, reject);
    if (signal?.aborted) abort();
  });
}

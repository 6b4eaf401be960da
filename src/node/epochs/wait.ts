import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Clock } from '../../host/clock.js';
import { gracePeriodOf } from '../../protocol/sync/epoch-sync.js';
import { nodeError } from './node-error.js';

/** The options of `Node.reconcile`. Without `signal` and `timeoutMs`, the call waits indefinitely. */
export interface WaitOptions {
  /** Ends the wait when it is aborted. */
  readonly signal?: AbortSignal;
  /** The number of milliseconds after which the wait ends; 0 or more. */
  readonly timeoutMs?: number;
  /**
   * The epoch that the records are meant for. If the next epoch is another one, the call fails with
   * `NODE_EPOCH_OTHER`.
   */
  readonly epoch?: number;
  /**
   * The run that the records are for: a non-negative integer, by convention the scheduled or requested time
   * in Unix milliseconds. The default is 0. The bank signs it with its commitment, and only records of one run
   * are reconciled with each other, so a quorum of banks must name exactly the same run.
   *
   * A call with a later run and new records moves the epoch in progress to that run, from the next view on if
   * the current one has begun. The earlier call, which must have named a run too, then rejects with
   * `NODE_RUN_REPLACED`. The seal names its run in `seal.header.run`. That may be an earlier run, if its value
   * may already have been decided, so the node stores each run's records in its directory until the seal.
   * After a restart, pass either the latest run with the same records as before, or a later run.
   */
  readonly run?: number;
}

/**
 * Returns the number of milliseconds for which a node should stay open after its own seal, so that connected
 * banks can get what they need for their results. A node that closes earlier counts among the f faulty banks.
 */
export const lingerMs = (manifest: Manifest): number => gracePeriodOf(manifest) + manifest.parameters.delta;

/** The reason why a wait ended. */
export type WaitEnd = 'aborted' | 'timeout';

/** Rejects an invalid `run`, and an invalid `timeoutMs`, which a timer would treat as the shortest delay. */
export function expectWait({ timeoutMs = 0, run = 0 }: WaitOptions): void {
  if (!Number.isSafeInteger(run) || run < 0)
    throw nodeError({ code: 'NODE_RUN_INVALID', run }, `run is ${String(run)}, not a non-negative integer`);
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0 && timeoutMs <= MAX_WAIT))
    throw nodeError(
      { code: 'NODE_WAIT_INVALID', timeoutMs },
      `timeoutMs is ${String(timeoutMs)}, not a number from 0 to ${MAX_WAIT}`,
    );
}

/** Checks that the next epoch is the one that the caller named, if any. */
export function expectEpoch(epoch: number | undefined, next: number): void {
  if (epoch !== undefined && epoch !== next)
    throw nodeError({ code: 'NODE_EPOCH_OTHER', epoch, next }, `the next epoch is ${next}, not ${epoch}`);
}

/** The longest delay that a timer accepts, in milliseconds. */
const MAX_WAIT = 2 ** 31 - 1;

/**
 * Returns a promise that settles like `result`, or rejects with `end(reason)` if the wait is aborted or times
 * out first. It leaves no timer or listener behind.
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

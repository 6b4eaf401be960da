/** Calls the reconcile function for all banks of a dry run or a simulation. */

import { termsOfFunction } from '../consortium/manifest/find-function.js';
import type { ReconcileFunction } from '../data/resolve/reconcile-function.js';
import type { ConcordatError } from '../errors/error.js';
import type { CallRequest } from '../protocol/effects/effects.js';
import {
  type CallResult,
  callFunction,
  type FunctionError,
  functionError,
  isFunctionFailure,
} from '../protocol/model/outcome/function-call.js';

/** An answer that reaches the bank after this many virtual milliseconds. `take` is called only then. */
export interface DelayedAnswer {
  readonly after: number;
  take(): CallResult['answer'];
}

/**
 * One call in each epoch, whose answer all banks get, because all have the same input. It takes no virtual
 * time, so the virtual network must stand still from the first request until {@link SharedCall.finish} has
 * resolved.
 */
export class SharedCall {
  /** The request that has yet to be carried out, or null. */
  pending: CallRequest | null = null;
  #last: { readonly epoch: number; readonly result: CallResult } | null = null;

  constructor(private readonly reconcileFunction: ReconcileFunction) {}

  /** The error of the last call, for the whole call or for some keys, or null. */
  get error(): ConcordatError<FunctionError> | null {
    if (!this.#last) return null;
    const { epoch, result } = this.#last;
    if (isFunctionFailure(result.answer)) return functionError(epoch, result.answer, result.errors);
    return result.errors.length > 0 ? functionError(epoch, 'key', result.errors) : null;
  }

  /** Takes a bank's request. A bank that has fallen an epoch behind gets no answer of its own. */
  readonly request = (request: CallRequest): DelayedAnswer => {
    if (request.epoch > (this.#last?.epoch ?? -1)) this.pending ??= request;
    return {
      after: 0,
      take: () => (this.#last?.epoch === request.epoch ? this.#last.result.answer : 'no-data'),
    };
  };

  /** Makes the pending call, if there is one. The time limit is in real time. */
  async finish(signal?: AbortSignal): Promise<void> {
    if (!this.pending) return;
    const { epoch, call, base } = this.pending;
    const stop = new AbortController();
    const abort = (): void => stop.abort();
    const timer = setTimeout(abort, termsOfFunction(this.reconcileFunction).timeLimitMs);
    signal?.addEventListener('abort', abort);
    const result = await new Promise<CallResult>((resolve) => {
      stop.signal.addEventListener('abort', () => resolve({ answer: 'time-limit', errors: [] }));
      void callFunction(this.reconcileFunction, call, base, stop.signal).then(resolve);
    });
    clearTimeout(timer);
    signal?.removeEventListener('abort', abort);
    this.pending = null;
    this.#last = { epoch, result };
  }
}

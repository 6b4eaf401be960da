import type { Dataset } from '../../data/records/dataset.js';
import type { OverrideSet } from '../../protocol/config/override-set.js';
import type { ReconfigurationSignature } from '../../protocol/reconfiguration/reconfiguration.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import type { Clock } from './transport.js';

/** A set of named timers, as the protocol's state machines request them. */
export class Timers {
  readonly #cancels = new Map<string, () => void>();

  constructor(
    private readonly clock: Clock,
    private readonly onExpiry: (id: string) => void,
  ) {}

  /** Starts the timer with this id, replacing an earlier one. A null delay cancels it. */
  set(id: string, after: number | null): void {
    this.#cancels.get(id)?.();
    this.#cancels.delete(id);
    if (after === null) return;
    const cancel = this.clock.after(after, () => {
      this.#cancels.delete(id);
      this.onExpiry(id);
    });
    this.#cancels.set(id, cancel);
  }

  clear(): void {
    for (const id of this.#cancels.keys()) this.set(id, null);
  }
}

/** The callers that wait for this bank's signature on a reconfiguration. */
export class ReconfigurationWaiters {
  readonly #waiters = new Set<{
    readonly epoch: number;
    readonly resolve: (signed: ReconfigurationSignature) => void;
    readonly reject: (error: unknown) => void;
  }>();

  /** @param put passes the request to the bank, with a callback for a refusal */
  request(
    epoch: number,
    put: (refused: (error: unknown) => void) => void,
  ): Promise<ReconfigurationSignature> {
    return new Promise((resolve, reject) => {
      const call = { epoch, resolve, reject };
      this.#waiters.add(call);
      put((error) => {
        this.#waiters.delete(call);
        reject(error);
      });
    });
  }

  resolve({ epoch, signed }: { readonly epoch: number; readonly signed: ReconfigurationSignature }): void {
    for (const call of this.#waiters)
      if (call.epoch === epoch && this.#waiters.delete(call)) call.resolve(signed);
  }

  fail(failure: unknown): void {
    for (const { reject } of this.#waiters) reject(failure);
    this.#waiters.clear();
  }
}

/** A call of `Node.reconcile` that waits for its seal. */
export interface PendingEpoch {
  readonly overrideSets: readonly OverrideSet[] | undefined;
  readonly resolve: (sealed: SealedOutput) => void;
  readonly reject: (error: unknown) => void;
  readonly dataset: Dataset;
  readonly expectedEpoch: number | undefined;
  /** The epoch that the bank started with this dataset; null until then. */
  epoch: number | null;
}

import type { BaseStore } from '../../../data/base/base.js';
import type { KeptResult, ResultRequest } from '../../../protocol/effects/effects.js';
import { monotonicTime } from '../../../system/time.js';
import type { OwnResults } from './own-results.js';

/** The time in milliseconds for which the last list stays in memory after a peer has asked for it. */
const CACHE_MS = 60_000;

/**
 * Answers the requests that the bank's `ResultServer` passes on, which are one for each peer at a time.
 *
 * A short request can make the node read all breaks of an epoch, and a Byzantine peer could keep it busy with
 * that. After each read, the peer's next one therefore waits n times as long as that read took.
 */
export class ResultSupplier {
  #requests: ResultRequest[] = [];
  /** The monotonic time from which each peer may cause another read. */
  readonly #nextReadAt = new Map<number, number>();
  #cached: { readonly epoch: number; readonly kept: KeptResult; readonly usedAt: number } | null = null;

  /** @param banks the number of banks */
  constructor(
    private readonly results: Pick<OwnResults, 'forPeer' | 'peersOf'>,
    private readonly banks: number,
  ) {}

  add(request: ResultRequest): void {
    this.#requests.push(request);
  }

  /** Forgets the cached list of an epoch, because the bank has a better one now. */
  forget(epoch: number): void {
    if (this.#cached?.epoch === epoch) this.#cached = null;
  }

  /**
   * Answers the requests that need not wait.
   * @param bases the store of the table in force
   */
  serve(bases: BaseStore, respond: (request: ResultRequest, kept: KeptResult | null) => void): void {
    if (this.#cached && monotonicTime() - this.#cached.usedAt > CACHE_MS) this.#cached = null;
    const waiting: ResultRequest[] = [];
    for (const request of this.#requests) {
      const isCached = this.#cached?.epoch === request.epoch;
      const mustWait = !isCached && monotonicTime() < (this.#nextReadAt.get(request.to) ?? 0);
      if (mustWait) waiting.push(request);
      else respond(request, this.#find(request, bases));
    }
    this.#requests = waiting;
  }

  #find({ to, epoch }: ResultRequest, bases: BaseStore): KeptResult | null {
    if (!this.results.peersOf(epoch).includes(to)) return null;
    const start = monotonicTime();
    const kept = this.#cached?.epoch === epoch ? this.#cached.kept : this.results.forPeer(epoch, bases);
    const end = monotonicTime();
    this.#nextReadAt.set(to, Math.max(this.#nextReadAt.get(to) ?? 0, end + this.banks * (end - start)));
    if (kept) this.#cached = { epoch, kept, usedAt: end };
    return kept;
  }
}

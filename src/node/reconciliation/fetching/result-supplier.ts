import type { BaseStore } from '../../../data/base/base.js';
import type { Input, KeptResult, Output, ResultRequest } from '../../../protocol/effects/effects.js';
import { monotonicTime } from '../../../system/time.js';
import type { OwnSeals } from './own-seals.js';
import type { ResultInventory } from './result-inventory.js';

/** The time in milliseconds for which the last list stays in memory after a peer has asked for it. */
const CACHE_MS = 60_000;

type PeerRequest = Extract<Output, { type: 'result-request' | 'seal-request' }>;
type Answer = Extract<Input, { type: 'result-response' | 'seal-response' }>;

/**
 * Answers the requests that the bank's `ResultServer` passes on, which are one for each peer at a time.
 *
 * A short request can make the node read all breaks of an epoch, and a Byzantine peer could keep it busy with
 * that. After each read, the peer's next one therefore waits n times as long as that read took.
 */
export class ResultSupplier {
  #requests: PeerRequest[] = [];
  /** The monotonic time from which each peer may cause another read. */
  readonly #nextReadAt = new Map<number, number>();
  #cached: { readonly epoch: number; readonly kept: KeptResult; readonly usedAt: number } | null = null;

  /** @param banks the number of banks */
  constructor(
    private readonly results: Pick<ResultInventory, 'forPeer' | 'peersOf'>,
    private readonly seals: Pick<OwnSeals, 'forPeer'>,
    private readonly banks: number,
  ) {}

  add(event: PeerRequest): void {
    this.#requests.push(event);
  }

  /** Forgets the cached list of an epoch, because the bank has a better one now. */
  forget(epoch: number): void {
    if (this.#cached?.epoch === epoch) this.#cached = null;
  }

  /**
   * Answers the requests that need not wait.
   * @param bases the store of the table in force
   */
  serve(bases: BaseStore, respond: (answer: Answer) => void): void {
    if (this.#cached && monotonicTime() - this.#cached.usedAt > CACHE_MS) this.#cached = null;
    const waiting: PeerRequest[] = [];
    for (const event of this.#requests) {
      const { to, epoch } = event.request;
      const isCached = event.type === 'result-request' && this.#cached?.epoch === epoch;
      const mustWait = !isCached && monotonicTime() < (this.#nextReadAt.get(to) ?? 0);
      if (mustWait) waiting.push(event);
      else respond(this.#timed(to, () => this.#answer(event, bases)));
    }
    this.#requests = waiting;
  }

  /** Runs a read for a peer, and postpones that peer's next one accordingly. */
  #timed(peer: number, read: () => Answer): Answer {
    const start = monotonicTime();
    const answer = read();
    const end = monotonicTime();
    this.#nextReadAt.set(peer, Math.max(this.#nextReadAt.get(peer) ?? 0, end + this.banks * (end - start)));
    return answer;
  }

  #answer({ type, request }: PeerRequest, bases: BaseStore): Answer {
    if (type === 'seal-request') {
      return { type: 'seal-response', request, seals: this.seals.forPeer(request) };
    }
    return { type: 'result-response', request, kept: this.#find(request, bases) };
  }

  #find({ to, epoch }: ResultRequest, bases: BaseStore): KeptResult | null {
    const peers = this.results.peersOf(epoch);
    if (!peers.includes(to)) return null;
    const kept = this.#cached?.epoch === epoch ? this.#cached.kept : this.results.forPeer(epoch, bases);
    if (kept) this.#cached = { epoch, kept, usedAt: monotonicTime() };
    return kept && { ...kept, servers: peers.length };
  }
}

import type { HistoryRequest, Input } from '../../effects/effects.js';

/**
 * The history requests that wait for a response. Only each bank's latest is kept, because a new request
 * supersedes the earlier one. Banks are served in turn, so that only one response (up to 4 MiB) is in memory
 * at a time.
 */
export class HistoryRequestQueue {
  readonly #waiting = new Map<number, HistoryRequest>();
  #answering = false;

  add(request: HistoryRequest): void {
    this.#waiting.set(request.to, request);
  }

  /**
   * Returns the next request to answer. Returns null if there is none, or if the previous one has not been
   * marked as {@link HistoryRequestQueue.answered}.
   */
  next(): HistoryRequest | null {
    const [request] = this.#waiting.values();
    if (this.#answering || !request) return null;
    this.#waiting.delete(request.to);
    this.#answering = true;
    return request;
  }

  /** Marks the current request as finished, whether or not a response was sent. */
  answered(): void {
    this.#answering = false;
  }
}

/**
 * Returns the input that answers a request with a page of sealed epochs or, if those were pruned, with an
 * offer.
 */
export function historyResponse(
  request: HistoryRequest,
  epochs: Uint8Array[] | null,
  offer: Extract<Input, { type: 'pruned' }>['offer'],
): Extract<Input, { request: HistoryRequest }> {
  return epochs ? { type: 'history-response', request, epochs } : { type: 'pruned', request, offer };
}

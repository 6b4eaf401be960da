import type { HistoryRequest, Input } from '../../protocol/wire/effects.js';
import type { BankStore } from '../storage/store.js';

/**
 * Requests for sealed epochs that wait for their answer: of each bank the latest, since whoever asks again has given up on
 * the answer before. One answer, of up to 4 MiB, is in memory at a time; the banks take turns.
 */
export class HistoryRequestQueue {
  readonly #waiting = new Map<number, HistoryRequest>();
  #answering = false;

  /** Somebody asks. */
  add(request: HistoryRequest): void {
    this.#waiting.set(request.to, request);
  }

  /** The next one to answer, until {@link HistoryRequestQueue.answered}; null when there is none, or one is being answered. */
  next(): HistoryRequest | null {
    if (this.#answering) return null;
    for (const request of this.#waiting.values()) {
      this.#waiting.delete(request.to);
      this.#answering = true;
      return request;
    }
    return null;
  }

  /** The answer has left, or there is none. */
  answered(): void {
    this.#answering = false;
  }
}

/** What a store has for a request. @throws `LogError` */
export async function readHistoryResponse(store: BankStore, request: HistoryRequest): Promise<Input> {
  const epochs = await store.page(request.epoch);
  return epochs
    ? { type: 'history-response', request, epochs }
    : { type: 'pruned', request, offer: store.offer };
}

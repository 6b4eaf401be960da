/**
 * The most batches for which waiting clients are remembered. The oldest is evicted, and its clients retry.
 */
const MAX_WATCHED = 1 << 14;
/** The most clients that may wait for one batch. */
const MAX_CLIENTS = 16;

/** The clients that wait for the result of each batch, by batch id. */
export class WaitingClients {
  readonly #clients = new Map<string, Set<string>>();

  add(id: string, client: string): void {
    const clients = this.#clients.get(id) ?? new Set();
    if (clients.size < MAX_CLIENTS) clients.add(client);
    this.#clients.set(id, clients);
    if (this.#clients.size > MAX_WATCHED) this.#clients.delete(this.#clients.keys().next().value!);
  }

  of(id: string): readonly string[] {
    return [...(this.#clients.get(id) ?? [])];
  }

  /** Returns the clients that wait for a batch, and forgets them. */
  take(id: string): readonly string[] {
    const clients = this.of(id);
    this.#clients.delete(id);
    return clients;
  }
}

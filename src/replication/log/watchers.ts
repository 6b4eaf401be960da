/** Batches that somebody waits for, at most: the oldest are forgotten, and their clients ask again. */
const MAX_WATCHED = 1 << 14;
/** Clients that wait for one batch, at most. */
const MAX_CLIENTS = 16;

/** Which clients want to be told what became of which batch. */
export class WaitingClients {
  readonly #clients = new Map<string, Set<string>>();

  /** A client waits for the batch with this id. */
  add(id: string, client: string): void {
    const clients = this.#clients.get(id) ?? new Set();
    if (clients.size < MAX_CLIENTS) clients.add(client);
    this.#clients.set(id, clients);
    if (this.#clients.size > MAX_WATCHED) this.#clients.delete(this.#clients.keys().next().value!);
  }

  /** Who waits for it. */
  of(id: string): readonly string[] {
    return [...(this.#clients.get(id) ?? [])];
  }

  /** Who waited for it: nobody does any more. */
  take(id: string): readonly string[] {
    const clients = this.of(id);
    this.#clients.delete(id);
    return clients;
  }
}

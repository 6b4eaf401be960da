/**
 * Tells when a commit is visible to queries. PostgreSQL streams a commit as soon as it is in the log, but
 * shows it only after the synchronous standbys have confirmed it. A whole read in between would miss it.
 */

import { EventEmitter, once } from 'node:events';
import type { Client } from 'pg';

/** The transactions of the whole server that had not ended at one moment, by their 64-bit ids. */
export interface Snapshot {
  /** The id of the transaction that took the snapshot. All that had written anything have lower ones. */
  readonly own: bigint;
  /** All transactions below this id had ended. */
  readonly xmin: bigint;
  /** No transaction from this id on had ended. */
  readonly xmax: bigint;
  /** The transactions between those two that had not ended. */
  readonly running: readonly bigint[];
}

/** Takes a snapshot, which gives the client's transaction an id. */
export async function takeSnapshot(client: Client): Promise<Snapshot> {
  const { rows } = await client.query('SELECT pg_current_snapshot() AS text, pg_current_xact_id() AS own');
  const [xmin, xmax, ...running] = rows[0].text.match(/\d+/g).map(BigInt);
  return { own: BigInt(rows[0].own), xmin, xmax, running };
}

/** Returns whether a snapshot shows a commit. The stream gives only the low 32 bits of its id. */
export function isVisible(xid: number, { xmax, running }: Snapshot): boolean {
  // PostgreSQL keeps all ids that are in use within 2³¹ of each other.
  const id = xmax + BigInt.asIntN(32, BigInt(xid) - xmax);
  return id < xmax && !running.includes(id);
}

/** The commits that the stream has brought, and that no snapshot has shown yet. */
export class UnseenCommits {
  readonly #xids = new Set<number>();
  /** Emits `snapshot` after each one. */
  readonly #events = new EventEmitter();

  add(xid: number): void {
    this.#xids.add(xid);
  }

  /** Forgets the commits that a snapshot shows. */
  observe(snapshot: Snapshot): void {
    for (const xid of this.#xids) if (isVisible(xid, snapshot)) this.#xids.delete(xid);
    this.#events.emit('snapshot');
  }

  /**
   * Waits until the commits so far are visible, and returns whether they are. It gives up at the first
   * snapshot after the time limit.
   * @throws an `AbortError`
   */
  async awaitVisible(timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    const awaited = [...this.#xids];
    while (awaited.some((xid) => this.#xids.has(xid))) {
      if (performance.now() > deadline) return false;
      await once(this.#events, 'snapshot', { signal });
    }
    return true;
  }
}

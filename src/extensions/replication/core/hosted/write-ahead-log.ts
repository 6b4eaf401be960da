import { concatBytes } from '../../../../crypto/encoding/bytes.js';
import { type DurableEntries, type ReplicaStore, throwStoreCorrupt } from '../state/store.js';

/** The parts of a replica that share the log. An entry's first byte is the position of its writer here. */
const WRITERS = ['replica', 'client', 'finals'] as const;
type Writer = (typeof WRITERS)[number];

const tagged = (writer: Writer, entry: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(WRITERS.indexOf(writer)), entry);

/**
 * The write-ahead log that a replica shares with its bank's client, so that one write and one sync make the
 * entries of both durable (group commit).
 */
export class SharedLog {
  #unwritten: Uint8Array[] = [];
  /** Whether the current step must end with a sync. */
  #mustSync = false;
  /** Whether the client has entries that are not synced. */
  #hasClientEntries = false;
  readonly #log: DurableEntries;

  constructor(private readonly store: ReplicaStore) {
    this.#log = store.log('replica');
  }

  /**
   * Returns the durable entries of each writer, in order.
   * @throws `STORE_CORRUPT`
   */
  read(): Record<Writer, Uint8Array[]> {
    const entries: Record<Writer, Uint8Array[]> = { replica: [], client: [], finals: [] };
    for (const entry of this.#log.entries) {
      const writer = WRITERS[entry[0]!] ?? throwStoreCorrupt('replica', 'a log entry has an unknown writer');
      entries[writer].push(entry.subarray(1));
    }
    return entries;
  }

  /** Queues entries for the next {@link commit}. */
  add(writer: Writer, entries: readonly Uint8Array[]): void {
    this.#hasClientEntries ||= writer === 'client';
    for (const entry of entries) this.#unwritten.push(tagged(writer, entry));
  }

  /** Appends the queued entries in one write. */
  commit(): void {
    if (this.#unwritten.length > 0) this.#log.append(this.#unwritten.splice(0));
  }

  /** Demands that the current step end with a sync. */
  requireSync(): void {
    this.#mustSync = true;
  }

  /**
   * Notes that the current step sends a message. The client's entries need a sync only then, because a batch
   * binds its bank only once it leaves. A leader's batch thus shares the sync of its proposal.
   */
  onSend(): void {
    this.#mustSync ||= this.#hasClientEntries;
  }

  /** Ends a step. Makes all writes to the store durable, if the step needs that. */
  sync(): void {
    if (!this.#mustSync) return;
    this.store.sync();
    this.#mustSync = false;
    this.#hasClientEntries = false;
  }

  /** Replaces the written and the queued entries by shorter equivalents, in one write. */
  replace(entries: Record<Writer, readonly Uint8Array[]>): void {
    this.#unwritten = [];
    this.#log.replace(WRITERS.flatMap((writer) => entries[writer].map((entry) => tagged(writer, entry))));
  }
}

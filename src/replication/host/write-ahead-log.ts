import { concatBytes } from '../../crypto/encoding/bytes.js';
import { type DurableEntries, type ReplicaStore, storeCorrupt } from '../state/store.js';

/** The parts of a replica that share the log. An entry's first byte is the position of its writer here. */
const WRITERS = ['replica', 'client', 'finals'] as const;
type Writer = (typeof WRITERS)[number];

const tagged = (writer: Writer, entry: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(WRITERS.indexOf(writer)), entry);

/**
 * The write-ahead log that a replica shares with its bank's client, so that one write and one sync make the entries of
 * both durable (group commit).
 */
export class SharedLog {
  #unwritten: Uint8Array[] = [];
  #mustSync = false;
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
      const writer = WRITERS[entry[0]!] ?? storeCorrupt('replica', 'a log entry has an unknown writer');
      entries[writer].push(entry.subarray(1));
    }
    return entries;
  }

  /**
   * Queues entries for the next {@link commit}.
   * @param mustSync whether the next {@link sync} has to wait for the disk
   */
  add(writer: Writer, entries: readonly Uint8Array[], mustSync = entries.length > 0): void {
    this.#mustSync ||= mustSync;
    for (const entry of entries) this.#unwritten.push(tagged(writer, entry));
  }

  /** Appends the queued entries in one write. */
  commit(): void {
    if (this.#unwritten.length > 0) this.#log.append(this.#unwritten.splice(0));
  }

  /** Makes all writes to the store durable, if any of them needs it. */
  sync(): void {
    if (this.#mustSync) this.store.sync();
    this.#mustSync = false;
  }

  /** Replaces the written and the queued entries by shorter equivalents, in one write. */
  replace(entries: Record<Writer, readonly Uint8Array[]>): void {
    this.#unwritten = [];
    this.#log.replace(WRITERS.flatMap((writer) => entries[writer].map((entry) => tagged(writer, entry))));
  }
}

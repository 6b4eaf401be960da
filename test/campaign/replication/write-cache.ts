import type { DurableEntries, ReplicaStore } from '../../../src/extensions/replication/core/state/store.js';

/**
 * A store as it behaves on a machine that can lose power. Writes take effect at once, but those since the last
 * `sync` can be taken back, latest first.
 */
export class WriteCache implements ReplicaStore {
  /** For each write since the last sync, the action that takes it back. */
  readonly #undo: (() => void)[] = [];

  /** @param completesSync returns false while the host is crashing, so that its sync has no effect */
  constructor(
    private readonly disk: ReplicaStore,
    private readonly completesSync: () => boolean = () => true,
  ) {}

  get(name: string): Uint8Array | null {
    return this.disk.get(name);
  }

  names(from: string, to: string, limit: number): readonly string[] {
    return this.disk.names(from, to, limit);
  }

  transact(changes: ReadonlyMap<string, Uint8Array | null>): void {
    const before = new Map([...changes.keys()].map((name) => [name, this.disk.get(name)]));
    this.disk.transact(changes);
    this.#undo.push(() => this.disk.transact(before));
  }

  log(name: string): DurableEntries {
    const log = this.disk.log(name);
    return {
      get entries() {
        return log.entries;
      },
      append: (entries) => {
        const { length } = log.entries;
        log.append(entries);
        this.#undo.push(() => log.replace(log.entries.slice(0, length)));
      },
      replace: (entries) => {
        const before = [...log.entries];
        log.replace(entries);
        this.#undo.push(() => log.replace(before));
      },
    };
  }

  sync(): void {
    if (!this.completesSync()) return;
    this.disk.sync();
    this.#undo.length = 0;
  }

  /**
   * Loses the latest writes that were not synced.
   * @param share the fraction of them to lose, from 0 to 1; any fraction above 0 loses at least one
   */
  losePower(share: number): void {
    const kept = Math.floor((1 - share) * this.#undo.length);
    for (const undo of this.#undo.splice(kept).reverse()) undo();
  }
}

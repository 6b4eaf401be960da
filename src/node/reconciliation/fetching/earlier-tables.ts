import type { BaseStore } from '../../../data/base/base.js';
import { unlessRefused } from '../../../errors/error.js';
import { openBaseStore, type StoredBases } from '../../../host/storage/base-store.js';
import { asOutput } from '../../../system/errors.js';
import { existsSync } from '../../../system/files.js';
import { makeDirectory, SECRET_FOLDER } from '../../../system/output.js';
import type { ConsortiumConfiguration } from '../../service/reconfiguration.js';
import { basesPath } from '../../storage/store.js';
import { storeFolder, tableEpochOf } from '../../storage/store-folder.js';

/**
 * The stores of the tables that an empty start has replaced, each opened on first use. They are opened for
 * writing, which also sets a damaged one aside.
 */
export class EarlierTables {
  readonly #storeByPath = new Map<string, StoredBases>();

  /** @param directory the node's state folder */
  constructor(private readonly directory: string) {}

  /** Returns the store of a configuration's table, or null if it is missing or cannot be opened. */
  find(configuration: ConsortiumConfiguration): BaseStore | null {
    return existsSync(basesPath(this.#folderOf(configuration))) ? this.open(configuration) : null;
  }

  /** Like {@link find}, but creates a missing store. */
  open(configuration: ConsortiumConfiguration): BaseStore | null {
    this.closeRemoved();
    const folder = this.#folderOf(configuration);
    const path = basesPath(folder);
    const store =
      this.#storeByPath.get(path) ??
      unlessRefused(() => {
        asOutput(folder, () => makeDirectory(folder, SECRET_FOLDER));
        return openBaseStore(path, configuration.manifest);
      });
    if (store) this.#storeByPath.set(path, store);
    return store;
  }

  /** Closes the stores that have been pruned, whose files would otherwise keep their space on the disk. */
  closeRemoved(): void {
    for (const [path, store] of this.#storeByPath) {
      if (existsSync(path)) continue;
      store.close();
      this.#storeByPath.delete(path);
    }
  }

  close(): void {
    for (const store of this.#storeByPath.values()) store.close();
    this.#storeByPath.clear();
  }

  #folderOf(configuration: ConsortiumConfiguration): string {
    return storeFolder(this.directory, tableEpochOf(configuration));
  }
}

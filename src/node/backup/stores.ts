/** Names the SQLite files that have the rows, breaks and observations to which a node's results refer. */

import { sep } from 'node:path';
import { StateFile } from '../../host/storage/state-file.js';
import { breaksFolder } from '../results/folders.js';
import { observedEpochs } from '../results/index.js';
import type { NodeConfig } from '../service/config.js';
import { basesPath } from '../storage/store.js';
import { storeFolder } from '../storage/store-folder.js';

/** The paths of a node's results and state folder, on its disk or in an archive. */
export type Folders = Pick<NodeConfig, 'results' | 'directory'>;

/** One of those files. */
export interface Store {
  readonly kind: 'bases' | 'versions';
  /** The store's contents, in the words of a message. */
  readonly holds: 'rows' | 'breaks' | 'observations';
  pathIn(folders: Folders): string;
}

/** Returns the store of the table that began with an epoch. */
export const tableStore = (tableEpoch: number): Store => ({
  kind: 'bases',
  holds: 'rows',
  pathIn: ({ directory }) => basesPath(storeFolder(directory, tableEpoch)),
});

export const BREAKS_STORE: Store = {
  kind: 'versions',
  holds: 'breaks',
  pathIn: ({ directory }) => new StateFile(breaksFolder(directory)).path,
};

export const OBSERVATIONS_STORE: Store = {
  kind: 'versions',
  holds: 'observations',
  pathIn: ({ results }) => new StateFile(observedEpochs.storeFolder(results)).path,
};

/** Returns a store's name in an archive with these folders. */
export const storeName = (store: Store, archived: Folders): string =>
  store.pathIn(archived).replaceAll(sep, '/');

/** Finds the folders within a node's state folder that have the log of a manifest and the rows of a table. */

import { join } from 'node:path';
import { keepsTable } from '../../consortium/reconfiguration/inheritance.js';
import type { Configuration } from '../../protocol/model/seal/reconfiguration-document.js';

/** Returns the folder of the store for the manifest whose first epoch is `first`. */
export const storeFolder = (directory: string, first: number): string => join(directory, `from-${first}`);

/**
 * Returns the first epoch of a configuration's table: that of the latest manifest with an empty start. All
 * manifests that keep a table use the store of bases in that epoch's folder, so nothing is moved when the
 * manifest changes.
 */
export const tableEpochOf = ({ manifest, chain, previous }: Configuration): number =>
  previous && keepsTable(previous.manifest.body, manifest.body) ? tableEpochOf(previous) : chain.epoch;

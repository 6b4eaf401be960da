import type { Manifest } from '../../consortium/manifest/manifest.js';
import { unlessRefused } from '../../errors/error.js';
import type { ResultList } from '../../protocol/model/outcome/result.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { LineStore } from '../storage/line-store.js';
import { readResult, readSealedFolder } from './epoch-opener.js';
import { bestFolder, breaksFolder, epochFolder } from './folders.js';
import { encodedListOf, type ListFile, type ResultReference } from './list-file.js';
import type { NodeFolders } from './node-folders.js';
import { RowStore } from './row-store.js';

/**
 * Finds out what is left of stored epochs, for searches that may read many of them: for results to fetch or
 * to supply, and for the trails of keys. Unlike `EpochOpener`, it takes a damaged file for a missing one. It
 * verifies no signature, because a peer verifies what it is sent, and no fetch repairs a seal.
 */
export class EpochExaminer {
  constructor(private readonly node: NodeFolders) {}

  /** Returns an epoch's seal, or null if that cannot be read. The list is null if any other file cannot. */
  examine(epoch: number, manifest: Manifest): { seal: Seal; list: ListFile | null } | null {
    const folder = bestFolder(epochFolder(this.node.results, epoch));
    const sealed = unlessRefused(() => readSealedFolder(folder, epoch, manifest));
    if (!sealed) return null;
    const result = unlessRefused(() => readResult(sealed, this.node.directory));
    return { seal: sealed.seal, list: result?.state === 'complete' ? result.list : null };
  }

  /** Like {@link examine}, with the list's items from the stores. */
  readList(epoch: number, manifest: Manifest): { seal: Seal; list: ResultList | null } | null {
    const { seal, list: file } = this.examine(epoch, manifest) ?? {};
    if (!seal || !file) return null;
    return unlessRefused(() => {
      const store = new RowStore(manifest, this.node.directory, file.tableEpoch);
      try {
        return { seal, list: store.find(file.result)?.list ?? null };
      } finally {
        store.close();
      }
    });
  }

  /** Returns whether the items of a result's list can be read. A late result has them in a file of its own. */
  hasItems(reference: ResultReference): boolean {
    if (!reference.wholeListPath) return this.hasLines(reference.changedIn);
    return unlessRefused(() => encodedListOf(reference)) !== null;
  }

  /** Returns whether the store of breaks, which holds the items of a list, has a version. */
  hasLines(changedIn: number): boolean {
    const breaks = new LineStore(breaksFolder(this.node.directory));
    try {
      return unlessRefused(() => breaks.has(changedIn)) ?? false;
    } finally {
      breaks.close();
    }
  }
}

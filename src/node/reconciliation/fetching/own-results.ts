/** Finds out what a node holds of an epoch, in its folders or among the results that wait to be written. */

import { join } from 'node:path';
import { fromHex } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import type { BaseStore } from '../../../data/base/base.js';
import { unlessRefused } from '../../../errors/error.js';
import type { KeptResult, WantedResult } from '../../../protocol/effects/effects.js';
import { type ResultList, resultListCodec } from '../../../protocol/model/outcome/result.js';
import { readSeal } from '../../../protocol/model/seal/documents.js';
import type { Seal } from '../../../protocol/model/seal/seal.js';
import { existsSync } from '../../../system/files.js';
import { readJson } from '../../../system/input.js';
import { LineHistory } from '../../ledger/line-history.js';
import type { NodeConfig } from '../../service/config.js';
import type { ConsortiumConfiguration } from '../../service/reconfiguration.js';
import { bestFolder, epochFolder } from '../../storage/result-folders.js';
import type { ResultWriter } from '../result-writer.js';
import { breaksFolder, readListFile, StoredResults } from '../stored-result.js';

/** A node's results under the manifest in force. A folder that cannot be read counts as missing. */
export class OwnResults {
  constructor(
    private readonly consortium: ConsortiumConfiguration,
    private readonly config: Pick<NodeConfig, 'results' | 'directory'>,
    private readonly writer: Pick<ResultWriter, 'unwrittenAt'>,
  ) {}

  /**
   * Returns an epoch's seal and whether the bank has its rows, without reading them. Returns null unless the
   * bank keeps that epoch.
   */
  stateOf(epoch: number, bases: BaseStore): WantedResult | null {
    if (!this.#isInForce(epoch)) return null;
    const unwritten = this.writer.unwrittenAt(epoch);
    if (unwritten) return { seal: unwritten.seal, hasList: unwritten.list !== null };

    const stored = this.#read(epoch);
    if (!stored) return null;
    const reference = stored.file?.result;
    const hasBase = reference !== undefined && bases.get(fromHex(reference.base)) !== null;
    return {
      seal: stored.seal,
      hasList: hasBase && (reference.isWhole || this.#hasLines(reference.changedIn)),
    };
  }

  /** Returns an epoch's result for a peer, or null if the bank lacks it. */
  forPeer(epoch: number): KeptResult | null {
    if (!this.#isInForce(epoch)) return null;
    const found = this.writer.unwrittenAt(epoch) ?? this.#readList(epoch);
    if (!found?.list) return null;
    return { seal: found.seal, list: encode(resultListCodec(this.consortium.manifest.schema), found.list) };
  }

  /** A bank that has joined is not entitled to the results of earlier manifests. */
  #isInForce(epoch: number): boolean {
    return epoch >= this.consortium.chain.epoch;
  }

  #read(epoch: number) {
    const folder = bestFolder(epochFolder(this.config.results, epoch));
    if (!existsSync(folder)) return null;
    return unlessRefused(() => ({
      seal: readSeal(readJson(join(folder, 'seal.json')), this.consortium.manifest),
      file: unlessRefused(() => readListFile(folder)),
    }));
  }

  #readList(epoch: number): { seal: Seal; list: ResultList | null } | null {
    const { seal, file } = this.#read(epoch) ?? {};
    if (!seal || !file) return null;
    return unlessRefused(() => {
      const stored = new StoredResults(this.consortium.manifest, this.config.directory, file.tableEpoch);
      try {
        return { seal, list: stored.find(file.result)?.list ?? null };
      } finally {
        stored.close();
      }
    });
  }

  /** Returns whether the history of breaks, which holds the items of a list, has a version. */
  #hasLines(changedIn: number): boolean {
    const history = new LineHistory(breaksFolder(this.config.directory));
    try {
      return unlessRefused(() => history.has(changedIn)) ?? false;
    } finally {
      history.close();
    }
  }
}

/** Finds out what a node holds of an epoch, in its folders or among the results that wait to be written. */

import { fromHex, toHex } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import type { BaseStore } from '../../../data/base/base.js';
import type { KeptResult, WantedResult } from '../../../protocol/effects/effects.js';
import { resultListCodec } from '../../../protocol/model/outcome/result.js';
import { configurationAt, isSkipped } from '../../../protocol/model/seal/reconfiguration-document.js';
import { EpochExaminer, epochNotes, type ResultWriter } from '../../results/index.js';
import type { NodeConfig } from '../../service/config.js';
import type { ConsortiumConfiguration } from '../../service/reconfiguration.js';
import { tableEpochOf } from '../../storage/store-folder.js';
import { EarlierTables } from './earlier-tables.js';
import type { StoreMark } from './gaps.js';

/**
 * Returns the first epoch since which a bank has been a member without a break. A name that has left and
 * returned may be another institution's.
 */
function memberSince({ chain, previous }: ConsortiumConfiguration, bank: string): number {
  return previous && previous.manifest.indexOf(bank) >= 0 ? memberSince(previous, bank) : chain.epoch;
}

/**
 * A node's results since it joined. A folder that cannot be read counts as missing. Each parameter `bases` is
 * the store of the table in force.
 */
export class ResultInventory {
  readonly #earlierTables: EarlierTables;
  readonly #examiner: EpochExaminer;
  /** The first epoch to which each bank of the manifest in force is entitled. */
  readonly #firstEpochByBank: readonly number[];
  readonly #self: number;

  constructor(
    private readonly consortium: ConsortiumConfiguration,
    private readonly config: Pick<NodeConfig, 'bank' | 'results' | 'directory'>,
    private readonly writer: Pick<ResultWriter, 'unwrittenAt' | 'progress'>,
  ) {
    const { manifest } = consortium;
    this.#earlierTables = new EarlierTables(config.directory);
    this.#examiner = new EpochExaminer(config);
    this.#firstEpochByBank = manifest.banks.map(({ id }) => memberSince(consortium, id));
    this.#self = manifest.indexOf(config.bank);
  }

  /**
   * Returns the peers with which this bank may exchange an epoch's result: those that have been members since
   * then, if this bank has. An epoch that a recovery has skipped has none.
   */
  peersOf(epoch: number): number[] {
    const entitled = this.#firstEpochByBank.flatMap((first, bank) => (first <= epoch ? bank : []));
    if (!entitled.includes(this.#self) || isSkipped(this.consortium, epoch)) return [];
    return entitled.filter((bank) => bank !== this.#self);
  }

  /**
   * Returns an epoch's seal and whether the bank has its rows, without reading them. Returns null unless the
   * bank keeps that epoch.
   */
  stateOf(epoch: number, bases: BaseStore): WantedResult | null {
    const unwritten = this.writer.unwrittenAt(epoch);
    if (unwritten) return { seal: unwritten.seal, hasList: unwritten.list !== null };

    const stored = this.#examiner.examine(epoch, configurationAt(this.consortium, epoch).manifest);
    if (!stored) return null;
    const reference = stored.list?.result;
    const hasBase = reference !== undefined && this.#findBase(epoch, fromHex(reference.base), bases) !== null;
    return { seal: stored.seal, hasList: hasBase && this.#examiner.hasItems(reference) };
  }

  /** Returns the store into which an epoch's base is fetched, or null if it cannot be opened. */
  storeFor(epoch: number, bases: BaseStore): BaseStore | null {
    if (epoch >= tableEpochOf(this.consortium)) return bases;
    return this.#earlierTables.open(configurationAt(this.consortium, epoch));
  }

  /** Returns an epoch's result for one of {@link peersOf}, or null if the bank lacks it. */
  forPeer(epoch: number, bases: BaseStore): KeptResult | null {
    const { manifest } = configurationAt(this.consortium, epoch);
    const found = this.writer.unwrittenAt(epoch) ?? this.#examiner.readList(epoch, manifest);
    if (!found?.list) return null;
    const kept = { seal: found.seal, list: encode(resultListCodec(manifest.schema), found.list) };
    if (epoch >= this.consortium.chain.epoch) return kept;
    return { ...kept, earlierBases: { get: (root) => this.#findBase(epoch, root, bases) } };
  }

  /**
   * Names the newest contents of the stores of rows and of breaks.
   * @param last an earlier mark that the stores still have
   */
  markStores(bases: BaseStore, last: StoreMark | null): StoreMark {
    const { root } = bases.latest.summary;
    const list = epochNotes.firstList(this.config.results, this.writer.progress.published - 1);
    const newest = list?.result.changedIn;
    const isNew = newest !== undefined && newest !== last?.breaks && this.#examiner.hasLines(newest);
    return {
      base: toHex(root),
      position: bases.positionOf(root),
      breaks: isNew ? newest : (last?.breaks ?? null),
    };
  }

  /**
   * Returns whether the stores still have what a mark names. A store that was lost may have fetched that base
   * again, but then has it in another position.
   */
  hasMark({ base, position, breaks }: StoreMark, bases: BaseStore): boolean {
    const hasBase = bases.positionOf(fromHex(base)) === position;
    return hasBase && (breaks === null || this.#examiner.hasLines(breaks));
  }

  /** Closes the stores of earlier tables that have been pruned. */
  closeRemovedStores(): void {
    this.#earlierTables.closeRemoved();
  }

  close(): void {
    this.#earlierTables.close();
  }

  #findBase(epoch: number, root: Uint8Array, bases: BaseStore) {
    if (epoch >= tableEpochOf(this.consortium)) return bases.get(root);
    return this.#earlierTables.find(configurationAt(this.consortium, epoch))?.get(root) ?? null;
  }
}

import { nodeZlib } from '../../crypto/hashes/node-crypto.js';
import { getOrInsert } from '../../data/maps.js';
import type { Dataset } from '../../data/records/dataset.js';
import { matchRecords } from '../datasets/share-records.js';
import { brotli } from './naive-compressed.js';
import { NaiveMessages } from './naive-messages.js';

/** The bytes that the alternatives to the protocol send. The compressed ones are null without brotli. */
export interface BaselineBytes {
  readonly naiveBytes: number;
  readonly naiveCompressedBytes: number | null;
  /** The bytes with which every bank sends its compressed dataset once, as to a hub. */
  readonly uploadBytes: number | null;
}

/** The size of the messages that carry one dataset. */
interface DatasetBytes {
  readonly plain: number;
  readonly compressed: number;
}

/**
 * Counts the bytes of naive broadcast without simulating it. On a synchronous network each bank sends its records
 * and one digest to every other bank, so it suffices to encode and compress each distinct dataset once.
 */
export class BaselineCounter {
  readonly #zlib = nodeZlib();
  readonly #known = new WeakMap<Dataset, DatasetBytes>();

  /**
   * @param datasets the datasets of the banks that are not silent. They must be a quorum.
   * @param banks the number of all banks
   */
  count(datasets: readonly Dataset[], banks: number): BaselineBytes {
    const sizes = datasets.map((dataset) => getOrInsert(this.#known, dataset, () => this.#sizeOf(dataset)));
    const plain = sizes.reduce((sum, size) => sum + size.plain, 0);
    const compressed = sizes.reduce((sum, size) => sum + size.compressed, 0);
    const digests = datasets.length * new NaiveMessages().digestMessage(1, new Uint8Array(32)).length;
    return {
      naiveBytes: (banks - 1) * (plain + digests),
      naiveCompressedBytes: this.#zlib && (banks - 1) * (compressed + digests),
      uploadBytes: this.#zlib && compressed,
    };
  }

  #sizeOf(dataset: Dataset): DatasetBytes {
    const size = { plain: 0, compressed: 0 };
    for (const message of new NaiveMessages().recordMessages(dataset)) {
      size.plain += message.length;
      if (this.#zlib) size.compressed += brotli(this.#zlib, message).length;
    }
    return size;
  }
}

/**
 * Counts the bytes of a naive broadcast in which the receivers keep every bank's dataset. A bank then sends only its new
 * and changed records, the digests of its removed keys, and the digest of its result.
 */
export class ChangesCounter {
  /** The dataset that each bank sent last. */
  #previous: readonly (Dataset | null)[] = [];

  /**
   * Returns the bytes of the next epoch.
   * @param datasets the dataset of each bank, or null if the bank is silent
   * @param naiveBytes the bytes of sending these datasets whole, as the first epoch must
   */
  count(datasets: readonly (Dataset | null)[], naiveBytes: number): number {
    const previous = this.#previous;
    this.#previous = datasets.map((dataset, bank) => dataset ?? previous[bank] ?? null);
    if (previous.length === 0) return naiveBytes;
    const messages = datasets.flatMap((dataset, bank) =>
      dataset ? changeMessages(previous[bank] ?? null, dataset) : [],
    );
    return (datasets.length - 1) * messages.reduce((sum, { length }) => sum + length, 0);
  }
}

function changeMessages(before: Dataset | null, after: Dataset): Uint8Array[] {
  const messages = new NaiveMessages();
  const matches = before && matchRecords(after, before);
  const changed = after.entries.filter((_, i) => !matches || matches[i]! < 0);
  const removed = (before?.entries ?? []).map(({ keyDigest }) => keyDigest).filter((key) => !after.get(key));
  return [
    ...messages.listMessages(changed.map(({ bytes }) => bytes)),
    ...(removed.length > 0 ? messages.listMessages(removed) : []),
    messages.digestMessage(1, new Uint8Array(32)),
  ];
}

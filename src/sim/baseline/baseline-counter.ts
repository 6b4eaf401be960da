import { nodeZlib } from '../../crypto/hashes/node-crypto.js';
import type { Dataset } from '../../data/records/dataset.js';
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
    const sizes = datasets.map((dataset) => this.#sizeOf(dataset));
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
    const known = this.#known.get(dataset);
    if (known) return known;
    const size = { plain: 0, compressed: 0 };
    for (const message of new NaiveMessages().recordMessages(dataset)) {
      size.plain += message.length;
      if (this.#zlib) size.compressed += brotli(this.#zlib, message).length;
    }
    this.#known.set(dataset, size);
    return size;
  }
}

/**
 * Datasets under the `private` profile, in which OPRF outputs (RFC 9497) replace the plain digests of keys
 * and records. An output is a hash of a digest and its unblinded OPRF element, so a bank caches the elements
 * and derives the outputs. `protocol/oprf` obtains the elements from the other banks.
 */

import {
  copyBytes,
  equalBytes,
  expectAnyBytes,
  expectBytes,
  joinBytes,
} from '../../crypto/encoding/bytes.js';
import { ConcordatError, messageOf } from '../../crypto/encoding/error.js';
import { tagOf } from '../../crypto/oprf/voprf.js';
import { type Dataset, expectPlain } from '../records/dataset.js';
import { DIGEST } from '../records/record-store.js';
import { copyDigest } from '../records/records-root.js';
import { oprfDataset } from './tagged-records.js';
import { OPRF_ELEMENT_LENGTH } from './wire-record.js';
import { ElementTable } from './witness-table.js';

/** The reason why an {@link OprfElementCache} could not load bytes or convert a dataset. */
export type OprfElementError =
  /** The bytes are not a public key followed by whole rows. */
  | { readonly code: 'OPRF_ELEMENTS_MALFORMED'; readonly length: number }
  /** The elements were evaluated under another OPRF key. */
  | { readonly code: 'OPRF_ELEMENTS_OTHER_KEY' }
  /** The dataset needs `missing` more elements. */
  | { readonly code: 'OPRF_ELEMENTS_MISSING'; readonly lacking: number };

/** The digests of a dataset that still need an OPRF evaluation. */
export interface MissingElements {
  /** The concatenated plain digests, 32 bytes each, in the order in which to request them. */
  readonly digests: Uint8Array;
  /** The number of digests. */
  readonly total: number;
}

const countMissing = (found: Int32Array): number => found.reduce((sum, row) => sum + Number(row < 0), 0);

function refuse(detail: OprfElementError): never {
  throw new ConcordatError<OprfElementError>(detail, messageOf(detail));
}

/**
 * A bank's cache of unblinded OPRF elements under one OPRF key, indexed by plain digest. Each record needs
 * two entries of 96 bytes, which are stored in flat arrays. The cache is as confidential as the dataset. It
 * does not verify elements: a false one makes its record differ from every other bank's.
 *
 * Methods that take a dataset need a plain one, and throw `DATASET_NOT_PLAIN` otherwise.
 */
export class OprfElementCache {
  /** The consortium's OPRF public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  #table = new ElementTable();

  /**
   * Creates an empty cache.
   * @throws `BYTES_WRONG_LENGTH`
   */
  constructor(publicKey: Uint8Array) {
    this.publicKey = copyBytes(expectBytes(publicKey, DIGEST, 'public key'));
  }

  /** The number of elements in the cache. */
  get size(): number {
    return this.#table.size;
  }

  /**
   * Stores the element of a plain digest, unless the digest already has one. All arguments are 32 bytes.
   * @param output the OPRF output, if it is known, which saves a hash
   * @throws `BYTES_WRONG_LENGTH`
   */
  add(digest: Uint8Array, element: Uint8Array, output?: Uint8Array): void {
    expectBytes(digest, DIGEST, 'digest');
    expectBytes(element, OPRF_ELEMENT_LENGTH, 'witness');
    this.#table.add(digest, element, expectBytes(output ?? tagOf(digest, element), DIGEST, 'tag'));
  }

  /**
   * Returns the element of a plain digest, or null.
   * @throws `BYTES_WRONG_LENGTH`
   */
  get(digest: Uint8Array): Uint8Array | null {
    const row = this.#table.find(expectBytes(digest, DIGEST, 'digest'));
    return row < 0 ? null : this.#table.element(row);
  }

  /** Returns the digests of a dataset that have no element yet, in the order of its plain key digests. */
  missing(dataset: Dataset): MissingElements {
    const found = this.#find(dataset);
    const total = countMissing(found);
    const digests = new Uint8Array(DIGEST * total);
    let end = 0;
    for (let place = 0; end < digests.length; place++) {
      const row = dataset.rows[place]!;
      const block = dataset.store.digestsAround(row);
      if (found[2 * place]! < 0) end = copyDigest(block.keyDigests, row - block.first, digests, end);
      if (found[2 * place + 1]! < 0) end = copyDigest(block.digests, row - block.first, digests, end);
    }
    return { digests, total };
  }

  /**
   * Returns the dataset with OPRF outputs, which a bank needs under the `private` profile. Later changes to
   * the cache do not affect it. A dataset on disk is read into memory.
   * @throws {@link OprfElementError} `OPRF_ELEMENTS_MISSING` unless every record has both its elements
   */
  withOprfOutputs(dataset: Dataset): Dataset {
    const found = this.#find(dataset);
    const lacking = countMissing(found);
    if (lacking > 0) refuse({ code: 'OPRF_ELEMENTS_MISSING', lacking });
    return oprfDataset(dataset, this.publicKey, this.#table, found);
  }

  /**
   * Removes the elements that a dataset does not need, and returns how many were removed.
   * @param spare the number of most recently added unneeded elements to keep, for records that were fetched
   * or may return
   */
  prune(dataset: Dataset, spare = 0): number {
    const old = this.#table;
    const stays = new Uint8Array(old.size);
    for (const row of this.#find(dataset)) if (row >= 0) stays[row] = 1;
    for (let row = old.size - 1, left = spare; row >= 0 && left > 0; row--) {
      left -= 1 - stays[row]!;
      stays[row] = 1;
    }
    const size = stays.reduce((sum, one) => sum + one, 0);
    if (size === old.size) return 0;
    this.#table = new ElementTable();
    this.#table.reserve(size);
    for (let row = 0; row < old.size; row++)
      if (stays[row]) this.#table.add(old.keyDigests, old.elements, old.outputs, row);
    return old.size - size;
  }

  /**
   * Serialises the entries from index `from` up to `to`, in insertion order, so that a host can append only
   * new entries. The format is the public key, then all digests, all elements and all outputs. It has no
   * checksum. Pruning changes the indexes.
   */
  toBytes(from = 0, to: number = this.size): Uint8Array {
    const { keyDigests, elements: witnesses, outputs: tags, size } = this.#table;
    const part = (column: Uint8Array) => column.subarray(DIGEST * from, DIGEST * Math.min(to, size));
    return joinBytes([this.publicKey, ...[keyDigests, witnesses, tags].map(part)]);
  }

  /**
   * Adds the entries that {@link OprfElementCache.toBytes} serialised.
   * @throws {@link OprfElementError} without adding anything
   */
  load(bytes: Uint8Array): void {
    const rows = (expectAnyBytes(bytes, 'witnesses').length - DIGEST) / (3 * DIGEST);
    if (!Number.isInteger(rows)) refuse({ code: 'OPRF_ELEMENTS_MALFORMED', length: bytes.length });
    if (!equalBytes(bytes.subarray(0, DIGEST), this.publicKey)) refuse({ code: 'OPRF_ELEMENTS_OTHER_KEY' });
    const [digests, witnesses, tags] = [0, 1, 2].map((column) =>
      bytes.subarray(DIGEST * (1 + column * rows)),
    );
    this.#table.reserve(rows);
    for (let row = 0; row < rows; row++) this.#table.add(digests!, witnesses!, tags!, row);
  }

  /**
   * Returns two table rows for each record: that of its key digest and that of its record digest, or −1 for a
   * missing one.
   */
  #find(dataset: Dataset): Int32Array {
    const { store, rows } = expectPlain(dataset);
    const found = new Int32Array(2 * rows.length);
    for (let place = 0; place < rows.length; place++) {
      const { first, keyDigests, digests } = store.digestsAround(rows[place]!);
      found[2 * place] = this.#table.find(keyDigests, rows[place]! - first);
      found[2 * place + 1] = this.#table.find(digests, rows[place]! - first);
    }
    return found;
  }
}

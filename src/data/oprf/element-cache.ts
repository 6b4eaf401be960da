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

/** Why a {@link OprfElementCache} did not load bytes, or did not tag a data set. */
export type OprfElementError =
  /** They are not a key and whole rows. */
  | { readonly code: 'OPRF_ELEMENTS_MALFORMED'; readonly length: number }
  /** They were bought under another key. */
  | { readonly code: 'OPRF_ELEMENTS_OTHER_KEY' }
  /** The data set needs this many more witnesses. */
  | { readonly code: 'OPRF_ELEMENTS_MISSING'; readonly lacking: number };

/** What has to be bought for a data set. */
export interface MissingElements {
  /** The plain digests to ask for, 32 bytes each, joined, in the order in which to ask. */
  readonly digests: Uint8Array;
  /** How many digests these are. */
  readonly total: number;
}

const countMissing = (found: Int32Array): number => found.reduce((sum, row) => sum + Number(row < 0), 0);

function refuse(detail: OprfElementError): never {
  throw new ConcordatError<OprfElementError>(detail, messageOf(detail));
}

/**
 * The witnesses that a bank has under one key of its consortium, by plain digest: 96 bytes each, two for a record, and no
 * objects. As secret as the book. It believes what it is given: a false witness makes its record differ from everybody's.
 * Methods that take a data set take a plain one, and throw `DATASET_NOT_PLAIN` for another.
 */
export class OprfElementCache {
  /** The consortium's key, 32 bytes. */
  readonly publicKey: Uint8Array;
  #table = new ElementTable();

  /** An empty one. @throws `BYTES_WRONG_LENGTH` */
  constructor(publicKey: Uint8Array) {
    this.publicKey = copyBytes(expectBytes(publicKey, DIGEST, 'public key'));
  }

  /** Witnesses held. */
  get size(): number {
    return this.#table.size;
  }

  /**
   * Keeps a witness, unless the digest has one; 32 bytes each.
   * @param output saves a hash where it is known
   * @throws `BYTES_WRONG_LENGTH`
   */
  add(digest: Uint8Array, element: Uint8Array, output?: Uint8Array): void {
    expectBytes(digest, DIGEST, 'digest');
    expectBytes(element, OPRF_ELEMENT_LENGTH, 'witness');
    this.#table.add(digest, element, expectBytes(output ?? tagOf(digest, element), DIGEST, 'tag'));
  }

  /** The witness of a plain digest, or null. @throws `BYTES_WRONG_LENGTH` */
  get(digest: Uint8Array): Uint8Array | null {
    const row = this.#table.find(expectBytes(digest, DIGEST, 'digest'));
    return row < 0 ? null : this.#table.element(row);
  }

  /** The digests of a data set that have no witness, in order of plain key digest. */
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
   * The data set under its tags, as a bank needs it under the `private` profile. Later changes of the cache leave it as it is.
   * One that is on disk is read into memory.
   * @throws {@link OprfElementError} `OPRF_ELEMENTS_MISSING` unless every record has both witnesses
   */
  withOprfOutputs(dataset: Dataset): Dataset {
    const found = this.#find(dataset);
    const lacking = countMissing(found);
    if (lacking > 0) refuse({ code: 'OPRF_ELEMENTS_MISSING', lacking });
    return oprfDataset(dataset, this.publicKey, this.#table, found);
  }

  /**
   * Forgets what a data set has no use for, and returns how many witnesses that were.
   * @param spare so many of them stay, the last that were added: of records that were fetched, or may come back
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
   * The key, then digests, witnesses and tags, of the witnesses from one place up to another in the order of adding: a host
   * appends what is new. Pruning changes the places. There is no checksum in it: that is for whoever stores it.
   */
  toBytes(from = 0, to: number = this.size): Uint8Array {
    const { keyDigests, elements: witnesses, outputs: tags, size } = this.#table;
    const part = (column: Uint8Array) => column.subarray(DIGEST * from, DIGEST * Math.min(to, size));
    return joinBytes([this.publicKey, ...[keyDigests, witnesses, tags].map(part)]);
  }

  /** Adds what {@link OprfElementCache.toBytes} gave. @throws {@link OprfElementError}, and adds nothing then */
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

  /** For each record the rows of its key and of itself, −1 for none. */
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

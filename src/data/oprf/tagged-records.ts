import { concatBytes, equalBytes } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hashEach } from '../../crypto/hashes/hash.js';
import { Dataset, type DatasetError, expectPlain } from '../records/dataset.js';
import { searchKey, sortByKey } from '../records/key-order.js';
import {
  DIGEST,
  type DigestBlock,
  type Entry,
  entryAt,
  type RecordStorage,
  RecordStore,
} from '../records/record-store.js';
import { copyDigest } from '../records/records-root.js';
import type { ElementTable } from './witness-table.js';

/**
 * A view of a plain dataset in which OPRF outputs replace the digests. Its row numbers are positions in that
 * dataset.
 */
class OprfRecords implements RecordStorage {
  readonly size: number;
  readonly #block: DigestBlock;
  readonly #entries = new Map<number, Entry>();

  constructor(
    private readonly plain: Dataset,
    private readonly table: ElementTable,
    private readonly found: Int32Array,
  ) {
    const { size } = plain;
    const [keyDigests, digests] = [new Uint8Array(DIGEST * size), new Uint8Array(DIGEST * size)];
    const both = (row: number, memory: Uint8Array, at: number): number => {
      copyDigest(table.outputs, found[2 * row]!, keyDigests, DIGEST * row);
      return copyDigest(table.outputs, found[2 * row + 1]!, memory, copyDigest(keyDigests, row, memory, at));
    };
    hashEach('tagged-record', [], size, both, digests);
    this.size = size;
    this.#block = { first: 0, keyDigests, digests };
  }

  digestsAround(): DigestBlock {
    return this.#block;
  }

  entry(row: number): Entry {
    const { plain, table, found } = this;
    if (!this.#entries.has(row)) {
      const witnesses = concatBytes(table.element(found[2 * row]!), table.element(found[2 * row + 1]!));
      this.#entries.set(row, { ...entryAt(plain.schema, this, row), oprfElements: witnesses });
    }
    return this.#entries.get(row)!;
  }

  bytes(row: number): Uint8Array {
    return this.plain.store.bytes(this.plain.rows[row]!);
  }

  write(row: number, memory: Uint8Array, to: number): number {
    return this.plain.store.write(this.plain.rows[row]!, memory, to);
  }
}

/**
 * Returns a dataset with OPRF outputs, sorted by the OPRF outputs of its keys.
 * @param found the rows of `table` for each record: that of its key digest, then that of its record digest
 */
export function oprfDataset(
  dataset: Dataset,
  publicKey: Uint8Array,
  table: ElementTable,
  found: Int32Array,
): Dataset {
  const { schema } = dataset;
  // Pages are sorted by plain key digest, so reading them in the order of OPRF outputs would load a page for
  // every record. Copy them into memory instead.
  const plain =
    dataset.store instanceof RecordStore
      ? dataset
      : Dataset.sorted(schema, RecordStore.of(schema, dataset.store, dataset.rows));
  const store = new OprfRecords(plain, table, found);
  const places = Uint32Array.from({ length: plain.size }, (_, place) => place);
  return Dataset.withOprfOutputs(store, sortByKey(store.digestsAround(), places), {
    publicKey,
    plain,
    find(keyDigest) {
      const place = searchKey(plain.store, plain.rows, keyDigest);
      return place >= 0 ? store.entry(place) : undefined;
    },
  });
}

/**
 * Checks that a dataset has OPRF outputs under the given key, or that it is plain if there is no key. Under
 * the `private` profile, plain digests would let everybody test guesses, and outputs under another key would
 * match no other bank's.
 * @param publicKey the manifest's OPRF public key; undefined under the `shared` profile
 * @throws `DATASET_OPRF_REQUIRED`, `DATASET_NOT_PLAIN`
 */
export function expectOprfKey(publicKey: Uint8Array | undefined, dataset: Dataset): void {
  if (!publicKey) expectPlain(dataset);
  else if (!dataset.oprf || !equalBytes(dataset.oprf.publicKey, publicKey))
    throw new ConcordatError<DatasetError>(
      { code: 'DATASET_OPRF_REQUIRED' },
      'the profile is private, and the data set is not tagged under the key of the manifest',
    );
}

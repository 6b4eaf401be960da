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

/** The records of a plain data set under tags. A row is a place in that set. */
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
 * The records under their tags, in order of key tag.
 * @param found for each record the table's rows of its key and of itself
 */
export function oprfDataset(
  dataset: Dataset,
  publicKey: Uint8Array,
  table: ElementTable,
  found: Int32Array,
): Dataset {
  const { schema } = dataset;
  // Pages are in order of key digest: read in that of tags, every record would cost a page.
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
 * What a bank asks of its book: plain digests would go out for everybody to guess at, and tags of another key differ from all.
 * @param publicKey that of the manifest; none under the shared profile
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

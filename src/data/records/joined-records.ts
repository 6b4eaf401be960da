import { compareBytes, joinBytes } from '../../crypto/encoding/bytes.js';
import { Dataset, mergeRows } from './dataset.js';
import { searchKey } from './key-order.js';
import type { DigestBlock, Entry, RecordStorage } from './record-store.js';

/** The rows of a store, followed by some more records. It copies neither. */
class JoinedRecords implements RecordStorage {
  readonly size: number;
  readonly #block: DigestBlock;

  constructor(
    private readonly store: RecordStorage,
    private readonly added: readonly Entry[],
  ) {
    this.size = store.size + added.length;
    this.#block = {
      first: store.size,
      keyDigests: joinBytes(added.map(({ keyDigest }) => keyDigest)),
      digests: joinBytes(added.map(({ digest }) => digest)),
    };
  }

  digestsAround(row: number): DigestBlock {
    return row < this.#block.first ? this.store.digestsAround(row) : this.#block;
  }

  entry(row: number): Entry {
    return this.#added(row) ?? this.store.entry(row);
  }

  bytes(row: number): Uint8Array {
    return this.#added(row)?.bytes.slice() ?? this.store.bytes(row);
  }

  write(row: number, memory: Uint8Array, to: number): number {
    const bytes = this.#added(row)?.bytes;
    if (!bytes) return this.store.write(row, memory, to);
    memory.set(bytes, to);
    return to + bytes.length;
  }

  oprfElements(row: number): Uint8Array | undefined {
    const added = this.#added(row);
    return added ? added.oprfElements : this.store.oprfElements?.(row);
  }

  #added(row: number): Entry | undefined {
    return row < this.#block.first ? undefined : this.added[row - this.#block.first];
  }
}

/**
 * Returns a dataset with the records of another and these entries, which keep their OPRF outputs and elements.
 * It is not checked that their keys are new. The `oprf` origin does not know the added records.
 */
export function withEntries(dataset: Dataset, entries: readonly Entry[]): Dataset {
  if (entries.length === 0) return dataset;
  const { schema, store, rows, oprf } = dataset;
  const added = entries.toSorted((a, b) => compareBytes(a.keyDigest, b.keyDigest));
  const addedRows = added.map((_, i) => store.size + i);
  const found = added.map(({ keyDigest }) => searchKey(store, rows, keyDigest));
  const before = found.map((position) => (position < 0 ? -1 - position : position));
  const merged = mergeRows(rows, new Uint8Array(rows.length), addedRows, before);
  const joined = new JoinedRecords(store, added);
  return oprf ? Dataset.withOprfOutputs(joined, merged, oprf) : Dataset.ofRows(schema, joined, merged);
}

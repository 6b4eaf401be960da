import { chacha20 } from '@noble/ciphers/chacha.js';
import {
  concatBytes,
  type Erasable,
  eraseBytes,
  erasedError,
  toHex,
  uint64,
  utf8,
} from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { type HashDomain, keyedHash } from '../../crypto/hashes/hash.js';
import { leafHashes } from '../../crypto/merkle/layers.js';
import * as merkle from '../../crypto/merkle/merkle.js';
import * as pedersen from '../../crypto/sharing/pedersen.js';
import { encodeWireRecord } from '../../data/oprf/wire-record.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';
import { DIGEST, type RecordStorage } from '../../data/records/record-store.js';
import { copyDigest, recordsRoot } from '../../data/records/records-root.js';
import { columnStatistics, statisticsToScalars } from '../../data/records/statistics.js';
import { KeyIds } from '../../data/sketch/key-ids.js';
import { Sketch } from '../../data/sketch/sketch.js';
import { SketchItems } from '../../data/sketch/sketch-items.js';
import { SketchKey } from '../../data/sketch/sketch-key.js';
import type { Manifest } from '../config/manifest.js';
import type { StatisticsMode } from '../config/parameters.js';
import { runParts } from '../signing/run.js';
import { RecordsDigest } from './records-digest.js';
import type { OpenedRecord, StatisticsOpening } from './slice-payload.js';

/** The error for an attempt to open a record that the bank does not hold. `id` is the key id in hex. */
export type OwnDataError = { readonly code: 'OWN_DATA_NO_RECORD'; readonly id: string };

function noRecord(id: string): never {
  throw new ConcordatError<OwnDataError>(
    { code: 'OWN_DATA_NO_RECORD', id },
    `no record has the key id ${id}`,
  );
}

/** Records of one bank, with the proof that it committed to them. */
export interface RecordOpenings {
  readonly records: readonly OpenedRecord[];
  /** The sketch item of each record (24 bytes), in the same order. */
  readonly items: readonly Uint8Array[];
  /** The Merkle multiproof of the records' leaves, by ascending index. */
  readonly proof: readonly Uint8Array[];
}

/**
 * The consortium, bank, epoch and run for which secrets are derived from a bank's vault key. Different scopes
 * give independent secrets, even for the same records.
 */
export interface OwnDataScope {
  /**
   * The manifest's digest, 32 bytes. It differs for another consortium, a dry run and a successor manifest.
   */
  readonly consortiumId: Uint8Array;
  /** The bank's index in that manifest. */
  readonly bank: number;
  readonly epoch: number;
  /** The run; 0 by default. */
  readonly run?: number;
}

/** Returns the scope of a bank in one run of an epoch under a manifest. */
export function ownDataScope({ consortiumId }: Manifest, bank: number, epoch: number, run = 0): OwnDataScope {
  return { consortiumId, bank, epoch, run };
}

/**
 * A bank's own dataset in one run of an epoch, with the Merkle tree, statistics and secrets that are derived from it.
 *
 * Salts, blinding factors and the randomness for dispersal come from one secret, which depends on the vault
 * key, the scope and the records. Two Pedersen commitments with the same blinding reveal the difference of
 * their values, which can be guessed. So no secret may repeat if anything differs, and every secret must
 * repeat if nothing does, as after a restart.
 */
export class OwnData implements Erasable {
  /** The run that the records are for. */
  readonly run: number;
  readonly #secret: Uint8Array;
  #isErased = false;
  #keyed: KeyedRecords | null = null;
  /**
   * The Merkle tree over the salted records, built on first use. It stores no leaves: a proof recomputes the
   * nearby leaves that it needs.
   */
  #tree: merkle.MerkleTree | null = null;
  #columns: readonly bigint[] | null = null;
  #common: CommonRecords | null = null;
  #longestRecord: number | null = null;

  /** @param vault the bank's 32-byte secret for salts and blinding factors; it is not retained */
  constructor(
    readonly dataset: Dataset,
    vault: Uint8Array,
    { consortiumId, bank, epoch, run = 0 }: OwnDataScope,
  ) {
    const root = recordsRoot(dataset.store, dataset.rows);
    const scope = [consortiumId, uint64(bank), uint64(epoch)];
    this.run = run;
    this.#secret = keyedHash('epoch-secret', vault, ...scope, root, ...runParts(run));
  }

  /**
   * Overwrites the secret. Methods that need it then throw `KEYS_ERASED`, because anybody could derive values
   * from zeros.
   */
  erase(): void {
    this.#isErased = true;
    eraseBytes(this.#secret);
  }

  /**
   * Returns the Merkle root over the records in key-digest order. Each leaf has its own 256-bit salt, because
   * account numbers and amounts can be guessed, and an unsalted leaf in an inclusion proof would confirm a
   * guess.
   */
  dataRoot(): Uint8Array {
    return this.#dataTree().root;
  }

  /**
   * Opens the records with these key ids: each with its index and salt, and one proof for all of them under
   * the data root. The proof reveals nothing about other records, because its nodes are hashes of salted
   * leaves.
   *
   * @param ids distinct key ids under `sketchKey`, 8 bytes each; the records are returned in this order
   * @throws `OWN_DATA_NO_RECORD` for an unknown id; `MerkleError` for a repeated one.
   */
  openings(sketchKey: Uint8Array, ids: readonly Uint8Array[]): RecordOpenings {
    const keyed = this.keyed(sketchKey);
    const found = ids.map((id) => keyed.find(toHex(id)) ?? noRecord(toHex(id)));
    const indices = found.map(({ index }) => index).sort((a, b) => a - b);
    return {
      records: found.map(({ index, entry }) => ({
        index,
        salt: this.#salts(index, 1),
        record: encodeWireRecord(entry),
      })),
      items: found.map(({ entry }) => keyed.key.item(entry.keyDigest, entry.digest)),
      proof: indices.length === 0 ? [] : this.#dataTree().multiproof(indices),
    };
  }

  /** Returns the length in bytes of the longest record in canonical form, or 0 if the dataset is empty. */
  longestRecord(): number {
    const { store, rows } = this.dataset;
    this.#longestRecord ??= rows.reduce((longest, row) => Math.max(longest, store.bytes(row).length), 0);
    return this.#longestRecord;
  }

  /** Returns the secret opening of {@link OwnData.statisticsCommitment}. It has no values in mode `none`. */
  statistics(mode: StatisticsMode): StatisticsOpening {
    const half = (part: number) => this.#derive('blinding', utf8(mode), Uint8Array.of(part));
    return {
      values: mode === 'none' ? [] : this.#columnScalars(),
      blinding: pedersen.blinding(concatBytes(half(0), half(1))),
    };
  }

  /**
   * Returns the Pedersen vector commitment (32 bytes) to the count, sum and sum of squares of every numeric
   * column.
   */
  statisticsCommitment(mode: StatisticsMode): Uint8Array {
    const { values, blinding } = this.statistics(mode);
    return pedersen.commit(values, blinding);
  }

  /**
   * Derives 32 secret pseudo-random bytes. They are the same after a restart, and differ for other records or
   * another scope, purpose or context.
   */
  entropy(purpose: 'payload' | 'statistics' | 'proof', context: Uint8Array): Uint8Array {
    return this.#derive('slices', utf8(purpose), context);
  }

  /** Returns the records indexed under a view's sketch key. The last result is cached. */
  keyed(sketchKey: Uint8Array): KeyedRecords {
    const name = toHex(sketchKey);
    if (this.#keyed?.name !== name) this.#keyed = new KeyedRecords(name, sketchKey, this.dataset, this.run);
    return this.#keyed;
  }

  /**
   * Returns the common records, which are all records except those with the given key ids (hex). The last
   * result is cached.
   */
  common(sketchKey: Uint8Array, excluded: ReadonlySet<string>): CommonRecords {
    const keyed = this.keyed(sketchKey);
    if (!this.#common?.matches(keyed, excluded))
      this.#common = new CommonRecords(this.dataset.store, keyed, excluded);
    return this.#common;
  }

  #columnScalars(): readonly bigint[] {
    this.#columns ??= statisticsToScalars(columnStatistics(this.dataset));
    return this.#columns;
  }

  #derive(domain: HashDomain, ...parts: Uint8Array[]): Uint8Array {
    if (this.#isErased) throw erasedError();
    return keyedHash(domain, this.#secret, ...parts);
  }

  /**
   * Returns the salts of `count` leaves, starting at index `from`. Each salt is 32 bytes of one ChaCha20 key
   * stream (RFC 8439).
   */
  #salts(from: number, count: number): Uint8Array {
    const key = this.#derive('leaf-salt');
    const skipped = DIGEST * (from % 2);
    const stream = new Uint8Array(skipped + DIGEST * count);
    chacha20(key, new Uint8Array(12), stream, stream, from >>> 1);
    eraseBytes(key, stream.subarray(0, skipped));
    return stream.subarray(skipped);
  }

  #dataTree(): merkle.MerkleTree {
    if (!this.#tree && this.#isErased) throw erasedError();
    this.#tree ??= new merkle.MerkleTree({
      size: this.dataset.size,
      leaves: (from, count) => this.#saltedLeaves(from, count),
    });
    return this.#tree;
  }

  /** Returns the `recordLeaf` of `count` records, starting at index `from`. */
  #saltedLeaves(from: number, count: number): Uint8Array {
    const { store, rows } = this.dataset;
    const salts = this.#salts(from, count);
    const leaves = leafHashes(count, (i, memory, at) =>
      store.write(rows[from + i]!, memory, copyDigest(salts, i, memory, at)),
    );
    eraseBytes(salts);
    return leaves;
  }
}

/** The records that a bank holds outside the conflict table, and their Merkle root. */
export class CommonRecords {
  readonly root: Uint8Array;
  readonly #rows: Uint32Array;
  #entries: readonly Entry[] | undefined;

  constructor(
    private readonly store: RecordStorage,
    private readonly keyed: KeyedRecords,
    private readonly excluded: ReadonlySet<string>,
  ) {
    this.#rows = keyed.rowsWithout(excluded);
    this.root = recordsRoot(store, this.#rows);
  }

  get size(): number {
    return this.#rows.length;
  }

  /** The records in key-digest order. The objects are created on first use. */
  get entries(): readonly Entry[] {
    this.#entries ??= Array.from(this.#rows, (row) => this.store.entry(row));
    return this.#entries;
  }

  /** Returns whether this object was built from the same records and the same excluded ids. */
  matches(keyed: KeyedRecords, excluded: ReadonlySet<string>): boolean {
    if (keyed !== this.keyed || excluded.size !== this.excluded.size) return false;
    for (const id of excluded) if (!this.excluded.has(id)) return false;
    return true;
  }
}

/**
 * A bank's records indexed under the sketch key of one view, with at most one record for each key id.
 *
 * Ids have 64 bits and a leader knows its sketch key in advance, so with 2^32 evaluations it can find two
 * keys with the same id, and both may end up in an honest bank's dataset. Only the first such record in
 * key-digest order is indexed. The others are {@link KeyedRecords.colliding}: in this view's sketches, drafts
 * and inclusion requests, the bank acts as if it lacked them.
 */
export class KeyedRecords {
  /**
   * The records whose key id equals that of an indexed record. A bank that has any does not attest in this
   * view.
   */
  readonly colliding: readonly Entry[];
  readonly sketch: Sketch;
  /** Computes the digest of the indexed records, or of a dataset that differs from them. */
  readonly digest: RecordsDigest;
  readonly key: SketchKey;
  readonly #store: RecordStorage;
  /** The dataset index of each indexed record, ascending. Null if no record collides. */
  readonly #indices: Uint32Array | null;
  /** The storage row of each indexed record. */
  readonly #rows: Uint32Array;
  readonly #keyIds: KeyIds;
  #ids: readonly string[] | undefined;

  /** @param name the sketch key in hex, which identifies the view */
  constructor(
    readonly name: string,
    key: Uint8Array,
    dataset: Dataset,
    run: number,
  ) {
    const { store, rows } = dataset;
    this.key = new SketchKey(key);
    this.#store = store;
    let items = SketchItems.fromStore(this.key, store, rows);
    let keyIds = new KeyIds(items);
    const collisions = new Set(keyIds.repeated);
    this.colliding = keyIds.repeated.map((index) => store.entry(rows[index]!));
    this.#indices =
      collisions.size === 0 ? null : Uint32Array.from(rows.keys()).filter((index) => !collisions.has(index));
    this.#rows = this.#indices?.map((index) => rows[index]!) ?? rows;
    if (this.#indices) {
      items = SketchItems.fromStore(this.key, store, this.#rows);
      keyIds = new KeyIds(items);
    }
    this.sketch = new Sketch(items);
    this.#keyIds = keyIds;
    this.digest = new RecordsDigest(items, keyIds, run);
  }

  /** The number of indexed records. */
  get size(): number {
    return this.#rows.length;
  }

  /** The indexed records in key-digest order. */
  get entries(): readonly Entry[] {
    return Array.from(this.#rows, (row) => this.#store.entry(row));
  }

  /** The key ids of the indexed records in hex, in the same order. */
  get ids(): readonly string[] {
    this.#ids ??= Array.from(this.#rows, (_, position) => this.#keyIds.at(position));
    return this.#ids;
  }

  /** Returns the storage rows of the indexed records whose key ids (hex) are not excluded. */
  rowsWithout(excluded: ReadonlySet<string>): Uint32Array {
    const isExcluded = new Uint8Array(this.#rows.length);
    for (const id of excluded) {
      const position = this.#keyIds.find(id);
      if (position >= 0) isExcluded[position] = 1;
    }
    const rows = new Uint32Array(isExcluded.length);
    let count = 0;
    for (let i = 0; i < isExcluded.length; i++) if (isExcluded[i] === 0) rows[count++] = this.#rows[i]!;
    return rows.subarray(0, count);
  }

  /** Looks up the indexed record with this key id (hex). */
  find(id: string): HeldRecord | undefined {
    const position = this.#keyIds.find(id);
    if (position < 0) return undefined;
    const entry = this.#store.entry(this.#rows[position]!);
    return {
      entry,
      index: this.#indices?.[position] ?? position,
      version: this.key.versionDigest(entry.digest),
    };
  }
}

/** A record found by its key id. */
export interface HeldRecord {
  readonly entry: Entry;
  /** The record's index in the dataset, in key-digest order from 0. */
  readonly index: number;
  /** The record's version digest under the sketch key, 16 bytes. */
  readonly version: Uint8Array;
}

import { chacha20 } from '@noble/ciphers/chacha.js';
import { concatBytes, eraseBytes, toHex, uint64, utf8 } from '../../crypto/encoding/bytes.js';
import { type Erasable, erasedError } from '../../crypto/encoding/erasable.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { type HashDomain, keyedHash } from '../../crypto/hashes/hash.js';
import * as merkle from '../../crypto/merkle/merkle.js';
import { leafHashes } from '../../crypto/merkle/merkle-layers.js';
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
import { RecordsDigest } from './records-digest.js';
import type { OpenedRecord, StatisticsOpening } from './slice-payload.js';

/** Why a record was not opened. `id` is its key id, in hex. */
export type OwnDataError = { readonly code: 'OWN_DATA_NO_RECORD'; readonly id: string };

function noRecord(id: string): never {
  throw new ConcordatError<OwnDataError>(
    { code: 'OWN_DATA_NO_RECORD', id },
    `no record has the key id ${id}`,
  );
}

/** Records of one bank with the proof that it committed to them. */
export interface RecordOpenings {
  readonly records: readonly OpenedRecord[];
  /** Their items under the view's key, 24 bytes each, in the same order. */
  readonly items: readonly Uint8Array[];
  /** Multiproof of their leaves, by ascending index. */
  readonly proof: readonly Uint8Array[];
}

/** Where a bank uses its records: all that may differ between two uses of one vault, the records themselves aside. */
export interface OwnDataScope {
  /** The manifest's digest, 32 bytes: another consortium, a rehearsal and a successor each have another. */
  readonly consortiumId: Uint8Array;
  /** The bank's index in that manifest. */
  readonly bank: number;
  readonly epoch: number;
}

/** The place of a bank under a manifest, in an epoch. */
export function ownDataScope({ consortiumId }: Manifest, bank: number, epoch: number): OwnDataScope {
  return { consortiumId, bank, epoch };
}

/**
 * One bank's records as one epoch uses them.
 *
 * Salts, blindings and the randomness of dealings are derived from one secret, and that from the vault, the place and
 * the records. Two Pedersen commitments under one blinding give the difference of what they hold, which is guessable; so
 * nothing may repeat where anything differs, and the same must come out again where nothing does, as after a restart.
 */
export class OwnData implements Erasable {
  readonly #secret: Uint8Array;
  #isErased = false;
  #keyed: KeyedRecords | null = null;
  /** Made when first asked for. It keeps no leaves: a proof makes those of its bucket again. */
  #tree: merkle.MerkleTree | null = null;
  #columns: readonly bigint[] | null = null;
  #common: CommonRecords | null = null;
  #longestRecord: number | null = null;

  /**
   * @param vault the bank's 32-byte secret for salts and blinding factors; not kept
   */
  constructor(
    readonly dataset: Dataset,
    vault: Uint8Array,
    { consortiumId, bank, epoch }: OwnDataScope,
  ) {
    const root = recordsRoot(dataset.store, dataset.rows);
    this.#secret = keyedHash('epoch-secret', vault, consortiumId, uint64(bank), uint64(epoch), root);
  }

  /** Overwrites the secret. What needs it throws `KEYS_ERASED` from then on: of zeros anybody could compute the same. */
  erase(): void {
    this.#isErased = true;
    eraseBytes(this.#secret);
  }

  /**
   * Merkle root over the records in key-digest order, each leaf under its own 256-bit salt: account numbers and
   * amounts are guessable, and unsalted leaves in an inclusion proof would confirm a guess.
   */
  dataRoot(): Uint8Array {
    return this.#dataTree().root;
  }

  /**
   * Opens the records with these key ids under a view's key: each with its place and salt, and one proof for all of them
   * under the data root. Tells nothing of the other records: the nodes of the proof are hashes over salted leaves.
   *
   * @param ids 8 bytes each, distinct; the openings are in their order
   * @throws `OWN_DATA_NO_RECORD` when there is none with that id; `MerkleError` when one is named twice.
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

  /** The length in bytes of the longest record in the dataset, in canonical form; 0 if the dataset is empty. */
  longestRecord(): number {
    const { store, rows } = this.dataset;
    this.#longestRecord ??= rows.reduce((longest, row) => Math.max(longest, store.bytes(row).length), 0);
    return this.#longestRecord;
  }

  /** What {@link OwnData.statisticsCommitment} commits to: the statistics as scalars, none in mode `none`. Secret. */
  statistics(mode: StatisticsMode): StatisticsOpening {
    const half = (part: number) => this.#derive('blinding', utf8(mode), Uint8Array.of(part));
    return {
      values: mode === 'none' ? [] : this.#columnScalars(),
      blinding: pedersen.blinding(concatBytes(half(0), half(1))),
    };
  }

  /** Pedersen vector commitment to count, sum and sum of squares of every numeric column, 32 bytes. */
  statisticsCommitment(mode: StatisticsMode): Uint8Array {
    const { values, blinding } = this.statistics(mode);
    return pedersen.commit(values, blinding);
  }

  /**
   * 32 secret bytes for what this bank deals, which nobody tells from uniform ones: the same after a restart, others for
   * other records, another place, purpose or context.
   */
  entropy(purpose: 'payload' | 'statistics' | 'proof', context: Uint8Array): Uint8Array {
    return this.#derive('slices', utf8(purpose), context);
  }

  /** The records under a view's key. The last view's are kept. */
  keyed(sketchKey: Uint8Array): KeyedRecords {
    const name = toHex(sketchKey);
    if (this.#keyed?.name !== name) this.#keyed = new KeyedRecords(name, sketchKey, this.dataset);
    return this.#keyed;
  }

  /** U and the records under it: everything but the keys whose ids are given. The last ones are kept. */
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

  /** The salts of so many leaves from a place on: 32 bytes each of one key stream of ChaCha20 (RFC 8439), two to a block. */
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

  /** The `recordLeaf` of so many records from a place on. */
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

/** What one bank holds outside the conflict table. */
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

  /** How many records they are. */
  get size(): number {
    return this.#rows.length;
  }

  /** In key-digest order; made objects of when this is first asked for. */
  get entries(): readonly Entry[] {
    this.#entries ??= Array.from(this.#rows, (row) => this.store.entry(row));
    return this.#entries;
  }

  /** Whether they are the records of these without those ids. */
  matches(keyed: KeyedRecords, excluded: ReadonlySet<string>): boolean {
    if (keyed !== this.keyed || excluded.size !== this.excluded.size) return false;
    for (const id of excluded) if (!this.excluded.has(id)) return false;
    return true;
  }
}

/**
 * A bank's records under the key of one view, at most one under each key id.
 *
 * Ids have 64 bits, and a leader knows its key beforehand: with 2^32 evaluations it finds two keys with one id, which may
 * come to stand in an honest bank's book. The first such record in key-digest order is held, the others stand
 * {@link KeyedRecords.colliding}: in sketches, drafts and amendments of this view the bank is one that lacks them.
 */
export class KeyedRecords {
  /** Records whose key id is that of a record held. Who has any attests nothing in this view. */
  readonly colliding: readonly Entry[];
  readonly sketch: Sketch;
  /** Digests of all records held, and of books that differ from them. */
  readonly digest: RecordsDigest;
  readonly key: SketchKey;
  readonly #store: RecordStorage;
  /** Places in key-digest order of the records held, ascending; null when all are. */
  readonly #indices: Uint32Array | null;
  /** Rows of the records held. */
  readonly #rows: Uint32Array;
  readonly #keyIds: KeyIds;
  #ids: readonly string[] | undefined;

  /** @param name the key in hex, to tell one view's records from another's */
  constructor(
    readonly name: string,
    key: Uint8Array,
    { store, rows }: Dataset,
  ) {
    this.key = new SketchKey(key);
    this.#store = store;
    let items = SketchItems.fromStore(this.key, store, rows);
    let keyIds = new KeyIds(items);
    const aside = new Set(keyIds.repeated);
    this.colliding = keyIds.repeated.map((place) => store.entry(rows[place]!));
    this.#indices =
      aside.size === 0 ? null : Uint32Array.from(rows.keys()).filter((place) => !aside.has(place));
    this.#rows = this.#indices?.map((place) => rows[place]!) ?? rows;
    if (this.#indices) {
      items = SketchItems.fromStore(this.key, store, this.#rows);
      keyIds = new KeyIds(items);
    }
    this.sketch = new Sketch(items);
    this.#keyIds = keyIds;
    this.digest = new RecordsDigest(items, keyIds);
  }

  /** How many records are held. */
  get size(): number {
    return this.#rows.length;
  }

  /** The records held, in key-digest order. */
  get entries(): readonly Entry[] {
    return Array.from(this.#rows, (row) => this.#store.entry(row));
  }

  /** Hex of their key ids, in the same order. */
  get ids(): readonly string[] {
    this.#ids ??= Array.from(this.#rows, (_, position) => this.#keyIds.at(position));
    return this.#ids;
  }

  /** The rows of the records held whose ids (hex) are not among these. */
  rowsWithout(excluded: ReadonlySet<string>): Uint32Array {
    const rows = this.#positionsWithout(excluded);
    for (let i = 0; i < rows.length; i++) rows[i] = this.#rows[rows[i]!]!;
    return rows;
  }

  #positionsWithout(excluded: Iterable<string>): Uint32Array {
    const without = new Uint8Array(this.#rows.length);
    for (const id of excluded) {
      const position = this.#keyIds.find(id);
      if (position >= 0) without[position] = 1;
    }
    const positions = new Uint32Array(without.length);
    let count = 0;
    for (let i = 0; i < without.length; i++) if (without[i] === 0) positions[count++] = i;
    return positions.subarray(0, count);
  }

  /** The record held with this key id (hex), its place and its keyed version digest, or undefined. */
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

/** A record as a view's key finds it. */
export interface HeldRecord {
  readonly entry: Entry;
  /** Its place in key-digest order, from 0. */
  readonly index: number;
  /** Its keyed version digest, 16 bytes. */
  readonly version: Uint8Array;
}

import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, type Decoded, decode, encode, struct, u53, union } from '../../crypto/encoding/encoding.js';
import { type Claims, hasNumber } from '../../data/base/claims.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { Dataset } from '../../data/records/dataset.js';
import { KeyIndex } from '../../data/records/key-order.js';
import { keyDigestAt } from '../../data/records/merge.js';
import { DIGEST } from '../../data/records/record-store.js';
import { fileOperation } from '../../host/storage/log-error.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { oprfTermsOf } from '../../protocol/model/oprf/oprf.js';
import { SerialQueue } from '../../system/serial-queue.js';
import { exists } from '../storage/store.js';
import { openOptionalFile, scanOptionalFile } from './optional-file.js';
import type { NodeOprfEvent, OprfLocation } from './types.js';

export const elementRecordCodec = union({
  elements: struct({ rows: bytes(1 << 30, 'elements') }),
  /** A batch of inputs that is about to be sent, and so may be charged to the budget. */
  begun: struct({ inputs: bytes(1 << 20, 'inputs') }),
  /** The number of records in the largest table that went into an epoch. */
  largest: struct({ records: u53 }),
});
type Entry = Decoded<typeof elementRecordCodec>;

/** The number of elements in each file record when the file is rewritten. */
const SEGMENT = 1 << 13;
/**
 * The number of `begun` batches to remember: more than a client has in flight, and fewer than a server
 * remembers and so answers again for free.
 */
const MAX_BEGUN = 8;
/**
 * A margin, in elements, on the size limits of the cache and the file, so that small ones are not rewritten.
 */
const SLACK = 1024;
/**
 * The number of elements that the cache keeps beyond those of the claims, in an epoch with a base. A row that
 * other banks change becomes a claim to its old version, whose element a recent epoch may have obtained.
 */
const SPARE = 1 << 14;
/** The average number of bytes per element above which the file is compacted. */
const ROW_BYTES = 256;

/** Returns the first 48 bits of each of these concatenated digests. */
function fingerprintsOf(digests: Uint8Array): Float64Array {
  const buffer = Buffer.from(digests.buffer, digests.byteOffset, digests.length);
  return new Float64Array(digests.length / DIGEST).map((_, i) => buffer.readUIntBE(DIGEST * i, 6));
}

/**
 * Returns the fingerprints of stored elements. The digests are the first of three columns after the public
 * key.
 */
function fingerprintsOfRows(rows: Uint8Array): Float64Array {
  const columns = rows.subarray(DIGEST);
  return fingerprintsOf(columns.subarray(0, columns.length / 3));
}

/**
 * Adds to the cache the elements that the base has for the claimed keys. It leaves out other members' keys, because
 * an owner can forge their elements, and the cache outlives the base.
 */
function recallFromBase(
  { manifest, name }: Pick<OprfLocation, 'manifest' | 'name'>,
  { base, records }: Claims,
  cache: OprfElementCache,
): void {
  if (base.summary.rows === 0) return;
  const self = manifest.indexOf(name);
  for (const row of records.rows) {
    if ((manifest.owners?.ofRecord(records.store.bytes(row)) ?? self) !== self) continue;
    const digest = keyDigestAt(records.store, row).slice();
    const held = cache.get(digest) ? null : base.find(digest);
    if (held?.oprfElement) cache.add(digest, held.oprfElement, held.keyDigest);
  }
}

/** Returns an index of concatenated digests. */
function indexOf(digests: Uint8Array): KeyIndex {
  const index = new KeyIndex({ keyDigests: digests });
  for (let row = 0; row < digests.length / DIGEST; row++) index.add(row);
  return index;
}

/** Returns the number of elements that a node would request for these claims. It changes no file. */
export async function countMissingElements(
  { fs, name, directory, manifest }: OprfLocation,
  claims: Claims,
): Promise<number> {
  const cache = new OprfElementCache(oprfTermsOf(manifest).commitments[0]!);
  recallFromBase({ manifest, name }, claims, cache);
  const wanted = indexOf(cache.missing(claims.records).digests);
  const identity: LogIdentity = { kind: 'witnesses', consortiumId: cache.publicKey, bank: name };
  const scan = (file: string): Promise<boolean> =>
    scanOptionalFile(fs, join(directory, file), identity, (record) => {
      const entry = decode(elementRecordCodec, record);
      if (entry.type === 'elements') cache.load(entry.rows, wanted);
    });
  await scan('witnesses');
  let archive = 0;
  while (await scan(`witnesses-${archive}`)) archive++;
  return cache.missing(claims.records).total;
}

/**
 * The file of OPRF elements that a bank has obtained under one key, appended batch by batch. Its name on disk
 * is `witnesses`.
 *
 * An epoch needs only the elements of the bank's claims, so the others leave the memory, and the file that
 * has them becomes the archive `witnesses-N`. Without archives, a new manifest under the same key would cost
 * the budget of a whole table, and a lagging bank would pay again for each row that the others have changed.
 */
export class OprfElementFile {
  readonly cache: OprfElementCache;
  largest = 0;
  #file: LogFile | null = null;
  /** The inputs of the latest batches that may have been charged. */
  begun: Uint8Array[] = [];
  #archives = 0;
  /**
   * The sorted fingerprints of each archive that has been read, 8 bytes an element, so that new rows cause no
   * further read.
   */
  readonly #fingerprints = new Map<number, Float64Array>();
  readonly #path: string;
  readonly #identity: LogIdentity;
  readonly #queue = new SerialQueue();

  constructor(
    private readonly location: OprfLocation,
    private readonly emit: (event: NodeOprfEvent) => void,
  ) {
    this.cache = new OprfElementCache(oprfTermsOf(location.manifest).commitments[0]!);
    this.#path = join(location.directory, 'witnesses');
    this.#identity = { kind: 'witnesses', consortiumId: this.cache.publicKey, bank: location.name };
  }

  /** Loads the file. If it is damaged, the elements before the damage are kept. */
  async open(): Promise<void> {
    const { fs } = this.location;
    const path = this.#path;
    const identity = this.#identity;
    while (await exists(fs, this.#archive(this.#archives))) this.#archives++;
    const found = await this.#open(path, (entry) => this.#apply(entry));
    if (found === 'other-key') await this.#removeArchives();
    this.#file =
      found instanceof LogFile ? found : await LogFile.overwrite(fs, path, identity, this.#records());
    if (found === 'damaged' || found === 'other-key') {
      this.emit({ type: 'cache-dropped', reason: found, kept: this.cache.size });
    }
  }

  /**
   * Adds the elements of these claims that need no evaluation: those of the base's keys, and archived ones.
   */
  recall(claims: Claims): Promise<void> {
    return this.#queue.run(async () => {
      const { cache } = this;
      const { size } = cache;
      recallFromBase(this.location, claims, cache);
      if (cache.size > size) await this.#append({ type: 'elements', rows: cache.toBytes(size) });
      await this.#readArchives(claims.records);
    });
  }

  /** Stores a batch that is about to be sent, or elements that have been added to the cache. */
  record(entry: Entry): Promise<void> {
    if (entry.type !== 'elements') this.#apply(entry);
    return this.#queue.run(() => this.#append(entry));
  }

  /** Prunes the cache if it has grown too large for these plain claims, which go into an epoch. */
  async prune(claims: Claims): Promise<void> {
    const { base, records } = claims;
    const tableSize = Math.max(records.size, base.summary.rows);
    if (tableSize > this.largest) await this.record({ type: 'largest', records: tableSize });
    await this.#queue.run(() =>
      base.summary.rows > 0 ? this.#pruneClaims(records) : this.#pruneTable(records),
    );
  }

  close(): Promise<void> {
    return this.#queue.run(() => this.#file?.close());
  }

  async #pruneClaims(records: Dataset): Promise<void> {
    if (this.cache.size <= 4 * records.size + 2 * SPARE) return;
    const archive = this.#archive(this.#archives++);
    await fileOperation(archive, 'link', () => this.location.fs.link(this.#path, archive));
    await this.#prune(records, SPARE);
  }

  /**
   * Evaluations are expensive, so one day's truncated or wrong export must not evict the elements of the real
   * table.
   */
  async #pruneTable(records: Dataset): Promise<void> {
    const isUsual = records.size >= 0.9 * this.largest;
    if (this.cache.size > (isUsual ? 3 : 6) * this.largest + SLACK) {
      await this.#prune(records, Math.ceil(this.largest / 2));
    }
    if (isUsual) await this.#removeArchives();
  }

  #archive(number: number): string {
    return `${this.#path}-${number}`;
  }

  #open(path: string, onEntry: (entry: Entry) => void) {
    const onRecord = (record: Uint8Array) => onEntry(decode(elementRecordCodec, record));
    return openOptionalFile(this.location.fs, path, this.#identity, onRecord);
  }

  /** Adds the archived elements that a dataset lacks. A damaged archive yields those before the damage. */
  async #readArchives(dataset: Dataset): Promise<void> {
    if (this.#archives === 0) return;
    const { cache } = this;
    const { size } = cache;
    const { digests, total } = cache.missing(dataset);
    const wanted = indexOf(digests);
    const sought = fingerprintsOf(digests);
    for (let number = this.#archives - 1; number >= 0 && cache.size < size + total; number--) {
      const held = this.#fingerprints.get(number);
      if (!held || sought.some((each) => hasNumber(held, each))) await this.#readArchive(number, wanted);
    }
    if (cache.size > size) await this.#file!.replace(this.#records());
  }

  /** Adds the wanted elements of one archive, and keeps the fingerprints of all. */
  async #readArchive(number: number, wanted: KeyIndex): Promise<void> {
    const fingerprints: number[] = [];
    const found = await this.#open(this.#archive(number), (entry) => {
      if (entry.type !== 'elements') return;
      this.cache.load(entry.rows, wanted);
      for (const each of fingerprintsOfRows(entry.rows)) fingerprints.push(each);
    });
    if (found instanceof LogFile) await found.close();
    this.#fingerprints.set(number, Float64Array.from(fingerprints).sort());
  }

  /** Removes the last archive first, so that a crash leaves no gap in their numbers. */
  async #removeArchives(): Promise<void> {
    this.#fingerprints.clear();
    while (this.#archives > 0) {
      const archive = this.#archive(--this.#archives);
      await fileOperation(archive, 'remove', () => this.location.fs.remove(archive));
    }
  }

  async #prune(dataset: Dataset, spare: number): Promise<void> {
    this.cache.prune(dataset, spare);
    this.begun = [];
    await this.#file!.replace(this.#records());
  }

  #apply(entry: Entry): void {
    if (entry.type === 'elements') this.cache.load(entry.rows);
    else if (entry.type === 'largest') this.largest = entry.records;
    else {
      this.begun = [...this.begun.filter((each) => !equalBytes(each, entry.inputs)), entry.inputs].slice(
        -MAX_BEGUN,
      );
    }
  }

  async #append(entry: Entry): Promise<void> {
    const file = this.#file!;
    if (file.size > ROW_BYTES * (this.cache.size + SLACK)) await file.replace(this.#records());
    else await file.append(encode(elementRecordCodec, entry));
  }

  *#records(): Iterable<Uint8Array> {
    yield encode(elementRecordCodec, { type: 'largest', records: this.largest });
    for (let from = 0; from < this.cache.size; from += SEGMENT) {
      yield encode(elementRecordCodec, { type: 'elements', rows: this.cache.toBytes(from, from + SEGMENT) });
    }
    for (const inputs of this.begun) yield encode(elementRecordCodec, { type: 'begun', inputs });
  }
}

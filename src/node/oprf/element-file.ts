import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { bytes, type Decoded, decode, encode, struct, u53, union } from '../../crypto/encoding/encoding.js';
import { OprfElementCache } from '../../data/oprf/element-cache.js';
import type { Dataset } from '../../data/records/dataset.js';
import { oprfTermsOf } from '../../protocol/oprf/oprf.js';
import { LogFile } from '../storage/log-file.js';
import type { OprfHostContext } from './context.js';
import { openOptionalFile } from './optional-file.js';

const codec = union<{
  witnesses: { readonly rows: Uint8Array };
  /** A batch that is about to be paid for. */
  begun: { readonly inputs: Uint8Array };
  /** Of the books that went into epochs. */
  largest: { readonly records: number };
}>({
  witnesses: struct({ rows: bytes(1 << 30, 'witnesses') }),
  begun: struct({ inputs: bytes(1 << 20, 'inputs') }),
  largest: struct({ records: u53 }),
});
type Entry = Decoded<typeof codec>;

/** Witnesses in a record of a file that is written anew. */
const SEGMENT = 1 << 13;
/** Batches that are remembered as begun: more than a client has under way, fewer than a server answers again. */
const MAX_BEGUN = 8;
/** Witnesses beyond what books need for which no file is written anew, and bytes of the file for a witness at most. */
const [SLACK, ROW_BYTES] = [1024, 256];

/** The pieces of 32 bytes in a row. */
export const split32 = (row: Uint8Array): Uint8Array[] =>
  Array.from({ length: row.length / 32 }, (_, i) => row.subarray(32 * i, 32 * i + 32));
const keyOf = (piece: Uint8Array): string => Buffer.from(piece).toString('latin1');

/** The file `witnesses`: what a bank has bought under one key, appended batch by batch. One call at a time. */
export class OprfElementFile {
  readonly cache: OprfElementCache;
  largest = 0;
  #file: LogFile | null = null;
  #begun: Uint8Array[] = [];

  constructor(private readonly context: Pick<OprfHostContext, 'fs' | 'options' | 'party' | 'name' | 'emit'>) {
    this.cache = new OprfElementCache(oprfTermsOf(context.party.manifest).commitments[0]!);
  }

  /** Of a damaged file what stands before the damage is kept. */
  async open(): Promise<void> {
    const { fs, options, name, emit: tell } = this.context;
    const path = join(options.directory, 'witnesses');
    const identity = { kind: 'witnesses', consortiumId: this.cache.publicKey, bank: name } as const;
    const found = await openOptionalFile(fs, path, identity, (record) => this.#apply(decode(codec, record)));
    this.#file =
      found instanceof LogFile ? found : await LogFile.overwrite(fs, path, identity, this.#records());
    if (found === 'damaged' || found === 'other-key')
      tell({ type: 'cache-dropped', reason: found, kept: this.cache.size });
  }

  /** @returns how many were new */
  async add(
    all: Iterable<{ digest: Uint8Array; oprfElement: Uint8Array; tag?: Uint8Array }>,
  ): Promise<number> {
    const { size } = this.cache;
    for (const { digest, oprfElement, tag } of all) this.cache.add(digest, oprfElement, tag);
    if (this.cache.size > size) await this.#append({ type: 'witnesses', rows: this.cache.toBytes(size) });
    return this.cache.size - size;
  }

  record(entry: Entry): Promise<void> {
    this.#apply(entry);
    return this.#append(entry);
  }

  /**
   * What to ask for, call by call. A batch that may have been paid for is free only as it was, so it goes first and whole, unless the
   * book has no use any more for most of what it would bring.
   */
  plan(lacking: Uint8Array): Uint8Array[] {
    const open = this.#begun
      .map((inputs) => ({
        inputs,
        owed: split32(inputs)
          .filter((each) => !this.cache.get(each))
          .map(keyOf),
      }))
      .filter(({ owed: missing }) => missing.length > 0);
    if (open.length === 0) return [lacking];
    const rest = new Set(split32(lacking).map(keyOf));
    const again: Uint8Array[] = [];
    for (const { inputs, owed: missing } of open) {
      if (2 * missing.filter((name) => rest.has(name)).length < missing.length) continue;
      for (const name of missing) rest.delete(name);
      again.push(inputs);
    }
    return [...again, new Uint8Array(Buffer.from([...rest].join(''), 'latin1'))];
  }

  /** The book under tags, for an epoch. @throws `OPRF_ELEMENTS_MISSING` */
  async withOutputs(dataset: Dataset): Promise<Dataset> {
    const { cache } = this;
    const evaluated = cache.withOprfOutputs(dataset);
    if (dataset.size > this.largest) await this.record({ type: 'largest', records: dataset.size });
    // Tags are dear: an export that is cut short or wrong for a day must not cost those of the real book.
    const isUsual = evaluated.size >= 0.9 * this.largest;
    if (cache.size > (isUsual ? 3 : 6) * this.largest + SLACK) {
      cache.prune(dataset, Math.ceil(this.largest / 2));
      this.#begun = [];
      await this.#file!.replace(this.#records());
    }
    return evaluated;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  #apply(entry: Entry): void {
    if (entry.type === 'witnesses') this.cache.load(entry.rows);
    else if (entry.type === 'largest') this.largest = entry.records;
    else
      this.#begun = [...this.#begun.filter((each) => !equalBytes(each, entry.inputs)), entry.inputs].slice(
        -MAX_BEGUN,
      );
  }

  async #append(entry: Entry): Promise<void> {
    const file = this.#file!;
    if (file.size > ROW_BYTES * (this.cache.size + SLACK)) await file.replace(this.#records());
    else await file.append(encode(codec, entry));
  }

  *#records(): Iterable<Uint8Array> {
    yield encode(codec, { type: 'largest', records: this.largest });
    for (let from = 0; from < this.cache.size; from += SEGMENT)
      yield encode(codec, { type: 'witnesses', rows: this.cache.toBytes(from, from + SEGMENT) });
    for (const inputs of this.#begun) yield encode(codec, { type: 'begun', inputs });
  }
}

/**
 * The durable state of matching, in the folder `matching` of the state folder.
 *
 * | File | Contents |
 * |---|---|
 * | `log` | The records of the `MatchingBank`, which drops those of a period after its end. |
 * | `open-items` | A line with the {@link ItemsHeader}, and then the open rows. It is replaced atomically. |
 * | `closed-N` | The ids that one period closed, with 16 bytes of a hash for each. They are kept for ever, and read for each export. |
 */

import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { bytes, decode, encode, list } from '../../crypto/encoding/encoding.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { MAX_FRAME } from '../../host/storage/frames.js';
import { LogFile } from '../../host/storage/log-file.js';
import { asOutput, inputError } from '../../system/errors.js';
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
} from '../../system/files.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import { exactJson, OpenItems, parseExactJson } from '../core/open-items.js';
import type { PeriodRows } from './book-reader.js';

/** The position that is stored with the open items, so that the two change together. */
export interface ItemsHeader {
  /** The last period whose end has been applied to the open items, or 0. */
  readonly applied: number;
  /** The last export that was taken in, for the report of its period. */
  readonly read: (Omit<PeriodRows, 'rows'> & { readonly period: number; readonly rows: number }) | null;
}

/** The records that become durable together, as one frame of the log. */
const frameCodec = list(bytes(MAX_FRAME, 'record'), MAX_FRAME, 'records');

const storeFolder = (directory: string): string => join(directory, 'matching');

/** Returns whether a state folder has the files of matching. */
export const hasMatchingStore = (directory: string): boolean =>
  ['log', 'open-items'].every((name) => existsSync(join(storeFolder(directory), name)));

/** The owner of a store. */
interface StoreOptions {
  /** The bank's state folder, whose lock the caller holds. */
  readonly directory: string;
  readonly manifest: Manifest;
  readonly bank: string;
}

const identityOf = ({ manifest, bank }: StoreOptions) =>
  ({ kind: 'matching', consortiumId: manifest.consortiumId, bank }) as const;

function saveItems({ directory, manifest }: StoreOptions, items: OpenItems, header: ItemsHeader): void {
  const folder = storeFolder(directory);
  const { state, segment } = items.save();
  if (segment) replaceFile(join(folder, `closed-${segment.index}`), segment.text);
  const line = exactJson({ ...header, consortiumId: toHex(manifest.consortiumId) });
  replaceFile(
    join(folder, 'open-items'),
    [line, ...state].map((text) => `${text}\n`),
  );
}

/** Returns the complete lines of a file, which may be longer than the longest string. */
function readLines(file: string): string[] {
  const lines: string[] = [];
  const chunk = Buffer.alloc(2 ** 20);
  const decoder = new TextDecoder();
  const descriptor = openSync(file, 'r');
  try {
    let rest = '';
    for (let length = readSync(descriptor, chunk); length > 0; length = readSync(descriptor, chunk)) {
      const parts = (rest + decoder.decode(chunk.subarray(0, length), { stream: true })).split('\n');
      rest = parts.pop()!;
      for (const part of parts) lines.push(part);
    }
    return lines;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Creates the store of a bank that has never matched, unless it exists.
 * @throws `OUTPUT_FAILED`, `LOG_FAILED`
 */
export async function createMatchingStore(options: StoreOptions): Promise<void> {
  const folder = storeFolder(options.directory);
  if (existsSync(join(folder, 'log'))) return;
  asOutput(folder, () => makeDirectory(folder, 0o700));
  if (!existsSync(join(folder, 'open-items')))
    saveItems(options, new OpenItems(matchingRules(options.manifest.schema), options.bank), {
      applied: 0,
      read: null,
    });
  await (await LogFile.create(nodeFileSystem, join(folder, 'log'), identityOf(options))).close();
}

/** One bank's open store. */
export class MatchingStore {
  /** The open items as they are on disk. It is null after a change that failed. */
  #cached: { readonly items: OpenItems; readonly header: ItemsHeader } | null = null;

  private constructor(
    private readonly options: StoreOptions,
    private readonly log: LogFile,
  ) {}

  /**
   * Opens the store, and returns it with the records in its log.
   * @throws `LogError`, `INPUT_UNREADABLE`
   */
  static async open(options: StoreOptions): Promise<{ store: MatchingStore; records: Uint8Array[] }> {
    const folder = storeFolder(options.directory);
    // A process that was killed while it replaced a file has left a temporary one.
    for (const name of readdirSync(folder)) if (/\.tmp-[\da-f]{12}$/.test(name)) rmSync(join(folder, name));
    const frames: Uint8Array[][] = [];
    const { log } = await LogFile.open(nodeFileSystem, join(folder, 'log'), identityOf(options), (frame) =>
      frames.push(decode(frameCodec, frame)),
    );
    const store = new MatchingStore(options, log);
    try {
      store.#load();
    } catch (error) {
      await log.close();
      throw error;
    }
    return { store, records: frames.flat() };
  }

  /** The header of the stored open items. */
  get header(): ItemsHeader {
    return this.#load().header;
  }

  /**
   * Makes records durable, all or none.
   * @param supersedes whether they take the place of all earlier records
   * @throws `LOG_FAILED`
   */
  async persist(records: Uint8Array[], supersedes: boolean): Promise<void> {
    if (supersedes) await this.log.replace([encode(frameCodec, records)]);
    else if (records.length > 0) await this.log.append(encode(frameCodec, records));
  }

  /**
   * Changes the open items and their header together. If `change` or the disk fails, the next call sees neither change.
   * @throws `OUTPUT_FAILED`, or the error of `change`
   */
  update<T>(changes: Partial<ItemsHeader>, change: (items: OpenItems) => T): T {
    const { items, header: before } = this.#load();
    const header = { ...before, ...changes };
    this.#cached = null;
    const result = change(items);
    saveItems(this.options, items, header);
    this.#cached = { items, header };
    return result;
  }

  close(): Promise<void> {
    return this.log.shutDown();
  }

  #load(): { readonly items: OpenItems; readonly header: ItemsHeader } {
    if (this.#cached) return this.#cached;
    const { directory, manifest, bank } = this.options;
    const folder = storeFolder(directory);
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
    try {
      const [line = '', ...state] = readLines(join(folder, 'open-items'));
      const header = parseExactJson(line) as ItemsHeader & { readonly consortiumId: string };
      // Periods are numbered from 1 in each consortium, so its results would be ignored as old ones.
      if (header.consortiumId !== toHex(manifest.consortiumId))
        throw new Error('they belong to another consortium');
      const rules = matchingRules(manifest.schema);
      const items = OpenItems.restore(rules, bank, state, (index) => read(`closed-${index}`));
      this.#cached = { items, header };
      return this.#cached;
    } catch (cause) {
      // The message of a syntax error would quote a row.
      const reason =
        cause instanceof SyntaxError ? 'a file is truncated or damaged' : (cause as Error).message;
      return inputError(folder, `the open items cannot be read: ${reason}`, {}, { cause });
    }
  }
}

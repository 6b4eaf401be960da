/**
 * A bank's durable state: the write-ahead log that keeps it from contradicting itself after a crash, and the
 * history of seals. Both are append-only files with chained checksums, guarded by a lock file.
 */

import { join } from 'node:path';
import { type ChainState, genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { type Codec, type Decoded, decode, encode } from '../../crypto/encoding/encoding.js';
import { memoryBases } from '../../data/base/base-store.js';
import { isConcordatError } from '../../errors/error.js';
import { openBaseStore, type StoredBases } from '../../host/storage/base-store.js';
import { type FileSystem, nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { fileOperation, RECOVERY_ADVICE, throwLogError } from '../../host/storage/log-error.js';
import { type DroppedTail, LogFile, type LogIdentity, throwTruncated } from '../../host/storage/log-file.js';
import type { Processes } from '../../host/storage/processes.js';
import {
  decodeOrCorrupt,
  historyRecordCodec,
  logRecordCodec,
  splitIntoRecords,
  throwCorrupt,
} from '../../host/storage/records.js';
import { checkpointsAt } from '../../protocol/bank/sync/checkpoints.js';
import { encodeSealedEpoch } from '../../protocol/bank/sync/history-sync.js';
import type { SealedOutput } from '../../protocol/effects/effects.js';
import {
  compactLog,
  type LogEntry,
  logEntryCodec,
  recoveryLog,
} from '../../protocol/effects/write-ahead-log.js';
import type { CheckpointOffer } from '../../protocol/wire/messages.js';
import { HistoryFile } from './history.js';

/**
 * The state in which the caller expects to find the log.
 *
 * - `existing`: the log exists, and the bank resumes from it.
 * - `new`: there is no log, because the bank has never signed under this manifest.
 * - `init`: `existing` if there is a log, and otherwise `new`, so that a service can always start the same
 *   way. If the disk was lost or is not mounted, the bank notices only at the first seal with its own
 *   signature, and may have contradicted itself in the current epoch.
 * - `lost`: the log is missing or damaged. Its remains are moved aside.
 */
export type LogState = 'existing' | 'new' | 'init' | 'lost';

/** The location and owner of a bank's store. */
export interface StoreOptions {
  /** The directory, used for this bank and manifest only. It is created if missing. */
  readonly directory: string;
  /**
   * The directory of the store of bases, if an earlier manifest began the table. It is created if missing.
   */
  readonly basesDirectory?: string;
  /** The manifest of the bank's consortium. */
  readonly manifest: Manifest;
  /** The bank's name in the manifest. */
  readonly bank: string;
  /** The expected state of the log; `existing` by default. */
  readonly log?: LogState;
  /**
   * The chain state at which a new or lost log starts; genesis by default. For a successor manifest, pass the
   * state at its first epoch.
   */
  readonly chain?: ChainState;
  /**
   * The number of sealed epochs to keep, at least 2; all by default. When the history holds twice as many,
   * the older ones are pruned, along with the notes on why this bank disclosed records in them. Another bank
   * that was away for longer restarts from a checkpoint.
   */
  readonly keepEpochs?: number | undefined;
  /** The file system; `nodeFileSystem` by default. */
  readonly fileSystem?: FileSystem;
  /** The process table that the lock file uses to check its owner; `nodeProcesses` by default. */
  readonly processes?: Processes;
}

/**
 * A bank's durable state, in its own directory: `log` holds the entries of the current epoch, `history` the
 * sealed epochs, and `lock` the owning process. The log and the
 * history are each a {@link LogFile}. The log is replaced whenever an epoch begins; the history grows until
 * it is pruned (`keepEpochs`).
 *
 * After a write has failed, every later write to that file fails too.
 */
export class BankStore {
  readonly #entryCodec: Codec<LogEntry>;
  #checkpoints: readonly ChainState[];
  #entries: Uint8Array[];
  #chain: ChainState;

  private constructor(
    private readonly manifest: Manifest,
    private readonly lock: FileLock,
    private readonly log: OpenLog,
    private readonly history: HistoryFile,
    private readonly keepEpochs: number,
  ) {
    this.#entryCodec = logEntryCodec(manifest.size) as Codec<LogEntry>;
    this.#chain = log.chain;
    this.#entries = log.entries;
    this.#checkpoints = log.checkpoints;
    this.dropped = [log.dropped, history.dropped].flatMap((tail) => tail ?? []);
  }

  /** The torn writes that were dropped from the two files when the store was opened. */
  readonly dropped: readonly DroppedTail[];

  /**
   * Locks and opens the store.
   * @throws `LogError`
   */
  static async open(options: StoreOptions): Promise<BankStore> {
    const { directory, manifest, log: state = 'existing', keepEpochs = Infinity } = options;
    const { fileSystem: fs = nodeFileSystem, processes } = options;
    const lock = await lockDirectory(fs, directory, processes);
    try {
      if (state === 'lost') await setAside(fs, directory);
      const isMissing = state === 'init' && !(await exists(fs, join(directory, 'log')));
      if (state === 'lost' || state === 'new' || isMissing) await create(fs, directory, options);
      const log = await openLog(fs, directory, options);
      try {
        return new BankStore(manifest, lock, log, await openWholeHistory(fs, options, log.chain), keepEpochs);
      } catch (error) {
        await log.file.close();
        throw error;
      }
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /** The chain state at the start of the log's epoch, from which the bank resumes. */
  get chain(): ChainState {
    return this.#chain;
  }

  /** The log's entries, oldest first. */
  get entries(): readonly Uint8Array[] {
    return this.#entries;
  }

  /** The number of epochs in the history. */
  get sealed(): number {
    return this.history.sealed;
  }

  /**
   * Appends entries to the log durably. Drafts and slices from other banks can exceed one record, so this may
   * write several; a crash in between leaves a prefix of the entries.
   * @throws `LogError`
   */
  async append(entries: readonly Uint8Array[]): Promise<void> {
    for (const part of splitIntoRecords(entries)) {
      await this.log.file.append(encode(logRecordCodec, { type: 'step', entries: part }));
      this.#entries.push(...part);
    }
  }

  /**
   * Like {@link append}, but first moves the log to a later epoch, keeping only the entries that outlive
   * their epoch.
   * @throws `LogError`
   */
  async advance(chain: ChainState, entries: readonly Uint8Array[]): Promise<void> {
    const decoded = this.#entries.map((bytes) => ({ bytes, entry: decode(this.#entryCodec, bytes) }));
    const disclosed = decoded
      .filter(({ entry }) => entry.type === 'disclosed' || entry.type === 'pushed')
      .map(({ bytes }) => bytes);
    for (const part of splitIntoRecords(disclosed)) {
      await this.history.file.append(encode(historyRecordCodec, { type: 'disclosed', entries: part }));
    }
    const all = [...compactLog(this.#entries, this.#entryCodec, chain.epoch), ...entries];
    const checkpoints = checkpointsAt(chain, this.#checkpoints);
    await this.log.file.replace([
      encode(logRecordCodec, { type: 'chain', chain }),
      encode(logRecordCodec, { type: 'checkpoints', checkpoints }),
      ...splitIntoRecords(all).map((part) => encode(logRecordCodec, { type: 'step', entries: part })),
    ]);
    this.#entries = all;
    this.#chain = chain;
    this.#checkpoints = checkpoints;
    if (this.sealed >= 2 * this.keepEpochs) await this.compact();
  }

  /**
   * Appends a sealed epoch to the history, unless it is already there.
   * @throws `LogError`
   */
  async appendSeal({ epoch, seal }: SealedOutput): Promise<void> {
    await this.history.append(epoch, encodeSealedEpoch(this.manifest, { seal }));
  }

  /**
   * Records that the bank jumped to this epoch's checkpoint, without the seals before it.
   * @throws `LogError`
   */
  skip(epoch: number): Promise<void> {
    return this.history.skip(epoch);
  }

  /**
   * Prunes the history to `keepEpochs` now.
   * @throws `LogError`
   */
  compact(): Promise<void> {
    return this.history.prune(this.keepEpochs);
  }

  /** The checkpoints to offer a bank that asks for epochs which were pruned. */
  get offer(): CheckpointOffer {
    return { first: this.history.span.first, checkpoints: this.#checkpoints };
  }

  /**
   * Returns the encoded sealed epochs from `epoch` on, as many as fit into one response. The list is empty if
   * nothing later is sealed. Returns null if the history starts after `epoch`.
   * @throws `LogError`
   */
  async page(epoch: number): Promise<Uint8Array[] | null> {
    return this.history.page(epoch);
  }

  /** Closes the files and releases the lock. */
  async close(): Promise<void> {
    try {
      await this.log.file.shutDown();
      await this.history.file.shutDown();
    } finally {
      await this.lock.release();
    }
  }
}

interface OpenLog {
  readonly file: LogFile;
  readonly chain: ChainState;
  readonly entries: Uint8Array[];
  readonly checkpoints: readonly ChainState[];
  readonly dropped: DroppedTail | null;
}

/** Returns the path of the store of bases in a bank's directory. */
export const basesPath = (directory: string): string => join(directory, 'bases');

/**
 * Opens the store of bases in a bank's directory. A consortium without a table has only the empty base, and
 * no file.
 * @throws `LogError`, `SQLITE_PACKAGE_MISSING`
 */
export async function openBankBases({
  directory,
  basesDirectory = directory,
  manifest,
}: Pick<StoreOptions, 'directory' | 'basesDirectory' | 'manifest'>): Promise<StoredBases> {
  if (!manifest.hasTable) return Object.assign(memoryBases(manifest), { close() {} });
  if (basesDirectory !== directory) {
    await fileOperation(basesDirectory, 'mkdir', () => nodeFileSystem.makeDirectory(basesDirectory));
  }
  return openBaseStore(basesPath(basesDirectory), manifest);
}

const FILES = ['log', 'history'] as const;

function identityOf({ manifest, bank }: StoreOptions, kind: (typeof FILES)[number]): LogIdentity {
  return { kind, consortiumId: manifest.consortiumId, bank };
}

/**
 * Creates the store's files. The log comes last, so that a crash in between leaves a store that counts as
 * missing.
 */
async function create(fs: FileSystem, directory: string, options: StoreOptions): Promise<void> {
  const path = join(directory, 'log');
  if (await exists(fs, path)) {
    throwLogError(
      { code: 'LOG_EXISTS', path },
      "there is a log already. Start without --log new (a program's option is writeAheadLog)",
    );
  }
  const history = join(directory, 'history');
  if (await exists(fs, history)) await removeEmpty(fs, history, identityOf(options, 'history'));
  const made = await LogFile.create(fs, history, identityOf(options, 'history'));
  await made.close();
  const begin = options.chain ?? genesisChain(options.manifest);
  const chain = encode(logRecordCodec, { type: 'chain', chain: begin });
  const step = { type: 'step', entries: recoveryLog(options.manifest.size) } as const;
  const records = options.log === 'lost' ? [chain, encode(logRecordCodec, step)] : [chain];
  const log = await LogFile.create(fs, path, identityOf(options, 'log'), records);
  await log.close();
}

/**
 * Removes a history file that has no log, provided that it is empty. Otherwise it throws: a bank with sealed
 * epochs has signed something, so it must not start as a new one.
 */
async function removeEmpty(fs: FileSystem, path: string, identity: LogIdentity): Promise<void> {
  let records = 0;
  const { log } = await LogFile.open(fs, path, identity, () => records++);
  await log.close();
  if (records > 0) {
    throwLogError(
      { code: 'LOG_EXISTS', path },
      `it has ${records} records of a bank whose log is gone. ${RECOVERY_ADVICE}`,
    );
  }
  await fileOperation(path, 'remove', () => fs.remove(path));
}

/** Creates a folder if it is missing, and takes its lock. */
export async function lockDirectory(
  fs: FileSystem,
  directory: string,
  processes?: Processes,
): Promise<FileLock> {
  await fileOperation(directory, 'mkdir', () => fs.makeDirectory(directory));
  return FileLock.acquire(fs, join(directory, 'lock'), processes);
}

/** Returns whether a file exists. A failure of the disk throws `LOG_FAILED`. */
export const exists = (fs: FileSystem, path: string): Promise<boolean> =>
  fileOperation(path, 'look', () => fs.exists(path));

/** Renames the store's files to `NAME.lost-N`, where an operator can inspect them. */
export async function setAside(fs: FileSystem, directory: string): Promise<void> {
  for (const name of FILES) {
    const path = join(directory, name);
    if (!(await exists(fs, path))) continue;
    let aside = 1;
    while (await exists(fs, `${path}.lost-${aside}`)) aside++;
    await fileOperation(path, 'rename', () => fs.rename(path, `${path}.lost-${aside}`));
  }
}

/** Reads the log of a store. Takes no lock. */
export async function openLog(fs: FileSystem, directory: string, options: StoreOptions): Promise<OpenLog> {
  const path = join(directory, 'log');
  const codec = logEntryCodec(options.manifest.size) as Codec<LogEntry>;
  const entries: Uint8Array[] = [];
  let chain: ChainState | null = null;
  let checkpoints: readonly ChainState[] = [];
  const take = (record: LogRecord, offset: number): void => {
    if ((record.type === 'chain') !== (chain === null)) throwCorrupt(path, offset, 'order');
    if (record.type === 'chain') {
      chain = record.chain;
      checkpoints = [chain];
    } else if (record.type === 'checkpoints') checkpoints = record.checkpoints;
    else {
      for (const entry of record.entries) {
        decode(codec, entry);
        entries.push(entry);
      }
    }
  };
  const { log, dropped } = await LogFile.open(fs, path, identityOf(options, 'log'), (record, offset) =>
    decodeOrCorrupt(path, offset, () => take(decode(logRecordCodec, record), offset)),
  );
  return { file: log, chain: chain ?? throwCorrupt(path, 0, 'no chain'), entries, checkpoints, dropped };
}

/**
 * Like {@link openHistory}, but refuses a history that ends before the log's epoch. A seal is durable before
 * the log moves on, so such a file has lost records, and no later seal would fit at its end.
 */
async function openWholeHistory(
  fs: FileSystem,
  options: StoreOptions,
  chain: ChainState,
): Promise<HistoryFile> {
  const history = await openHistory(fs, options, chain);
  const { file, span } = history;
  if (span.next >= chain.epoch) return history;
  await file.close();
  return throwTruncated(
    file.path,
    file.size,
    `before epoch ${span.next}, although the log is at epoch ${chain.epoch}`,
  );
}

/** Reads the history of a store whose log is at `chain`. Takes no lock. */
export const openHistory = (fs: FileSystem, options: StoreOptions, chain: ChainState): Promise<HistoryFile> =>
  HistoryFile.open(fs, join(options.directory, 'history'), identityOf(options, 'history'), chain.epoch);

/**
 * Returns the epoch of the last seal in a store's history, or null if it has none. It takes no lock and changes
 * nothing, so the node may run. Of a damaged file, only the records before the damage count.
 */
export async function lastEpochInHistory(options: StoreOptions): Promise<number | null> {
  const { directory, fileSystem: fs = nodeFileSystem } = options;
  let last: number | null = null;
  try {
    await LogFile.scan(fs, join(directory, 'history'), identityOf(options, 'history'), (bytes) => {
      const record = decode(historyRecordCodec, bytes);
      if (record.type === 'sealed') last = record.epoch;
    });
  } catch (error) {
    if (!isConcordatError(error)) throw error;
  }
  return last;
}

type LogRecord = Decoded<typeof logRecordCodec>;

import { join } from 'node:path';
import { type Codec, type Decoded, decode, encode } from '../../crypto/encoding/encoding.js';
import { type ChainState, genesisChain } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { checkpointsAt, MIN_KEPT_EPOCHS } from '../../protocol/sync/checkpoints.js';
import { encodeSealedEpoch } from '../../protocol/sync/history-sync.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import type { CheckpointOffer } from '../../protocol/wire/messages.js';
import {
  type LogEntry,
  logEntryCodec,
  outlivesItsEpoch,
  recoveryLog,
} from '../../protocol/wire/write-ahead-log.js';
import { type FileSystem, nodeFileSystem } from './file-system.js';
import { HistoryFile } from './history.js';
import { FileLock } from './lock.js';
import { fileOperation, throwLogError } from './log-error.js';
import { type DroppedTail, LogFile, type LogIdentity } from './log-file.js';
import { nodeProcesses, type Processes } from './processes.js';
import {
  decodeOrCorrupt,
  historyRecordCodec,
  logRecordCodec,
  splitIntoRecords,
  throwCorrupt,
} from './records.js';

/**
 * What the store is to find. `existing`: the log of this bank, which it goes on with. `new`: none, since this bank has
 * never signed anything under this manifest. `init`: the log if there is one, else as `new`, so that a service starts with one
 * word every time; where the disk was lost, or is not mounted, the bank then finds out by the first seal with its signature
 * that it did not begin here, and may have contradicted itself in the epoch under way. `lost`: the log is gone or damaged; what
 * is left of it is put aside.
 */
export type LogState = 'existing' | 'new' | 'init' | 'lost';
const LOG_STATES: readonly LogState[] = ['existing', 'new', 'init', 'lost'];

/** Where a bank's store is, and whose. */
export interface StoreOptions {
  /** Of this bank and manifest alone; made if it is not there. */
  readonly directory: string;
  /** The manifest of the bank's consortium. */
  readonly manifest: Manifest;
  /** The bank's name in the manifest. */
  readonly bank: string;
  /** `existing` by default. */
  readonly log?: LogState;
  /** Where a new or lost log begins: of a manifest that succeeds another, its first epoch. The founding by default. */
  readonly chain?: ChainState;
  /**
   * Sealed epochs that the history keeps, from 2; all by default. When it has twice as many, the older ones go, with the
   * requests for which records were disclosed in them. A bank that was away for longer starts from a checkpoint.
   */
  readonly keepEpochs?: number;
  /** Where files are; that of Node by default. */
  readonly fileSystem?: FileSystem;
  /** How the lock finds out who holds it; the processes of this machine by default. */
  readonly processes?: Processes;
}

/**
 * A bank's durable state, in a directory of its own: `log`, the entries of the epoch under way, `history`, the sealed
 * epochs, and `lock`. Both files are append-only ({@link LogFile}); the log is replaced when an epoch begins, so that it
 * holds one epoch, and the history grows by a sealed epoch each until it is pruned (`keepEpochs`).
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

  /** Ends of the two files that had never become durable, and were dropped when the store was opened. */
  readonly dropped: readonly DroppedTail[];

  /**
   * Opens the store, which no other process has open.
   * @throws `LogError`
   */
  static async open(options: StoreOptions): Promise<BankStore> {
    const { directory, manifest, log: state = 'existing', keepEpochs = Infinity } = options;
    const { fileSystem: fs = nodeFileSystem, processes = nodeProcesses } = options;
    if (!LOG_STATES.includes(state))
      throwLogError(
        { code: 'LOG_STATE_UNKNOWN', path: directory, state },
        `log is ${JSON.stringify(state)}, not one of ${LOG_STATES.join(', ')}`,
      );
    if (!(keepEpochs >= MIN_KEPT_EPOCHS && Math.floor(keepEpochs) === keepEpochs))
      throwLogError(
        { code: 'LOG_KEEP_INVALID', path: directory, keepEpochs },
        `keepEpochs is ${keepEpochs}, not a whole number from ${MIN_KEPT_EPOCHS}`,
      );
    await fileOperation(directory, 'mkdir', () => fs.makeDirectory(directory));
    const lock = await FileLock.acquire(fs, join(directory, 'lock'), processes);
    try {
      if (state === 'lost') await setAside(fs, directory);
      const isMissing = state === 'init' && !(await exists(fs, join(directory, 'log')));
      if (state === 'lost' || state === 'new' || isMissing) await create(fs, directory, options);
      const log = await openLog(fs, directory, options);
      try {
        return new BankStore(manifest, lock, log, await openHistory(fs, options, log.chain), keepEpochs);
      } catch (error) {
        await log.file.close();
        throw error;
      }
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  /** Where the bank goes on: the epoch that was under way. */
  get chain(): ChainState {
    return this.#chain;
  }

  /** What is in the log, oldest first. */
  get entries(): readonly Uint8Array[] {
    return this.#entries;
  }

  /** Epochs in the history. */
  get sealed(): number {
    return this.history.sealed;
  }

  /**
   * Makes what steps asked to be kept durable, in as many records as it takes: after a crash in between the log has the first
   * of them. Drafts and slices that other banks make up may come to more than one record takes.
   * @throws `LogError`, and then ever after
   */
  async append(entries: readonly Uint8Array[]): Promise<void> {
    for (const part of splitIntoRecords(entries)) {
      await this.log.file.append(encode(logRecordCodec, { type: 'step', entries: part }));
      this.#entries.push(...part);
    }
  }

  /**
   * As {@link append}, and goes over to a later epoch: of what was kept of earlier ones, the log has what still counts.
   * @throws `LogError`, and then ever after
   */
  async advance(chain: ChainState, entries: readonly Uint8Array[]): Promise<void> {
    const decoded = this.#entries.map((bytes) => ({ bytes, entry: decode(this.#entryCodec, bytes) }));
    const disclosed = decoded
      .filter(({ entry }) => entry.type === 'disclosed' || entry.type === 'pushed')
      .map(({ bytes }) => bytes);
    for (const part of splitIntoRecords(disclosed))
      await this.history.file.append(encode(historyRecordCodec, { type: 'disclosed', entries: part }));
    const floor = encode(this.#entryCodec, { type: 'sealed', epoch: Math.max(0, chain.epoch - 1) });
    const kept = decoded.filter(({ entry }) => outlivesItsEpoch(entry)).map(({ bytes }) => bytes);
    const all = [floor, ...kept, ...entries];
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

  /** Keeps a sealed epoch, unless it is kept already. @throws `LogError`, and then ever after */
  async appendSeal({ epoch, seal }: SealedOutput): Promise<void> {
    await this.history.append(epoch, encodeSealedEpoch(this.manifest, { seal }));
  }

  /** The bank goes on at the checkpoint of this epoch, without the seals before it. @throws `LogError`, and then ever after */
  skip(epoch: number): Promise<void> {
    return this.history.skip(epoch);
  }

  /** Prunes the history to `keepEpochs` now. @throws `LogError`, and then ever after */
  compact(): Promise<void> {
    return this.history.prune(this.keepEpochs);
  }

  /** What a bank is told for which there is no {@link BankStore.page}. */
  get offer(): CheckpointOffer {
    return { first: this.history.span.first, checkpoints: this.#checkpoints };
  }

  /**
   * Encoded sealed epochs from `epoch` on, as many as go into one answer; none when nothing later is sealed. Null when the
   * history begins after `epoch`: an answer without epochs would say that there are none.
   * @throws `LogError`
   */
  async page(epoch: number): Promise<Uint8Array[] | null> {
    return this.history.page(epoch);
  }

  /** Closes the files and lets go of the directory. */
  async close(): Promise<void> {
    try {
      await this.log.file.close();
      await this.history.file.close();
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

const FILES = ['log', 'history'] as const;

function identityOf({ manifest, bank }: StoreOptions, kind: (typeof FILES)[number]): LogIdentity {
  return { kind, consortiumId: manifest.consortiumId, bank };
}

/** The log is made last: without it the store is as good as not there, and is made again. */
async function create(fs: FileSystem, directory: string, options: StoreOptions): Promise<void> {
  const path = join(directory, 'log');
  if (await exists(fs, path))
    throwLogError({ code: 'LOG_EXISTS', path }, "there is a log already: open it without log: 'new'");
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

/** A bank that has sealed epochs has signed something: its log is lost, and it must not begin as a new one. */
async function removeEmpty(fs: FileSystem, path: string, identity: LogIdentity): Promise<void> {
  let records = 0;
  const { log } = await LogFile.open(fs, path, identity, () => records++);
  await log.close();
  if (records > 0)
    throwLogError(
      { code: 'LOG_EXISTS', path },
      `it has ${records} records of a bank whose log is gone: go on with log: 'lost'`,
    );
  await fileOperation(path, 'remove', () => fs.remove(path));
}

const exists = (fs: FileSystem, path: string): Promise<boolean> =>
  fileOperation(path, 'look', () => fs.exists(path));

/** Puts what there is beside its place, where a person may look at it. */
async function setAside(fs: FileSystem, directory: string): Promise<void> {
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
    if (record.type === 'chain') [chain, checkpoints] = [record.chain, [record.chain]];
    else if (record.type === 'checkpoints') checkpoints = record.checkpoints;
    else
      for (const entry of record.entries) {
        decode(codec, entry);
        entries.push(entry);
      }
  };
  const { log, dropped } = await LogFile.open(fs, path, identityOf(options, 'log'), (record, offset) =>
    decodeOrCorrupt(path, offset, () => take(decode(logRecordCodec, record), offset)),
  );
  return { file: log, chain: chain ?? throwCorrupt(path, 0, 'no chain'), entries, checkpoints, dropped };
}

/** Reads the history of a store whose log is at `chain`. Takes no lock. */
export const openHistory = (fs: FileSystem, options: StoreOptions, chain: ChainState): Promise<HistoryFile> =>
  HistoryFile.open(fs, join(options.directory, 'history'), identityOf(options, 'history'), chain.epoch);

type LogRecord = Decoded<typeof logRecordCodec>;

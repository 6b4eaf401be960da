import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { type ChainState, chainCodec } from '../../protocol/config/chain.js';
import { checkSeal } from '../../protocol/seal/seal.js';
import { extendChain, sealedEpochCodec } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { logEntryCodec, statementKey } from '../../protocol/wire/write-ahead-log.js';
import { type FileSystem, nodeFileSystem } from './file-system.js';
import { historyRecordCodec } from './records.js';
import { openHistory, openLog, type StoreOptions } from './store.js';

/** What {@link verifyStore} found. */
export interface StoreReport {
  /** The epoch at which the bank goes on. */
  readonly epoch: number;
  /** Statements in the log that the bank has signed. */
  readonly signed: number;
  /** Seals in the history. */
  readonly sealed: number;
  /** The epoch from which on it has them without a gap. */
  readonly first: number;
  /** Epochs of the checkpoints, ascending. */
  readonly checkpoints: readonly number[];
  /** Bytes of both files that count. */
  readonly bytes: number;
  /** Bytes at their ends that were never written whole, or are being written: no fault. */
  readonly unfinished: number;
  /** What does not hold, in words; the first 100. None in a sound store. */
  readonly faults: readonly string[];
}

/**
 * Checks a store: every record of both files, every seal under the manifest and after the one before, checkpoints against the
 * seals that are still there, and that the log has one statement for each place. Takes no lock and changes nothing, so that
 * the node may run. Cannot tell an older copy of both files from the present ones.
 * @throws `LogError` when a file is missing, foreign or not what was written
 */
export async function verifyStore(options: StoreOptions, suite: Suite): Promise<StoreReport> {
  const { manifest, directory, fileSystem = nodeFileSystem } = options;
  const fs = readOnly(fileSystem);
  // In this order: a running node writes its history first.
  const log = await openLog(fs, directory, options);
  await log.file.close();
  const history = await openHistory(fs, options, log.chain);
  const faults: string[] = [];
  const fault = (text: string): void => void (faults.length < 100 && faults.push(text));
  const known = new Map([...log.checkpoints, log.chain].map((chain) => [chain.epoch, chain]));
  let parent: Uint8Array | undefined;
  let chain: ChainState | undefined;
  try {
    for await (const bytes of history.file.records(0)) {
      const record = decode(historyRecordCodec, bytes);
      if (record.type === 'skipped') [parent, chain] = [undefined, undefined];
      if (record.type !== 'sealed') continue;
      const { epoch } = record;
      try {
        const { seal } = decode(sealedEpochCodec(manifest.size), record.sealed);
        if (seal.header.epoch !== epoch || (parent && !equalBytes(parent, seal.header.parent)))
          fault(`the seal of epoch ${epoch} does not follow the one before`);
        chain ??= known.get(epoch);
        if (chain) chain = extendChain({ manifest, suite, chain }, { seal });
        parent = chain?.parent ?? checkSeal(manifest, seal, suite).next;
        const next = known.get(epoch + 1);
        if (next && !equalBytes(encode(chainCodec, next), encode(chainCodec, chain ?? { ...next, parent })))
          fault(`the checkpoint of epoch ${epoch + 1} does not follow from the seals`);
      } catch (error) {
        if (!isConcordatError(error)) throw error;
        fault(`epoch ${epoch}: ${error.message}`);
        [parent, chain] = [undefined, undefined];
      }
    }
  } finally {
    await history.file.close();
  }
  const { epoch } = log.chain;
  if (history.span.next < epoch)
    fault(`${join(directory, 'history')} ends before epoch ${epoch}, where the log is`);
  const signed = new Map<string, Uint8Array>();
  const codec = logEntryCodec(manifest.size);
  for (const entry of log.entries.map((bytes) => decode(codec, bytes))) {
    if (entry.type !== 'signed') continue;
    const [name, { body }] = [statementKey(entry.statement), entry.statement];
    if (!equalBytes(signed.get(name) ?? body, body)) fault(`two statements were signed at ${name}`);
    signed.set(name, body);
  }
  return {
    epoch,
    signed: signed.size,
    sealed: history.sealed,
    first: history.span.first,
    checkpoints: [...known.keys()],
    bytes: log.file.size + history.file.size,
    unfinished: (log.dropped?.bytes ?? 0) + (history.dropped?.bytes ?? 0),
    faults,
  };
}

/** Opening a file drops an unfinished end; on this file system that has no effect. */
function readOnly(fs: FileSystem): FileSystem {
  const nothing = async (): Promise<void> => {};
  return {
    makeDirectory: nothing,
    rename: nothing,
    link: nothing,
    remove: nothing,
    syncDirectory: nothing,
    exists: (path) => fs.exists(path),
    async open(path) {
      const file = await fs.open(path, 'existing');
      return {
        size: () => file.size(),
        read: (into, at) => file.read(into, at),
        close: () => file.close(),
        write: async () => 0,
        truncate: nothing,
        sync: nothing,
      };
    },
  };
}

import { chainCodec, checkpointsCodec } from '../../consortium/manifest/chain.js';
import { bytes, list, struct, u53, union } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../errors/error.js';
import { throwDamagedLog } from './log-error.js';

const MAX_ENTRY = 1 << 29;
/** The maximum number of entries in a record. */
const MAX_ENTRIES = 1 << 16;
/** The size in bytes at which a record is closed and the next one begins. */
const RECORD_BYTES = 1 << 24;

const entriesCodec = list(bytes(MAX_ENTRY, 'entry'), MAX_ENTRIES, 'entries');

/**
 * The records of the `log` file: the chain state, its checkpoints, and then the entries that steps persisted.
 */
export const logRecordCodec = union({
  chain: struct({ chain: chainCodec }),
  step: struct({ entries: entriesCodec }),
  checkpoints: struct({ checkpoints: checkpointsCodec }),
});

/** The records of the `history` file: each sealed epoch, and the reasons why records were disclosed in it. */
export const historyRecordCodec = union({
  sealed: struct({ epoch: u53, sealed: bytes(MAX_ENTRY, 'sealed epoch') }),
  disclosed: struct({ entries: entriesCodec }),
  /** The bank jumped to a checkpoint, so the next seal belongs to this epoch. */
  skipped: struct({ epoch: u53 }),
});

/** Splits entries, in order, into groups that each fit into one record. */
export function splitIntoRecords(entries: readonly Uint8Array[]): Uint8Array[][] {
  const records: Uint8Array[][] = [];
  let bytes = RECORD_BYTES;
  for (const entry of entries) {
    if (bytes >= RECORD_BYTES || records.at(-1)!.length === MAX_ENTRIES) {
      records.push([]);
      bytes = 0;
    }
    records.at(-1)!.push(entry);
    bytes += entry.length;
  }
  return records;
}

/**
 * Runs a decoder, and converts its failure into `LOG_CORRUPT`. A record with a valid checksum that does not
 * decode was not written by this version.
 */
export function decodeOrCorrupt(path: string, offset: number, read: () => void): void {
  try {
    read();
  } catch (error) {
    if (!isConcordatError(error) || error.code.startsWith('LOG_')) throw error;
    throwCorrupt(path, offset, error.code);
  }
}

/** Throws `LOG_CORRUPT` for a record whose checksum is valid but whose content is not. */
export function throwCorrupt(path: string, offset: number, reason: string): never {
  return throwDamagedLog(path, offset, reason, `the record at byte ${offset} is invalid (${reason})`);
}

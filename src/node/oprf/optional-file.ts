import { isConcordatError } from '../../errors/error.js';
import type { FileSystem } from '../../host/storage/file-system.js';
import type { LogError } from '../../host/storage/log-error.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { exists } from '../storage/store.js';

/**
 * Opens a log file that a node can do without, or returns the reason why it is unusable. If a record is
 * damaged, the records before it are still passed to `onRecord`.
 * @throws `LOG_FAILED`; `LOG_FOREIGN` for a file of another bank or version, which must not be replaced
 */
export async function openOptionalFile(
  fs: FileSystem,
  path: string,
  identity: LogIdentity,
  onRecord: (record: Uint8Array) => void,
): Promise<LogFile | 'missing' | 'damaged' | 'other-key'> {
  try {
    return (await LogFile.open(fs, path, identity, onRecord)).log;
  } catch (error) {
    if (!isConcordatError(error) || error.code === 'LOG_FAILED') throw error;
    const detail = error.detail as LogError;
    if (detail.code === 'LOG_MISSING') return 'missing';
    if (detail.code !== 'LOG_FOREIGN' || detail.what === 'wrong magic number') return 'damaged';
    if (detail.what === 'it belongs to another consortium') return 'other-key';
    throw error;
  }
}

/**
 * Reads the usable records of such a file without changing it, and returns whether the file exists.
 * @throws `LOG_FAILED`
 */
export async function scanOptionalFile(
  fs: FileSystem,
  path: string,
  identity: LogIdentity,
  onRecord: (record: Uint8Array) => void,
): Promise<boolean> {
  if (!(await exists(fs, path))) return false;
  try {
    await LogFile.scan(fs, path, identity, onRecord);
  } catch (error) {
    if (!isConcordatError(error) || error.code === 'LOG_FAILED') throw error;
  }
  return true;
}

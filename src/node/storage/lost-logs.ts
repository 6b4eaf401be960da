/**
 * The one record of a lost log, `lost.json` in the state folder. An operator states a loss once, for the
 * whole folder, but the bank has several logs, and a job that is turned off may open its own much later.
 * There are three steps, each durable before the next:
 *
 * 1. Before any log is opened, one write lists them all as lost.
 * 2. A listed log is opened as lost, and its own protocol then keeps the bank from contradicting itself.
 * 3. That log is taken off the list.
 *
 * A crash before step 3 only repeats step 2, so a restart never trusts some of the restored logs and not
 * others.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { integerIn } from '../../consortium/manifest/document-shapes.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { existsSync, rmSync } from '../../system/files.js';
import { pathsIn } from '../../system/input.js';
import { jsonText, readChecksummed, withChecksum } from '../../system/json-file.js';
import { replaceFile, SECRET_FILE } from '../../system/output.js';
import { storeFolderNames, withStoresLocked } from './state-version.js';

const LOST_FILE = 'lost.json';
const JOB_LOGS = ['decisions', 'replica'] as const;
const recordShape = v.object({ logs: v.array(v.union([integerIn(0), v.picklist(JOB_LOGS)])) });

/**
 * The name of a log. A number names the bank's write-ahead log under the first manifest that begins in that
 * epoch or later.
 */
type LogName = number | (typeof JOB_LOGS)[number];

/**
 * Returns the logs that must be opened as lost.
 * @throws `INPUT_UNREADABLE`
 */
export function readLostLogs(directory: string): LogName[] {
  const file = join(directory, LOST_FILE);
  return existsSync(file) ? readChecksummed(recordShape, file).logs : [];
}

/**
 * Returns the listed write-ahead logs of the manifest with this first epoch and of its predecessors. If there
 * are any, the bank may have signed under this manifest, so its log is lost.
 */
export const lostLogsUpTo = (directory: string, firstEpoch: number): LogName[] =>
  readLostLogs(directory).filter((log) => typeof log === 'number' && log <= firstEpoch);

const EMPTY_STORE_PREFIX = 'recovery-';

/**
 * Returns the folder of a new store until its recovery is complete. An abandoned attempt thus takes no
 * epoch's name.
 */
export const emptyStoreFolder = (directory: string, epoch: number, successor?: Uint8Array): string =>
  join(directory, `${EMPTY_STORE_PREFIX}${epoch}-${successor ? toHex(successor) : 'reserved'}`);

/**
 * Lists all logs as lost, from the manifest with this first epoch on. A restored folder may have the store of
 * a later manifest than the node knows of yet.
 * @throws `LOG_LOCKED` if a node runs on the folder, whose logs are then left alone; `OUTPUT_FAILED`
 */
export function recordLoss(directory: string, firstEpoch: number): Promise<void> {
  return withStoresLocked(directory, () => {
    // The bank may have run under the successor since an empty store was backed up. The next write makes this
    // durable.
    for (const store of pathsIn(directory, RegExp(`^${EMPTY_STORE_PREFIX}`))) {
      rmSync(store, { recursive: true });
    }
    const stores = storeFolderNames(directory).map((name) => Number(name.slice('from-'.length)));
    writeLostLogs(directory, [firstEpoch, ...stores.filter((epoch) => epoch > firstEpoch), ...JOB_LOGS]);
  });
}

/**
 * Lists the log of whichever manifest follows the one with this first epoch.
 * @throws `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export function recordLossOfSuccessor(directory: string, firstEpoch: number): void {
  writeLostLogs(directory, [...new Set([...readLostLogs(directory), firstEpoch + 1])]);
}

/**
 * Takes logs off the list, once they have been opened as lost.
 * @throws `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export function clearLostLogs(directory: string, opened: readonly LogName[]): void {
  const listed = readLostLogs(directory);
  const remaining = listed.filter((log) => !opened.includes(log));
  if (remaining.length < listed.length) writeLostLogs(directory, remaining);
}

function writeLostLogs(directory: string, logs: readonly LogName[]): void {
  replaceFile(join(directory, LOST_FILE), withChecksum(jsonText({ logs })), { mode: SECRET_FILE });
}

/** Tells from the locks of a node's stores when the node serves under a new manifest. */

import { join } from 'node:path';
import { isConcordatError } from '../../errors/error.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import { FileLock } from '../../host/storage/lock.js';
import { monotonicTime, sleep } from '../../system/time.js';
import type { NodeSetup } from '../service/job.js';
import { storeFolder } from '../storage/store-folder.js';
import { type Exchange, POLL_MS } from './exchange.js';

/** The longest wait for the new store, which a node that stops after the switch never opens. */
const REOPEN_MS = 10_000;

/**
 * Waits until a running node has closed the store of its old manifest, which it keeps for about Δ to serve
 * slower banks, and has opened that of the manifest in force.
 */
export async function awaitServing(
  node: Pick<NodeSetup, 'config' | 'consortium'> & Pick<Exchange, 'onStatus' | 'courier'>,
): Promise<void> {
  const { previous, chain } = node.consortium;
  const isOpen = (firstEpoch: number): Promise<boolean> =>
    FileLock.expectFree(nodeFileSystem, join(storeFolder(node.config.directory, firstEpoch), 'lock'))
      .then(() => false)
      .catch((error) => isConcordatError(error, 'LOG_LOCKED') || Promise.reject(error));
  if (!previous || !(await isOpen(previous.chain.epoch))) return;

  node.onStatus('the change is in force; waiting for the node to switch', 'consented');
  for (let end = Infinity; monotonicTime() < end && !(await isOpen(chain.epoch)); await sleep(POLL_MS)) {
    node.courier?.signal?.throwIfAborted();
    if (!(await isOpen(previous.chain.epoch))) end = Math.min(end, monotonicTime() + REOPEN_MS);
  }
}

/** Erases the secrets that a running node no longer needs. A failure is only logged. */

import { eraseOldKeystores } from './bank-keystores.js';
import type { NodeSetup } from './job.js';
import { errorFields, type NodeLog } from './logger.js';
import type { InForce } from './successor.js';

/**
 * Erases the OPRF key shares of earlier manifests. They remain useful to a thief: they are shares of the
 * current key, or of an earlier key under which messages may have been recorded.
 */
export function eraseShares({ keyring }: NodeSetup, { config, consortium }: InForce, log: NodeLog): void {
  try {
    keyring.eraseSharesBefore({ config, inForce: consortium });
  } catch (error) {
    log.alert('error', 'old share not erased', errorFields(error));
  }
}

/** Erases the keystores that a rotation has replaced, once the node has opened the keys in force. */
export function eraseKeystores(
  { keyring, suite }: NodeSetup,
  { config, consortium }: InForce,
  log: NodeLog,
): void {
  if (!keyring.hasOpened(consortium)) return;
  try {
    const files = eraseOldKeystores({ config, inForce: consortium }, suite);
    if (files.length > 0) log.write('info', 'old keystore erased', { files });
  } catch (error) {
    log.throttled('warn', 'old keystore not erased', errorFields(error));
  }
}

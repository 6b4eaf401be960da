/**
 * Refuses a copy of a partition's folder, as a worker has whose disk is not shared or was restored from an
 * image. The log in a copy lacks what the bank has signed since, and its lock excludes nobody.
 *
 * Before each start, a worker puts a new random token into the folder. A register outside the folder adopts
 * that token only if the folder also has the register's current one, in one compare-and-swap. Of two copies,
 * the first to start therefore excludes the other for good. A copy that is taken after the latest start has
 * the current token, and cannot be told from the original.
 */

import { randomUUID } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { asOutput } from '../../system/errors.js';
import { makeDirectory, replaceFile } from '../../system/output.js';
import type { SwapResult, TokenSwap } from './workflows.js';

/**
 * Returns whether a partition's folder is the one that was started last. If so, all its copies become
 * invalid.
 * @param swap performs the compare-and-swap; if it throws, it may or may not have taken effect
 * @throws `OUTPUT_FAILED`, and the errors of `swap`
 */
export async function claimFolder(
  folder: string,
  swap: (request: TokenSwap) => Promise<SwapResult>,
): Promise<boolean> {
  const tokens = join(folder, 'tokens');
  const next = randomUUID();
  asOutput(tokens, () => makeDirectory(tokens));
  // The token is durable before the register can adopt it, so that a crash never turns the original into a
  // copy.
  replaceFile(join(tokens, next), '');
  const held = asOutput(tokens, () => readdirSync(tokens));
  const { isAccepted, previous } = await swap({ held, next });
  // Any other token may belong to a worker whose swap is still under way.
  const obsolete = isAccepted ? held.find((token) => token === previous && token !== next) : next;
  if (obsolete) asOutput(tokens, () => rmSync(join(tokens, obsolete), { force: true }));
  return isAccepted;
}

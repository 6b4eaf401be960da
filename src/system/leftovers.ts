// Removes the temporary files and folders that a killed command leaves beside its output. They hold the same
// records as the output. A temporary name includes the id of its process, so that a command can tell them
// from those of another command that is still writing to the same place.

import { basename, dirname, join } from 'node:path';
import { systemCode } from './errors.js';
import { readdirSync, renameSync, rmSync } from './files.js';
import { randomBytes } from './random.js';

/** A temporary name: the final name, the process id in eight hexadecimal digits, and four random digits. */
const TEMPORARY_NAME = /^(.*)\.tmp-([\da-f]{8})[\da-f]{4}$/s;

/** Returns a temporary name beside `target` that {@link removeLeftovers} spares while this process runs. */
export function temporaryOfProcess(target: string): string {
  const owner = process.pid.toString(16).padStart(8, '0');
  return join(dirname(target), `${basename(target)}.tmp-${owner}${randomBytes(2).toString('hex')}`);
}

/**
 * Removes the temporaries of `target` whose processes have ended. Call it before this process creates its
 * own. It never fails, because a leftover that belongs to another user must not prevent new output.
 */
export function removeLeftovers(target: string): void {
  const folder = dirname(target);
  for (const name of unlessSystemFails(() => readdirSync(folder)) ?? []) {
    const [, finalName, owner] = TEMPORARY_NAME.exec(name) ?? [];
    if (finalName !== basename(target) || isOtherProcess(Number.parseInt(owner!, 16))) continue;
    // A writer on another machine only seems to have ended. After this rename it fails, and so cannot publish
    // a folder from which some files have been removed.
    const claimed = temporaryOfProcess(target);
    unlessSystemFails(() => renameSync(join(folder, name), claimed));
    tryToRemove(claimed);
  }
}

/** Removes a temporary file or folder, unless the system refuses, as Windows does while a file is open. */
export function tryToRemove(temporary: string): void {
  unlessSystemFails(() => rmSync(temporary, { recursive: true, force: true }));
}

/** Returns whether another process with this id is running. */
function isOtherProcess(pid: number): boolean {
  // In a container, every run may have the same id.
  if (pid === process.pid) return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return systemCode(error) === 'EPERM';
  }
}

/** Returns the result of a file operation, or null if the system refuses it. */
function unlessSystemFails<T>(operation: () => T): T | null {
  try {
    return operation();
  } catch (error) {
    if (systemCode(error) === 'unknown') throw error;
    return null;
  }
}

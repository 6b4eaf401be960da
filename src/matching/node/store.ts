/** The durable state of a matching node: its book, in whose store it also keeps its latest reading, and a confirmation. */

import { dirname, join } from 'node:path';
import { asOutput, usageError } from '../../system/errors.js';
import { existsSync, readFileSync } from '../../system/files.js';
import { makeDirectory, replaceFile, SECRET_FILE } from '../../system/output.js';
import type { ImportSummary } from '../core/book/types.js';
import type { ReadRows } from './book-reader.js';
import { SqliteBookStore } from './book-store.js';

/** A reading of the bank's export. It becomes durable together with its effect on the book. */
export interface Reading extends Pick<ReadRows, 'notices' | 'skipped'>, ImportSummary {
  /** The number of the reading and of its folder, from 1. */
  readonly number: number;
  /** The time at which it began, in Unix milliseconds. Earlier scheduled times call for no further reading. */
  readonly time: number;
  readonly day: number;
  readonly rows: number;
  /** The counterparties with which a co-signed result reflects it. */
  readonly answered: readonly string[];
  /** Whether its folder is written. */
  readonly isWritten: boolean;
}

/** Returns the path of the book in a state folder. */
export const bookFile = (directory: string): string => join(directory, 'matching', 'book.sqlite');

const confirmationFile = (directory: string): string => join(directory, 'matching', 'confirmed');

/**
 * Opens the book of a state folder for writing, or creates an empty one.
 * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`
 */
export function openBookStore(directory: string): SqliteBookStore {
  const file = bookFile(directory);
  asOutput(file, () => makeDirectory(dirname(file), 0o700));
  return new SqliteBookStore(file);
}

/**
 * Records that the operator has found the export with this digest to be right. The node need not be running.
 * @throws `USAGE_INVALID`, `OUTPUT_FAILED`
 */
export function confirmExport(directory: string, digest: string): void {
  if (typeof digest !== 'string' || !/^[\da-f]{16,64}$/.test(digest))
    usageError('the digest must be the hexadecimal digits that the node has logged with EXPORT_UNCONFIRMED');
  if (!existsSync(bookFile(directory)))
    usageError(`${directory} is not the state folder of a node that matches`);
  replaceFile(confirmationFile(directory), digest, { mode: SECRET_FILE });
}

/** Returns the digest that the operator has confirmed, or null. */
export function confirmedDigest(directory: string): string | null {
  const file = confirmationFile(directory);
  return existsSync(file) ? readFileSync(file, 'utf8') : null;
}

/**
 * Ends a confirmation. It serves one reading, because all empty exports have the same digest.
 * @throws `OUTPUT_FAILED`
 */
export function endConfirmation(directory: string): void {
  if (confirmedDigest(directory)) replaceFile(confirmationFile(directory), '', { mode: SECRET_FILE });
}

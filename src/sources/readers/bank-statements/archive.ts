/** ZIP archives of bank statements, in which banks deliver one file for each day. */

import { extname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { importOptional } from '../../import-optional.js';
import { LimitExceeded } from '../../sandbox/decoder.js';
import { throwSourceError } from '../../source-error.js';
import type { SourceBytes } from '../../source-file.js';
import type { ZipMember } from '../zip.js';
import type { Diagnostics } from './bank-statement.js';

/** A format of bank statements. */
export type BankStatementFormat = 'camt053' | 'mt940' | 'bai2';

/** The formats of bank statements, by lower-case file extension. */
export const BANK_STATEMENT_FORMATS: Readonly<Record<string, BankStatementFormat>> = {
  '.xml': 'camt053',
  '.sta': 'mt940',
  '.mt940': 'mt940',
  '.940': 'mt940',
  '.bai': 'bai2',
  '.bai2': 'bai2',
};

/** A file of statements, which may be a member of an archive. */
export interface BankStatementFile {
  readonly diagnostics: Diagnostics;
  readonly size: number;
  read(): Promise<Buffer>;
}

/** Matches folders, and the metadata that macOS adds to an archive. */
const NO_CONTENT = /\/$|^__MACOSX\/|(^|\/)\.DS_Store$/;
const MAX_NAME_LENGTH = 200;

/**
 * Lists the files of statements in a ZIP archive in the order of their names, and notes the other members.
 * @param format the format of every member; by default their extensions tell it
 * @throws `SourceError`
 */
export async function listBankStatementFiles(
  archive: SourceBytes,
  format: BankStatementFormat | undefined,
  diagnostics: Diagnostics,
): Promise<{ format: BankStatementFormat; files: BankStatementFile[] }> {
  const path = archive.name;
  const members = await listMembers(archive);
  const { compare } = new Intl.Collator('en', { numeric: true });
  const files: BankStatementFile[] = [];
  let first: { format: BankStatementFormat; name: string } | undefined;
  for (const member of members.sort((a, b) => compare(a.name, b.name))) {
    const name = printable(member.name).slice(-MAX_NAME_LENGTH);
    const own = diagnostics.of(name);
    const found = format ?? BANK_STATEMENT_FORMATS[extname(member.name).toLowerCase()];
    if (!found) {
      own.note(1, 'a file whose extension is not that of a statement is left out');
      continue;
    }
    first ??= { format: found, name };
    if (found !== first.format) {
      throwSourceError(
        'SOURCE_INVALID',
        path,
        `${first.name} and ${name} differ in format: pack them separately`,
      );
    }
    files.push({ diagnostics: own, size: member.size, read: () => buffer(unpack(own.file, member)) });
  }
  const endings = Object.keys(BANK_STATEMENT_FORMATS).join(', ');
  if (!first) {
    throwSourceError(
      'SOURCE_INVALID',
      path,
      `it has no statement (${endings}): name it .csv.zip if it holds a table, unpack it, or give the "format" in a .source.json file`,
    );
  }
  return { format: first.format, files };
}

/** Lists the files of a ZIP archive. */
export async function listMembers(archive: SourceBytes): Promise<ZipMember[]> {
  const path = archive.name;
  const { listZip } = await importOptional(path, ['yauzl'], () => import('../zip.js'));
  const members = await listZip(archive).catch((error) => throwFailed(path, error));
  return members.filter(({ name }) => !NO_CONTENT.test(name));
}

/** Streams the content of a member. */
export async function* unpack(file: string, member: ZipMember): AsyncGenerator<Buffer> {
  try {
    yield* member.chunks();
  } catch (error) {
    throwFailed(file, error);
  }
}

function throwFailed(file: string, error: unknown): never {
  const reason = printable((error as Error).message).slice(0, 2 * MAX_NAME_LENGTH);
  return error instanceof LimitExceeded
    ? throwSourceError('SOURCE_TOO_LARGE', file, `${reason}; if it is sound, unpack it first`)
    : throwSourceError(
        'SOURCE_UNREADABLE',
        file,
        `${reason}; ask the bank for a plain and complete ZIP archive`,
      );
}

const printable = (text: string): string => text.replace(/\p{C}/gu, '?');

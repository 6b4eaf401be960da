import { decodeText, redactNotice } from '../../encodings/decode-text.js';
import type { Encoding } from '../../encodings/encodings.js';
import { expectSupportedOptions } from '../../options.js';
import { inBatches, type Source, type SourceOptions } from '../../source.js';
import { importOptional } from '../../source-error.js';
import { readWholeFile } from '../../source-file.js';
import { MAX_TABLE_BYTES } from '../csv/read-csv.js';
import { Diagnostics, statementTable } from './bank-statement.js';
import { CAMT053_TEXTS, Camt053Parser } from './camt053.js';
import { MT940_TEXTS, parseMt940 } from './mt940.js';

/**
 * The size limit for MT940 files, 32 MiB. It is low because an entry may take only 20 bytes in the file, but
 * becomes a much larger object in memory.
 */
const MAX_MT940_BYTES = 2 ** 25;
const CHUNK_LENGTH = 2 ** 18;

/**
 * Opens a file of SWIFT MT940 bank statements, of up to 32 MiB, as a table of their entries. The whole file
 * is read and checked against its balances before any row is returned. `statementSchema` provides matching
 * schemas.
 * @throws `BankStatementError`, `SourceError`, `TableError`
 */
export async function openMt940(path: string, { dialect }: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, { dialect });
  const { text, notices } = textOf(path, MAX_MT940_BYTES, dialect?.encoding ?? null);
  const diagnostics = new Diagnostics(path);
  const { header, rows } = statementTable(parseMt940(text, diagnostics), MT940_TEXTS, diagnostics);
  return {
    name: path,
    header,
    dialect,
    notices: [...notices, ...diagnostics.notices],
    batches: () => inBatches(rows),
    close: async () => {},
  };
}

/**
 * Opens a file of ISO 20022 camt.053.001.02 or .08 bank statements, of up to 256 MiB, like {@link openMt940}.
 * The file may contain several documents that each start with `<?xml`. It needs the optional package `saxes`.
 * A DOCTYPE is refused, so no custom entity is expanded or fetched.
 * @throws `BankStatementError`, `SourceError`, `TableError`
 */
export async function openCamt053(path: string, { dialect }: SourceOptions = {}): Promise<Source> {
  expectSupportedOptions(path, { dialect });
  const { SaxesParser } = await importOptional(path, 'saxes', import('saxes'));
  const { text } = textOf(path, MAX_TABLE_BYTES, dialect?.encoding ?? 'utf-8');
  const diagnostics = new Diagnostics(path);
  const camt = new Camt053Parser(diagnostics);
  let before = 0;
  for (let from = 0, to = 0; from < text.length; from = to) {
    const next = text.indexOf('<?xml ', from + 1);
    to = next < 0 ? text.length : next;
    const document = text.slice(from, text[to - 1] === '\ufeff' ? to - 1 : to);
    const parser = new SaxesParser({ xmlns: true });
    const line = (): number => before + parser.line;
    // The parser's own message is not used, because it may quote confidential text.
    parser.on('error', () =>
      diagnostics.refuse(line(), `not well-formed XML, or cut short, at column ${parser.column}`),
    );
    parser.on('doctype', () => diagnostics.refuse(line(), 'a statement has no document type'));
    parser.on('opentag', ({ uri, local, attributes }) =>
      camt.open(line(), uri, local, attributes.Ccy?.value),
    );
    parser.on('text', (piece) => camt.text(piece));
    parser.on('cdata', (piece) => camt.text(piece));
    parser.on('closetag', () => camt.close());
    for (let at = 0; at < document.length; at += CHUNK_LENGTH) {
      parser.write(document.slice(at, at + CHUNK_LENGTH));
      await new Promise(setImmediate);
    }
    const lines = parser.line - 1;
    parser.close();
    before += lines;
  }
  const { header, rows } = statementTable(camt.end(), CAMT053_TEXTS, diagnostics);
  return {
    name: path,
    header,
    dialect,
    notices: diagnostics.notices,
    batches: () => inBatches(rows),
    close: async () => {},
  };
}

function textOf(path: string, limit: number, encoding: Encoding | null): { text: string; notices: string[] } {
  const { text, more, notices } = decodeText(path, readWholeFile(path, limit), encoding);
  const chunks = [text];
  for (let chunk = more?.(); typeof chunk === 'string'; chunk = more?.()) chunks.push(chunk);
  return { text: chunks.join(''), notices: notices.map(redactNotice) };
}

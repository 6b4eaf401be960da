import { isAscii } from 'node:buffer';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { Dialect } from '../dialects/dialect.js';
import { MAX_RECORD_BYTES } from '../dialects/fixed-width.js';
import { EBCDIC } from '../encodings/ebcdic.js';
import { decodeStrictly, isSingleByte } from '../encodings/encodings.js';
import { inBatches, type Source } from '../source.js';
import { sourceError } from '../source-error.js';
import { type SourceBytes, textStart } from '../source-file.js';
import type { SourceRow } from '../source-row.js';
import { withoutFooter } from './csv/read-csv.js';

type Layout = NonNullable<Dialect['fixedWidth']>;

/** The last digits 0 to 9 with a plus, with a minus, and with the minus of COBOL on ASCII computers. */
const SIGNED_DIGITS = '{ABCDEFGHI}JKLMNOPQRpqrstuvwxy';

/** The byte with which DOS ends a text file. */
const DOS_END = 0x1a;

interface FixedRecord {
  readonly line: number;
  readonly bytes: Buffer;
}

/** Streams a file whose columns are at fixed byte positions. */
export function fixedWidthSource(file: SourceBytes, dialect: Dialect, layout: Layout): Source {
  const rowOf = recordParser(file, dialect, layout);
  const notices: string[] = [];
  const footer: SourceRow[] = [];
  function* rows(): Generator<SourceRow> {
    const records = recordsOf(file, layout, dialect.skipLines);
    const last: FixedRecord[] = [];
    let skipped = 0;
    for (const record of withoutFooter(records, dialect.footerRows, false, last)) {
      const row = rowOf(record);
      if (row) yield row;
      else skipped++;
    }
    if (skipped > 0) notices.push(`records left out because of their type: ${skipped}`);
    for (const record of last) {
      try {
        const row = rowOf(record);
        if (row) footer.push(row);
      } catch (error) {
        // A footer has a layout of its own. It is parsed only to notice a record in its place.
        if (!isConcordatError(error, 'SOURCE_UNREADABLE')) throw error;
      }
    }
  }
  return {
    name: file.name,
    header: { line: 1, cells: Object.keys(layout.positions) },
    dialect,
    notices,
    footer,
    batches: () => inBatches(rows()),
    close: async () => file.close(),
  };
}

/** Returns a function that cuts a record into cells, or returns null if its type is skipped. */
function recordParser(
  file: SourceBytes,
  dialect: Dialect,
  layout: Layout,
): (record: FixedRecord) => SourceRow | null {
  const { positions, types, signed, ebcdic, recordLength } = layout;
  const encoding = dialect.encoding ?? 'utf-8';
  if (encoding === 'utf-16' || encoding === 'utf-16le' || encoding === 'utf-16be')
    sourceError('SOURCE_INVALID', file.name, '"fixedWidth" does not apply to UTF-16: convert the file');
  const names = Object.keys(positions);
  const width = Math.max(...Object.values(positions).map(([, last]) => last));
  const space = ebcdic ? 0x40 : 0x20;
  const cellOf = ({ line, bytes }: FixedRecord, name: string): string => {
    const [first, last] = positions[name]!;
    // A number that is cut short would otherwise be read as a smaller one.
    if (last > bytes.length)
      refuse(file, line, `it ends before byte ${last}: check "positions", or export with padding`);
    const cell = bytes.subarray(first - 1, last);
    const isSigned = signed?.includes(name);
    // The bytes of signed digits are the same in all code pages, but their characters are not.
    const page = ebcdic && EBCDIC[isSigned ? '037' : ebcdic];
    const text = page ? Array.from(cell, (byte) => page[byte]).join('') : decodeStrictly(encoding, cell);
    if (text === null || /\p{Cc}/u.test(text))
      refuse(
        file,
        line,
        `bytes ${first} to ${last} are not text: check "encoding", "ebcdic" and "recordLength"`,
      );
    return isSigned ? withLeadingSign(text.trim()) : text.trim();
  };
  return (record) => {
    const { line, bytes } = record;
    // A lost line end would otherwise hide the records after it.
    if (!recordLength && bytes.subarray(width).some((byte) => byte !== space))
      refuse(file, line, `it goes on after byte ${width}: add the last column, or declare "recordLength"`);
    if (recordLength && !ebcdic && /\n[ -~]/.test(bytes.toString('latin1')))
      refuse(file, line, 'it has a line end within it: remove "recordLength", or count the line end in it');
    if (types && !types.read.includes(cellOf(record, types.column))) {
      if (types.skip.includes(cellOf(record, types.column))) return null;
      refuse(file, line, 'its type is unknown: add it to "read" or "skip" under "types"');
    }
    const cells = names.map((name) => cellOf(record, name));
    // A writer that pads by characters shifts all that follows a letter of several bytes, and so cuts digits off.
    if (!recordLength && !ebcdic && !isSingleByte(encoding) && bytes.length > width && !isAscii(bytes))
      refuse(
        file,
        line,
        `it is not ASCII and exceeds ${width} bytes, so its columns may be shifted: convert the file to an "encoding" of single bytes or, if it is padded by bytes, add its filler as a column`,
      );
    return { line, cells };
  };
}

function withLeadingSign(text: string): string {
  const index = /^\d*\D$/.test(text) ? SIGNED_DIGITS.indexOf(text.at(-1)!) : -1;
  return index < 0 ? text : `${index < 10 ? '' : '-'}${text.slice(0, -1)}${index % 10}`;
}

function* recordsOf(
  file: SourceBytes,
  { recordLength, ebcdic }: Layout,
  skipLines: number,
): Generator<FixedRecord> {
  const isLineEnd = (byte: number): boolean =>
    byte === 0x0d || (ebcdic ? byte === 0x15 || byte === 0x25 : byte === 0x0a);
  let rest = Buffer.alloc(0);
  let offset = ebcdic ? 0 : textStart(file);
  for (let line = 1; offset < file.size || rest.length > 0; line++) {
    if (rest.length < MAX_RECORD_BYTES + 2 && offset < file.size) {
      const chunk = file.read(offset, Math.min(file.size, offset + 2 * MAX_RECORD_BYTES));
      rest = Buffer.concat([rest, chunk]);
      offset += chunk.length;
    }
    if (!ebcdic && rest.length === 1 && rest[0] === DOS_END) return;
    let length = recordLength ?? rest.findIndex(isLineEnd);
    if (length > rest.length)
      refuse(file, line, 'it is cut short: check "recordLength", or fetch the file again');
    if (length < 0) length = rest.length;
    if (length > MAX_RECORD_BYTES) refuse(file, line, 'it is too long: declare "recordLength"');
    if (line > skipLines && length > 0) yield { line, bytes: rest.subarray(0, length) };
    if (!recordLength) length += rest[length] === 0x0d && isLineEnd(rest[length + 1] ?? 0) ? 2 : 1;
    rest = rest.subarray(length);
  }
}

function refuse(file: SourceBytes, line: number, reason: string): never {
  return sourceError('SOURCE_UNREADABLE', file.name, `record ${line}: ${reason}`);
}

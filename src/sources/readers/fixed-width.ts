import { isAscii } from 'node:buffer';
import { getOrInsert } from '../../data/maps.js';
import { MAX_SCALE } from '../../data/schema/field.js';
import { parseDecimal } from '../../data/schema/value.js';
import { unlessRefused } from '../../errors/error.js';
import type { Dialect } from '../dialects/dialect.js';
import { MAX_RECORD_BYTES } from '../dialects/fixed-width.js';
import { plainNumber } from '../dialects/plain-number.js';
import { expectNoUtf8 } from '../encodings/decode-text.js';
import { decodeStrictly } from '../encodings/decoder.js';
import { EBCDIC } from '../encodings/ebcdic.js';
import { type Encoding, isSingleByte, isStreamable } from '../encodings/encodings.js';
import { type Notice, remark } from '../notice.js';
import { inBatches, type Source } from '../source.js';
import { throwSourceError } from '../source-error.js';
import { type SourceBytes, textStart } from '../source-file.js';
import type { SourceRow } from '../source-row.js';
import { withoutFooter } from './csv/read-csv.js';

type Layout = NonNullable<Dialect['fixedWidth']>;

/** The last digits 0 to 9 with a plus, with a minus, and with the minus of COBOL on ASCII computers. */
const SIGNED_DIGITS = '{ABCDEFGHI}JKLMNOPQRpqrstuvwxy';

/** The byte with which DOS ends a text file. */
const DOS_END = 0x1a;
/** The bytes that say nothing in a gap between columns: a space, a zero byte, a tab and line ends. */
const BLANKS = [0x20, 0x00, 0x09, 0x0a, 0x0d];
const EBCDIC_BLANKS = [0x40, 0x00, 0x05, 0x15, 0x25, 0x0d];
const SHIFTED = [
  'it is not ASCII and not all lines end with their last column, so its columns may be shifted:',
  'if its widths count characters, convert the file to an "encoding" of single bytes;',
  'if they count bytes, pad every line to its full length, and add any filler as a column',
].join(' ');

interface FixedRecord {
  readonly line: number;
  readonly bytes: Buffer;
  readonly hasLineEnd: boolean;
}

/** Streams a file whose columns are at fixed byte positions. */
export function fixedWidthSource(file: SourceBytes, dialect: Dialect, layout: Layout): Source {
  const reader = new RecordReader(file, dialect, layout);
  const notices: Notice[] = [];
  const footer: SourceRow[] = [];
  function* rows(): Generator<SourceRow> {
    const last: FixedRecord[] = [];
    const records = recordsOf(file, layout, dialect.skipLines ?? 0);
    for (const record of withoutFooter(records, dialect.footerRows, last)) {
      const row = reader.read(record);
      if (row) yield row;
    }
    notices.push(...reader.end());
    // A footer has a layout of its own. It is parsed only to notice a record in its place.
    footer.push(...last.flatMap((record) => unlessRefused(() => reader.read(record)) ?? []));
  }
  return {
    name: file.name,
    header: { line: 1, cells: reader.names },
    dialect,
    notices,
    footer,
    batches: () => inBatches(rows()),
    close: async () => file.close(),
  };
}

/**
 * Watches the bytes of one type of record that are in none of its columns, because they may hold a sign or a
 * currency.
 */
class GapWatch {
  /** The gaps, each with its first and last byte, from 1. */
  readonly #gaps: { readonly first: number; readonly last: number; hasText: boolean }[] = [];
  readonly #blanks: readonly number[];
  /** The first record with text in a gap. */
  #line: number | undefined;

  /**
   * @param records what the notice calls these records
   * @param length the length of a record
   */
  constructor(
    private readonly records: string,
    { positions, types, ebcdic }: Layout,
    columns: readonly string[],
    length: number,
  ) {
    this.#blanks = ebcdic ? EBCDIC_BLANKS : BLANKS;
    const ranges = [...columns, ...(types ? [types.column] : [])].map((name) => positions[name]!);
    let next = 1;
    for (const [first, last] of ranges.sort((a, b) => a[0] - b[0])) {
      if (next < first) this.#gaps.push({ first: next, last: first - 1, hasText: false });
      next = Math.max(next, last + 1);
    }
    if (next <= length) this.#gaps.push({ first: next, last: length, hasText: false });
  }

  add({ line, bytes }: FixedRecord): void {
    for (const gap of this.#gaps) {
      gap.hasText ||= bytes.subarray(gap.first - 1, gap.last).some((byte) => !this.#blanks.includes(byte));
      if (gap.hasText) this.#line ??= line;
    }
  }

  get notices(): Notice[] {
    if (this.#line === undefined) return [];
    const ranges = this.#gaps.flatMap(({ first, last, hasText }) => (hasText ? `[${first}, ${last}]` : []));
    const text = `${this.records} have text at ${ranges.join(', ')}, which is in no column and is not compared`;
    return [{ kind: 'remark', text, line: this.#line }];
  }
}

/** Cuts the records of one file into cells, carries the columns of headers, and checks trailers. */
class RecordReader {
  /** The columns of a row, which are all but those of the trailer. */
  readonly names: readonly string[];
  readonly #encoding: Encoding;
  readonly #isSingleByte: boolean;
  readonly #width: number;
  /** The columns that a row takes from its own record, and not from the header. */
  readonly #own: readonly string[];
  readonly #rowGaps: GapWatch;
  readonly #headerGaps: GapWatch;
  /** The latest header. A trailer ends its scope, so that a lost header is noticed. */
  #header: FixedRecord | null = null;
  /** Whether a trailer is still to come. */
  #isOpen = true;
  #count = 0;
  /** The sum of the amounts since the last trailer, times 10^`MAX_SCALE`. */
  #total = 0n;
  #skipped = 0;
  readonly #unpadded: ReadonlySet<number>;
  /** The first negative record of each binary column that is not declared to be signed. */
  readonly #negatives = new Map<string, number>();
  /** Whether a line has ended early. Then a line of full length need not be padded by bytes. */
  #isTrimmed = false;
  /** The latest line with a column after a letter of several bytes, or 0. */
  #doubtfulLine = 0;

  constructor(
    private readonly file: SourceBytes,
    private readonly dialect: Dialect,
    private readonly layout: Layout,
  ) {
    const { positions, header, trailer, packed = [], binary = [] } = layout;
    if (dialect.encoding !== null && !isStreamable(dialect.encoding)) {
      throwSourceError(
        'SOURCE_INVALID',
        file.name,
        `"fixedWidth" does not apply to ${dialect.encoding.toUpperCase()}: convert the file`,
      );
    }
    this.#encoding = textStart(file) > 0 ? 'utf-8' : (dialect.encoding ?? 'utf-8');
    this.#isSingleByte = isSingleByte(this.#encoding);
    // The bytes of packed and binary numbers are no text, and may be valid UTF-8 by chance.
    if (packed.length + binary.length === 0) {
      expectNoUtf8(file.name, this.#encoding, recordsOf(file, layout, 0));
    }
    const ofTrailer = [trailer?.count, trailer?.total];
    this.names = Object.keys(positions).filter((name) => name === trailer?.of || !ofTrailer.includes(name));
    this.#unpadded = new Set([...packed, ...binary].map((name) => this.names.indexOf(name)));
    this.#width = Math.max(...Object.values(positions).map(([, last]) => last));
    this.#own = this.names.filter((name) => !header?.columns.includes(name));
    const length = layout.recordLength ?? this.#width;
    this.#rowGaps = new GapWatch('records', layout, this.#own, length);
    this.#headerGaps = new GapWatch('headers', layout, header?.columns ?? [], length);
  }

  /** Returns the row of the next record, or null if its type is not read. */
  read(record: FixedRecord): SourceRow | null {
    const { types, header, trailer } = this.layout;
    this.#expectOneRecord(record);
    if (!types) return this.#rowOf(record);
    const type = this.#cell(record, types.column);
    if ((trailer?.counted ?? types.read).includes(type)) this.#count++;
    if (types.read.includes(type)) {
      if (trailer?.of) this.#total += this.#number(record, trailer.of);
      this.#isOpen = true;
      return this.#rowOf(record);
    }
    if (type === header?.type) {
      this.#expectUnshifted(record, header.columns);
      this.#headerGaps.add(record);
      this.#header = record;
      this.#isOpen = true;
    } else if (type === trailer?.type) this.#checkTrailer(record, trailer);
    else if (types.skip.includes(type)) this.#skipped++;
    else refuse(this.file, record.line, 'its type is unknown: add it to "read" or "skip" under "types"');
    return null;
  }

  /** Checks that the file is complete, and returns the notices. */
  end(): Notice[] {
    const { types, trailer } = this.layout;
    if (trailer && this.#isOpen) {
      throwSourceError(
        'SOURCE_UNREADABLE',
        this.file.name,
        'it ends without its trailer: fetch the file again',
      );
    }
    const notices: Notice[] = this.#skipped > 0 ? [{ kind: 'other-record-types', count: this.#skipped }] : [];
    if (types && !trailer) {
      notices.push(remark('no count or total is checked: if there is a "trailer", declare it'));
    }
    for (const [name, line] of this.#negatives) {
      const text = [
        `the binary "${name}" reads as negative: if it is unsigned (PIC 9 without S), that is wrong, so export it packed;`,
        'otherwise list it under "signed" too',
      ].join(' ');
      notices.push({ kind: 'remark', text, line });
    }
    return [...notices, ...this.#rowGaps.notices, ...this.#headerGaps.notices];
  }

  #checkTrailer(record: FixedRecord, { count, total }: NonNullable<Layout['trailer']>): void {
    const remedy = 'fetch the file again or, if it is complete, correct "trailer"';
    if (count && this.#number(record, count) !== parseDecimal(String(this.#count), MAX_SCALE)) {
      refuse(this.file, record.line, `the trailer's count is not the ${this.#count} found: ${remedy}`);
    }
    if (total && this.#number(record, total) !== this.#total) {
      refuse(this.file, record.line, `the trailer's total is not the sum of the records: ${remedy}`);
    }
    this.#header = null;
    this.#isOpen = false;
    this.#count = 0;
    this.#total = 0n;
  }

  /** Refuses signs of a wrong layout, which would hide records or move digits into other columns. */
  #expectOneRecord({ line, bytes }: FixedRecord): void {
    const { recordLength, ebcdic, packed, binary } = this.layout;
    if (!recordLength && bytes.subarray(this.#width).some((byte) => byte !== (ebcdic ? 0x40 : 0x20))) {
      refuse(
        this.file,
        line,
        `it goes on after byte ${this.#width}: add the last column, or declare "recordLength"`,
      );
    }
    if (recordLength && !(ebcdic || packed || binary) && /\n[ -~]/.test(bytes.toString('latin1'))) {
      refuse(
        this.file,
        line,
        'it has a line end within it: remove "recordLength", or count the line end in it',
      );
    }
  }

  /**
   * A writer that pads by characters shifts all that follows a letter of several bytes, and so cuts digits
   * off.
   */
  #expectUnshifted({ line, bytes }: FixedRecord, names: readonly string[]): void {
    const { positions, recordLength, ebcdic } = this.layout;
    if (recordLength || ebcdic || this.#isSingleByte) return;
    const letter = isAscii(bytes) ? bytes.length : bytes.findIndex((byte) => byte > 0x7f) + 1;
    for (const [first, last] of names.map((name) => positions[name]!)) {
      if (letter < first && first <= bytes.length) this.#doubtfulLine = line;
      if (last > bytes.length) this.#isTrimmed = true;
    }
    if (this.#doubtfulLine === line && bytes.length !== this.#width) refuse(this.file, line, SHIFTED);
    if (this.#doubtfulLine > 0 && this.#isTrimmed) refuse(this.file, this.#doubtfulLine, SHIFTED);
  }

  #rowOf(record: FixedRecord): SourceRow {
    const { positions, header } = this.layout;
    const { line } = record;
    this.#expectUnshifted(record, this.#own);
    this.#rowGaps.add(record);
    const cutShort = new Set<number>();
    const cells = this.names.map((name, column) => {
      const from = header?.columns.includes(name) ? this.#header : record;
      if (!from) refuse(this.file, line, 'it follows no header: fetch the file again, or correct "header"');
      if (positions[name]![1] > from.bytes.length) cutShort.add(column);
      if (cutShort.has(column) && !from.hasLineEnd) {
        refuse(this.file, line, 'it is cut short: fetch the file again');
      }
      return this.#cell(from, name);
    });
    // A record with such numbers has a fixed length, so it is never cut short.
    if (this.#unpadded.size > 0) return { line, cells, unpadded: this.#unpadded };
    return cutShort.size > 0 ? { line, cells, cutShort } : { line, cells };
  }

  /** Returns a number as it is written, without implied decimals, times 10^`MAX_SCALE`. A blank is zero. */
  #number(record: FixedRecord, name: string): bigint {
    return (
      parseDecimal(plainNumber(this.dialect, this.#cell(record, name) || '0') ?? '', MAX_SCALE) ??
      refuse(this.file, record.line, `"${name}" is not a number: check its "positions", and "signed"`)
    );
  }

  #cell({ line, bytes }: FixedRecord, name: string): string {
    const { positions, signed, packed, binary, ebcdic } = this.layout;
    const [first, last] = positions[name]!;
    const cell = bytes.subarray(first - 1, last);
    const isSigned = signed?.includes(name);
    if (binary?.includes(name)) {
      if (cell[0]! >= 0x80 && !isSigned) getOrInsert(this.#negatives, name, () => line);
      return String(BigInt.asIntN(8 * cell.length, BigInt(`0x${cell.toString('hex')}`)));
    }
    if (packed?.includes(name)) {
      return unpacked(cell) ?? refuse(this.file, line, `"${name}" is not packed: check its "positions"`);
    }
    // The bytes of signed digits are the same in all code pages, but their characters are not.
    const page = ebcdic && EBCDIC[isSigned ? '037' : ebcdic];
    const text = page
      ? Array.from(cell, (byte) => page[byte]).join('')
      : decodeStrictly(this.#encoding, cell);
    if (text === null || /\p{Cc}/u.test(text)) {
      refuse(
        this.file,
        line,
        `"${name}" is not text: check "encoding", "ebcdic", "packed" and "recordLength"`,
      );
    }
    return isSigned ? withLeadingSign(text.trim()) : text.trim();
  }
}

/**
 * Reads a packed decimal: a digit in each half byte, and the sign in the last, of which B and D are a minus.
 */
function unpacked(bytes: Buffer): string | null {
  const [, digits, sign] = /^(\d+)([a-f])$/.exec(bytes.toString('hex')) ?? [];
  return digits === undefined ? null : String(BigInt(digits) * (sign === 'b' || sign === 'd' ? -1n : 1n));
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
    if (length > rest.length) {
      refuse(file, line, 'it is cut short: check "recordLength", or fetch the file again');
    }
    if (length < 0) length = rest.length;
    if (length > MAX_RECORD_BYTES) refuse(file, line, 'it is too long: declare "recordLength"');
    if (line > skipLines && length > 0) {
      yield { line, bytes: rest.subarray(0, length), hasLineEnd: length < rest.length };
    }
    if (!recordLength) length += rest[length] === 0x0d && isLineEnd(rest[length + 1] ?? 0) ? 2 : 1;
    rest = rest.subarray(length);
  }
}

function refuse(file: SourceBytes, line: number, reason: string): never {
  return throwSourceError('SOURCE_UNREADABLE', file.name, `record ${line}: ${reason}`);
}

// A streaming parser of JSON objects (RFC 8259). `JSON.parse` would round long numbers and hide a repeated
// member. This one only notes where each value is written, and allocates nothing until a cell is asked for.
import { isUtf8 } from 'node:buffer';
import { withoutExponent } from '../dialects/plain-number.js';
import { notEncodedReason } from '../encodings/decode-text.js';
import { throwSourceError } from '../source-error.js';
import { JOINED_PARTS, type SourceBytes } from '../source-file.js';

const CHUNK_BYTES = 2 ** 16;
/** The length of the start of a file that chooses the remedy for an invalid byte. */
const EXAMINED_BYTES = 2 ** 24;
export const MAX_OBJECT_BYTES = 2 ** 20;
export const MAX_DEPTH = 32;
export const MAX_NAME_LENGTH = 256;
const REMEDY = 'export an array of objects, or one object on each line';
const CUT_SHORT = 'the file is cut short: fetch it again';
/**
 * The remedies for a file that is one object. By default, pandas writes an object of columns, which has no
 * array.
 */
export const ONE_OBJECT = [
  'if one object holds whole columns, export an array of objects, in pandas with orient="records"',
  'if one object wraps the records, name their "array" in a dialect',
].join('; ');
const TOO_LARGE = `the object exceeds 1 MiB or ${MAX_DEPTH} levels: ${ONE_OBJECT}`;

/** The grammar between the objects: for each state, the state that each allowed character leads to. */
const STATES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  start: { '[': 'array', '{': 'lines' },
  lines: { '{': 'lines' },
  array: { '{': 'element', ']': 'end' },
  element: { ',': 'comma', ']': 'end' },
  comma: { '{': 'element' },
  end: {},
};

/** The bytes that begin another file where one may end. The last is the first of a byte-order mark. */
const NEXT_FILE: Readonly<Record<string, string>> = { end: '[{\xef', lines: '[\xef' };

const UNESCAPED = /[ !#-[\]-\xff]*/.source;
const OPEN_STRING = String.raw`"${UNESCAPED}(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})${UNESCAPED})*`;
const STRING = new RegExp(`${OPEN_STRING}"`, 'y');
const LITERAL = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null/y;
/** Matches the rest of a text that ends within a token, or before one. */
const UNFINISHED = new RegExp(String.raw`^(?:${OPEN_STRING}(?:\\\w{0,4})?|[\w.+-]*\s*)$`);
/** Matches a byte that does not stand for itself. */
const ENCODED = /[\\\x80-\xff]/;

/** Thrown where the bytes that have been read do not continue an object. */
const UNEXPECTED = new Error('unexpected');

/** A member by its dotted name, and its value in the last object that had it. */
export class Member {
  /** The first character of the value, which shows its type. */
  first = '';
  start = 0;
  end = 0;
  /** The number of the attempt to read an object in which the member was last seen. */
  attempt = -1;
  /** The name as it was last written, with its quotes, and the member in whose object it was. */
  written = '';
  parent: Member | null = null;
  hasBeenObject = false;
  /** Whether any of its values was neither an object nor null. */
  hasBeenLeaf = false;

  constructor(readonly name: string) {}
}

const ROOT = new Member('');

/** Reads the objects of a UTF-8 file one by one, and bounds their size and depth. */
export class JsonObjects {
  /** The members of all objects so far, in the order of their first appearance. */
  readonly members = new Map<string, Member>();
  /** The line on which the current object begins. */
  line = 1;
  /** The bytes of the current object as Latin-1 if it has an escape or is not ASCII, and otherwise null. */
  encoded: string | null = null;
  /** The bytes that have been read from `#offset` on, and the same as Latin-1, for slices and patterns. */
  #bytes: Buffer = Buffer.alloc(0);
  #text = '';
  #offset = 0;
  /** The positions in those bytes of the current object and of the parser. */
  #start = 0;
  #at = 0;
  #lineAt = 1;
  #attempt = 0;
  /** The members of the last object in their order. Most objects repeat it, which saves decoding names. */
  readonly #order: Member[] = [];
  #place = 0;

  constructor(private readonly file: SourceBytes) {}

  /**
   * Yields after each object from an offset on.
   * @param isWrapped whether to stop at the end of the array
   * @returns the offset at which it stopped
   * @throws `SOURCE_UNREADABLE`
   */
  *read(from: number, firstLine: number, isWrapped: boolean): Generator<void, number> {
    let state = 'start';
    this.line = firstLine;
    this.#lineAt = firstLine;
    this.#load(from, CHUNK_BYTES);
    while (this.#findToken()) {
      const char = this.#text[this.#at]!;
      this.line = this.#lineAt;
      state = STATES[state]![char] ?? this.#refuseBetweenObjects(state, char);
      if (isWrapped && state === 'end') return this.#offset + this.#at + 1;
      if (char === '{') yield this.#readObject();
      else this.#at++;
    }
    if (state !== 'lines' && state !== 'end') this.#refuse(CUT_SHORT);
    return this.file.size;
  }

  /** Returns the first character of a member's value in the current object, and that of null for none. */
  firstOf(member: Member): string {
    return member.attempt === this.#attempt ? member.first : 'n';
  }

  /** Returns the text of a string, a number or a boolean of the current object. A number keeps its digits. */
  textOf({ first, start, end }: Member): string {
    if (first === '"') return this.encoded ? this.#string(start, end) : this.#text.slice(start + 1, end - 1);
    const written = this.#text.slice(start, end);
    return /e/i.test(written) ? (withoutExponent(written) ?? written) : written;
  }

  #refuse(reason: string): never {
    return refuseJson(this.file, this.line, reason);
  }

  #load(offset: number, length: number): void {
    this.#bytes = this.file.read(offset, Math.min(this.file.size, offset + length));
    this.#text = this.#bytes.toString('latin1');
    this.#offset = offset;
    this.#at = 0;
  }

  get #hasLastByte(): boolean {
    return this.#offset + this.#text.length === this.file.size;
  }

  /** Moves to the next token between objects, and returns whether there is one. */
  #findToken(): boolean {
    while (this.#skipSpace() === this.#text.length) {
      if (this.#hasLastByte) return false;
      this.#load(this.#offset + this.#at, CHUNK_BYTES);
    }
    return true;
  }

  /** Reads an object, and begins it again with more bytes if it does not end within those at hand. */
  #readObject(): void {
    while (!this.#tryObject()) {
      const length = this.#text.length - this.#start;
      if (this.#hasLastByte || length === MAX_OBJECT_BYTES) this.#refuseObject();
      this.#load(this.#offset + this.#start, Math.min(MAX_OBJECT_BYTES, CHUNK_BYTES + 2 * length));
    }
    const written = this.#text.slice(this.#start, this.#at);
    this.encoded = ENCODED.test(written) ? written : null;
    if (this.encoded) this.#expectUtf8(this.#at);
  }

  #tryObject(): boolean {
    this.#start = this.#at;
    this.#lineAt = this.line;
    this.#place = 0;
    this.#attempt++;
    try {
      this.#readContainer(ROOT, 1);
      return true;
    } catch (error) {
      if (error !== UNEXPECTED) throw error;
      return false;
    }
  }

  /** @param parent the member whose value it is, or null within an array, where nothing is a column */
  #readContainer(parent: Member | null, depth: number): void {
    if (depth > MAX_DEPTH) this.#refuse(TOO_LARGE);
    const isObject = this.#text[this.#at++] === '{';
    const closer = isObject ? '}' : ']';
    if (this.#takes(closer)) return;
    do {
      const member = isObject ? this.#readName(parent) : null;
      if (isObject && !this.#takes(':')) throw UNEXPECTED;
      this.#readValue(member, depth);
    } while (this.#takes(','));
    if (!this.#takes(closer)) throw UNEXPECTED;
  }

  #readValue(member: Member | null, depth: number): void {
    const start = this.#skipSpace();
    const first = this.#text.charAt(start);
    if (first === '{' || first === '[') this.#readContainer(member, depth + 1);
    else this.#readToken(first === '"' ? STRING : LITERAL);
    if (!member) return;

    member.first = first;
    member.start = start;
    member.end = this.#at;
    if (first === '{') member.hasBeenObject = true;
    else if (first !== 'n') member.hasBeenLeaf = true;
  }

  #readName(parent: Member | null): Member | null {
    const start = this.#skipSpace();
    let member = this.#order[this.#place];
    if (member && member.parent === parent && this.#text.startsWith(member.written, start)) {
      this.#at += member.written.length;
    } else {
      this.#readToken(STRING);
      if (!parent) return null;
      member = this.#memberAt(start, parent);
    }
    if (member.attempt === this.#attempt) {
      this.#expectUtf8(this.#at);
      this.#refuse('the object has a member twice: remove one');
    }
    member.attempt = this.#attempt;
    this.#order[this.#place++] = member;
    return member;
  }

  /** Returns the member whose name has just been read. */
  #memberAt(start: number, parent: Member): Member {
    const key = this.#string(start, this.#at);
    const name = parent === ROOT ? key : `${parent.name}.${key}`;
    if (name.length > MAX_NAME_LENGTH) {
      this.#refuse(`the name of a member is longer than ${MAX_NAME_LENGTH} characters: shorten it`);
    }
    // A slice would keep all the bytes around it in memory.
    const member = this.members.get(name) ?? new Member(structuredClone(name));
    this.members.set(member.name, member);
    member.written = this.#text.slice(start, this.#at);
    member.parent = parent;
    return member;
  }

  #string(start: number, end: number): string {
    const inner = this.#text.slice(start + 1, end - 1);
    if (inner.includes('\\')) return JSON.parse(this.#bytes.toString('utf8', start, end));
    return ENCODED.test(inner) ? this.#bytes.toString('utf8', start + 1, end - 1) : inner;
  }

  #readToken(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) throw UNEXPECTED;
    this.#at = pattern.lastIndex;
  }

  /** Passes over white space, and then over a character if it is there. Returns whether it was. */
  #takes(char: string): boolean {
    const isThere = this.#bytes[this.#skipSpace()] === char.charCodeAt(0);
    if (isThere) this.#at++;
    return isThere;
  }

  /** Passes over white space, and returns the new position. */
  #skipSpace(): number {
    for (; ; this.#at++) {
      const byte = this.#bytes[this.#at];
      if (byte === 0x0a) this.#lineAt++;
      else if (byte !== 0x20 && byte !== 0x09 && byte !== 0x0d) return this.#at;
    }
  }

  #expectUtf8(end: number): void {
    if (isUtf8(this.#bytes.subarray(this.#start, end))) return;
    const start = this.file.read(0, Math.min(this.file.size, EXAMINED_BYTES));
    this.#refuse(`the object ${notEncodedReason('utf-8', [start])}`);
  }

  #refuseObject(): never {
    if (UNFINISHED.test(this.#text.slice(this.#at))) this.#refuse(this.#hasLastByte ? CUT_SHORT : TOO_LARGE);
    // In Shift JIS, a character can end in the byte of a backslash, which breaks its string.
    this.#expectUtf8(Math.max(this.#at, this.#text.indexOf('"', this.#at + 1)));
    const character = this.#bytes.toString('utf8', this.#start, this.#at).length + 1;
    return this.#refuse(`the object is malformed at its character ${character}: ${REMEDY}`);
  }

  #refuseBetweenObjects(state: string, char: string): never {
    if (NEXT_FILE[state]?.includes(char)) this.#refuse(JOINED_PARTS);
    return this.#refuse(`byte ${this.#offset + this.#at + 1} is unexpected: ${REMEDY}`);
  }
}

/** Throws `SOURCE_UNREADABLE` for a line of a file. */
export function refuseJson(file: SourceBytes, line: number, reason: string): never {
  return throwSourceError('SOURCE_UNREADABLE', file.name, `line ${line}: ${reason}`);
}

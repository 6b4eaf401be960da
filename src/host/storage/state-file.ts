/**
 * The file for a node's state that is not signed. It maps names to values, and keeps a large value in pieces.
 */

import { join } from 'node:path';
import { type Codec, decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../errors/error.js';
import { throwInputError } from '../../system/errors.js';
import { existsSync, statSync } from '../../system/files.js';
import { SECRET_FILE } from '../../system/output.js';
import { SqliteFile } from './sqlite-file.js';

/** The kinds of {@link SqliteFile} that have the layout of a state file. They differ in their journals. */
export type StateKind = 'state' | 'versions';

/**
 * The file `node.sqlite` in a folder. It is opened on first use, and created by the first write. One process
 * may write, and any number may read. Methods throw `INPUT_UNREADABLE`, `OUTPUT_FAILED` or
 * `SQLITE_PACKAGE_MISSING`.
 */
export class StateFile {
  readonly path: string;
  /** Whether the next opening checks the whole file. One check is enough for a file that is only reopened. */
  protected checksWhole = true;
  #connection: SqliteFile | null = null;

  /**
   * @param mode the permissions of a new file
   * @param kind `versions` gives the file a write-ahead log, so that a long read holds up no write
   */
  constructor(
    directory: string,
    private readonly mode = SECRET_FILE,
    private readonly kind: StateKind = 'state',
    name = 'node.sqlite',
  ) {
    this.path = join(directory, name);
  }

  /** Returns a small value, or null if there is none. */
  get<T>(name: string, codec: Codec<T>): T | null {
    const [bytes] = this.pieces(name);
    return bytes ? (unlessRefused(() => decode(codec, bytes)) ?? this.throwDamaged()) : null;
  }

  /** Replaces a small value. */
  set<T>(name: string, codec: Codec<T>, value: T): void {
    this.setPieces(name, [encode(codec, value)]);
  }

  /** Returns the names of all values. */
  names(): string[] {
    const keys = this.#existing?.keys('', '\x7f') ?? [];
    return keys.filter((key) => key.endsWith('#0')).map((key) => key.slice(0, -2));
  }

  /** Yields the pieces of a value. The caller must be able to tell whether the last ones are missing. */
  *pieces(name: string): Generator<Uint8Array, void> {
    for (let position = 0; ; position++) {
      const piece = this.#existing?.get(`${name}#${position}`);
      if (!piece) return;
      yield piece;
    }
  }

  /** Replaces a value by pieces that are not empty. Without any, it removes the value. */
  setPieces(name: string, pieces: Iterable<Uint8Array>): void {
    this.transaction(() => {
      this.#file.deleteRange(`${name}#`, `${name}$`);
      let position = 0;
      for (const piece of pieces) this.#file.set(`${name}#${position++}`, piece);
    });
  }

  /** Makes all writes of a function durable, or none. Within another transaction, it is part of that one. */
  transaction<T>(write: () => T): T {
    // The operator may have removed a damaged file that is still open.
    if (!existsSync(this.path)) this.close();
    return this.#file.transaction(write);
  }

  /** Reports damage, with its remedy. The file is also the evidence that a bank without a log has signed. */
  throwDamaged(cause?: unknown): never {
    const reason =
      'it is truncated or damaged; remove it. At worst this bank is left out of the current epoch. ' +
      "If the write-ahead log is missing too, start once with --log lost, or with writeAheadLog: 'lost' in a program";
    return throwInputError(this.path, reason, {}, { cause });
  }

  /** Closes the file until its next use. */
  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  /**
   * The file, which this creates if need be. Even a reader may have to roll back the write of a killed node.
   */
  get #file(): SqliteFile {
    const { path, mode, checksWhole } = this;
    const onDamage = (cause: unknown) => this.throwDamaged(cause);
    this.#connection ??= new SqliteFile(path, this.kind, { mode, checksWhole, onDamage });
    this.checksWhole = false;
    return this.#connection;
  }

  /** The file, or null if nothing was ever written to it. */
  get #existing(): SqliteFile | null {
    return existsSync(this.path) && statSync(this.path).size > 0 ? this.#file : null;
  }
}

/** Opens the file of a state folder for one use. */
export function withStateFile<T>(directory: string, use: (state: StateFile) => T): T {
  const state = new StateFile(directory);
  try {
    return use(state);
  } finally {
    state.close();
  }
}

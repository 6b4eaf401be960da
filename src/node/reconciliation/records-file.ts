/**
 * The file `records` in a node's state folder. It has the claims with which the bank last agreed to begin a run, so
 * that it begins with the same ones after a crash. It starts with the id of the manifest. Then follow frames with a
 * length of four bytes: the epoch and run, the segments of the claims, and an empty one.
 */

import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode, struct, u32, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { BaseStore } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import { inputError } from '../../system/errors.js';
import { closeSync, existsSync, fstatSync, openSync, readSync, statSync } from '../../system/files.js';
import { replaceFile } from '../../system/output.js';
import { decodeClaims, encodeClaims } from '../storage/claims-segments.js';

/** A run of an epoch. */
export interface EpochRun {
  readonly epoch: number;
  readonly run: number;
}

const runCodec = struct<EpochRun>({ epoch: u53, run: u53 });
const ID_BYTES = 32;

/** Reports a damaged file of the start barrier. */
export const throwDamagedState = (file: string): never =>
  inputError(
    file,
    'it is truncated or damaged; remove it. At worst this bank is left out of the current run',
  );

/** Reads and writes the file under one manifest. A file of another manifest counts as missing. */
export class RecordsFile {
  readonly #path: string;

  constructor(
    directory: string,
    private readonly manifest: Manifest,
  ) {
    this.#path = join(directory, 'records');
  }

  /**
   * Replaces the file durably.
   * @throws `OUTPUT_FAILED`
   */
  write(run: EpochRun, claims: Claims): void {
    const { consortiumId } = this.manifest;
    const frame = (bytes: Uint8Array) => [encode(u32, bytes.length), bytes];
    function* pieces(): Iterable<Uint8Array> {
      yield consortiumId;
      yield* frame(encode(runCodec, run));
      for (const segment of encodeClaims(claims)) yield* frame(segment);
      yield encode(u32, 0);
    }
    replaceFile(this.#path, pieces());
  }

  /** Whether the file exists, and was written under this manifest. */
  get exists(): boolean {
    const size = statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0;
    return size >= ID_BYTES && this.#hasOwnId();
  }

  #hasOwnId(): boolean {
    const [id] = this.#pieces();
    return id !== undefined && equalBytes(id, this.manifest.consortiumId);
  }

  /**
   * Returns the stored run after checking that the file is whole, or null if it is missing.
   * @throws `INPUT_UNREADABLE`
   */
  readRun(): EpochRun | null {
    if (!this.#hasOwnId()) return null;
    const [, header] = [...this.#pieces(2)];
    const run = header && unlessRefused(() => decode(runCodec, header));
    return run || throwDamagedState(this.#path);
  }

  /**
   * Returns the stored claims, whose base must be in the store.
   * @throws `INPUT_UNREADABLE`
   */
  readClaims(bases: BaseStore): Claims {
    const segments = this.#pieces();
    segments.next();
    segments.next();
    const claims = unlessRefused(() => decodeClaims(this.manifest.schema, bases, segments));
    return claims ?? throwDamagedState(this.#path);
  }

  /** Yields the id and the frames, up to `limit` pieces. Later frames are skipped, but must be there. */
  *#pieces(limit = Number.POSITIVE_INFINITY): Generator<Uint8Array, void> {
    if (!existsSync(this.#path)) return;
    const file = openSync(this.#path, 'r');
    try {
      const { size } = fstatSync(file);
      const read = (position: number, length: number): Uint8Array => {
        if (position + length > size) throwDamagedState(this.#path);
        const bytes = new Uint8Array(length);
        if (readSync(file, bytes, 0, length, position) < length) throwDamagedState(this.#path);
        return bytes;
      };
      yield read(0, ID_BYTES);
      for (let position = ID_BYTES, count = 1; ; count++) {
        const length = decode(u32, read(position, 4));
        if (length === 0) return;
        if (count < limit) yield read(position + 4, length);
        position += 4 + length;
      }
    } finally {
      closeSync(file);
    }
  }
}

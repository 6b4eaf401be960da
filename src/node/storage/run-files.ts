import { join } from 'node:path';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { decode, encode, struct, u53 } from '../../crypto/encoding/encoding.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { BaseStore } from '../../data/base/base.js';
import type { Claims } from '../../data/base/claims.js';
import type { FileSystem } from '../../host/storage/file-system.js';
import { fileOperation } from '../../host/storage/log-error.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import { ClaimsDecoder, encodeClaims } from './claims-segments.js';

/** The first record of a file, which says what the others are. */
interface RunHeader {
  readonly epoch: number;
  readonly run: number;
}

const headerCodec = struct<RunHeader>({ epoch: u53, run: u53 });

/**
 * Stores the claims of the runs of one epoch, in the files `run-0`, `run-1` and so on. A bank that has moved
 * to a later run needs them if a draft of an earlier run is decided after all. A file is reused when its run
 * is no longer needed, and all are removed after the seal. Under the private profile the records are stored
 * with their OPRF elements, so that reading them costs no budget.
 */
export class RunFiles {
  /** The header of each file, by its number. Null for a damaged file. */
  readonly #headers: (RunHeader | null)[] = [];
  readonly #identity: LogIdentity;

  private constructor(
    private readonly fs: FileSystem,
    private readonly directory: string,
    private readonly manifest: Manifest,
    bank: string,
  ) {
    this.#identity = { kind: 'run', consortiumId: manifest.consortiumId, bank };
  }

  /**
   * Finds the files in a store's directory.
   * @throws `LogError`
   */
  static async open(fs: FileSystem, directory: string, manifest: Manifest, bank: string): Promise<RunFiles> {
    const files = new RunFiles(fs, directory, manifest, bank);
    for (let number = 0; ; number++) {
      const path = files.#path(number);
      if (!(await fileOperation(path, 'look', () => fs.exists(path)))) return files;
      files.#headers.push(await files.#read(number, () => {}));
    }
  }

  /** Whether the records of this run are stored. */
  has(epoch: number, run: number): boolean {
    return this.#numberOf(epoch, run) >= 0;
  }

  /**
   * Stores the records of a run durably, in place of any that are stored for it.
   * @param needed the other runs of the epoch whose records must stay
   * @throws `LogError`
   */
  async store(epoch: number, run: number, claims: Claims, needed: readonly number[]): Promise<void> {
    const isFree = (header: RunHeader | null) => header?.epoch !== epoch || !needed.includes(header.run);
    const candidates = [this.#numberOf(epoch, run), this.#headers.findIndex(isFree), this.#headers.length];
    const number = candidates.find((each) => each >= 0)!;
    const header = { epoch, run };
    const file = await LogFile.overwrite(
      this.fs,
      this.#path(number),
      this.#identity,
      encodeRun(header, claims),
    );
    this.#headers[number] = header;
    await file.close();
  }

  /**
   * Returns the claims of a run, or null if they are missing or damaged, or if the store lacks their base.
   * @throws `LogError`
   */
  async load(epoch: number, run: number, bases: BaseStore): Promise<Claims | null> {
    const number = this.#numberOf(epoch, run);
    if (number < 0) return null;
    const { schema, oprf } = this.manifest;
    const decoder = new ClaimsDecoder(schema, bases, oprf?.commitments[0]);
    const header = await this.#read(number, (segment) => decoder.add(segment));
    return header && decoder.end();
  }

  /**
   * Removes the files of the epochs before this one, the last file first, so that a crash leaves no gap.
   * @throws `LogError`
   */
  async removeBefore(epoch: number): Promise<void> {
    while (this.#headers.length > 0 && (this.#headers.at(-1)?.epoch ?? -1) < epoch) {
      const path = this.#path(this.#headers.length - 1);
      await fileOperation(path, 'remove', () => this.fs.remove(path));
      this.#headers.pop();
    }
  }

  /** Passes each segment of a file to `onSegment`. Returns the file's header, or null if it is damaged. */
  async #read(number: number, onSegment: (segment: Uint8Array) => void): Promise<RunHeader | null> {
    let header: RunHeader | null = null;
    try {
      const { log } = await LogFile.open(this.fs, this.#path(number), this.#identity, (record) => {
        if (header) onSegment(record);
        else header = decode(headerCodec, record);
      });
      await log.close();
      return header;
    } catch (error) {
      if (!isConcordatError(error) || error.code === 'LOG_FAILED') throw error;
      return null;
    }
  }

  #numberOf(epoch: number, run: number): number {
    return this.#headers.findIndex((header) => header?.epoch === epoch && header.run === run);
  }

  #path(number: number): string {
    return join(this.directory, `run-${number}`);
  }
}

/** Yields the contents of a file: the header, then the segments. */
function* encodeRun(header: RunHeader, claims: Claims): Iterable<Uint8Array> {
  yield encode(headerCodec, header);
  yield* encodeClaims(claims);
}

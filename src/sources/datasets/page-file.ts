import { createCipheriv } from 'node:crypto';
import { join } from 'node:path';
import type { Pages } from '../../data/paged/paged-records.js';
import { systemCode } from '../../system/errors.js';
import {
  closerOf,
  closeSync,
  openSync,
  readFully,
  rmSync,
  temporaryFolder,
  writeFileSync,
} from '../../system/files.js';
import { randomBytes } from '../../system/random.js';

/**
 * A disk failure, or corruption, in the file that holds a dataset. It is deliberately not a `ConcordatError`,
 * which during an epoch would be blamed on the peer whose message was being processed.
 */
export class StorageFault extends Error {
  /** The machine-readable error code. */
  readonly code = 'STORAGE_FAILED';

  /** Creates the error for one file. */
  constructor(
    /** The file's path. The file may already be unlinked. */
    readonly path: string,
    /** Either `damaged` or a system code such as `ENOSPC`. */
    readonly reason: string,
  ) {
    super(`${path}: records cannot be kept there (${reason})`);
  }
}

/** Runs a file operation, and converts its failure into a {@link StorageFault}. */
function onDisk<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw error instanceof StorageFault ? error : new StorageFault(path, systemCode(error));
  }
}

const TAG = 16;
/** Closes the file of a dataset that was garbage-collected, because datasets have no `close`. */
const unreachable = new FinalizationRegistry<() => void>((close) => {
  try {
    close();
  } catch {
    // The file is unlinked, so nothing is lost.
  }
});

/**
 * Stores pages in memory up to a limit, and above it in a file that only its owner can read. The file is
 * unlinked as soon as it is created, so that it disappears with the process. In the file, each page is
 * followed by its GMAC (NIST SP 800-38D) under a random key, with the page number as nonce. Every read
 * verifies it, which detects a modified, moved or foreign page. Every method throws {@link StorageFault}.
 */
export class PageFile implements Pages {
  #memory: Uint8Array[] | null = [];
  #descriptor: number | null = null;
  readonly #key = randomBytes(16);
  readonly #ends = [0];

  /** @param bound the number of bytes above which the pages move from memory to the file */
  constructor(
    readonly path: string,
    private readonly bound: number,
  ) {}

  append(bytes: Uint8Array): number {
    const page = this.#ends.length - 1;
    this.#ends.push(this.#ends[page]! + bytes.length + TAG);
    onDisk(this.path, () => {
      if (this.#memory && this.#ends[page + 1]! > this.bound) {
        this.#spill();
        this.#memory = null;
      }
      if (this.#memory) this.#memory.push(new Uint8Array(bytes));
      else this.#put(page, bytes);
    });
    return page;
  }

  read(page: number): Uint8Array {
    if (this.#memory) return this.#memory[page]!;
    return onDisk(this.path, () => {
      const stored = Buffer.allocUnsafeSlow(this.#ends[page + 1]! - this.#ends[page]!);
      const isWhole = readFully(this.#descriptor!, stored, this.#ends[page]!);
      const bytes = new Uint8Array(stored.buffer, 0, stored.length - TAG);
      if (!isWhole || !this.#tag(page, bytes).equals(stored.subarray(-TAG))) {
        throw new StorageFault(this.path, 'damaged');
      }
      return bytes;
    });
  }

  /** Closes the file. Otherwise that happens when this object is garbage-collected. */
  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    unreachable.unregister(this);
    if (descriptor !== null) onDisk(this.path, () => closeSync(descriptor));
  }

  #spill(): void {
    this.#descriptor = openSync(this.path, 'wx+', 0o600);
    unreachable.register(this, closerOf(this.#descriptor), this);
    rmSync(this.path, { force: true });
    for (const [page, bytes] of this.#memory!.entries()) this.#put(page, bytes);
  }

  #put(page: number, bytes: Uint8Array): void {
    for (const part of [bytes, this.#tag(page, bytes)]) writeFileSync(this.#descriptor!, part);
  }

  #tag(page: number, bytes: Uint8Array): Buffer {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32BE(page);
    const gmac = createCipheriv('aes-128-gcm', this.#key, nonce).setAAD(bytes);
    gmac.final();
    return gmac.getAuthTag();
  }
}

/** The place and the limit for data that does not fit in memory. */
export interface ScratchOptions {
  /**
   * The folder for scratch files, which are unlinked as soon as they exist. The default is the temporary
   * folder.
   */
  readonly folder?: string | undefined;
  /** The size in bytes above which data spills to disk; 64 MiB by default. */
  readonly memoryBytes?: number | undefined;
}

/** Returns empty pages that spill to a scratch file. */
export const scratchPages = ({
  folder = temporaryFolder(),
  memoryBytes = 2 ** 26,
}: ScratchOptions): PageFile =>
  new PageFile(join(folder, `concordat.tmp-${randomBytes(6).toString('hex')}`), memoryBytes);

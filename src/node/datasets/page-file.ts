import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import type { Pages } from '../../data/paged/paged-records.js';
import { systemCode } from '../storage/log-error.js';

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
export function onDisk<T>(path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw error instanceof StorageFault ? error : new StorageFault(path, systemCode(error));
  }
}

const TAG = 16;
/** The size of the file's trailer: the length of the index, and its SHA-256. */
const TAIL = 4 + 32;
const MAX_INDEX = 2 ** 27;
const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();
/** Closes the file of a dataset that was garbage-collected, because datasets have no `close`. */
const unreachable = new FinalizationRegistry<number>((descriptor) => fs.close(descriptor, () => {}));

/**
 * Stores pages in memory up to a limit, and above it in a file that only its owner can read. In the file,
 * each page is followed by its GMAC (NIST SP 800-38D) under a key of the file, with the page number as nonce.
 * Every read verifies it, which detects a modified, moved or foreign page. The key is stored in the file's
 * index, so this is a checksum and no defence against tampering. Every method throws {@link StorageFault}.
 */
export class PageFile implements Pages {
  #memory: Uint8Array[] | null = [];
  #descriptor: number | null = null;
  #key: Buffer = randomBytes(16);
  #ends = [0];

  /**
   * @param bound the number of bytes above which the pages move from memory to the file
   * @param isNamed false to unlink the file as soon as it is created, so that it disappears with the process
   */
  constructor(
    readonly path: string,
    private readonly bound: number,
    private readonly isNamed = false,
  ) {}

  /** Opens a file that was completed by {@link finish}, and returns it with its metadata. */
  static open(path: string): { readonly pages: PageFile; readonly about: unknown } {
    const pages = new PageFile(path, 0);
    pages.#memory = null;
    try {
      return onDisk(path, () => {
        pages.#open('r');
        const end = fs.fstatSync(pages.#descriptor!).size - TAIL;
        const tail = pages.#get(end, TAIL);
        const length = Math.min(tail.readUInt32BE(), MAX_INDEX);
        const index = pages.#get(end - length, length);
        if (!sha256(index).equals(tail.subarray(4))) throw new StorageFault(path, 'damaged');
        const { key, ends, about } = JSON.parse(index.toString());
        pages.#key = Buffer.from(key, 'hex');
        pages.#ends = ends;
        return { pages, about };
      });
    } catch (error) {
      pages.close();
      throw error;
    }
  }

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
      const stored = this.#get(this.#ends[page]!, this.#ends[page + 1]! - this.#ends[page]!);
      const bytes = new Uint8Array(stored.buffer, 0, stored.length - TAG);
      if (!this.#tag(page, bytes).equals(stored.subarray(-TAG))) throw new StorageFault(this.path, 'damaged');
      return bytes;
    });
  }

  /** Writes all pages and the metadata durably, even if they would fit in memory. The pages stay readable. */
  finish(about: unknown): void {
    onDisk(this.path, () => {
      if (this.#memory) this.#spill();
      const index = Buffer.from(JSON.stringify({ key: this.#key.toString('hex'), ends: this.#ends, about }));
      const length = Buffer.alloc(4);
      length.writeUInt32BE(index.length);
      this.#write(Buffer.concat([index, length, sha256(index)]));
      fs.fsyncSync(this.#descriptor!);
    });
    if (this.#memory) this.close();
  }

  /** Closes the file. Otherwise that happens when this object is garbage-collected. */
  close(): void {
    const descriptor = this.#descriptor;
    this.#descriptor = null;
    unreachable.unregister(this);
    if (descriptor !== null) onDisk(this.path, () => fs.closeSync(descriptor));
  }

  #open(flags: string): void {
    this.#descriptor = fs.openSync(this.path, flags, 0o600);
    unreachable.register(this, this.#descriptor, this);
  }

  #spill(): void {
    this.#open('wx+');
    if (!this.isNamed) fs.rmSync(this.path, { force: true });
    for (const [page, bytes] of this.#memory!.entries()) this.#put(page, bytes);
  }

  #put(page: number, bytes: Uint8Array): void {
    this.#write(bytes);
    this.#write(this.#tag(page, bytes));
  }

  #write(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length; ) done += fs.writeSync(this.#descriptor!, bytes, done);
  }

  #get(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length);
    for (let done = 0; done < length; ) {
      const got =
        position < 0 ? 0 : fs.readSync(this.#descriptor!, bytes, done, length - done, position + done);
      if (got === 0) throw new StorageFault(this.path, 'damaged');
      done += got;
    }
    return bytes;
  }

  #tag(page: number, bytes: Uint8Array): Buffer {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32BE(page);
    const gmac = createCipheriv('aes-128-gcm', this.#key, nonce).setAAD(bytes);
    gmac.final();
    return gmac.getAuthTag();
  }
}

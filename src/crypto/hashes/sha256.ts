import { sha256 as nobleSha256 } from '@noble/hashes/sha2.js';
import { equalBytes } from '../encoding/bytes.js';
import { INITIAL_STATE, RESERVED, type Sha256Module, sha256Module } from './sha256-module.js';

/** Bytes of a digest. */
export const DIGEST_LENGTH = 32;

/**
 * Writes the message of this number into `memory`, from `at` on and not beyond {@link MAX_WRITTEN} bytes. It must hash
 * nothing itself: there is one memory.
 * @returns where it ends
 */
export type WriteMessage = (index: number, memory: Uint8Array, at: number) => number;

/** Most bytes of a message that a {@link WriteMessage} writes. */
export const MAX_WRITTEN: number = 2 ** 17;

/** The module's memory: its constants, the state of one hash with the digest after it, four digests, then messages. */
const STATE = RESERVED;
const DIGESTS = STATE + 2 * DIGEST_LENGTH;
const INPUT = DIGESTS + 4 * DIGEST_LENGTH;
const PAGES = 8;
const END = PAGES * 2 ** 16;
/** Bytes of a padded pair of hashes, and how many pairs are hashed at once. */
const PAIR_SLOT = 128;
const PAIRS_AT_ONCE = 2048;
/** Messages of more blocks are rare enough to be hashed one by one. */
const MOST_BLOCKS = 32;

/**
 * The module with what is written and read of its memory. From {@link STATE} on the memory is zero between hashes: nothing is
 * left of what was hashed, and messages are padded by what is there already.
 */
class Engine {
  readonly memory: Uint8Array;
  readonly #words: Uint32Array;
  /** Where the module leaves four digests. */
  readonly #four: readonly Uint8Array[];
  /** Of each number of blocks the messages that wait until there are four: their addresses, and their numbers. */
  readonly #waiting: readonly { count: number; readonly at: Int32Array; readonly index: Int32Array }[];

  constructor(private readonly module: Sha256Module) {
    this.memory = new Uint8Array(module.memory.buffer);
    this.#words = new Uint32Array(module.memory.buffer);
    this.#four = [0, 1, 2, 3].map(
      (i) => new Uint8Array(module.memory.buffer, DIGESTS + DIGEST_LENGTH * i, DIGEST_LENGTH),
    );
    this.#waiting = Array.from({ length: MOST_BLOCKS + 1 }, () => ({
      count: 0,
      at: new Int32Array(4),
      index: new Int32Array(4),
    }));
  }

  /** Of bytes of any length. */
  hash(bytes: Uint8Array): Uint8Array {
    this.#begin();
    const most = END - INPUT - 128;
    let from = 0;
    for (; bytes.length - from > most; from += most) {
      this.memory.set(bytes.subarray(from, from + most), INPUT);
      this.module.one(INPUT, most / 64, STATE);
      this.memory.fill(0, INPUT);
    }
    this.memory.set(from === 0 ? bytes : bytes.subarray(from), INPUT);
    return this.#finish(INPUT + bytes.length - from, bytes.length);
  }

  /** Of a message that `write` writes. */
  hashWritten(write: (memory: Uint8Array, at: number) => number): Uint8Array {
    this.#begin();
    let end = END;
    try {
      end = write(this.memory, INPUT);
    } finally {
      if (end === END) this.memory.fill(0, STATE);
    }
    return this.#finish(end, end - INPUT);
  }

  /** Of many messages, four of as many blocks at a time. */
  hashEach(count: number, write: WriteMessage, out: Uint8Array): void {
    let at = INPUT;
    // All of it, should a `write` throw.
    let used = END;
    try {
      for (let index = 0; index < count; index++) {
        if (at > END - MAX_WRITTEN - 128) {
          this.#flush(out);
          this.memory.fill(0, INPUT, at);
          at = INPUT;
        }
        const end = write(index, this.memory, at);
        const next = this.#pad(at, end, end - at);
        this.#add(at, (next - at) / 64, index, out);
        at = next;
      }
      this.#flush(out);
      used = at;
    } finally {
      this.memory.fill(0, STATE, used);
      for (const waiting of this.#waiting) waiting.count = 0;
    }
  }

  /** Of every pair of neighbouring hashes, after a byte 0x01: a layer of a Merkle tree. There is an even number of them. */
  hashPairs(hashes: Uint8Array, out: Uint8Array): void {
    const { memory } = this;
    const input = INPUT + 4 * PAIR_SLOT;
    for (let slot = INPUT; slot < input; slot += PAIR_SLOT) {
      memory[slot] = 0x01;
      this.#pad(slot, slot + 1 + 2 * DIGEST_LENGTH, 1 + 2 * DIGEST_LENGTH);
    }
    const most = 2 * DIGEST_LENGTH * PAIRS_AT_ONCE;
    let used = input;
    for (let from = 0; from < hashes.length; from += most) {
      const part = hashes.subarray(from, from + most);
      // The last four pairs may be fewer: what stands in their place is hashed in vain.
      const fours = Math.ceil(part.length / (8 * DIGEST_LENGTH));
      const output = input + 8 * DIGEST_LENGTH * fours;
      memory.set(part, input);
      this.module.nodes(input, fours, INPUT, output);
      out.set(memory.subarray(output, output + part.length / 2), from / 2);
      used = Math.max(used, output + 4 * DIGEST_LENGTH * fours);
    }
    memory.fill(0, STATE, used);
  }

  #begin(): void {
    for (let i = 0; i < 8; i++) this.#words[STATE / 4 + i] = INITIAL_STATE[i]!;
  }

  /** Hashes what remains of a message of `length` bytes, which ends at `end`, and leaves nothing of it in the memory. */
  #finish(end: number, length: number): Uint8Array {
    const padded = this.#pad(INPUT, end, length);
    this.module.one(INPUT, (padded - INPUT) / 64, STATE);
    const digest = new Uint8Array(DIGEST_LENGTH);
    for (let i = 0; i < DIGEST_LENGTH; i++) digest[i] = this.memory[STATE + DIGEST_LENGTH + i]!;
    this.memory.fill(0, STATE, padded);
    return digest;
  }

  /**
   * FIPS 180-4 §5.1.1: a one, zeros, and the length in bits, up to the end of a block.
   * @returns where that is
   */
  #pad(start: number, end: number, length: number): number {
    const { memory } = this;
    const padded = start + 64 * Math.ceil((end - start + 9) / 64);
    memory[end] = 0x80;
    for (let at = padded - 1, rest = 8 * length; rest > 0; rest = Math.floor(rest / 256)) memory[at--] = rest;
    return padded;
  }

  /** A padded message of many, which is hashed now, or waits for others of its length. */
  #add(at: number, blocks: number, index: number, out: Uint8Array): void {
    if (blocks > MOST_BLOCKS) {
      this.#begin();
      this.module.one(at, blocks, STATE);
      out.set(this.memory.subarray(STATE + DIGEST_LENGTH, DIGESTS), DIGEST_LENGTH * index);
      return;
    }
    const waiting = this.#waiting[blocks]!;
    waiting.at[waiting.count] = at;
    waiting.index[waiting.count++] = index;
    if (waiting.count === 4) this.#hashFour(blocks, out);
  }

  /** Hashes the messages of so many blocks that wait; where there are fewer than four, the first again in their place. */
  #hashFour(blocks: number, out: Uint8Array): void {
    const waiting = this.#waiting[blocks]!;
    const { at, index, count } = waiting;
    for (let i = count; i < 4; i++) at[i] = at[0]!;
    this.module.four(at[0]!, at[1]!, at[2]!, at[3]!, blocks, DIGESTS);
    for (let i = 0; i < count; i++) {
      out.set(this.#four[i]!, DIGEST_LENGTH * index[i]!);
    }
    waiting.count = 0;
  }

  #flush(out: Uint8Array): void {
    for (const [blocks, { count }] of this.#waiting.entries()) if (count > 0) this.#hashFour(blocks, out);
  }
}

/** Whether an engine answers as noble does, for lengths around the end of a block, alone and in fours. */
function answersRight(engine: Engine): boolean {
  const message = Uint8Array.from({ length: 200 }, (_, i) => (167 * i + 13) & 0xff);
  const lengths = [0, 1, 55, 56, 63, 64, 119, 120, 200, 3, 54];
  const out = new Uint8Array(DIGEST_LENGTH * lengths.length);
  engine.hashEach(
    lengths.length,
    (index, memory, at) => {
      memory.set(message.subarray(0, lengths[index]!), at);
      return at + lengths[index]!;
    },
    out,
  );
  const pairs = new Uint8Array(DIGEST_LENGTH);
  engine.hashPairs(message.subarray(0, 2 * DIGEST_LENGTH), pairs);
  if (!equalBytes(pairs, nobleSha256(Uint8Array.of(0x01, ...message.subarray(0, 2 * DIGEST_LENGTH)))))
    return false;
  return lengths.every((length, i) => {
    const expected = nobleSha256(message.subarray(0, length));
    const written = out.subarray(DIGEST_LENGTH * i, DIGEST_LENGTH * (i + 1));
    return equalBytes(engine.hash(message.subarray(0, length)), expected) && equalBytes(written, expected);
  });
}

function loadEngine(): Engine | null {
  try {
    const engine = new Engine(sha256Module(PAGES));
    return answersRight(engine) ? engine : null;
  } catch {
    return null; // no WebAssembly, or a page whose policy forbids it
  }
}

/** Compiled when first needed; null where noble does the work. */
let loaded: Engine | null | undefined;
function engine(): Engine | null {
  if (loaded === undefined) loaded = loadEngine();
  return loaded;
}

/**
 * SHA-256 (FIPS 180-4): in WebAssembly where the host compiles it, which takes a fourth of the time, else in JavaScript.
 * What was hashed is overwritten in the module's memory.
 * @returns 32 bytes
 */
export function sha256(bytes: Uint8Array): Uint8Array {
  return engine()?.hash(bytes) ?? nobleSha256(bytes);
}

/**
 * SHA-256 of a message that `write` writes into memory that is here already, which saves a copy.
 * @param length of the message, known beforehand
 * @returns 32 bytes
 */
export function sha256Written(length: number, write: (memory: Uint8Array, at: number) => void): Uint8Array {
  const fast = length <= MAX_WRITTEN ? engine() : null;
  if (fast)
    return fast.hashWritten((memory, at) => {
      write(memory, at);
      return at + length;
    });
  const message = new Uint8Array(length);
  write(message, 0);
  const digest = sha256(message);
  message.fill(0);
  return digest;
}

/**
 * SHA-256 of 0x01 and two hashes for every pair of neighbours.
 * @param hashes an even number, 32 bytes each
 * @param out takes half as many
 */
export function sha256Pairs(hashes: Uint8Array, out: Uint8Array): void {
  const fast = hashes.length > 0 ? engine() : null;
  if (fast) {
    fast.hashPairs(hashes, out);
    return;
  }
  const pair = new Uint8Array(1 + 2 * DIGEST_LENGTH).fill(0x01, 0, 1);
  for (let from = 0; from < hashes.length; from += 2 * DIGEST_LENGTH) {
    pair.set(hashes.subarray(from, from + 2 * DIGEST_LENGTH), 1);
    out.set(nobleSha256(pair), from / 2);
  }
}

/**
 * SHA-256 of many short messages: in vectors of four where the host has them, which takes a tenth of the time or less.
 * @param out takes the digests, 32 bytes each, in the order of the messages
 */
export function sha256Each(count: number, write: WriteMessage, out: Uint8Array): void {
  const fast = engine();
  if (fast) {
    fast.hashEach(count, write, out);
    return;
  }
  const memory = new Uint8Array(MAX_WRITTEN);
  for (let index = 0; index < count; index++)
    out.set(nobleSha256(memory.subarray(0, write(index, memory, 0))), DIGEST_LENGTH * index);
  memory.fill(0);
}

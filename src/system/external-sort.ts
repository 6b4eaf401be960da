// Sorts more texts than fit in memory, by an external merge sort (Knuth, The Art of Computer Programming, §5.4).
import { closeSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { asOutput, outputError } from './errors.js';
import { SECRET_FILE, temporaryBeside } from './output.js';

/** The number of bytes of texts that are sorted in memory at a time. */
const RUN_BYTES = 2 ** 23;
/** The number of texts of a run that are written and read together. A merge holds one such block of each run. */
const BLOCK_TEXTS = 128;

/** A well-formed text with the key by which it is sorted. */
export interface KeyedText {
  readonly key: string;
  readonly text: string;
}

/**
 * Yields the texts in ascending order of the UTF-16 code units of their keys. Beyond `runBytes` bytes, sorted runs go
 * to a file in the system's temporary folder. The file has no name while it is in use, so not even a crash leaves it
 * behind. An empty text is yielded at once, which lets the caller pause during a long sort.
 * @throws `OUTPUT_FAILED` if that file cannot be written or read
 */
export function* sortTexts(texts: Iterable<KeyedText>, runBytes = RUN_BYTES): Generator<string> {
  const runs: Iterable<Buffer>[] = [];
  const run = new Run();
  let file: RunFile | null = null;
  try {
    for (const { key, text } of texts) {
      if (text === '') {
        yield text;
        continue;
      }
      run.add(key, text);
      if (run.size < runBytes) continue;
      file ??= new RunFile();
      runs.push(file.write(run.drain()));
    }
    for (const { text } of mergeAll([...runs, run.drain()].map(decodeBlocks))) yield text;
  } finally {
    file?.close();
  }
}

/** Texts that wait to be sorted. They are in one reused buffer, because strings would burden the garbage collector. */
class Run {
  #bytes = Buffer.alloc(0);
  /** The number of texts. The arrays are reused too, so they may be longer. */
  #count = 0;
  readonly #keys: string[] = [];
  /** The length of each text in code units. */
  readonly #lengths: number[] = [];
  /** The offset of each text in the buffer, and then that of their end. */
  readonly #starts = [0];

  /** The number of bytes of the texts. */
  get size(): number {
    return this.#starts[this.#count]!;
  }

  add(key: string, text: string): void {
    const { size } = this;
    // A code unit takes at most three bytes in UTF-8.
    const needed = size + 3 * text.length;
    if (needed > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * needed);
    this.#keys[this.#count] = key;
    this.#lengths[this.#count] = text.length;
    this.#starts[++this.#count] = size + this.#bytes.write(text, size);
  }

  /** Yields the sorted texts in blocks, and empties the run. A block is a JSON line of keys and lengths, then the texts. */
  *drain(): Generator<Buffer> {
    const keys = this.#keys;
    const starts = this.#starts;
    const { buffer, byteOffset } = this.#bytes;
    const order = Array.from({ length: this.#count }, (_, i) => i).sort((a, b) =>
      keys[a]! < keys[b]! ? -1 : 1,
    );
    for (let from = 0; from < order.length; from += BLOCK_TEXTS) {
      const block = order.slice(from, from + BLOCK_TEXTS);
      const header = JSON.stringify([block.map((i) => keys[i]), block.map((i) => this.#lengths[i])]);
      const texts = block.map(
        (i) => new Uint8Array(buffer, byteOffset + starts[i]!, starts[i + 1]! - starts[i]!),
      );
      yield Buffer.concat([Buffer.from(`${header}\n`), ...texts]);
    }
    this.#count = 0;
  }
}

function* decodeBlocks(blocks: Iterable<Buffer>): Generator<KeyedText> {
  for (const block of blocks) {
    const headerEnd = block.indexOf('\n');
    const [keys, lengths] = JSON.parse(block.toString('utf8', 0, headerEnd)) as [string[], number[]];
    const texts = block.toString('utf8', headerEnd + 1);
    for (let i = 0, at = 0; i < keys.length; at += lengths[i++]!)
      yield { key: keys[i]!, text: texts.slice(at, at + lengths[i]!) };
  }
}

/** Merges one or more sorted runs in a balanced tree of pairs. */
function mergeAll(runs: readonly Iterable<KeyedText>[]): Iterable<KeyedText> {
  if (runs.length === 1) return runs[0]!;
  const half = runs.length >> 1;
  return merge(mergeAll(runs.slice(0, half)), mergeAll(runs.slice(half)));
}

function* merge(left: Iterable<KeyedText>, right: Iterable<KeyedText>): Generator<KeyedText> {
  const rest = right[Symbol.iterator]();
  let next = rest.next();
  for (const text of left) {
    for (; !next.done && next.value.key < text.key; next = rest.next()) yield next.value;
    yield text;
  }
  for (; !next.done; next = rest.next()) yield next.value;
}

/** A temporary file of sorted runs. */
class RunFile {
  readonly #path = temporaryBeside(join(tmpdir(), 'concordat-sort'));
  readonly #file = asOutput(this.#path, () => openSync(this.#path, 'wx+', SECRET_FILE));
  #size = 0;

  constructor() {
    rmSync(this.#path);
  }

  /** Appends a run, and returns a generator that reads it back. */
  write(blocks: Iterable<Buffer>): Generator<Buffer> {
    const start = this.#size;
    const lengths: number[] = [];
    for (const block of blocks) {
      asOutput(this.#path, () => writeFileSync(this.#file, block));
      lengths.push(block.length);
      this.#size += block.length;
    }
    return this.#read(start, lengths);
  }

  close(): void {
    closeSync(this.#file);
  }

  *#read(start: number, lengths: readonly number[]): Generator<Buffer> {
    let position = start;
    for (const length of lengths) {
      const block = Buffer.allocUnsafe(length);
      const read = asOutput(this.#path, () => readSync(this.#file, block, 0, length, position));
      if (read < length) outputError(this.#path, 'it is shorter than what was written');
      position += length;
      yield block;
    }
  }
}

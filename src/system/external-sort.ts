// Sorts more texts than fit in memory, by an external merge sort (Knuth, The Art of Computer Programming, §5.4).
import { closeSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { asOutput, outputError } from './errors.js';
import { SECRET_FILE, temporaryBeside } from './output.js';

/** The number of characters that are sorted in memory at a time. */
const RUN_LENGTH = 2 ** 24;
/** The number of texts of a run that are written and read together. A merge holds one such block of each run. */
const BLOCK_TEXTS = 256;

/**
 * Yields the texts in ascending order of their UTF-16 code units. Beyond `runLength` characters, sorted runs go to a
 * file in the system's temporary folder. The file has no name while it is in use, so not even a crash leaves it behind.
 * An empty text is yielded at once, which lets the caller pause during a long sort.
 * @throws `OUTPUT_FAILED` if that file cannot be written or read
 */
export function* sortTexts(texts: Iterable<string>, runLength = RUN_LENGTH): Generator<string> {
  const runs: Iterable<string>[] = [];
  let file: RunFile | null = null;
  let run: string[] = [];
  let length = 0;
  try {
    for (const text of texts) {
      if (text === '') {
        yield text;
        continue;
      }
      run.push(text);
      length += text.length;
      if (length < runLength) continue;
      file ??= new RunFile();
      runs.push(file.write(run.sort()));
      run = [];
      length = 0;
    }
    yield* mergeAll([...runs, run.sort()]);
  } finally {
    file?.close();
  }
}

/** Merges one or more sorted runs in a balanced tree of pairs. */
function mergeAll(runs: readonly Iterable<string>[]): Iterable<string> {
  if (runs.length === 1) return runs[0]!;
  const half = runs.length >> 1;
  return merge(mergeAll(runs.slice(0, half)), mergeAll(runs.slice(half)));
}

function* merge(left: Iterable<string>, right: Iterable<string>): Generator<string> {
  const rest = right[Symbol.iterator]();
  let next = rest.next();
  for (const text of left) {
    for (; !next.done && next.value < text; next = rest.next()) yield next.value;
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
  write(run: readonly string[]): Generator<string> {
    const start = this.#size;
    const lengths: number[] = [];
    for (let from = 0; from < run.length; from += BLOCK_TEXTS) {
      const block = Buffer.from(JSON.stringify(run.slice(from, from + BLOCK_TEXTS)));
      asOutput(this.#path, () => writeFileSync(this.#file, block));
      lengths.push(block.length);
      this.#size += block.length;
    }
    return this.#read(start, lengths);
  }

  close(): void {
    closeSync(this.#file);
  }

  *#read(start: number, lengths: readonly number[]): Generator<string> {
    let position = start;
    for (const length of lengths) {
      const block = Buffer.allocUnsafe(length);
      const read = asOutput(this.#path, () => readSync(this.#file, block, 0, length, position));
      if (read < length) outputError(this.#path, 'it is shorter than what was written');
      position += length;
      yield* JSON.parse(block.toString()) as string[];
    }
  }
}

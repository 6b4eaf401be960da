import { createReadStream } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import * as v from 'valibot';
import { parseCsv } from '../../sources/readers/csv/parser.js';
import { systemReason } from '../../system/errors.js';

/** What is served of an epoch's folder, and nothing else is. */
export const RESULT_FILES = [
  'report.html',
  'breaks.csv',
  'reconciled.csv',
  'explain.jsonl',
  'advice.json',
  'seal.json',
];

const MAX_SEAL_BYTES = 64 * 2 ** 20;
/** Most epochs whose summaries stay in memory. */
const MAX_CACHED_EPOCHS = 100;
/** So much of the head of `breaks.csv` is read, in bytes, and so many rows of it are given. */
const MAX_BREAKS_BYTES = 2 ** 17;
const MAX_BREAKS_ROWS = 50;

const whole = v.pipe(v.number(), v.safeInteger());
const sealSummary = v.object({
  resultRoot: v.string(),
  totals: v.object({
    unanimous: whole,
    settled: whole,
    disputed: whole,
    unvouched: whole,
    unresolved: whole,
  }),
  inputs: v.array(v.string()),
  executors: v.array(v.string()),
  evidence: v.array(v.object({ accused: v.string(), kind: v.string() })),
});

/** An epoch as its folder has it. The node checked the seal before it wrote it; it is not checked again here. */
export interface PastEpoch extends v.InferOutput<typeof sealSummary> {
  readonly epoch: number;
  /** When the seal was written at this bank. */
  readonly at: Date;
  /** Whether this bank computed another result than was sealed. */
  readonly differs: boolean;
  /** Those of {@link RESULT_FILES} that are there. */
  readonly files: readonly string[];
}

/** A folder that cannot be read, and why. */
export interface UnreadableEpoch {
  readonly epoch: number;
  readonly fault: string;
}

const folderOf = (epoch: number): string => String(epoch).padStart(6, '0');

/** Reads a node's folder of results, which has a folder for each epoch. */
export class ResultReader {
  readonly #cache = new Map<number, PastEpoch>();

  constructor(private readonly directory: string) {}

  /** Where a file of an epoch is. */
  path(epoch: number, file = ''): string {
    return join(this.directory, folderOf(epoch), file);
  }

  /** Newest first; none where the folder is not made yet. @throws a system error */
  async epochs(): Promise<number[]> {
    const names = await readdir(this.directory).catch((error) =>
      error.code === 'ENOENT' ? [] : Promise.reject(error),
    );
    return names
      .filter((name) => /^(\d{6}|[1-9]\d{6,14})$/.test(name))
      .map(Number)
      .sort((a, b) => b - a);
  }

  /** Never rejects. */
  async read(epoch: number): Promise<PastEpoch | UnreadableEpoch> {
    try {
      const file = this.path(epoch, 'seal.json');
      const [{ mtime: at, size }, names] = await Promise.all([stat(file), readdir(this.path(epoch))]);
      const files = RESULT_FILES.filter((name) => names.includes(name));
      const known = this.#cache.get(epoch);
      if (known?.at.getTime() === at.getTime()) return { ...known, files };
      if (size > MAX_SEAL_BYTES) return { epoch, fault: 'seal.json is too large to be shown' };
      const told = names.includes('epoch.json')
        ? await readFile(this.path(epoch, 'epoch.json'), 'utf8')
        : '{}';
      const differs = JSON.parse(told)?.state === 'differs';
      const past = {
        ...v.parse(sealSummary, JSON.parse(await readFile(file, 'utf8'))),
        epoch,
        at,
        files,
        differs,
      };
      if (this.#cache.size >= MAX_CACHED_EPOCHS) this.#cache.clear();
      this.#cache.set(epoch, past);
      return past;
    } catch (error) {
      const isMalformed = error instanceof SyntaxError || v.isValiError(error);
      return {
        epoch,
        fault: isMalformed ? 'its files are not as a node writes them' : `seal.json: ${systemReason(error)}`,
      };
    }
  }

  /** The first breaks of an epoch, by the columns of `breaks.csv`, and whether they are known to be all. Never rejects. */
  async breaks(epoch: number): Promise<{ rows: Record<string, string | undefined>[]; isAll: boolean }> {
    const lines: (readonly string[])[] = [];
    let isAll = false;
    try {
      const bytes = await buffer(createReadStream(this.path(epoch, 'breaks.csv'), { end: MAX_BREAKS_BYTES }));
      const whole = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
      for (const { cells } of parseCsv(whole.toString())) if (lines.push(cells) > MAX_BREAKS_ROWS + 1) break;
      isAll = bytes.length <= MAX_BREAKS_BYTES && whole.length === bytes.length && lines.length > 0;
    } catch {
      // Cut within a quoted cell, or unreadable: the rows before stand, and are not called all.
    }
    const [head = [], ...rest] = lines;
    const rows = rest
      .slice(0, MAX_BREAKS_ROWS)
      .map((cells) => Object.fromEntries(head.map((name, i) => [name, cells[i]])));
    return { rows, isAll: isAll && rest.length <= MAX_BREAKS_ROWS };
  }

  /** The newest epoch; null where there is none that can be read. */
  async latest(): Promise<PastEpoch | null> {
    const [epoch] = await this.epochs().catch(() => []);
    const past = epoch === undefined ? null : await this.read(epoch);
    return past && !('fault' in past) ? past : null;
  }
}

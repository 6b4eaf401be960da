/** Describes stored epochs without their rows, for the operator's page, the metrics and the ledger's limits. */

import { join } from 'node:path';
import * as v from 'valibot';
import type { UnreadableRowReport } from '../../data/records/unreadable.js';
import type { NotCompared } from '../../protocol/model/outcome/not-compared.js';
import { CHANGES_FILE } from '../../report/files/table-csv.js';
import { throwInputError } from '../../system/errors.js';
import { asyncFiles, existsSync } from '../../system/files.js';
import { namesIn } from '../../system/input.js';
import { parseJsonAs } from '../../system/json-file.js';
import { epochOfName } from '../storage/epoch-names.js';
import { naturalNumber } from '../storage/shapes.js';
import { EPOCH_FILE, readEpochFile } from './epoch-file.js';
import { bestFolder, epochFolder, SEAL_FILE } from './folders.js';

const MAX_SEAL_BYTES = 64 * 2 ** 20;
/** The number of epochs whose summaries are cached. */
const MAX_CACHED_EPOCHS = 100;

const sealSummary = v.object({
  resultRoot: v.string(),
  resolution: v.optional(v.object({ isCertified: v.boolean() })),
  totals: v.object({
    unanimous: naturalNumber,
    settled: naturalNumber,
    disputed: naturalNumber,
    unvouched: naturalNumber,
    unresolved: naturalNumber,
  }),
  inputs: v.array(v.string()),
  executors: v.array(v.string()),
});

/** The summary of an epoch's folder. Its seal is that of the late result, if there is one. */
export interface EpochSummary extends v.InferOutput<typeof sealSummary> {
  readonly epoch: number;
  /** The time at which this bank wrote the seal. */
  readonly at: Date;
  /** Whether the folder was written with the sealed rows. */
  readonly isComplete: boolean;
  /** Whether this bank computed a different result from the sealed one. */
  readonly differs: boolean;
  /** Whether the rows came from other banks, so that this bank lacks the breaks. */
  readonly isFetched: boolean;
  /** The reason why this bank had no records for the epoch, if its read failed. */
  readonly readFailure: string | undefined;
  /** The records that were not compared. */
  readonly notCompared: readonly NotCompared[];
  /** The rows for which this bank offered placeholders. */
  readonly unreadableRows: readonly UnreadableRowReport[];
  /** The names in the epoch's folder. */
  readonly names: readonly string[];
}

/** Reads the summaries of epochs. Each open page asks every second, so they are cached until the seal changes. */
export class EpochSummaries {
  readonly #cache = new Map<number, EpochSummary>();

  /** @param checkSeal throws unless an epoch's folder has the seal of that epoch */
  constructor(
    private readonly results: string,
    private readonly checkSeal: (epoch: number) => void,
  ) {}

  /**
   * Lists the epochs, newest first. A missing folder has none.
   * @throws a system error
   */
  async epochs(): Promise<number[]> {
    const names = await namesIn(this.results);
    return names.flatMap((name) => epochOfName(name) ?? []).sort((a, b) => b - a);
  }

  /** Returns the path of a file of an epoch, or null. The seal is that of the late result, if there is one. */
  findFile(epoch: number, name: string): string | null {
    const folder = epochFolder(this.results, epoch);
    const file = join(name === SEAL_FILE ? bestFolder(folder) : folder, name);
    return existsSync(file) ? file : null;
  }

  /**
   * Reads the summary of an epoch.
   * @throws `INPUT_UNREADABLE`, `VERSION_UNSUPPORTED`, or a system error
   */
  async read(epoch: number): Promise<EpochSummary> {
    const { readdir, readFile, stat } = asyncFiles();
    const folder = epochFolder(this.results, epoch);
    const best = bestFolder(folder);
    const sealFile = join(best, SEAL_FILE);
    const [{ mtime: at, size }, names] = await Promise.all([stat(sealFile), readdir(folder)]);
    const known = this.#cache.get(epoch);
    if (known?.at.getTime() === at.getTime()) return { ...known, names };

    if (size > MAX_SEAL_BYTES) throwInputError(sealFile, 'it is too large to be shown');
    const seal = parseJsonAs(sealSummary, await readFile(sealFile, 'utf8'), sealFile);
    this.checkSeal(epoch);

    // Only the first folder knows how the epoch went at this bank. An auditor's copy does not say.
    const details = names.includes(EPOCH_FILE) ? readEpochFile(folder, epoch) : null;
    if (details?.notCompared === null) throwInputError(join(folder, EPOCH_FILE), 'notCompared is not valid');
    const summary = {
      ...seal,
      epoch,
      at,
      names,
      isComplete: details ? details.state === 'complete' : names.includes(CHANGES_FILE),
      differs: details?.state === 'differs',
      isFetched: best !== folder || details?.isFetched === true,
      notCompared: details?.notCompared ?? [],
      readFailure: details?.readFailure,
      unreadableRows: details?.unreadableRows ?? [],
    };
    if (this.#cache.size >= MAX_CACHED_EPOCHS) this.#cache.clear();
    this.#cache.set(epoch, summary);
    return summary;
  }
}

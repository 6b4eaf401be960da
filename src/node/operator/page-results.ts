import { join } from 'node:path';
import { Readable } from 'node:stream';
import * as v from 'valibot';
import type { ListName } from '../../corrections/lists.js';
import { isConcordatError, unlessRefused } from '../../errors/error.js';
import { CORRECTION_FILES, type RenderedCorrections } from '../../report/files/corrections-file.js';
import { REJECTS_FILE } from '../../report/files/result-texts.js';
import { CHANGES_FILE, TABLE_FILE } from '../../report/files/table-csv.js';
import { failureLine } from '../../report/terminal/failure.js';
import { systemReason, throwInputError } from '../../system/errors.js';
import { asyncFiles, createReadStream } from '../../system/files.js';
import { namesIn } from '../../system/input.js';
import { monotonicTime, nextTurn } from '../../system/time.js';
import { type EpochOpener, EpochSummaries, type EpochSummary, ResultIndex } from '../results/index.js';
import { EVIDENCE_FOLDER, type ProvenFault } from '../storage/evidence-file.js';
import type { BreakExcerpt } from './break-excerpt.js';
import type { CorrectionsExcerpt } from './corrections-excerpt.js';
import { PageCache, withinPageWait } from './page-cache.js';

/** The files that have rows, with their sensitive values. */
export const ROW_FILES = [...CORRECTION_FILES, CHANGES_FILE, TABLE_FILE];

/** The only files of an epoch that are served. */
export const RESULT_FILES = [
  'report.html',
  'breaks.csv',
  ...ROW_FILES,
  'explain.jsonl',
  REJECTS_FILE,
  'seal.json',
];

/** The files that are not in an epoch's folder, but are rendered on request. */
const RENDERED_FILES = RESULT_FILES.filter(
  (name) => ![CHANGES_FILE, REJECTS_FILE, 'seal.json'].includes(name),
);

/**
 * The store of the rows and breaks that the folders refer to. Its methods throw `RESULT_UNAVAILABLE` or
 * `RESULT_PRUNED` if the bank lacks them.
 */
export interface ResultSource {
  /** Checks that the files in an epoch's folder are of that epoch. Its methods throw `INPUT_UNREADABLE`. */
  readonly opener: Pick<EpochOpener, 'checkSeal' | 'openFirst'>;
  /** Renders a file of an epoch in pieces. */
  render(epoch: number, name: string): AsyncIterable<string>;
  /** Renders an epoch's corrections or overwrites. It also throws `RESULT_UNAVAILABLE` if they are unknown. */
  renderCorrections(epoch: number, name: ListName): Promise<RenderedCorrections>;
  /** Counts an epoch's corrections and overwrites, and finds the lists that settle some breaks. */
  correctionsExcerpt(epoch: number, breakNames: readonly string[]): Promise<CorrectionsExcerpt>;
  /** Returns whether the bank has no result after that of an epoch. */
  isLatest(epoch: number): boolean;
  /** Returns the breaks of an epoch that the page shows. */
  breakExcerpt(epoch: number): Promise<BreakExcerpt>;
}

/** If checking a result takes longer, as with many breaks, its file is rendered only after a pause. */
const SLOW_CHECK_MS = 10;

const faultSummary = v.object({ consortiumId: v.string(), accused: v.string(), kind: v.string() });

/** The summary of an epoch, with the files that the page offers. */
export interface PastEpoch extends EpochSummary {
  /** The {@link RESULT_FILES} that exist. */
  readonly files: readonly string[];
}

/** An epoch whose folder cannot be read, with the reason. */
export interface UnreadableEpoch {
  readonly epoch: number;
  readonly fault: string;
}

/** Returns the {@link RESULT_FILES} that an epoch has, or that can be rendered for it. */
function offeredFiles({ isComplete, isFetched, names }: EpochSummary): string[] {
  return RESULT_FILES.filter((name) => {
    if (!RENDERED_FILES.includes(name)) return names.includes(name);
    return isFetched ? name === TABLE_FILE : isComplete;
  });
}

/** A file in the folder of evidence. */
export interface EvidenceFile {
  /** The path within the results folder. */
  readonly path: string;
  /** The summary in the file, which is not verified again. It is null if the file cannot be read. */
  readonly fault: ProvenFault | null;
}

/** The results and the evidence of a node, as its operator's page and its metrics show them. */
export class PageResults {
  readonly summaries: EpochSummaries;
  /** The summary of each file of evidence, by its path. Such a file never changes, and may take megabytes. */
  readonly #faults = new Map<string, ProvenFault>();
  /** The breaks of each epoch whose result this bank has computed. It throws what {@link ResultSource} throws. */
  readonly breaks = new PageCache((epoch) => this.#expectStore().breakExcerpt(epoch));
  /** The excerpt of each epoch's lists, and whether that epoch was the latest when it was read. */
  readonly #corrections = new PageCache(async (epoch) => {
    const store = this.#expectStore();
    const { ownNames } = await this.breaks.whenRead(epoch);
    return { wasLatest: store.isLatest(epoch), ...(await store.correctionsExcerpt(epoch, ownNames)) };
  });

  constructor(
    private readonly directory: string,
    private readonly store?: ResultSource,
  ) {
    this.summaries = new EpochSummaries(directory, (epoch) => store?.opener.checkSeal(epoch));
  }

  /**
   * Opens a file of an epoch, which is rendered unless the folder has it. Returns null if there is none.
   * @throws `INPUT_UNREADABLE` if the folder is damaged, or holds another epoch
   */
  open(epoch: number, name: string): Readable | null {
    const file = this.summaries.findFile(epoch, name);
    if (file) {
      if (name === 'seal.json') this.store?.opener.checkSeal(epoch);
      else this.store?.opener.openFirst(epoch);
      return createReadStream(file);
    }

    if (!this.store || !RENDERED_FILES.includes(name)) return null;
    try {
      const began = monotonicTime();
      const pieces = this.store.render(epoch, name);
      const wasSlow = monotonicTime() - began > SLOW_CHECK_MS;
      return Readable.from(wasSlow ? inNextTurn(pieces) : pieces, { objectMode: false });
    } catch (error) {
      if (isConcordatError(error) && /^RESULT_(UNAVAILABLE|PRUNED)$/.test(error.code)) return null;
      throw error;
    }
  }

  /** Like {@link breaks}, for the lists of that epoch. They change once the bank has a later result. */
  async corrections(epoch: number): Promise<CorrectionsExcerpt | null> {
    const excerpt = await this.#corrections.get(epoch);
    if (!excerpt?.wasLatest || this.#expectStore().isLatest(epoch)) return excerpt;
    this.#corrections.forget(epoch);
    return this.#corrections.get(epoch);
  }

  /**
   * Renders an epoch's corrections or overwrites. Only all its breaks show whether the bank knows them.
   * @throws `RESULT_UNAVAILABLE` with the reason if it does not; `RESULT_PRUNED`, `INPUT_UNREADABLE`
   */
  async openCorrections(epoch: number, name: ListName): Promise<RenderedCorrections> {
    return this.#expectStore().renderCorrections(epoch, name);
  }

  /** Throws what {@link openCorrections} throws, unless finding that out takes longer than a page waits. */
  async checkCorrections(epoch: number, name: ListName): Promise<void> {
    await withinPageWait(this.openCorrections(epoch, name));
  }

  /**
   * Lists the files of evidence, of all manifests.
   * @throws a system error
   */
  async evidence(): Promise<EvidenceFile[]> {
    const names = await namesIn(join(this.directory, EVIDENCE_FOLDER));
    const paths = names.filter((name) => name.endsWith('.json')).map((name) => join(EVIDENCE_FOLDER, name));
    return Promise.all(paths.sort().map(async (path) => ({ path, fault: await this.#faultIn(path) })));
  }

  async #faultIn(path: string): Promise<ProvenFault | null> {
    try {
      if (!this.#faults.has(path)) {
        const text = await asyncFiles().readFile(join(this.directory, path), 'utf8');
        this.#faults.set(path, v.parse(faultSummary, JSON.parse(text)));
      }
      return this.#faults.get(path)!;
    } catch {
      return null;
    }
  }

  /** Reads the summary of an epoch. An unreadable folder is reported in the result. */
  async read(epoch: number): Promise<PastEpoch | UnreadableEpoch> {
    try {
      const summary = await this.summaries.read(epoch);
      return { ...summary, files: offeredFiles(summary) };
    } catch (error) {
      const fault = isConcordatError(error) ? failureLine(error) : `seal.json: ${systemReason(error)}`;
      return { epoch, fault };
    }
  }

  #expectStore(): ResultSource {
    return this.store ?? throwInputError(this.directory, 'it has no breaks without the node’s store');
  }

  /** Returns the newest epoch, or null if there is none or it is unreadable. */
  async latest(index = new ResultIndex(this.directory)): Promise<PastEpoch | null> {
    const epoch = unlessRefused(() => index.last()) ?? null;
    const past = epoch === null ? null : await this.read(epoch);
    return past && !('fault' in past) ? past : null;
  }
}

/** Yields the pieces after links and timers have had a turn. */
async function* inNextTurn(pieces: AsyncIterable<string>): AsyncGenerator<string> {
  await nextTurn();
  yield* pieces;
}

/** The epochs whose results a node still has to ask its peers about, and the peers that have answered. */

import * as v from 'valibot';
import { unlessRefused } from '../../../errors/error.js';
import { existsSync } from '../../../system/files.js';
import { jsonText, readJsonAs } from '../../../system/json-file.js';
import { replaceFile } from '../../../system/output.js';
import { hex32, naturalNumber } from '../../storage/shapes.js';

/** The name of the file in a manifest's store folder. Without it, a node only searches and asks again. */
export const GAPS_FILE = 'fetching.json';

const NEEDS = ['rows', 'certificate', 'announcement'] as const;

/**
 * The reason to ask about an epoch:
 * - `rows`: the bank lacks the result.
 * - `certificate`: it has the sealed rows, but no certified output of the reconcile function.
 * - `announcement`: it has fetched a certificate of which the other honest banks may not know.
 */
export type Need = (typeof NEEDS)[number];

/** An epoch about which each peer is asked. */
export interface Gap {
  readonly need: Need;
  /** The peers that have left the epoch, and have nothing better than this bank. */
  readonly answered: ReadonlySet<number>;
}

const markShape = v.object({
  /** The root of the base that was stored last. */
  base: hex32,
  /** The position of that base in its store, or null for the empty base. */
  position: v.nullable(naturalNumber),
  /** A version in the store of breaks. */
  breaks: v.nullable(naturalNumber),
});

/** Some contents of a node's stores, whose absence shows that a store has been lost. */
export type StoreMark = v.InferOutput<typeof markShape>;

const searchShape = v.object({
  before: naturalNumber,
  except: v.array(naturalNumber),
  mark: markShape,
  /** The epoch from which kept results are next examined again. */
  recheckFrom: v.optional(naturalNumber),
});

/** The extent of the search for gaps: all epochs before `before`, apart from those in `except`. */
export type SearchState = v.InferOutput<typeof searchShape>;

const fileShape = v.object({
  version: v.literal(1),
  gaps: v.array(
    v.object({ epoch: naturalNumber, need: v.picklist(NEEDS), answered: v.array(naturalNumber) }),
  ),
  searched: v.optional(searchShape),
});

/**
 * The gaps in a node's results, with the answers of the peers under one manifest. They are stored, so that a
 * nightly program neither reads all its results every night, nor asks for a certificate that never existed.
 */
export class Gaps {
  /** The extent of the search that had found the gaps in the file. */
  readonly searched: SearchState | null;
  readonly #gapByEpoch = new Map<number, Gap>();
  #savedText: string;
  #isChanged = false;

  /** Reads the file, unless it is missing or damaged. */
  constructor(private readonly file: string) {
    const stored = existsSync(file) ? unlessRefused(() => readJsonAs(fileShape, file)) : null;
    for (const { epoch, need, answered } of stored?.gaps ?? []) {
      this.#gapByEpoch.set(epoch, { need, answered: new Set(answered) });
    }
    this.searched = stored?.searched ?? null;
    this.#savedText = stored ? jsonText(stored) : '';
  }

  /** Whether a gap has changed since the last save. */
  get isChanged(): boolean {
    return this.#isChanged;
  }

  get size(): number {
    return this.#gapByEpoch.size;
  }

  /** The epochs that have a gap, in the order in which they were added or reopened. */
  get epochs(): number[] {
    return [...this.#gapByEpoch.keys()];
  }

  get(epoch: number): Gap | undefined {
    return this.#gapByEpoch.get(epoch);
  }

  set(epoch: number, need: Need, answered: Iterable<number> = []): void {
    this.#gapByEpoch.set(epoch, { need, answered: new Set(answered) });
    this.#isChanged = true;
  }

  delete(epoch: number): void {
    if (this.#gapByEpoch.delete(epoch)) this.#isChanged = true;
  }

  /** Forgets the answers about the `count` epochs without rows that have waited longest for that. */
  reopen(count: number): void {
    const lacking = [...this.#gapByEpoch].filter(([, gap]) => gap.need === 'rows' && gap.answered.size > 0);
    for (const [epoch] of lacking.slice(0, count)) {
      this.delete(epoch);
      this.set(epoch, 'rows');
    }
  }

  /**
   * Stores the gaps durably, with the extent of the search that has found them.
   * @throws `OUTPUT_FAILED`
   */
  save(searched: SearchState): void {
    const gaps = [...this.#gapByEpoch].map(([epoch, { need, answered }]) => ({
      epoch,
      need,
      answered: [...answered],
    }));
    const text = jsonText({ version: 1, gaps, searched });
    if (text !== this.#savedText) replaceFile(this.file, text);
    this.#savedText = text;
    this.#isChanged = false;
  }
}

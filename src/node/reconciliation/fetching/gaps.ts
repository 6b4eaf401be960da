/** The epochs whose results a node still has to ask its peers about, and the peers that have answered. */

import * as v from 'valibot';
import { unlessRefused } from '../../../errors/error.js';
import { existsSync } from '../../../system/files.js';
import { jsonText, readJsonAs } from '../../../system/json-file.js';
import { replaceFile } from '../../../system/output.js';
import { naturalNumber } from '../../ledger/observations.js';

/** The name of the file in a manifest's store folder. Without it, a node only asks its peers again. */
export const GAPS_FILE = 'fetching.json';

const NEEDS = ['rows', 'certificate', 'announcement'] as const;

/**
 * The reason to ask about an epoch:
 * - `rows`: the bank lacks the result.
 * - `certificate`: it has the sealed rows, but no certified output of the reconcile function.
 * - `announcement`: it has fetched a certificate of which the other honest banks may not know.
 */
export type Need = (typeof NEEDS)[number];

/** An epoch about which each peer is asked once. */
export interface Gap {
  readonly need: Need;
  /** The peers that have left the epoch, and have nothing better than this bank. */
  readonly answered: ReadonlySet<number>;
}

const fileShape = v.object({
  version: v.literal(1),
  gaps: v.array(
    v.object({ epoch: naturalNumber, need: v.picklist(NEEDS), answered: v.array(naturalNumber) }),
  ),
});

/**
 * The gaps in a node's results under one manifest. They are stored, so that a nightly program does not ask
 * every night for a certificate that never existed.
 */
export class Gaps {
  readonly #gapByEpoch = new Map<number, Gap>();
  #savedText: string;
  #isChanged = false;

  /** Reads the file, unless it is missing or damaged. */
  constructor(private readonly file: string) {
    const stored = existsSync(file) ? unlessRefused(() => readJsonAs(fileShape, file)) : null;
    for (const { epoch, need, answered } of stored?.gaps ?? []) {
      this.#gapByEpoch.set(epoch, { need, answered: new Set(answered) });
    }
    this.#savedText = this.#text();
  }

  get size(): number {
    return this.#gapByEpoch.size;
  }

  /** The epochs that have a gap, in no particular order. */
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

  /**
   * Stores the gaps durably, if they have changed.
   * @throws `OUTPUT_FAILED`
   */
  save(): void {
    if (!this.#isChanged) return;
    const text = this.#text();
    if (text !== this.#savedText) replaceFile(this.file, text);
    this.#savedText = text;
    this.#isChanged = false;
  }

  /** Returns the text of the file. It leaves out the gaps that the result folders show by themselves. */
  #text(): string {
    const gaps = [...this.#gapByEpoch]
      .filter(([, { need, answered }]) => need === 'announcement' || answered.size > 0)
      .map(([epoch, { need, answered }]) => ({ epoch, need, answered: [...answered] }));
    return jsonText({ version: 1, gaps });
  }
}

import { type Result, storedChanges } from '../../data/outcome/result.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { sealDocument } from '../../protocol/seal/documents.js';
import { sealedOutcome } from '../../protocol/seal/sealed-outcome.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import type { FileContent } from '../../system/output.js';
import { outcomePage } from '../html/node-page.js';
import { nameOutcome } from '../model/outcome-details.js';
import { analysisOf } from '../text/advice.js';
import { breaksCsv } from './breaks-csv.js';
import { jsonText } from './formats.js';
import { explainJsonl } from './result-texts.js';
import { CHANGES_FILE, changesCsv } from './table-csv.js';

/** A sealed epoch as one bank holds it. */
export interface BankResult {
  /** The manifest under which the epoch was sealed. */
  readonly manifest: Manifest;
  /** The name of the bank. */
  readonly bank: string;
  /** The value that `Node.reconcile` resolves with, or the `sealed` output of a `Bank`. */
  readonly sealed: SealedOutput;
}

/** The options for writing the files of a result. */
export interface ResultStyle {
  /** The result from which `changes.csv` starts. By default it is the empty table, so every row is added. */
  readonly previous?: Result | null;
  /**
   * The files in which cells that a spreadsheet would run as formulas get a leading apostrophe. The default,
   * `breaks`, covers breaks.csv. `all` also covers changes.csv, whose text then differs from the agreed
   * values.
   */
  readonly neutralise?: 'none' | 'breaks' | 'all';
  /**
   * Whether to also write `breaks-unmasked.csv`, which shows the values of sensitive fields. It has no effect
   * if the schema has none. False by default.
   */
  readonly unmaskedBreaks?: boolean;
  /**
   * Whether to also write `advice.json`: the systematic errors behind breaks, and suggested values for
   * undecided cells. report.html always shows both.
   */
  readonly advice?: boolean;
}

/**
 * Returns the files of a sealed epoch by name: `changes.csv`, `breaks.csv`, `explain.jsonl`, `seal.json` and
 * `report.html`. They show only what this bank may know of other banks' records. Writing them takes time in proportion
 * to the changes and the breaks; `wholeTableFiles` has the table itself.
 *
 * @returns the texts; tables are iterables of pieces of text that can be read once
 * @throws `OutcomeError`
 */
export function outcomeFiles(
  result: BankResult,
  { previous = null, neutralise = 'breaks', unmaskedBreaks = false, advice = false }: ResultStyle = {},
): Map<string, FileContent> {
  const { manifest, bank, sealed } = result;
  const { seal } = sealed;
  const outcome = sealedOutcome(sealed, bank);
  const { schema } = manifest;
  const details = nameOutcome(manifest, outcome);
  const tableStyle = { isNeutral: neutralise === 'all' };
  const breaksStyle = { isNeutral: neutralise !== 'none', reportOf: bank };
  const files = new Map<string, FileContent>();
  files.set(CHANGES_FILE, changesCsv(schema, storedChanges(previous, outcome), tableStyle));
  files.set('breaks.csv', breaksCsv(details.breaks, breaksStyle));
  if (unmaskedBreaks && details.unmaskedBreaks)
    files.set('breaks-unmasked.csv', breaksCsv(details.unmaskedBreaks, breaksStyle));
  files.set('explain.jsonl', explainJsonl(schema, details.explanations));
  if (advice) files.set('advice.json', jsonText({ version: 1, ...analysisOf(details) }));
  files.set('seal.json', jsonText(sealDocument(manifest, seal)));
  return files.set('report.html', outcomePage({ ...result, sealed: { ...sealed, outcome }, details }));
}

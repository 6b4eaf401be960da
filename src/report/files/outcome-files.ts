import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { sealDocument } from '../../protocol/seal/documents.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import { replaceDirectory } from '../../system/output.js';
import { outcomePage } from '../html/node-page.js';
import { nameOutcome } from '../model/outcome-details.js';
import { analysisOf } from '../text/advice.js';
import { breaksCsv } from './breaks-csv.js';
import { jsonText } from './formats.js';
import { explainJsonl, reconciledCsv } from './result-texts.js';
import { TREE_FILE, treeJson } from './tree-file.js';

/** The errors for an epoch whose files cannot be written. */
export type OutcomeError =
  /** The bank has the seal but not the result, because it was down or is behind. */
  | { readonly code: 'OUTCOME_MISSING'; readonly epoch: number }
  /**
   * The bank computed a result that differs from the sealed one, because its rules differ from the others'.
   */
  | { readonly code: 'OUTCOME_UNSEALED'; readonly epoch: number };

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
  /**
   * The files in which cells that a spreadsheet would run as formulas get a leading apostrophe. The default,
   * `breaks`, covers breaks.csv. `all` also covers reconciled.csv, whose text then differs from the agreed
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
 * Returns the files of a sealed epoch by name, as `concordat reconcile --for BANK` writes them:
 * `reconciled.csv`, `breaks.csv`, `explain.jsonl`, `seal.json`, `tree.json` and `report.html`. They show only
 * what this bank may know of other banks' records. The manifest is not included, because every bank has it
 * from the setup.
 *
 * @returns the texts; tables are iterables of lines that can be read once
 * @throws {@link OutcomeError}
 */
export function outcomeFiles(
  result: BankResult,
  { neutralise = 'breaks', unmaskedBreaks = false, advice = false }: ResultStyle = {},
): Map<string, string | Iterable<string>> {
  const { manifest, bank, sealed } = result;
  const { epoch, outcome, seal } = sealed;
  if (outcome === null)
    throw new ConcordatError<OutcomeError>(
      { code: 'OUTCOME_MISSING', epoch },
      `${bank} has the seal of epoch ${epoch} and not its rows: it was away, or too late`,
    );
  if (!equalBytes(outcome.root, seal.root))
    throw new ConcordatError<OutcomeError>(
      { code: 'OUTCOME_UNSEALED', epoch },
      `what ${bank} computed for epoch ${epoch} is not what was sealed: compare its rules with those of the others`,
    );
  const { schema } = manifest;
  const details = nameOutcome(manifest, outcome);
  const tableStyle = { isNeutral: neutralise === 'all' };
  const breaksStyle = { isNeutral: neutralise !== 'none', reportOf: bank };
  const files = new Map<string, string | Iterable<string>>();
  files.set('reconciled.csv', reconciledCsv(schema, details.rows, tableStyle));
  files.set('breaks.csv', breaksCsv(details.breaks, breaksStyle));
  if (unmaskedBreaks && details.unmaskedBreaks)
    files.set('breaks-unmasked.csv', breaksCsv(details.unmaskedBreaks, breaksStyle));
  files.set('explain.jsonl', explainJsonl(schema, details.explanations));
  if (advice) files.set('advice.json', jsonText({ version: 1, ...analysisOf(details) }));
  files.set('seal.json', jsonText(sealDocument(manifest, seal)));
  if (outcome.tree) files.set(TREE_FILE, treeJson(schema, details.rows, outcome.tree, tableStyle));
  return files.set('report.html', outcomePage({ ...result, sealed: { ...sealed, outcome }, details }));
}

/**
 * Writes {@link outcomeFiles} into a directory, all or none: each file is written under a temporary name,
 * synced and renamed. Other files in the directory are left alone.
 *
 * @returns the paths of the files
 * @throws {@link OutcomeError}; `OUTPUT_FAILED` if the directory cannot be written
 */
export function writeOutcome(directory: string, result: BankResult, style: ResultStyle = {}): string[] {
  const files = outcomeFiles(result, style);
  replaceDirectory(directory, files);
  return [...files.keys()].map((name) => join(directory, name));
}

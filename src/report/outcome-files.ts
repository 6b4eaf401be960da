import { join } from 'node:path';
import { equalBytes } from '../crypto/encoding/bytes.js';
import { ConcordatError } from '../crypto/encoding/error.js';
import type { Manifest } from '../protocol/config/manifest.js';
import { sealDocument } from '../protocol/seal/documents.js';
import type { SealedOutput } from '../protocol/wire/effects.js';
import { replaceDirectory } from '../system/output.js';
import { explainJsonl, jsonText, reconciledCsv } from './artifacts.js';
import { breaksCsv } from './breaks-csv.js';
import { TREE_FILE, treeJson } from './files/tree-file.js';
import { nameOutcome } from './model/outcome-details.js';
import { outcomePage } from './outcome-page.js';
import { analysisOf } from './text/advice.js';

/** Why an epoch has no files. */
export type OutcomeError =
  /** This bank has the seal and no result: it was away, or is behind. */
  | { readonly code: 'OUTCOME_MISSING'; readonly epoch: number }
  /** What this bank computed is not what was sealed: its rules are not those of the others. */
  | { readonly code: 'OUTCOME_UNSEALED'; readonly epoch: number };

/** A sealed epoch as a bank's node gives it, and whose it is. */
export interface BankResult {
  /** The manifest under which it was sealed. */
  readonly manifest: Manifest;
  /** Name of the bank that holds the outcome, to which it is told. */
  readonly bank: string;
  /** What `Node.reconcile` resolves with, or the output `sealed` of a `Bank`. */
  readonly sealed: SealedOutput;
}

/** How files are written. */
export interface ResultStyle {
  /**
   * In which files cells that a spreadsheet would run get an apostrophe: `breaks` in breaks.csv, the default; `all` in
   * reconciled.csv too, which then has another text than was agreed.
   */
  readonly neutralise?: 'none' | 'breaks' | 'all';
  /** Where fields are sensitive: also write `breaks-unmasked.csv`, which has their values. False by default. */
  readonly unmaskedBreaks?: boolean;
  /** Whether `advice.json` is written too: the rules behind breaks and advice for open cells, which the report always has. */
  readonly advice?: boolean;
}

/**
 * The result of an epoch as `concordat reconcile --for BANK` writes it, by the name of the file: `reconciled.csv`, `breaks.csv`,
 * `explain.jsonl`, `seal.json`, `tree.json` and `report.html`. Of other banks' records there is in it what this bank may know. The manifest is
 * not among them: each bank has it from the founding.
 *
 * @returns texts, those of tables in pieces, which can be read once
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
  return new Map<string, string | Iterable<string>>([
    ['reconciled.csv', reconciledCsv(schema, details.rows, { isNeutral: neutralise === 'all' })],
    ['breaks.csv', breaksCsv(details.breaks, { reportOf: bank, isNeutral: neutralise !== 'none' })],
    ...(unmaskedBreaks && details.unmaskedBreaks
      ? ([
          [
            'breaks-unmasked.csv',
            breaksCsv(details.unmaskedBreaks, { reportOf: bank, isNeutral: neutralise !== 'none' }),
          ],
        ] as const)
      : []),
    ['explain.jsonl', explainJsonl(schema, details.explanations)],
    ...(advice ? [['advice.json', jsonText({ version: 1, ...analysisOf(details) })] as const] : []),
    ['seal.json', jsonText(sealDocument(manifest, seal))],
    ...(outcome.tree
      ? [
          [
            TREE_FILE,
            treeJson(schema, details.rows, outcome.tree, { isNeutral: neutralise === 'all' }),
          ] as const,
        ]
      : []),
    ['report.html', outcomePage({ ...result, sealed: { ...sealed, outcome }, details })],
  ]);
}

/**
 * Writes {@link outcomeFiles} into a directory, all or none: they are written beside their places, synced, and renamed. Other
 * files there are left alone.
 *
 * @returns the paths of the files
 * @throws {@link OutcomeError}; `OUTPUT_FAILED` when the directory cannot be written
 */
export function writeOutcome(directory: string, result: BankResult, style: ResultStyle = {}): string[] {
  const files = outcomeFiles(result, style);
  replaceDirectory(directory, files);
  return [...files.keys()].map((name) => join(directory, name));
}

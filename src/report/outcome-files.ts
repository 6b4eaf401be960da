import type { Manifest } from '../consortium/manifest/manifest.js';
import type { Seal } from '../protocol/seal/seal.js';
import { breaksCsv } from './files/breaks-csv.js';
import { explainJsonl } from './files/result-texts.js';
import { outcomePage } from './html/node-page.js';
import { nameOutcome, type ReportedOutcome } from './model/outcome-details.js';

/** A sealed epoch as one bank holds it. */
interface BankResult {
  /** The manifest under which the epoch was sealed. */
  readonly manifest: Manifest;
  /** The name of the bank. */
  readonly bank: string;
  readonly seal: Seal;
  readonly outcome: ReportedOutcome;
}

function* lazily(render: () => string): Generator<string> {
  yield render();
}

/**
 * Returns the reports of a sealed epoch by name: `breaks.csv`, `explain.jsonl` and `report.html`. They
 * show only what this bank may know of other banks' records. Each is rendered when it is read, and can be read once.
 * @param unmaskedBreaks whether to add `breaks-unmasked.csv`, if the schema has sensitive fields
 */
export function outcomeFiles(
  { manifest, bank, seal, outcome }: BankResult,
  unmaskedBreaks = false,
): Map<string, Iterable<string>> {
  const details = nameOutcome(manifest.schema, outcome);
  const sealed = { epoch: seal.header.epoch, inputs: seal.header.inputs, seal, outcome };
  const files = new Map([
    ['breaks.csv', breaksCsv(details.breaks, { reportOf: bank })],
    ['explain.jsonl', explainJsonl(manifest.schema, details.explanations)],
    ['report.html', lazily(() => outcomePage({ manifest, bank, sealed, details }))],
  ]);
  if (unmaskedBreaks && details.unmaskedBreaks)
    files.set('breaks-unmasked.csv', breaksCsv(details.unmaskedBreaks, { reportOf: bank }));
  return files;
}

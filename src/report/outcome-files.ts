import { lazily } from '../system/output.js';
import { breaksCsv } from './files/breaks-csv.js';
import { explainJsonl } from './files/result-texts.js';
import { type BankResult, outcomePage } from './html/node-page.js';
import { nameOutcome } from './model/outcome-details.js';

/**
 * Returns the reports of a sealed epoch by name: `breaks.csv`, `explain.jsonl` and `report.html`. They
 * show only what this bank may know of other banks' records. Each is rendered when it is read, and can be
 * read once.
 * @param unmaskedBreaks whether to add `breaks-unmasked.csv`, if the schema has sensitive fields
 */
export function outcomeFiles(result: BankResult, unmaskedBreaks = false): Map<string, Iterable<string>> {
  const { manifest, bank, outcome } = result;
  const details = nameOutcome(manifest.schema, outcome);
  const files = new Map([
    ['breaks.csv', breaksCsv(details.breaks, { reportOf: bank })],
    ['explain.jsonl', explainJsonl(manifest.schema, details.explanations)],
    ['report.html', lazily(() => outcomePage(result, details))],
  ]);
  if (unmaskedBreaks && details.unmaskedBreaks) {
    files.set('breaks-unmasked.csv', breaksCsv(details.unmaskedBreaks, { reportOf: bank }));
  }
  return files;
}

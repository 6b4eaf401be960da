import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import { REDACTED } from '../../data/schema/redaction.js';
import { checkReceipt } from '../../protocol/model/seal/receipts/check-receipt.js';
import { readReceipt } from '../../protocol/model/seal/receipts/receipt.js';
import { DRY_RUN_FACT, type Fact } from './facts.js';
import { neutralise } from './formats.js';
import { runInWords } from './seal.js';

/**
 * Verifies a receipt, and describes it as JSON and as facts for the terminal. Sensitive values are redacted
 * in both.
 * @throws as `checkReceipt`
 */
export function describeReceipt(
  manifest: Manifest,
  document: unknown,
  suite: Suite,
): { json: object; state: string; isPartialRow: boolean; verdict: string; facts: Fact[] } {
  const verified = checkReceipt(manifest, document, suite);
  const { fields, keyIndexes } = manifest.schema;
  const { undecidedFields } = verified;
  // The command line shows values as `reconciled.csv` has them, which is the only spelling that a valid
  // receipt can have.
  const { claim, key: keyTexts } = readReceipt(document);
  const key = keyIndexes.map((f, i) => (fields[f]!.sensitive ? REDACTED : keyTexts[i]!));
  const cells = fields.flatMap(({ name, sensitive }) =>
    claim.state === 'present' && !undecidedFields.includes(name)
      ? [[name, sensitive ? REDACTED : claim.row[name]] as const]
      : [],
  );
  // Values are quoted and invisible characters escaped, so that a key cannot pass for another that looks the
  // same.
  const quoted = (text: unknown): string => neutralise(JSON.stringify(text));
  const facts: Fact[] = [
    ['Consortium', manifest.body.name],
    ['Epoch', String(verified.epoch)],
    ['Run', verified.run ? runInWords(verified.run, verified.dryRun) : undefined],
    ['Result', verified.resultRoot],
    ['Signed by', listedNames(verified.signers)],
    ['Key', key.map(quoted).join(', ')],
    ...cells.map(([name, text], i): [string, string] => [i === 0 ? 'Row' : '', `${name}: ${quoted(text)}`]),
  ];
  if (undecidedFields.length > 0) facts.push(['Undecided', undecidedFields.join(', ')]);
  if (claim.state === 'undecided') facts.push(['Class', claim.class]);
  if (verified.dryRun) facts.unshift(DRY_RUN_FACT);
  const redacted = claim.state === 'present' ? { ...claim, row: Object.fromEntries(cells) } : claim;
  const isPartialRow = verified.claim.state === 'partial';
  const state = isPartialRow ? 'only partly decided' : claim.state;
  return {
    state,
    isPartialRow,
    json: { valid: true, ...verified, key, claim: redacted },
    verdict: `✔ the receipt is valid: its key is ${state}`,
    facts,
  };
}

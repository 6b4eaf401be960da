import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { SealedOutput } from '../../../src/protocol/effects/effects.js';
import { type Result, storedChanges } from '../../../src/protocol/model/outcome/result.js';
import { sealDocument } from '../../../src/protocol/model/seal/documents.js';
import { sealedOutcome } from '../../../src/protocol/steps/resolve/sealed-outcome.js';
import { changesCsv, tableStyleOf } from '../../../src/report/files/table-csv.js';
import { outcomeFiles } from '../../../src/report/outcome-files.js';
import { jsonText } from '../../../src/system/json-file.js';
import type { FileContent } from '../../../src/system/output.js';

export interface BankResult {
  readonly manifest: Manifest;
  readonly bank: string;
  readonly sealed: SealedOutput;
}

/** Renders the files of an epoch straight from a bank's output, without a store. */
export function bankFiles(
  { manifest, bank, sealed }: BankResult,
  { previous = null }: { previous?: Result | null } = {},
) {
  const { seal } = sealed;
  const own = sealedOutcome(sealed, bank);
  const outcome = { ...own, proofs: sealed.proofs };
  return new Map<string, FileContent>([
    ...outcomeFiles({ manifest, bank, seal, outcome }),
    [
      'changes.csv',
      changesCsv(manifest.schema, storedChanges(previous, outcome), tableStyleOf(outcome.list)),
    ],
    ['seal.json', jsonText(sealDocument(manifest, seal))],
  ]);
}

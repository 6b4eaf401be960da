import { sealDocument } from '../../protocol/seal/documents.js';
import { jsonText } from '../../system/json-file.js';
import type { BreakLedger, LedgerOptions } from './contract.js';
import { Ledger } from './ledger.js';
import { ledgerFiles } from './observations.js';

/**
 * Opens a bank's break ledger in the folders that `concordat node` and `concordat breaks` use. The folders
 * need not exist yet. Statements are verified as they are read, seals only by {@link BreakLedger.verify}.
 * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 * @category Break ledger
 * @experimental
 */
export async function openLedger(options: LedgerOptions): Promise<BreakLedger> {
  const ledger = new Ledger(options);
  await ledger.refresh();
  return {
    get epoch() {
      return ledger.epoch;
    },
    filesOf(sealed) {
      const manifest = options.manifestAt(sealed.epoch);
      return ledgerFiles(manifest, sealed).set('seal.json', jsonText(sealDocument(manifest, sealed.seal)));
    },
    refresh: async () => void (await ledger.refresh()),
    breaks: () => ledger.breaks(),
    setPolicy: (people, sign) => ledger.act({ type: 'policy', people }, sign),
    act: (act, sign) => ledger.act({ ...act }, sign),
    verify: () => ledger.verify(),
  };
}

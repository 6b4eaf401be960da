import { sealDocument } from '../../protocol/seal/documents.js';
import { jsonText } from '../../report/artifacts.js';
import type { BreakLedger, LedgerOptions } from './contract.js';
import { parseJsonAs } from './files.js';
import { Ledger } from './ledger.js';
import { ledgerFiles } from './observations.js';
import { signedShape } from './statements.js';

/**
 * Reads a bank's ledger of breaks from the folders in which `concordat node` and `concordat breaks` keep it; they need not exist yet.
 * Statements are verified as they are read, seals only by {@link BreakLedger.verify}.
 * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export async function openLedger(options: LedgerOptions): Promise<BreakLedger> {
  const ledger = await new Ledger(options).refresh();
  return {
    get epoch() {
      return ledger.epoch;
    },
    filesOf(sealed) {
      const manifest = options.manifestAt(sealed.epoch);
      return ledgerFiles(manifest, options.bank, sealed).set(
        'seal.json',
        jsonText(sealDocument(manifest, sealed.seal)),
      );
    },
    refresh: async () => void (await ledger.refresh()),
    breaks: () => ledger.breaks(),
    setPolicy: (people, sign) => ledger.act({ type: 'policy', people }, sign),
    act: (act, sign) => ledger.act({ ...act }, sign),
    promise: (id, due, sign) => ledger.promise(id, due, sign),
    adopt: (text) => ledger.adopt(parseJsonAs(signedShape, text, 'the promise')),
    promises: () => ledger.promises(),
    lastOverrideSet: () => ledger.overrideSets.last(),
    offer: (overrideSet) => ledger.overrideSets.offer(overrideSet),
    offered: (onFault) => ledger.overrideSets.offered(onFault),
    verify: () => ledger.verify(),
  };
}

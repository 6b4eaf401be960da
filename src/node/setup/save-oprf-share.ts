import type { ManifestSetup } from '../../protocol/tasks/manifest-setup.js';
import { sharesBeside, writeShare } from '../oprf/share-file.js';

/**
 * Stores the OPRF key share from a `ManifestSetup` where {@link openBank} and `concordat node` look for it: encrypted
 * under the bank's keys, in the folder `shares` beside its keystore. Call it once, after `setup.sign` and before you
 * send the signature. Unless the profile is `private`, there is no share, and it writes nothing.
 *
 * @param keystore the path of the bank's keystore file
 * @throws `SETUP_OUT_OF_ORDER` before `sign`; `OUTPUT_FAILED` if the file cannot be written
 * @category Running a bank
 * @experimental
 */
export function saveOprfShare(setup: ManifestSetup, keystore: string): void {
  const held = setup.heldShare();
  if (held) writeShare(sharesBeside(keystore), held.terms, held.bank, held.share, held.secrets, held.after);
}

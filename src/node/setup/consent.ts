import { manifestDocument } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { type ConsortiumConfiguration, consentFile } from '../service/reconfiguration.js';
import { writeOnce } from './bank-files.js';

/**
 * Gives a node its operator's consent to replace the manifest in force. Returns the file, whose removal withdraws it.
 * @throws if the file already holds another manifest
 */
export function writeConsent(folder: string, inForce: ConsortiumConfiguration, successor: Manifest): string {
  const file = consentFile(folder, inForce);
  writeOnce(
    file,
    manifestDocument(successor),
    'it is the consent to another manifest; delete it to withdraw that',
  );
  return file;
}

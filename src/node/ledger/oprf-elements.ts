/**
 * Looks up OPRF elements for overrides. Under the private profile, an override identifies its record by the
 * OPRF element of the record's key.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { type Override, readOverride } from '../../data/outcome/override.js';
import { readJsonAs } from './files.js';
import type { Ledger } from './ledger.js';
import { OBSERVATIONS_FILE, observationsShape } from './observations.js';
import { haveSameOprfKey } from './promises.js';
import { ledgerError } from './statements.js';

type Proposed = Omit<Override, 'number'>;
type Epochs = Pick<Ledger, 'epochs' | 'manifest'>;

/**
 * Returns a function that finds the OPRF element of an override's key, in hexadecimal. It searches the breaks
 * of the last epoch that was observed under the current OPRF key.
 */
function knownElements({ epochs, manifest }: Epochs): (override: Proposed) => string | undefined {
  const file = [...epochs.values()]
    .filter((each) => haveSameOprfKey(each.manifest, manifest))
    .map(({ folder }) => join(folder, OBSERVATIONS_FILE))
    .findLast((each) => existsSync(each));
  const breaks = file ? readJsonAs(observationsShape, file).breaks : [];
  const known = new Map(breaks.flatMap(({ secret }) => (secret.opening ? [secret.opening] : [])));
  return ({ oprfElement: _, ...plain }) =>
    known.get(toHex(readOverride(manifest.schema, { ...plain, number: 0 }).keyDigest));
}

/**
 * Adds the OPRF element of its key to an override, if the profile is private.
 * @throws `LEDGER_REFUSED` if this bank does not know the element; `VALUE_INVALID`
 */
export function withOprfElement(ledger: Epochs, override: Proposed): Proposed {
  if (!ledger.manifest.oprf) return override;
  const element =
    knownElements(ledger)(override) ??
    ledgerError('the profile is private: a bank proposes overrides only for keys that its last breaks name');
  return { ...override, oprfElement: fromHex(element) };
}

/**
 * Checks the OPRF elements of overrides against those that this bank knows. With a false element an override
 * would match no row.
 * @returns the numbers of the overrides that this bank cannot check
 * @throws `LEDGER_REFUSED` if an element is false
 */
export function checkOprfElements(ledger: Epochs, overrides: readonly Override[]): number[] {
  if (!ledger.manifest.oprf) return [];
  const find = knownElements(ledger);
  for (const each of overrides) {
    const known = find(each);
    if (known && each.oprfElement && known !== toHex(each.oprfElement))
      ledgerError(`override ${each.number} has a false OPRF element for its key`);
  }
  return overrides.filter((each) => !find(each)).map(({ number }) => number);
}

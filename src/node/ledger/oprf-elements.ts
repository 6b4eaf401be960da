import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { type Override, readOverride } from '../../data/outcome/override.js';
import { readJsonAs } from './files.js';
import type { Ledger } from './ledger.js';
import { observationsShape } from './observations.js';
import { haveSameOprfKey } from './promises.js';
import { ledgerError } from './statements.js';

type Proposed = Omit<Override, 'number'>;
type Epochs = Pick<Ledger, 'epochs' | 'manifest'>;

/** Finds the element (hex) of an override's key among the last breaks that this bank saw under the tags in force. */
function knownElements({ epochs, manifest }: Epochs): (override: Proposed) => string | undefined {
  const file = [...epochs.values()]
    .filter((each) => haveSameOprfKey(each.manifest, manifest))
    .map(({ folder }) => join(folder, 'sightings.json'))
    .findLast((each) => existsSync(each));
  const breaks = file ? readJsonAs(observationsShape, file).breaks : [];
  const known = new Map(breaks.flatMap(({ secret }) => (secret.opening ? [secret.opening] : [])));
  return ({ oprfElement: _, ...plain }) =>
    known.get(toHex(readOverride(manifest.schema, { ...plain, number: 0 }).keyDigest));
}

/** An override with the element of its key, under the private profile. @throws `LEDGER_REFUSED`, `VALUE_INVALID` */
export function withOprfElement(ledger: Epochs, override: Proposed): Proposed {
  if (!ledger.manifest.oprf) return override;
  const element =
    knownElements(ledger)(override) ??
    ledgerError('the profile is private: a bank proposes overrides only for keys that its last breaks name');
  return { ...override, oprfElement: fromHex(element) };
}

/**
 * Under a false element an override would find no row. Returns the numbers of those that this bank cannot check.
 * @throws `LEDGER_REFUSED` where it knows another one
 */
export function checkOprfElements(ledger: Epochs, overrides: readonly Override[]): number[] {
  if (!ledger.manifest.oprf) return [];
  const find = knownElements(ledger);
  for (const each of overrides) {
    const known = find(each);
    if (known && each.oprfElement && known !== toHex(each.oprfElement))
      ledgerError(`override ${each.number} has a false element of its key`);
  }
  return overrides.filter((each) => !find(each)).map(({ number }) => number);
}

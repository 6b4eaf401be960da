// Prepares the next version of the override set for this bank's signature: a new proposal, or another bank's to co-sign.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  nextOverrideSet,
  type OverrideSet,
  type OverrideSetChange,
  overrideSetChange,
} from '../../protocol/config/override-set.js';
import { usageError } from '../../system/errors.js';
import type { Ledger } from './ledger.js';
import { ledgerError } from './statements.js';

/**
 * Builds the version of the override set that follows `last`. If `file` already holds a proposal of this
 * bank, the change is added to it.
 * @param within the number of epochs in which the version must be sealed
 * @throws `USAGE_INVALID`, `LEDGER_REFUSED`, `INPUT_UNREADABLE`
 */
export function proposeOverrides(
  ledger: Ledger,
  last: OverrideSet | null,
  { add = [], reverse = [] }: Pick<OverrideSetChange, 'add' | 'reverse'>,
  { file, within }: { file: string; within: number },
): OverrideSet {
  const { manifest, overrideSets, options } = ledger;
  const pending = existsSync(file) ? overrideSets.read(file) : null;
  if (pending && pending.version.number !== (last?.version.number ?? 0) + 1)
    usageError(`${file} does not hold the next version of the override set`);
  if (pending && !pending.version.signatures.some(({ bank }) => bank === manifest.indexOf(options.bank)))
    ledgerError(`${file} has changes that this bank has not signed`);
  const earlier = pending ? overrideSetChange(last, pending) : { add: [], reverse: [] };
  return nextOverrideSet(manifest, last, {
    add: [...earlier.add, ...add],
    reverse: [...earlier.reverse, ...reverse],
    until: ledger.epoch + within,
    salt: new Uint8Array(randomBytes(32)),
  });
}

/**
 * Reads another bank's proposal, and checks it against what the operator has agreed to.
 * @param reverses the numbers of the overrides that the operator agrees to end, separated by commas
 * @param within the most epochs for which the version may remain sealable
 * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`
 */
export function readProposedOverrides(
  { overrideSets, epoch }: Ledger,
  last: OverrideSet | null,
  { file, reverses = '', within }: { file: string; reverses?: string; within: number },
): OverrideSet {
  const proposed = overrideSets.read(file);
  // The file shows a reversal only as a missing override, and this signature may be the last one needed.
  const reversed = overrideSetChange(last, proposed).reverse.join();
  if (reversed !== reverses)
    ledgerError(
      reversed
        ? `this version ends active overrides; give --reverses ${reversed} to agree`
        : 'this version reverses nothing',
    );
  const { until } = proposed.version;
  if (until > epoch + within)
    ledgerError(`this version could be held back until epoch ${until}, which is not --within ${within}`);
  return proposed;
}

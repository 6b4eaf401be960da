import { listedNames } from '../../data/resolve/bank-names.js';
import type { Schema } from '../../data/schema/schema.js';
import { usageError } from '../../system/errors.js';

/**
 * Refuses a schema that trusts a bank that is not there, which a misspelt name would do: the next one in its list would decide,
 * or nobody.
 * @param file where the schema stands
 * @throws {@link InputOutputError} `USAGE_INVALID`
 */
export function expectKnownBanks(file: string, schema: Schema, banks: readonly string[]): void {
  for (const { name, resolve } of schema.fields) {
    if (typeof resolve === 'string' || !('authority' in resolve)) continue;
    const unknown = resolve.authority.find((bank) => !banks.includes(bank));
    if (unknown !== undefined)
      usageError(
        `${file}: fields.${name}.resolve.authority: no bank is called "${unknown}"; there are ${listedNames(banks)}`,
      );
  }
}

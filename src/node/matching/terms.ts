/** The terms that a consortium cannot combine with bilateral matching. They are refused before anybody signs. */

import { matchingRules } from '../../data/schema/matching/compile.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { usageError } from '../../system/errors.js';

/** Returns whether a schema is one for bilateral matching. */
export const isMatching = ({ matching }: Schema): boolean => matching !== undefined;

/**
 * Refuses a change of manifest from or to matching. Open items and the chain of pair results belong to one manifest.
 * @throws `USAGE_INVALID`
 */
export function expectCanSucceed(...schemas: readonly Schema[]): void {
  if (schemas.some(isMatching))
    usageError(
      'a manifest for matching has no successor or predecessor: to change members, keys or rules, create a new consortium (docs/guides/run-matching.md)',
    );
}

/**
 * Checks that the rules tell a bank with whom each row is to be matched.
 * @throws `USAGE_INVALID`, `SCHEMA_INVALID`
 */
export function expectMatchingBanks(schema: Schema, banks: number): void {
  if (banks < 2) usageError('matching takes at least two banks');
  if (banks > 2 && matchingRules(schema).counterparty === null)
    usageError(`matching among ${banks} banks needs "matching.counterparty" in the schema`);
}

/**
 * Checks a signed manifest for matching, which a program may have made without the checks of the commands.
 * @throws `USAGE_INVALID`, `SCHEMA_INVALID`
 */
export function expectMatchingManifest({ schema, banks, body }: Manifest): void {
  expectMatchingBanks(schema, banks.length);
  if (body.roles?.length) usageError('it has roles, but in matching every bank must be able to use the log');
  if (body.proofs) usageError('it requires proofs, but matching has no totals to prove');
}

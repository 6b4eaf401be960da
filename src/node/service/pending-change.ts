/** Puts a change of manifest that is not in force yet into words, for the log, `/ready` and the page. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { shortId } from './config.js';

/**
 * Says which banks consent to which successor, and what holds the change up. Returns null if there is neither.
 * @param consents the id of the successor to which each bank consents, by bank
 * @param obstacle the reason why this bank cannot go on with the change, as a clause
 */
export function describePendingChange(
  { banks, quorum }: Manifest,
  consents: ReadonlyMap<number, Uint8Array>,
  obstacle: string | null = null,
): string | null {
  const names = new Map<string, string[]>();
  for (const [bank, { id }] of banks.entries()) {
    const successor = consents.get(bank);
    if (successor) names.set(shortId(successor), [...(names.get(shortId(successor)) ?? []), id]);
  }
  const clauses = [...names].map(
    ([successor, ids]) => `manifest ${successor} has the consent of ${ids.join(', ')} (${quorum} are needed)`,
  );
  if (obstacle) clauses.push(obstacle);
  return clauses.length > 0 ? `A change of manifest is pending: ${clauses.join('; ')}` : null;
}

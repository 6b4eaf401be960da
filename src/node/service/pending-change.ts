/** Puts a change of manifest that is not in force yet into words, for the log, `/ready` and the page. */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { shortId } from './config.js';

/** Tells operators what to do about a member that never answers. */
export const REPLACE_ADVICE =
  'If a member is gone for good, replace it with `concordat node add-bank NAME --replaces OLD`';

/**
 * Says which banks consent to which successor, which banks it waits for, and what holds the change up.
 * Returns null if there is neither.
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
  const clauses = [...names].map(([successor, ids]) => {
    const awaited = banks.map(({ id }) => id).filter((id) => !ids.includes(id));
    const wait = awaited.length > 0 ? `, but not of ${awaited.join(', ')}` : '';
    return `manifest ${successor} has the consent of ${ids.join(', ')} (${quorum} are needed)${wait}`;
  });
  if (obstacle) clauses.push(obstacle);
  const advice = consents.size > 0 && consents.size < banks.length ? `. ${REPLACE_ADVICE}` : '';
  return clauses.length > 0 ? `A change of manifest is pending: ${clauses.join('; ')}${advice}` : null;
}

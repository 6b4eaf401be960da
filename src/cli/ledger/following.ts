import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { keyIdUnder } from '../../data/sketch/sketch-item.js';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import type { DraftHeader } from '../../protocol/drafts/draft.js';
import type { Sighting, Waiting } from './sightings.js';

/** A break over epochs. */
export interface Followed {
  readonly seen: Sighting;
  /** What promises have called its key: a tag is another under each key of the consortium. */
  readonly keys: readonly string[];
  readonly first: number;
  readonly last: number;
  /** Since when it has been as it is. */
  readonly since: number;
  readonly returns: number;
  cleared: number | null;
}

/**
 * Takes in the breaks of an epoch, by their ids in the ledger, and clears those that are gone.
 * @param begins the epoch since which one that is new or changed counts as what it is
 */
export function follow(
  followed: Map<string, Followed>,
  { banks, faults }: Manifest,
  { epoch, inputs, leftOut }: DraftHeader,
  sighted: readonly (readonly [string, Sighting])[],
  begins: number,
  waiting?: Waiting,
): void {
  for (const [id, seen] of sighted) {
    const old = followed.get(id);
    const isSame = old?.cleared === null && old.seen.secret.facts === seen.secret.facts;
    followed.set(id, {
      seen,
      keys: [...new Set(old?.keys).add(seen.secret.key)],
      first: old?.first ?? epoch,
      last: epoch,
      since: isSame ? old.since : begins,
      returns: old ? old.returns + Number(old.cleared !== null) : 0,
      cleared: null,
    });
  }
  // A bank that differed and stays away, or leaves records out, may have mended nothing.
  const whole = inputs.filter((_, place) => !leftOut?.[place]);
  // So many may be all who held a key that another lacks: nothing would show of it.
  if (inputs.length - whole.length > faults) return;
  const ids = new Set(waiting?.ids);
  const waits = ({ secret }: Sighting) =>
    waiting && ids.has(toHex(keyIdUnder(fromHex(waiting.idKey), fromHex(secret.key))));
  const away = banks.flatMap(({ id }, bank) => (whole.includes(bank) ? [] : [id]));
  const isUnheard = (side: Sighting['sides'][number]): boolean =>
    side.holds !== 'agreed' && side.banks.some((bank) => away.includes(bank));
  for (const each of followed.values())
    if (each.last < epoch && !each.seen.sides.some(isUnheard) && !waits(each.seen)) each.cleared ??= epoch;
}

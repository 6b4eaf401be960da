import type { Manifest } from '../../protocol/config/manifest.js';
import type { DraftHeader } from '../../protocol/proposal/draft.js';
import type { BreakObservation } from './observations.js';

/** A break over epochs. */
export interface TrackedBreak {
  readonly observation: BreakObservation;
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
export function trackBreaks(
  tracked: Map<string, TrackedBreak>,
  { banks }: Manifest,
  { epoch, inputs }: DraftHeader,
  observed: readonly (readonly [string, BreakObservation])[],
  begins: number,
): void {
  for (const [id, observation] of observed) {
    const old = tracked.get(id);
    const isSame = old?.cleared === null && old.observation.secret.facts === observation.secret.facts;
    tracked.set(id, {
      observation,
      keys: [...new Set(old?.keys).add(observation.secret.key)],
      first: old?.first ?? epoch,
      last: epoch,
      since: isSame ? old.since : begins,
      returns: old ? old.returns + Number(old.cleared !== null) : 0,
      cleared: null,
    });
  }
  // A bank that differed and is no input may have fixed nothing.
  const away = banks.flatMap(({ id }, bank) => (inputs.includes(bank) ? [] : [id]));
  const isAbsentDissenter = (side: BreakObservation['sides'][number]): boolean =>
    side.holds !== 'agreed' && side.banks.some((bank) => away.includes(bank));
  for (const each of tracked.values())
    if (each.last < epoch && !each.observation.sides.some(isAbsentDissenter)) each.cleared ??= epoch;
}

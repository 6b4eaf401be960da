import { holdersOf } from '../../protocol/model/outcome/explanations.js';
import { compareKeyText, shownKey } from './break-order.js';
import type { NamedOutcome } from './outcome-details.js';

/** The keys that one bank lacks. */
export interface LackedKeys {
  readonly bank: string;
  /** The text of each key, or its id if the reader may not know it, in ascending order. */
  readonly keys: readonly string[];
}

/**
 * Lists the keys that each input lacks, among those that have a break or an explanation. Under `abstain` a
 * missing row is no break, so only this list names it. Inputs that lack no key are left out.
 */
export function lackedKeys(
  { schema, breaks, explanations }: Pick<NamedOutcome, 'schema' | 'breaks' | 'explanations'>,
  inputs: readonly string[],
): LackedKeys[] {
  const holdersByKey = new Map(explanations.map((each) => [each.key, holdersOf(schema, each)]));
  for (const each of breaks) {
    if (!each.isRepeat) holdersByKey.set(each.keyText ?? shownKey(each), each.holders);
  }
  const sorted = [...holdersByKey.keys()].sort(compareKeyText);
  return inputs
    .map((bank) => ({ bank, keys: sorted.filter((key) => !holdersByKey.get(key)!.includes(bank)) }))
    .filter(({ keys }) => keys.length > 0);
}

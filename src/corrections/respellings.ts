import { getOrInsert } from '../data/maps.js';
import type { Schema } from '../data/schema/schema.js';
import type { Break } from '../protocol/model/outcome/breaks.js';
import { foldedKey } from '../protocol/model/outcome/similar-keys.js';

/** The owners of some keys, by a text that is equal for all spellings of a key. Undefined stands for a vote. */
type OwnersByKey = Map<string, Set<string | undefined>>;

/**
 * Finds the keys that a bank holds in one spelling, and lacks in another. A delete with an insert would lose the
 * bank's own columns, or the whole row if its database takes both spellings for one key.
 */
export class Respellings {
  readonly #held: OwnersByKey = new Map();
  readonly #lacked: OwnersByKey = new Map();

  constructor(
    private readonly bank: string,
    private readonly schema: Schema,
  ) {}

  /** Notes a break. It ignores one that is not about the existence of a known key. */
  add(each: Break): void {
    if (each.about !== 'existence' || !each.entry) return;
    const keys = each.holders.includes(this.bank) ? this.#held : this.#lacked;
    getOrInsert(keys, this.#fold(each), () => new Set()).add(each.owner);
  }

  /** Returns whether the key of a break about existence has another spelling among the noted breaks. */
  has(each: Break): boolean {
    const opposite = each.holders.includes(this.bank) ? this.#lacked : this.#held;
    const owners = opposite.size > 0 && each.entry && opposite.get(this.#fold(each));
    if (!owners) return false;
    // The keys of two owners are never one, or an owner could hold back another's changes with a look-alike.
    return !each.owner || owners.has(each.owner) || owners.has(undefined);
  }

  #fold({ entry, holders }: Break): string {
    return foldedKey(this.schema, { values: entry!.values, holders });
  }
}

/** Judges what a bank is told about its copy of other members' rows, against its real dataset. */

import { equalOrAbsent, toHex } from '../../crypto/encoding/bytes.js';
import type { Base } from '../../data/base/base.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';
import { keyDigest } from '../../data/schema/record.js';
import type { Break, Outcome } from '../../protocol/model/outcome/outcome.js';
import { keyIdUnder } from '../../protocol/model/sketch/sketch-key.js';
import { type CheckerFacts, nameKey } from './facts.js';
import { entryOfRow, idStating, ownerOf } from './owners.js';
import { isNear } from './whole-rows.js';

/** One honest input of an epoch on a base with rows. */
interface Follower {
  readonly bank: number;
  /** The bank's whole dataset. */
  readonly dataset: Dataset;
  /** The base with which the epoch began. */
  readonly base: Base;
  /** The owners whose rows the result may lack. */
  readonly pending: readonly number[];
}

/**
 * Describes each row of another member that is misreported. A copy that differs from the result is news if it
 * equals the base, and otherwise a break. A copy that equals the result is neither.
 */
export function checkCopy(
  facts: CheckerFacts,
  { bank, dataset, base, pending }: Follower,
  outcome: Outcome,
): string[] {
  const { idKey, undecidedIds } = outcome.list;
  // The break of a copy has the id of its plain key, without an owner's mark.
  const keyOf = ({ values }: Entry): string => toHex(keyIdUnder(idKey, keyDigest(facts.schema, values)));
  const byKey = (entries: readonly Entry[]) => new Map(entries.map((entry) => [keyOf(entry), entry]));
  const entriesOf = (table: Base): Entry[] => Array.from(table.rows(), (row) => entryOfRow(facts, row));
  const keysOf = (breaks: readonly Break[]) =>
    new Set(breaks.map(({ id, entry }) => (entry ? keyOf(entry) : toHex(id))));
  const held = byKey(dataset.entries);
  const before = byKey(entriesOf(base));
  const after = byKey(entriesOf(outcome.base));
  const suspended = [...outcome.base.rows()].filter(({ isSuspended }) => isSuspended);
  const undecided = new Set([
    ...suspended.map((row) => keyOf(entryOfRow(facts, row))),
    ...undecidedIds.map(({ name }) => toHex(name)),
  ]);
  const reported = { news: keysOf(outcome.news ?? []), 'a break': keysOf(outcome.breaks) };

  return [...new Map([...before, ...after, ...held])].flatMap(([key, { values }]) => {
    const owner = ownerOf(facts, values);
    if (owner === undefined || owner === bank) return [];
    const own = held.get(key);
    const agreed = after.get(key);
    const newId = own && toHex(idStating(keyIdUnder(idKey, own.keyDigest), owner));
    if (undecided.has(key) || undecided.has(newId!) || (!agreed && pending.includes(owner))) return [];

    const isEqual = equalOrAbsent(own?.bytes ?? null, agreed?.bytes ?? null);
    if (!isEqual && isTolerated(facts, own, agreed)) return [];
    const isBehind = equalOrAbsent(own?.bytes ?? null, before.get(key)?.bytes ?? null);
    const expected = isEqual ? 'nothing' : isBehind ? 'news' : 'a break';
    const kinds = Object.entries(reported).flatMap(([kind, keys]) => (keys.has(key) ? kind : []));
    const found = kinds.join(' and ') || 'nothing';
    return found === expected
      ? []
      : [`reports ${found} for its copy of ${nameKey(key)}, and not ${expected}`];
  });
}

/** Returns whether two records differ only within the tolerances, or in fields on which the first abstains. */
function isTolerated({ schema }: CheckerFacts, own: Entry | undefined, agreed: Entry | undefined): boolean {
  if (!own || !agreed || own.isPlaceholder) return false;
  return schema.fields.every(
    ({ tolerance, empty }, f) =>
      isNear(own.values[f], agreed.values[f]!, tolerance) || (empty === 'abstain' && own.values[f] === null),
  );
}

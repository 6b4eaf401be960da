/** Strategies that attack the rules on owners. They act only on a table whose rows have owners. */

import { toHex } from '../../../crypto/encoding/bytes.js';
import { OPRF_ELEMENT_LENGTH, oprfEntry } from '../../../data/oprf/wire-record.js';
import { Dataset, type Entry, entryOf } from '../../../data/records/dataset.js';
import { sortByKey } from '../../../data/records/key-order.js';
import { RecordStore } from '../../../data/records/record-store.js';
import { encodeRecord, keyDigest } from '../../../data/schema/record.js';
import type { Schema } from '../../../data/schema/schema.js';
import type { Value } from '../../../data/schema/value.js';
import { unlessRefused } from '../../../errors/error.js';
import { withholdClaims } from '../../../protocol/model/draft/offered-claims.js';
import { statedOwner } from '../../../protocol/model/sketch/owner-marks.js';
import { falsifyRecord } from '../../datasets/falsify.js';
import { defineAdversary, type RecordsContext } from '../adversary.js';
import { withhold } from '../toolkit/attack-steps.js';
import { forgeDrafts, withHoldings } from '../toolkit/forged-leader.js';

type Values = readonly Value[];

/** The fraction of the rows concerned that `forge-rows` and `withhold-rows` alter. */
const ALTERED_SHARE = 0.25;
/** The rows that `flood-rows` adds in an epoch. Under `private` each costs two OPRF evaluations. */
const FLOOD = { plain: 100, private: 6 };
/** The forged OPRF elements under which `second-rows` claims a key. */
const FORGED_IDS = 2;

/** Returns the readable records whose owner passes a test. There are none in a table without owners. */
function ownedBy(
  { entries }: Dataset,
  { owners }: RecordsContext,
  test: (owner: number) => boolean,
): Entry[] {
  return entries.filter(({ values, isPlaceholder }) => {
    const owner = owners?.ofValues(values);
    return owner !== undefined && !isPlaceholder && test(owner);
  });
}

/** Returns up to `count` copies of a row under new keys that have the same owner. */
function siblingsOf(dataset: Dataset, values: Values, count: number, context: RecordsContext): Values[] {
  const { schema } = dataset;
  const { owners, random } = context;
  const siblings = new Map<string, Values>();
  for (let attempt = 0; attempt < 4 * count && siblings.size < count; attempt++) {
    const f = random.pick(schema.keyIndexes);
    const old = values[f];
    const number = random.int(1_000_000);
    const value = typeof old === 'bigint' ? old + BigInt(number) : `${String(old).slice(0, -6)}${number}`;
    const sibling = values.with(f, value);
    if (!unlessRefused(() => encodeRecord(schema, sibling))) continue;
    const key = keyDigest(schema, sibling);
    const isSameOwner = owners!.ofValues(sibling) === owners!.ofValues(values);
    if (isSameOwner && !dataset.get(key)) siblings.set(toHex(key), sibling);
  }
  return [...siblings.values()];
}

/** Adds rows to those that the bank owns. It needs one such row, of any bank, as a pattern. */
function withFurtherRows(dataset: Dataset, count: number, context: RecordsContext): Dataset {
  const { datasets = [dataset], index, owners } = context;
  if (!owners) return dataset;
  const [pattern] = datasets.flatMap((each) => ownedBy(each, context, (owner) => owner === index));
  return pattern ? dataset.update({ records: siblingsOf(dataset, pattern.values, count, context) }) : dataset;
}

export const forgeRows = defineAdversary({
  name: 'forge-rows',
  description: "with owners: changes, removes and invents other members' rows, and claims all of that",
  records: (dataset, context) => {
    const { index, random, owners } = context;
    if (!owners) return dataset;
    const others = ownedBy(dataset, context, (owner) => owner !== index);
    const chosen = random.shuffle(others).slice(0, Math.ceil(ALTERED_SHARE * others.length));
    const records = chosen.flatMap(({ values }, i): Values[] => {
      if (i % 3 === 0) return [falsifyRecord(dataset.schema, values, random)];
      return i % 3 === 1 ? siblingsOf(dataset, values, 1, context) : [];
    });
    const removed = chosen.filter((_, i) => i % 3 === 2).map((entry) => entry.keyDigest);
    const distinct = new Map(records.map((values) => [toHex(keyDigest(dataset.schema, values)), values]));
    return dataset.update({ records: distinct.values(), removed });
  },
  claims: (claims) => claims,
});

export const withholdRows = defineAdversary({
  name: 'withhold-rows',
  description: 'with owners: claims changes and new rows of its own, but never lets them be opened',
  records: (dataset, context) => {
    const { index, random, owners } = context;
    if (!owners) return dataset;
    const own = ownedBy(dataset, context, (owner) => owner === index);
    const records = random
      .shuffle(own)
      .slice(0, Math.ceil(ALTERED_SHARE * own.length))
      .map(({ values }) => falsifyRecord(dataset.schema, values, random));
    return withFurtherRows(dataset.update({ records }), 1, context);
  },
  attack: (outgoing, { manifest }) => (manifest.owners ? withhold(outgoing, 'release', 'records') : outgoing),
});

export const floodRows = defineAdversary({
  name: 'flood-rows',
  description:
    'with owners: invents many rows of its own in every epoch, and claims them beyond its allowance',
  records: (dataset, context) => {
    const most = context.isPrivate ? FLOOD.private : FLOOD.plain;
    // A small flood stays within the limit on differences, and so reaches the other limits.
    return withFurtherRows(dataset, context.random.pick([Math.ceil(most / 8), most]), context);
  },
  claims: (claims) => claims,
});

/**
 * An owner needs no holder threshold, so it could make an honest bank disclose a record by claiming that bank's
 * digest as its own. It could also supply the missing votes for another member's key.
 */
export const claimSeenRows = defineAdversary({
  name: 'claim-seen-rows',
  description:
    "with owners: as leader, lists for the Byzantine banks the versions of owned keys that it has seen in others' sketches",
  attack: forgeDrafts((draft, seen, context) => {
    const { accomplices, manifest } = context;
    if (!manifest.owners) return null;
    const { inputs } = draft.header;
    return withHoldings(draft, seen, context, ({ id, classification }, held) => {
      if (classification.owner === undefined && statedOwner(id) === undefined) return null;
      const honest = inputs.filter((bank) => !accomplices.includes(bank));
      const version = honest.map((bank) => seen.get(bank)?.get(toHex(id))).find(Boolean);
      return version ? held.map((digest, i) => (accomplices.includes(inputs[i]!) ? version : digest)) : null;
    });
  }),
});

/** Stores records with the digests and OPRF elements that they come with. A key may occur several times. */
class ForgedStore extends RecordStore {
  constructor(
    schema: Schema,
    readonly entries: readonly Entry[],
  ) {
    super(schema);
    for (const entry of entries) this.addUnchecked(entry);
  }

  override entry(row: number): Entry {
    return this.entries[row]!;
  }

  oprfElements(row: number): Uint8Array | undefined {
    return this.entry(row).oprfElements;
  }
}

/** Nobody can check the OPRF element of a key that only its owner holds, so each forged one makes another id. */
export const secondRows = defineAdversary({
  name: 'second-rows',
  description: 'private profile: with owners, claims keys of its own under several forged OPRF elements',
  records: (dataset, context) => (context.isPrivate ? withFurtherRows(dataset, 1, context) : dataset),
  claims: (claims, { dataset, manifest, index, epoch, random }) => {
    const { schema, oprf } = dataset;
    if (!oprf || !manifest.owners) return claims;
    const offered = withholdClaims(manifest, index, epoch, claims);
    const own = offered.records.entries.filter(({ values }) => manifest.owners!.ofValues(values) === index);
    // A row of the base has one id, whatever its element.
    const added = own.filter(({ values }) => !claims.base.find(keyDigest(schema, values)));
    const forged = added.flatMap(({ bytes }) =>
      Array.from({ length: FORGED_IDS }, () =>
        oprfEntry(entryOf(schema, bytes, true), random.bytes(2 * OPRF_ELEMENT_LENGTH)),
      ),
    );
    const store = new ForgedStore(schema, [...offered.records.entries, ...forged]);
    const rows = sortByKey(store, Uint32Array.from(store.entries.keys()));
    return { ...offered, records: Dataset.ofRows(schema, store, rows, oprf) };
  },
});

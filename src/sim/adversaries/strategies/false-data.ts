/**
 * Strategies that commit to false or stale records, or misreport the records that they hold.
 */

import { concatBytes, utf8 } from '../../../crypto/encoding/bytes.js';
import { Dataset, type Entry } from '../../../data/records/dataset.js';
import { compareValues } from '../../../data/resolve/field-claims.js';
import { datedBy } from '../../../data/schema/field.js';
import type { Value } from '../../../data/schema/value.js';
import { commitmentStatement } from '../../../protocol/model/commitment/commitment.js';
import { messageTypeOf } from '../../../protocol/wire/message-codec.js';
import { sketchStatement } from '../../../protocol/wire/statements.js';
import { Random } from '../../../virtual/random.js';
import { falsifyRecord, misstateField } from '../../datasets/falsify.js';
import { claimingPlaceholders, type PlaceholderClaim } from '../../datasets/placeholders.js';
import { defineAdversary, type RecordsContext } from '../adversary.js';
import { rewriteMessages } from '../toolkit/attack-steps.js';

/** The fraction of its records that `falsify` and `collude` alter. */
const FALSIFIED_SHARE = 0.05;

export const falsify = defineAdversary({
  name: 'falsify',
  description: 'alters 5% of its records, then follows the protocol',
  records(dataset, { random }) {
    const records: Value[][] = [];
    for (const row of dataset.rows) {
      if (random.next() < FALSIFIED_SHARE) {
        records.push(falsifyRecord(dataset.schema, dataset.store.entry(row).values, random));
      }
    }
    return dataset.update({ records });
  },
});

export const collude = defineAdversary({
  name: 'collude',
  description: 'all colluding banks make the same changes to the same 5% of the records',
  records: (dataset, { sharedRandom }: RecordsContext) => {
    const seed = sharedRandom.fork('lie').bytes(32);
    return Dataset.fromRecords(
      dataset.schema,
      dataset.entries.map(({ values, keyDigest }) => {
        const choice = new Random(concatBytes(seed, keyDigest));
        return choice.next() < FALSIFIED_SHARE ? falsifyRecord(dataset.schema, values, choice) : values;
      }),
    );
  },
});

export const garbageSketch = defineAdversary({
  name: 'garbage-sketch',
  description: 'sends random bytes instead of the symbols of its sketch',
  attack: (outgoing, context) =>
    rewriteMessages(outgoing, context, (message) => {
      const part =
        message.type === 'commitment' ? message.sketch : message.type === 'sketch' ? message : null;
      if (!part) return message;
      const unsigned = { ...part, symbols: context.random.bytes(part.symbols.length) };
      const sketch = { ...unsigned, signature: context.sign(sketchStatement(unsigned)) };
      return message.type === 'commitment' ? { ...message, sketch } : { ...sketch, type: 'sketch' };
    }),
});

/**
 * The fraction of its records for which `false-attestation` claims a different version than it deals.
 */
const MISCLAIMED_SHARE = 0.25;

/**
 * Deals one version of a record, but claims another in its sketch and its column. Both versions are
 * false, so the true version has the same number of holders either way.
 */
export const falseAttestation = defineAdversary({
  name: 'false-attestation',
  description:
    'for a quarter of its records, deals one version and claims another in its sketch and its votes',
  records: (dataset, { random }) => {
    const falsified = (): Entry[] => {
      const rows = dataset.entries.map(({ values }) => falsifyRecord(dataset.schema, values, random));
      return [...Dataset.fromRecords(dataset.schema, rows).entries];
    };
    const dealt = falsified();
    const claimed = falsified();
    const entries = dataset.entries.map((entry, i) =>
      random.next() < MISCLAIMED_SHARE ? { ...dealt[i]!, digest: claimed[i]!.digest } : entry,
    );
    return Dataset.unchecked(dataset.schema, entries);
  },
});

/**
 * Changes every record, so that every key enters the conflict table. Together with an honest bank's error, or
 * with accomplices that make the same change, this can turn a settled key into a disputed one that has to be
 * opened. All accomplices make the same change on half of the keys.
 */
export const disputeStorm = defineAdversary({
  name: 'dispute-storm',
  description:
    'commits to a false version of every record, half of them shared with its accomplices, to force records to be opened',
  records: (dataset, { random, sharedRandom }) => {
    const seed = sharedRandom.fork('storm').bytes(32);
    const rows = dataset.entries.map(({ values, keyDigest }) => {
      const shared = new Random(concatBytes(seed, keyDigest, utf8('version')));
      return misstateField(dataset.schema, values, shared.chance(0.5) ? shared : random);
    });
    return Dataset.fromRecords(dataset.schema, rows);
  },
});

/** The fraction of its records for which `false-placeholders` claims a placeholder of its own making. */
const UNREADABLE_SHARE = 0.5;

/**
 * Attacks the rule that a placeholder weighs no more than a withheld version. It copies a placeholder of another
 * bank for every key that has one, which can settle that key. All accomplices also claim placeholders for the
 * same other keys, with any index and beyond any limit. Without `maxUnreadableRows`, dealing one is a provable
 * fault.
 */
export const falsePlaceholders = defineAdversary({
  name: 'false-placeholders',
  description: 'claims that it cannot read half of its rows, and copies the placeholders of other banks',
  records: (dataset, { datasets = [], index, random, sharedRandom }) => {
    const seed = sharedRandom.fork('placeholders').bytes(32);
    const invented = dataset.entries
      .filter(({ keyDigest }) => new Random(concatBytes(seed, keyDigest)).chance(UNREADABLE_SHARE))
      .map(({ values }): PlaceholderClaim => ({ values, bank: random.pick([index, random.int(256)]) }));
    const copied = datasets.flatMap(({ entries }, bank) =>
      entries.filter(({ isPlaceholder }) => isPlaceholder).map(({ values }) => ({ values, bank })),
    );
    return claimingPlaceholders(dataset, [...invented, ...copied]);
  },
});

/** The fraction of the old records to which `stale-values` gives the newest date. */
const POSTDATED_SHARE = 0.5;

/**
 * Attacks the rule that f + 1 holders of a newer value win under `latest`. For each key, it claims the oldest
 * record of any bank, which can complete a clear majority for that record. On half of the keys, all
 * accomplices give that record the newest date of any bank instead, so that its values look new.
 */
export const staleValues = defineAdversary({
  name: 'stale-values',
  description: 'if a field has the rule latest, backs the oldest record of each key, or passes it off as new',
  records: (dataset, { datasets = [], sharedRandom }) => {
    const { fields } = dataset.schema;
    const date = fields.findIndex(({ name }) => fields.some((field) => datedBy(field) === name));
    if (date < 0) return dataset;

    const seed = sharedRandom.fork('stale').bytes(32);
    const records = dataset.entries.flatMap(({ keyDigest }) => {
      const oldestFirst = datasets
        .flatMap((each) => each.get(keyDigest) ?? [])
        .filter(({ isPlaceholder, values }) => !isPlaceholder && values[date] !== null)
        .map(({ values }) => values)
        .sort((a, b) => compareValues(a[date]!, b[date]!));
      const [oldest] = oldestFirst;
      if (!oldest) return [];
      const isPostdated = new Random(concatBytes(seed, keyDigest)).chance(POSTDATED_SHARE);
      return [isPostdated ? oldest.with(date, oldestFirst.at(-1)![date]!) : oldest];
    });
    return dataset.update({ records });
  },
});

/** The number of commitments for made-up runs that accompany each real one. */
const FALSE_RUNS = 3;

/** Attacks the rule that a draft has the inputs of one run, the latest. */
export const staleRun = defineAdversary({
  name: 'stale-run',
  description: 'stays in the first run of each epoch, and also signs commitments for ever new runs',
  accepts: ({ input, bank }) => input.type !== 'start' || bank.neededRuns.length === 0,
  attack: (outgoing, { decode, encode, sign, step }) =>
    outgoing.flatMap((send) => {
      const message = messageTypeOf(send.bytes) === 'commitment' ? decode(send.bytes) : null;
      if (message?.type !== 'commitment') return [send];
      const madeUp = Array.from({ length: FALSE_RUNS }, (_, i) => {
        const unsigned = { ...message.commitment, run: Number.MAX_SAFE_INTEGER - FALSE_RUNS * step - i };
        const commitment = { ...unsigned, signature: sign(commitmentStatement(unsigned)) };
        return { ...send, bytes: encode({ ...message, commitment }) };
      });
      return [...madeUp, send];
    }),
});

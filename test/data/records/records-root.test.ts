import fc from 'fast-check';
import { expect, it } from 'vitest';
import { joinBytes, uint64 } from '../../../src/crypto/encoding/bytes.js';
import * as merkle from '../../../src/crypto/merkle/merkle.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { recordsRoot } from '../../../src/data/records/records-root.js';

const schema = defineSchema({
  name: 'a',
  version: 1,
  absence: 'vote',
  key: ['key'],
  fields: { key: { type: 'integer' }, value: { type: 'integer' } },
});
const datasetOf = (length: number) =>
  Dataset.fromRecords(
    schema,
    Array.from({ length }, (_, i) => [BigInt(i), 0n]),
  );

/** Computes the root as docs/reference/protocol.md specifies it. */
function specified(entries: readonly { keyDigest: Uint8Array; digest: Uint8Array }[]): Uint8Array {
  let count = 1;
  while (entries.length > 8 * count) count *= 2;
  const buckets = Array.from({ length: count }, (): Uint8Array[] => []);
  for (const { keyDigest, digest } of entries)
    buckets[Math.floor(((256 * keyDigest[0]! + keyDigest[1]!) * count) / 65536)]!.push(digest);
  return merkle.root(buckets.map((digests) => merkle.leafHash(joinBytes(digests))));
}

it('the root depends only on the current records, not on earlier updates or computations', () => {
  const keys = fc.uniqueArray(fc.nat(90), { maxLength: 20 });
  fc.assert(
    fc.property(fc.nat(80), fc.array(fc.tuple(keys, keys), { maxLength: 5 }), (size, steps) => {
      const copies = [datasetOf(size)];
      for (const [step, [set, gone]] of steps.entries()) {
        const dataset = copies.at(-1)!;
        recordsRoot(dataset.store, dataset.rows);
        copies.push(
          dataset.update({
            records: set.map((key) => [BigInt(key), BigInt(step)]),
            removed: gone.flatMap((place) => dataset.entries[place]?.keyDigest ?? []),
          }),
        );
      }
      for (const { store, rows, entries } of [...copies.toReversed(), ...copies])
        expect(recordsRoot(store, rows)).toEqual(specified(entries));
    }),
  );
});

it('adding or removing a record rereads only its bucket', () => {
  const { store, rows } = datasetOf(1000);
  let read = 0;
  const digests = new Proxy(store.digestsAround(0).digests, {
    get: (all, at) => {
      read++;
      return Reflect.get(all, at);
    },
  });
  const watched = { digestsAround: () => ({ ...store.digestsAround(0), digests }) };
  recordsRoot(watched, rows);
  expect(read).toBe(32 * 1000);
  recordsRoot(watched, rows.subarray(1));
  recordsRoot(watched, rows);
  expect(read).toBeLessThan(32 * 1040);
});

it.each([4095, 4096, 20_000])(
  '%i keys that were chosen to share a bucket are all under the root',
  (length) => {
    const digests = Array.from({ length }, (_, i) => joinBytes([new Uint8Array(24), uint64(i)]));
    const entries = digests.map((digest) => ({ keyDigest: digest, digest }));
    const block = { first: 0, keyDigests: joinBytes(digests), digests: joinBytes(digests) };
    expect(recordsRoot({ digestsAround: () => block }, Uint32Array.from(digests.keys()))).toEqual(
      specified(entries),
    );
  },
);

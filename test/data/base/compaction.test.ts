import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareBytes } from '../../../src/crypto/encoding/bytes.js';
import type { Base } from '../../../src/data/base/base.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { changesAgainstBase, heldRecord, rebase } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { carryCensus, censusOfBase } from '../../../src/data/owners/census.js';
import { Owners } from '../../../src/data/owners/owners.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { encodeRecord, keyDigest } from '../../../src/data/schema/record.js';
import { finish } from '../../../src/data/steps.js';
import { range, transfer } from './base-fixture.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  owner: { field: 'id', from: 1, to: 1 },
  fields: { id: { type: 'string' } },
});
const format = { schema, oprf: null };
const IDS = range(0, 300).map(String);
const digestOf = (id: string) => keyDigest(schema, [id]);

/** Returns the base that has exactly these ids, of which the first is suspended. */
function withIds(base: Base, ids: readonly string[]): Base {
  const numbersOf = (some: readonly string[]) => some.flatMap((id) => base.find(digestOf(id))?.number ?? []);
  return base.apply({
    salt: new Uint8Array(32),
    records: ids
      .filter((id) => !base.find(digestOf(id)))
      .map((id) => ({ keyDigest: digestOf(id), bytes: encodeRecord(schema, [id]) }))
      .sort((a, b) => compareBytes(a.keyDigest, b.keyDigest)),
    removed: numbersOf(IDS.filter((id) => !ids.includes(id))).sort((a, b) => a - b),
    suspended: numbersOf(ids.slice(0, 1)),
  });
}

const tables = fc
  .tuple(fc.nat(299), fc.constantFrom(0, 1, 5, 40, 200, 300))
  .map(([first, count]) => IDS.slice(first).concat(IDS.slice(0, first)).slice(0, count));

it('a table with owners keeps its rows, its proofs and its counts however many tombstones it drops', () => {
  const property = fc.property(fc.array(tables, { minLength: 3, maxLength: 6 }), tables, (history, copy) => {
    const owners = new Owners(schema, ['north', 'south'], { north: ['1'], south: ['2'] });
    const peer = memoryBases(format);
    let base = memoryBases(format).empty;
    let claims = changesAgainstBase(
      base,
      Dataset.fromRecords(
        schema,
        copy.map((id) => [id]),
      ),
    );
    for (const ids of history) {
      const next = withIds(base, ids);
      expect(next.summary.rows).toBe(ids.length);
      expect(next.summary.leaves).toBeLessThanOrEqual(1 + 2 * ids.length);
      expect(IDS.filter((id) => next.find(digestOf(id)))).toEqual(IDS.filter((id) => ids.includes(id)));
      expect(IDS.filter((id) => next.find(digestOf(id))?.isSuspended)).toEqual(
        ids.slice(0, 1).filter((id) => base.find(digestOf(id))),
      );
      for (const id of IDS.filter((each) => !ids.includes(each)).slice(0, 20)) {
        const gap = next.openGap(digestOf(id))!;
        expect(
          [compareBytes(gap.keyDigest, digestOf(id)), compareBytes(digestOf(id), gap.nextKeyDigest)].map(
            Math.sign,
          ),
        ).toEqual([-1, -1]);
      }
      expect(transfer(next, peer, peer.latest)?.summary).toEqual(next.summary);

      claims = rebase(claims, next);
      expect(IDS.filter((id) => heldRecord(claims, digestOf(id)))).toEqual(
        IDS.filter((id) => copy.includes(id)),
      );
      finish(carryCensus(owners, base, next));
      const counts = ['1', '2'].map((code) => ids.filter((id) => id.startsWith(code)).length);
      expect(finish(censusOfBase(owners, next)).owned).toEqual(counts);
      base = next;
    }
  });
  fc.assert(property, { numRuns: 15 });
});

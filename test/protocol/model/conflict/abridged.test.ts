import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareBytes, toHex } from '../../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import { abridgeTable, isAbridged, restoreTable } from '../../../../src/protocol/model/conflict/abridged.js';
import {
  isBaseRowId,
  isReserved,
  RESERVED_DIGEST,
} from '../../../../src/protocol/model/conflict/base-version.js';
import { buildConflictTable, encodeConflictTable } from '../../../../src/protocol/model/conflict/conflict.js';
import { Random } from '../../../../src/virtual/random.js';
import { coded } from '../../../code-of.js';

function tableOf(inputs: number, count: number, versions: number, rateLimit: number, seed = 1, common = 30) {
  const random = new Random(seed);
  const disclosure = { rateLimit, owed: new Array<number>(inputs).fill(0) };
  const rule = { faults: Math.floor((inputs - 1) / 3), absence: 'vote', disclosure } as const;
  // With many common claims there is no base, so that every record is a claim.
  const newId = () => random.bytes(8).map((byte, i) => (i === 7 && common > 100 ? byte >> 1 : byte));
  const rows = Array.from({ length: count }, (_, i) => {
    const digests = [null, ...Array.from({ length: versions }, () => random.bytes(16))];
    const usual = versions < 3 && random.pick(digests);
    const id = i < 2 ? new Uint8Array(8).fill(255 * i) : newId();
    if (isBaseRowId(id)) digests[1] = RESERVED_DIGEST;
    return [
      id,
      Array.from({ length: inputs }, () =>
        usual !== false && random.chance(0.9) ? usual : random.pick(digests),
      ),
    ] as const;
  });
  const held = new Map(rows.map(([id, holdings]) => [toHex(id), holdings]));
  const table = buildConflictTable(inputs, rows, rule);
  const commonIds = Array.from({ length: common }, newId);
  const idsOf = (place: number) =>
    rows
      .filter(([id, { [place]: own }]) => (own ? !isReserved(id, own) : isBaseRowId(id)))
      .map(([id]) => id)
      .concat(commonIds)
      .sort(compareBytes);
  const restore = (bytes: Uint8Array, place: number, most = count) =>
    restoreTable(
      bytes,
      { inputs, position: place, ids: idsOf(place), ownDigest: (id) => held.get(toHex(id))?.[place] ?? null },
      rule,
      most,
    );
  return { table, rule, restore, idsOf, partOf: abridgeTable(table, { position: 1, ids: idsOf(1) }) };
}
const anyTable = fc
  .tuple(fc.integer({ min: 2, max: 40 }), fc.nat(12), fc.integer({ min: 1, max: 9 }), fc.nat(6), fc.nat())
  .map((shape) => tableOf(...shape));

describe('an abridged table', () => {
  it('is restored by its reader, including closed rows, and is distinguishable from a full table', () => {
    fc.assert(
      fc.property(anyTable, fc.nat(), ({ table, rule, restore, partOf }, any) => {
        const place = any % table.inputs;
        expect(restore(partOf(place), place)).toEqual(table);
        expect([partOf(place), encodeConflictTable(table, rule)].map(isAbridged)).toEqual([true, false]);
      }),
    );
  });

  it('has exactly the digests that its reader lacks', () => {
    const { table, partOf } = tableOf(10, 40, 2, 99);
    const sent = toHex(partOf(3));
    for (const { digests, column } of table.rows)
      for (const [v, digest] of digests.entries())
        if (digest) expect(sent.includes(toHex(digest))).toBe(column[3] !== v + 1);
  });

  it('takes under 33 bytes a row apart from digests, when 38 banks hold twelve versions', () => {
    const { table, partOf } = tableOf(38, 100, 12, 999);
    const lacked = table.rows.flatMap(({ digests, column }) =>
      digests.filter((digest, v) => digest && column[0] !== v + 1),
    );
    expect(partOf(0).length - 16 * lacked.length).toBeLessThan(3300);
  });

  it('names a record that its reader holds in about one byte, where one key in a hundred differs', () => {
    const { table, restore, partOf } = tableOf(10, 200, 1, 999, 1, 20_000);
    const lacked = table.rows.filter(({ column }) => column[0] === 0);
    const digests = lacked.filter((row) => row.digests[0]).length;
    expect(restore(partOf(0), 0)).toEqual(table);
    expect(partOf(0).length - 16 * digests - 7 * lacked.length).toBeLessThan(3.5 * table.rows.length);
  });

  it('is refused if a rank is beyond the ids of its reader', () => {
    const { table, restore, idsOf } = tableOf(7, 9, 3, 4);
    const ids = [...Array(50).fill(new Uint8Array(8)), ...idsOf(1)];
    expect(() => restore(abridgeTable(table, { position: 1, ids })(0), 0)).toThrow(/limit|range|most/);
  });

  it('is refused when cut off, prolonged, or above the limit of rows', () => {
    const { table, restore, partOf } = tableOf(7, 9, 3, 4);
    expect(() => restore(partOf(0).slice(0, -1), 0)).toThrow(coded('ENCODING_TRUNCATED'));
    expect(() => restore(Uint8Array.of(...partOf(0), 0), 0)).toThrow(coded('ENCODING_TRAILING'));
    expect(() => restore(partOf(0), 0, table.rows.length - 1)).toThrow(coded('ENCODING_TOO_LARGE'));
  });

  it('gives a table or a typed error, whichever bit is flipped', () => {
    const { rule, restore, partOf } = tableOf(7, 5, 3, 1);
    for (let bit = 0; bit < 8 * partOf(0).length; bit++) {
      const bytes = partOf(0);
      bytes[bit >> 3]! ^= 1 << (bit & 7);
      try {
        encodeConflictTable(restore(bytes, 0), rule);
      } catch (error) {
        expect(isConcordatError(error)).toBe(true);
      }
    }
  });
});

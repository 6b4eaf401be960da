import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { abridgeTable, isAbridged, restoreTable } from '../../../src/data/conflict/abridged.js';
import { buildConflictTable, encodeConflictTable } from '../../../src/data/conflict/conflict.js';
import { Random } from '../../../src/protocol/local/random.js';

function tableOf(inputs: number, count: number, versions: number, rateLimit: number, seed = 1) {
  const random = new Random(seed);
  const disclosure = { rateLimit, owed: new Array<number>(inputs).fill(0) };
  const rule = { faults: Math.floor((inputs - 1) / 3), absence: 'vote', disclosure } as const;
  const rows = Array.from({ length: count }, (_, i) => {
    const digests = [null, ...Array.from({ length: versions }, () => random.bytes(16))];
    const usual = versions < 3 && random.pick(digests);
    const id = i < 2 ? new Uint8Array(8).fill(255 * i) : random.bytes(8);
    return [
      id,
      Array.from({ length: inputs }, () =>
        usual !== false && random.chance(0.9) ? usual : random.pick(digests),
      ),
    ] as const;
  });
  const held = new Map(rows.map(([id, holdings]) => [toHex(id), holdings]));
  const table = buildConflictTable(inputs, rows, rule);
  const restore = (bytes: Uint8Array, place: number, most = count) =>
    restoreTable(
      bytes,
      { inputs, position: place, ownDigest: (id) => held.get(toHex(id))?.[place] ?? null },
      rule,
      most,
    );
  return { table, rule, restore, partOf: abridgeTable(table) };
}
const anyTable = fc
  .tuple(fc.integer({ min: 2, max: 40 }), fc.nat(12), fc.integer({ min: 1, max: 9 }), fc.nat(6), fc.nat())
  .map((shape) => tableOf(...shape));

describe('an abridged table', () => {
  it('is restored by its reader, closed rows and all, and never taken for a whole one', () => {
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

  it('takes under 33 bytes a row beside these, where 38 banks hold twelve versions', () => {
    const { table, partOf } = tableOf(38, 100, 12, 999);
    const lacked = table.rows.flatMap(({ digests, column }) =>
      digests.filter((digest, v) => digest && column[0] !== v + 1),
    );
    expect(partOf(0).length - 16 * lacked.length).toBeLessThan(3300);
  });

  it('is refused when cut off, prolonged, or above the limit of rows', () => {
    const { table, restore, partOf } = tableOf(7, 9, 3, 4);
    expect(() => restore(partOf(0).slice(0, -1), 0)).toThrow();
    expect(() => restore(Uint8Array.of(...partOf(0), 0), 0)).toThrow();
    expect(() => restore(partOf(0), 0, table.rows.length - 1)).toThrow();
  });

  it('gives a table or a typed error, whichever bit is turned', () => {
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

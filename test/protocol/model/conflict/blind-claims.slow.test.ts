import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import type { AbsencePolicy } from '../../../../src/data/schema/schema.js';
import { abridgeTable, isAbridged, restoreTable } from '../../../../src/protocol/model/conflict/abridged.js';
import { areTagsRight, type IdReaders, tagOf } from '../../../../src/protocol/model/conflict/blind-claims.js';
import {
  buildConflictTable,
  conflictTableCodec,
  encodeConflictTable,
  type TableRule,
} from '../../../../src/protocol/model/conflict/conflict.js';
import { planDisclosures } from '../../../../src/protocol/model/conflict/disclosure.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import { digest } from '../sketch/sketch-fixture.js';

const VIEW = digest('view', 1);
const versions = [1, 2, 3, 4, 5, 6].map((n) => new SketchKey(VIEW).versionDigest(digest('record', n)));
const held = (column: readonly number[]) => column.map((n) => versions[n - 1] ?? null);
const idOf = (row: number): Uint8Array => new Uint8Array(8).with(0, row);
const tagOfIds = (ids: readonly Uint8Array[], salt = 'key') =>
  tagOf(
    VIEW,
    ids.map((id) => digest(salt, id[0]!)),
  );

function build(
  columns: readonly (readonly number[])[],
  idReaders?: IdReaders,
  vouchers: number[][] = [],
  absence: AbsencePolicy = 'abstain',
) {
  const disclosure = { minHolders: 3, rateLimit: 100, ...(idReaders && { idReaders }) };
  const rule: TableRule = { faults: 1, absence, disclosure };
  const inputs = columns[0]!.length;
  const table = buildConflictTable(
    inputs,
    columns.map((column, row) => [idOf(row), held(column)]),
    rule,
    { ownTag: tagOfIds, vouchers },
  );
  const bytes = encodeConflictTable(table, rule);
  const isClosed = planDisclosures(table, { faults: 1, ...disclosure }).closed.has(table.rows[0]!);
  return { rule, table, bytes, isClosed, codec: conflictTableCodec(inputs, rule, 100) };
}

/** Returns every way in which so many inputs can lack a key or hold versions of it. */
function columnsOf(inputs: number): number[][] {
  if (inputs === 0) return [[]];
  return columnsOf(inputs - 1).flatMap((column) =>
    Array.from({ length: Math.max(0, ...column) + 2 }, (_, version) => [...column, version]),
  );
}

describe('a late bank', () => {
  const readers = { leader: 3, late: [2] };
  const isClosed = (column: number[], vouchers: number[]) => build([column], readers, [vouchers]).isClosed;

  it('is a third holder only if a punctual holder vouches for it, whatever its version is', () => {
    for (const version of [1, 2]) {
      const verdicts = [[0], [1], [], [2, 3]].map((vouchers) => isClosed([1, 1, version, 0], vouchers));
      expect(verdicts).toEqual([false, false, true, true]);
    }
    expect(build([[1, 1, 2, 0]]).isClosed).toBe(false);
  });

  it('needs no voucher as a fourth holder, or if no punctual input holds the key', () => {
    expect(build([[1, 1, 2, 3, 0, 0]], { leader: 5, late: [2, 3] }).isClosed).toBe(false);
    expect(build([[1, 1, 2, 0, 0, 0, 0, 0]], { leader: 7, late: [0, 1, 2] }).isClosed).toBe(false);
  });

  it('learns no bit of a digest from a row that stays closed', () => {
    const { digests, prefixes } = build([[1, 1, 2, 0]], readers).table.rows[0]!;
    expect([digests, prefixes]).toEqual([[null, null], null]);
  });

  it('adds no vouchers to a table without rows, which would then pass for an abridged one', () => {
    const { rule } = build([[1, 1, 2, 0]], readers);
    const empty = buildConflictTable(4, [], rule, { vouchers: [[0]] });
    expect(isAbridged(encodeConflictTable(empty, rule))).toBe(false);
  });

  it('makes tags that neither the leader nor another late bank can use', () => {
    const tags = [undefined, 0, 1].map((late) => toHex(tagOf(VIEW, [digest('key', 1)], late)));
    expect(new Set(tags).size).toBe(3);
  });
});

describe("the leader's tags", () => {
  const readers = { leader: 0, late: [] };
  const columns = [
    [1, 1, 1, 0],
    [1, 0, 2, 2],
    [1, 2, 2, 0],
    [0, 1, 1, 1],
    [1, 1, 1, 2],
    [1, 1, 0, 0],
  ];
  const { table, bytes } = build(columns, readers);

  it('take 8 bytes for each pair of other holders', () => {
    expect(table.tags!.map(({ witnesses, ids }) => [witnesses, ids.map(([row]) => row)])).toEqual([
      [
        [1, 2],
        [0, 2],
      ],
      [[2, 3], [1]],
    ]);
    expect(bytes).toHaveLength(build(columns).bytes.length + 16);
  });

  it('are refused by their witnesses if they are of other keys', () => {
    const verdicts = (salt: string) =>
      [0, 1, 2, 3].map((input) => areTagsRight(table, input, (ids) => tagOfIds(ids, salt)));
    expect(verdicts('key')).toEqual([true, true, true, true]);
    expect(verdicts('other')).toEqual([true, false, false, false]);
  });

  it('survive abridging, as do the vouchers', () => {
    const { table, bytes, rule } = build(columns, { leader: 0, late: [3] }, [[2]]);
    const idsOf = (position: number) =>
      columns.flatMap((column, row) => (column[position] ? [idOf(row)] : []));
    const abridged = abridgeTable(table, { position: 0, ids: idsOf(0) })(1);
    const ownDigest = (id: Uint8Array) => held(columns[id[0]!]!)[1]!;
    const restored = restoreTable(abridged, { inputs: 4, position: 1, ids: idsOf(1), ownDigest }, rule, 100);
    expect(encodeConflictTable(restored, rule)).toEqual(bytes);
  });
});

describe.each(['abstain', 'vote'] as const)('every row under %s', (absence) => {
  it.each([
    [4, [3]],
    [5, [4]],
    [5, [0]],
    [6, []],
    [6, [5]],
    [6, [4, 5]],
  ])('of %i inputs, of which %j are late, opens only with proofs', (inputs, late: number[]) => {
    const punctual = [...Array(inputs).keys()].filter((input) => !late.includes(input));
    for (const column of columnsOf(inputs).filter((each) => new Set(each).size > 1)) {
      const holders = [...column.keys()].filter((input) => column[input]);
      const others = holders.filter((input) => input !== 0);
      for (const vouching of [[], punctual.slice(-1), punctual]) {
        const vouchers = late.map(() => vouching);
        const { table, bytes, codec, isClosed } = build([column], { leader: 0, late }, vouchers, absence);
        expect(decode(codec, bytes)).toEqual(table);
        if (table.rows[0]!.digests.some(Boolean) && holders.length < 4) {
          expect(holders).toHaveLength(3);
          // A holder has checked the tag of each latecomer, and a member of the electorate the leader's.
          const isVouched = holders.some((input) => vouching.includes(input));
          expect(isVouched || !holders.some((input) => late.includes(input)), `${column}`).toBe(true);
          const isChecked = table.tags![0]?.witnesses.some((input) => !late.includes(input));
          expect(others.length > 2 || isChecked, `${column}`).toBe(true);
        }
        if (isClosed && vouching === punctual && holders.length > 2) {
          expect([column[0]! > 0, others]).toEqual([true, late]);
        }
      }
    }
  });
});

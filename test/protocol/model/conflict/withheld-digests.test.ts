import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import type { AbsencePolicy } from '../../../../src/data/schema/schema.js';
import { isConcordatError } from '../../../../src/errors/error.js';
import {
  buildConflictTable,
  type ConflictTable,
  checkColumn,
  conflictTableCodec,
  encodeConflictTable,
  type Holdings,
  type TableRule,
} from '../../../../src/protocol/model/conflict/conflict.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';
import { coded } from '../../../code-of.js';
import { digest } from '../sketch/sketch-fixture.js';

/** Nothing may be disclosed, so every row that would disclose anything is closed. */
const SHUT = { rateLimit: 0 };
const ruleOf = (faults: number, absence: AbsencePolicy = 'vote'): TableRule => ({
  faults,
  absence,
  disclosure: SHUT,
});
const id = (n: number): Uint8Array => new Uint8Array(8).with(7, n);
/** Digests as a sketch has them: equal numbers are equal records. */
const version = (n: number, view = 1): Uint8Array =>
  new SketchKey(digest('view', view)).versionDigest(digest('record', n));
const held = (numbers: readonly number[], view = 1): Holdings =>
  numbers.map((n) => (n === 0 ? null : version(n, view)));
const tableOf = (rule: TableRule, ...rows: readonly (readonly number[])[]): ConflictTable =>
  buildConflictTable(
    rows[0]!.length,
    rows.map((numbers, i) => [id(i), held(numbers)]),
    rule,
  );

/** Whether every one of these inputs would attest the table, given what each holds under the only row's key. */
function isAttested(
  table: ConflictTable,
  rule: TableRule,
  numbers: readonly number[],
  by: readonly number[],
) {
  try {
    decode(conflictTableCodec(numbers.length, rule, 10), encodeConflictTable(table, rule));
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
  const own = held(numbers);
  return by.every((input) => checkColumn(table, input, () => own[input]!) === null);
}

describe('a row that the rate limit closed', () => {
  it('shows no digest, of a disputed key or a settled one', () => {
    const rows = [
      [1, 1, 2, 3],
      [1, 2, 3, 4],
    ];
    for (const row of tableOf(ruleOf(1), ...rows).rows)
      expect(row.digests.every((d) => d === null)).toBe(true);
    const [settled] = tableOf(ruleOf(1, 'abstain'), [1, 1, 0, 0]).rows;
    expect([settled!.classification.class, settled!.digests, settled!.prefixes]).toEqual([
      'settled',
      [null],
      null,
    ]);
  });

  it('shows no digest prefixes if fewer than 2f + 1 banks hold the key', () => {
    const rule = ruleOf(2, 'abstain');
    expect(tableOf(rule, [1, 2, 3, 4, 0, 0, 0]).rows[0]!.prefixes).toBeNull();
    expect(tableOf(rule, [1, 2, 3, 4, 5, 0, 0]).rows[0]!.prefixes).not.toBeNull();
  });

  it('shows digest prefixes of fewer than three bits on average to distinguish its versions', () => {
    const lengths = Array.from({ length: 200 }, (_, i) => {
      const numbers = [0, 1, 2, 3].map((bank) => 4 * i + bank + 1);
      return tableOf(ruleOf(1), numbers).rows[0]!.prefixes?.bits ?? 0;
    });
    const mean = lengths.reduce((sum, bits) => sum + bits, 0) / lengths.length;
    expect(mean).toBeGreaterThan(1);
    expect(mean).toBeLessThan(3);
    expect(Math.max(...lengths)).toBeLessThanOrEqual(16);
  });

  it('shows the same bits under every key, so that many epochs tell no more than one', () => {
    const prefixes = (view: number) =>
      buildConflictTable(4, [[id(1), held([1, 2, 3, 4], view)]], ruleOf(1)).rows[0]!.prefixes;
    expect(prefixes(1)).not.toBeNull();
    for (let view = 2; view < 9; view++) expect(prefixes(view)).toEqual(prefixes(1));
    expect(version(1, 1)).not.toEqual(version(1, 2));
  });

  it('comes back from its bytes as it was, and in no other form', () => {
    const rows = fc.array(fc.array(fc.nat(4), { minLength: 7, maxLength: 7 }), {
      minLength: 1,
      maxLength: 6,
    });
    fc.assert(
      fc.property(
        rows,
        fc.constantFrom('vote' as const, 'abstain' as const),
        fc.nat(2),
        (columns, absence, rateLimit) => {
          const rule = { faults: 2, absence, disclosure: { rateLimit } };
          const table = tableOf(rule, ...columns);
          const codec = conflictTableCodec(7, rule, 10);
          const bytes = encodeConflictTable(table, rule);
          expect(decode(codec, bytes)).toEqual(table);
          const altered = bytes.with(bytes.length - 1, bytes.at(-1)! ^ 1);
          try {
            expect(encodeConflictTable(decode(codec, altered), rule)).toEqual(altered);
          } catch (error) {
            if (!isConcordatError(error)) throw error;
          }
        },
      ),
    );
  });

  it('is refused if its prefixes are too long, too short or have padding bits set', () => {
    const rule = ruleOf(1);
    const bytes = encodeConflictTable(tableOf(rule, [1, 2, 3, 4]), rule);
    const codec = conflictTableCodec(4, rule, 10);
    const { bits } = decode(codec, bytes).rows[0]!.prefixes!;
    const place = bytes.length - 5; // the number of bits, and a byte for each of four versions
    expect(bytes[place]).toBe(bits);
    for (const wrong of [bytes.with(place, 0), bytes.with(place, bits + 1), bytes.with(place, 200)])
      expect(() => decode(codec, wrong)).toThrow(coded('ENCODING_NOT_CANONICAL'));
    expect(() => decode(codec, bytes.with(place + 1, bytes[place + 1]! | 1))).toThrow(
      coded('ENCODING_NOT_CANONICAL'),
    );
  });
});

describe('a key that most honest banks hold alike', () => {
  it('cannot be closed as disputed in a table that they attest, whatever the leader invents', () => {
    const anyCase = fc.integer({ min: 1, max: 3 }).chain((faults) => {
      const inputs = 3 * faults + 1;
      return fc.record({
        faults: fc.constant(faults),
        // What the leader says of each: numbers that are not the version's own are made up.
        claimed: fc.array(fc.integer({ min: 1, max: 5 }), { minLength: inputs, maxLength: inputs }),
        made: fc.array(fc.constantFrom('own', 'near', 'other'), { minLength: 6, maxLength: 6 }),
        byzantine: fc.uniqueArray(fc.nat(inputs - 1), { maxLength: faults }),
      });
    });
    fc.assert(
      fc.property(anyCase, ({ faults, claimed, made, byzantine }) => {
        const rule = ruleOf(faults);
        const truth = version(1);
        const digests = made.map((how, n) => {
          if (how === 'other') return version(100 + n);
          // As alike as two digests can be that differ.
          return how === 'own' ? truth : truth.with(15, truth[15]! ^ (n + 1));
        });
        const table = buildConflictTable(claimed.length, [[id(1), claimed.map((n) => digests[n]!)]], rule);
        const [row] = table.rows;
        const isClosed = row?.classification.class === 'disputed';
        const honest = claimed.flatMap((_, bank) => (byzantine.includes(bank) ? [] : [bank]));
        const numbers = claimed.map(() => 1);
        if (isClosed) expect(isAttested(table, rule, numbers, honest)).toBe(false);
      }),
      { numRuns: 300 },
    );
  });

  it('could be falsely closed as disputed if closed rows had no digest prefixes', () => {
    const rule = ruleOf(1);
    const table = tableOf(rule, [1, 2, 3, 4]);
    const bare = { ...table, rows: table.rows.map((row) => ({ ...row, prefixes: null })) };
    for (const input of [0, 1, 2]) expect(checkColumn(bare, input, () => version(9))).toBeNull();
    expect(isAttested(bare, rule, [9, 9, 9, 9], [0, 1, 2])).toBe(false);
  });
});

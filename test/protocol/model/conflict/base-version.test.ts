import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decode } from '../../../../src/crypto/encoding/encoding.js';
import { abridgeTable, restoreTable } from '../../../../src/protocol/model/conflict/abridged.js';
import {
  claimIn,
  holdingOf,
  isBaseRowId,
  RESERVED_DIGEST,
} from '../../../../src/protocol/model/conflict/base-version.js';
import {
  buildConflictTable,
  checkColumn,
  conflictTableCodec,
  encodeConflictTable,
  type Holdings,
} from '../../../../src/protocol/model/conflict/conflict.js';
import { planDisclosures, usesBaseVersion } from '../../../../src/protocol/model/conflict/disclosure.js';
import { mayBeVersion } from '../../../../src/protocol/model/conflict/withheld-digests.js';
import { SketchKey } from '../../../../src/protocol/model/sketch/sketch-key.js';

const key = new SketchKey(new Uint8Array(32).fill(1));
const ID = key.baseRowId(7);
const digest = (version: number): Uint8Array => new Uint8Array(16).fill(version);
/** Reads holdings from one character for each input: `B` for the base's version, `-` for absence, or a digit. */
const holdings = (text: string): Holdings =>
  [...text].map((each) => (each === '-' ? null : each === 'B' ? RESERVED_DIGEST : digest(Number(each))));
const ruleOf = (faults: number, rateLimit = 100) =>
  ({ faults, absence: 'vote', disclosure: { minHolders: 2 * faults + 1, rateLimit } }) as const;
const tableOf = (text: string, rule = ruleOf(1)) =>
  buildConflictTable(text.length, [[ID, holdings(text)]], rule);

describe("the id of a base's row", () => {
  it('decodes to its row number only under the same sketch key, and differs from the id of any new key', () => {
    const other = new SketchKey(new Uint8Array(32).fill(2));
    fc.assert(
      fc.property(
        fc.nat(2 ** 32 - 1),
        fc.uint8Array({ minLength: 32, maxLength: 32 }),
        (number, keyDigest) => {
          const id = key.baseRowId(number);
          expect([isBaseRowId(id), key.baseRowNumber(id), other.baseRowNumber(id)]).toEqual([
            true,
            number,
            null,
          ]);
          const newId = key.keyId(keyDigest);
          expect([isBaseRowId(newId), key.baseRowNumber(newId)]).toEqual([false, null]);
        },
      ),
    );
  });
});

describe("a table with the base's version", () => {
  it('survives both encodings, passes every check, and gives back the claims', () => {
    const rule = ruleOf(2);
    const texts = fc
      .array(fc.constantFrom(...'BB112-'), { minLength: 7, maxLength: 7 })
      .map((each) => each.join(''));
    fc.assert(
      fc.property(texts, (text) => {
        const table = tableOf(text, rule);
        expect(decode(conflictTableCodec(7, rule, 1), encodeConflictTable(table, rule))).toEqual(table);
        const idsOf = (position: number) => (text[position] === 'B' ? [] : [ID]);
        for (const [position, held] of holdings(text).entries()) {
          const recipient = { inputs: 7, position, ids: idsOf(position), ownDigest: () => held };
          expect(
            restoreTable(abridgeTable(table, { position: 0, ids: idsOf(0) })(position), recipient, rule, 1),
          ).toEqual(table);
          expect(checkColumn(table, position, () => held)).toBeNull();
          for (const row of table.rows) {
            const claim = claimIn(row, row.column[position]!);
            if (claim !== 'hidden') expect(holdingOf(ID, claim)).toEqual(held);
          }
        }
      }),
    );
  });

  it.each([
    ['BBB1', 0, '1'],
    ['BBB1', 0, '-'],
    ['BBB1', 3, 'B'],
    ['BBB-', 3, 'B'],
    ['1112', 3, 'B'],
  ])('%s is refused by input %i if that holds %s', (text, input, held) => {
    expect(checkColumn(tableOf(text), input, () => holdings(held)[0]!)).toBe('column-wrong');
  });

  it('never accepts the digest reserved for removals as a version, shown or hidden', () => {
    const table = tableOf('1112');
    const [row] = table.rows;
    expect(mayBeVersion(row!, 2, RESERVED_DIGEST)).toBe(false);
    const forged = encodeConflictTable(
      { ...table, rows: [{ ...row!, digests: [RESERVED_DIGEST, null] }] },
      ruleOf(1),
    );
    expect(() => decode(conflictTableCodec(4, ruleOf(1), 1), forged)).toThrow(/canonical/);
  });

  it('charges no rate limit for that version, but still applies the holder threshold', () => {
    const planOf = (text: string, rule: ReturnType<typeof ruleOf>) => {
      const table = tableOf(text, rule);
      const plan = planDisclosures(table, { faults: rule.faults, ...rule.disclosure });
      const row = table.rows[0]!;
      return [plan.dealers.get(row), plan.closed.get(row), usesBaseVersion(row, plan)];
    };
    expect(planOf('BB12', ruleOf(1))).toEqual([[[], [2], [3]], undefined, true]);
    expect(planOf('BB1-', ruleOf(1, 0))).toEqual([[[], []], undefined, true]);
    expect(planOf('BB12', ruleOf(1, 0))).toEqual([undefined, 'rate-limit', false]);
    expect(planOf('B1-', ruleOf(1))).toEqual([undefined, 'too-few-holders', false]);
    expect(planOf('B111', ruleOf(1))).toEqual([undefined, undefined, false]);
  });
});

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { leafHash, root } from '../../../../src/crypto/merkle/merkle.js';
import { type Outcome, reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import {
  countRows,
  findRow,
  type Result,
  resultChanges,
  resultListCodec,
  sortedRows,
} from '../../../../src/protocol/model/outcome/result.js';
import { ResultTree, resultRoot } from '../../../../src/protocol/model/outcome/result-tree.js';
import { anyHistory, digestOf, KEYS, outcomesOf, requestFor, schema } from './history-fixture.js';

const histories = fc.sample(anyHistory, { numRuns: 40, seed: 1 }).map((history) => ({
  history,
  outcomes: outcomesOf(history),
}));
const all = histories.flatMap(({ outcomes }) => outcomes);

const tableOf = (result: Result | null) =>
  new Map(result ? sortedRows(result).map(({ keyDigest, values }) => [toHex(keyDigest), values]) : []);

describe('over random histories, a result on a base', () => {
  it('is tested with every kind of key', () => {
    const counts = [
      all.filter(({ list }) => list.undecidedIds.length > 0),
      all.filter(({ list }) => list.undecidedRows.length > 0),
      all.filter(({ list }) => list.rows.some(({ values }) => values.includes(undefined))),
      all.filter(({ base }) => base.summary.leaves > base.summary.rows + 1),
    ].map(({ length }) => length);
    expect(counts).not.toContain(0);
  });

  it('has the rows, breaks and totals of the result on the empty base', () => {
    const visible = (outcome: Outcome) => ({
      rows: sortedRows(outcome),
      undecided: outcome.list.undecidedIds.length + outcome.list.undecidedRows.length,
      breaks: outcome.breaks.map(({ baseKey: _, ...rest }) => rest),
      explanations: outcome.explanations,
      totals: outcome.totals,
    });
    for (const { history, outcomes } of histories)
      for (const [epoch, states] of history.entries())
        expect(visible(outcomes[epoch]!)).toEqual(visible(reconcileByRules(requestFor(states))));
  });

  it('counts and finds exactly its rows', () => {
    for (const outcome of all) {
      const table = tableOf(outcome);
      expect(countRows(outcome)).toBe(table.size);
      for (const digest of KEYS.map(digestOf))
        expect(findRow(outcome, digest)?.values).toEqual(table.get(toHex(digest)));
    }
  });

  it('follows from any earlier, unrelated or empty result by its changes, each key once', () => {
    for (const { outcomes } of histories) {
      const later = outcomes.at(-1)!;
      for (const earlier of [null, all[0]!, ...outcomes]) {
        const table = tableOf(earlier);
        for (const { before, after } of resultChanges(earlier, later)) {
          const key = toHex((before ?? after)!.keyDigest);
          const isLateRemoval = !after && earlier!.base.findByDigest(before!.keyDigest)?.isSuspended;
          if (!isLateRemoval) expect(before?.values).toEqual(table.get(key));
          expect(before?.values).not.toEqual(after?.values);
          if (after) table.set(key, after.values);
          else table.delete(key);
        }
        expect(table).toEqual(tableOf(later));
      }
    }
  });

  it('has the same root after its list is encoded and decoded', () => {
    const codec = resultListCodec(schema);
    for (const { base, list, root } of all)
      expect(resultRoot({ base, list: decode(codec, encode(codec, list)) })).toEqual(root);
  });

  it('has the root of one Merkle tree over its padded list and the leaves of its base', () => {
    const hashAt = (hashes: Uint8Array, i: number) => hashes.subarray(32 * i, 32 * i + 32);
    for (const outcome of all) {
      const { listHashes, baseOffset, size } = new ResultTree(outcome);
      const ofBase = outcome.base.subtreeHashes(0, 0, size - baseOffset);
      const leaves = Array.from({ length: size }, (_, i) => {
        if (i >= baseOffset) return hashAt(ofBase, i - baseOffset);
        return 32 * i < listHashes.length ? hashAt(listHashes, i) : leafHash(new Uint8Array(0));
      });
      expect(root(leaves)).toEqual(outcome.root);
    }
  });
});

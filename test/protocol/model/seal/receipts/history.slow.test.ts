import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../../src/crypto/encoding/bytes.js';
import { MerkleTree } from '../../../../../src/crypto/merkle/merkle.js';
import { AT, digestAt, entryOfLeaf } from '../../../../../src/data/base/leaf.js';
import { refusalOf } from '../../../../../src/errors/error.js';
import { type Outcome, reconcileByRules } from '../../../../../src/protocol/model/outcome/outcome.js';
import { findRow } from '../../../../../src/protocol/model/outcome/result.js';
import { ResultTree } from '../../../../../src/protocol/model/outcome/result-tree.js';
import { checkReceipt } from '../../../../../src/protocol/model/seal/receipts/check-receipt.js';
import { ReceiptIssuer } from '../../../../../src/protocol/model/seal/receipts/issuer.js';
import type { ReceiptDocument } from '../../../../../src/protocol/model/seal/receipts/receipt.js';
import { consortium } from '../../../fixtures/network.js';
import {
  anyHistory,
  digestOf,
  KEYS,
  type KeyState,
  outcomesOf,
  requestFor,
  schema,
} from '../../outcome/history-fixture.js';
import { sealFor } from './forged-receipt.js';

const fixture = await consortium(4, 1, { schema });
const { manifest, suite } = fixture;
const verdictOn = (receipt: object): string =>
  refusalOf(() => checkReceipt(manifest, receipt, suite))?.code ?? 'accepted';

function sealed(outcome: Outcome) {
  const seal = sealFor(fixture, outcome);
  const issuer = new ReceiptIssuer({ manifest, seal, ...outcome });
  return { issuer, receiptOf: (key: number) => issuer.receipt([`${key}`], { absent: true }) };
}

/**
 * Presents a leaf of the base as a Byzantine bank could, which knows all salts: as the row of `old`, an earlier receipt.
 */
function withLeafOf(outcome: Outcome, number: number, old: ReceiptDocument): ReceiptDocument {
  const { base } = outcome;
  const { baseOffset, size, listRoot } = new ResultTree(outcome);
  const [leaf] = base.encodedLeaves(number, 1);
  const proof: Uint8Array[] = [];
  for (let height = 0; 2 ** height < base.summary.leaves; height++) {
    const sibling = base.subtreeHashes(height, (number >> height) ^ 1, 1);
    if (sibling.length > 0) proof.push(sibling);
  }
  const path = [...proof, listRoot].map((hash) => toHex(hash));
  const entry = toHex(entryOfLeaf(base.format, number, leaf!));
  return {
    ...old,
    seal: sealed(outcome).receiptOf(0).seal,
    resultRoot: toHex(outcome.root),
    salt: toHex(digestAt(leaf!, AT.rowSalt)),
    leaves: [{ entry, size, index: baseOffset + number, proof: path }],
  };
}

const agreed: KeyState = { held: [0, 0, 0, 0] };
const lacking: KeyState = { held: [null, null, null, null] };

describe('receipts of a result on a base', () => {
  it('verify and say what those of the result on the empty base say, over random histories', () => {
    const states = new Set<string>();
    for (const history of fc.sample(anyHistory, { numRuns: 15, seed: 2 })) {
      const outcome = outcomesOf(history).at(-1)!;
      const incremental = sealed(outcome);
      const full = sealed(reconcileByRules(requestFor(history.at(-1)!)));
      for (const key of KEYS) {
        const { claim } = checkReceipt(manifest, incremental.receiptOf(key), suite);
        expect(claim).toEqual(checkReceipt(manifest, full.receiptOf(key), suite).claim);
        expect('row' in claim).toBe(findRow(outcome, digestOf(key)) !== null);
        states.add(claim.state);
      }
    }
    expect(states.size).toBe(4);
  });

  it.each<[string, KeyState, string]>([
    ['stays', agreed, 'accepted'],
    ['has changed', { held: [1, 1, 1, 1] }, 'RECEIPT_NOT_PROVEN'],
    ['was removed', lacking, 'RECEIPT_NOT_PROVEN'],
    ['is undecided', { held: [0, 0, 1, 1], treatment: 'closed' }, 'RECEIPT_NOT_PROVEN'],
    ['is partial', { held: [0, 0, 1, 1] }, 'RECEIPT_NOT_PROVEN'],
  ])('prove the old row of a key only if it is still the result: it %s', (_, state, verdict) => {
    const [first, second] = outcomesOf([
      [agreed, agreed],
      [state, agreed],
    ]);
    const { number } = first!.base.find(digestOf(0))!;
    expect(verdictOn(withLeafOf(second!, number, sealed(first!).receiptOf(0)))).toBe(verdict);
  });

  it('do not call an inherited row undecided because a bank made up its id', () => {
    const closed: KeyState = { held: [0, 0, null, null], treatment: 'closed' };
    const [first] = outcomesOf([[agreed, lacking]]);
    const honest = requestFor([agreed, closed], first!.base);
    const planted = requestFor([closed, lacking]);
    const madeUp = planted.table.rows;
    const outcome = reconcileByRules({
      ...honest,
      closed: new Map([...honest.closed, ...planted.closed]),
      table: { ...honest.table, rows: [...honest.table.rows, ...madeUp] },
    });
    const { issuer, receiptOf } = sealed(outcome);
    expect(outcome.list.undecidedIds).toHaveLength(2);
    expect(KEYS.slice(0, 2).map((key) => checkReceipt(manifest, receiptOf(key), suite).claim.state)).toEqual([
      'present',
      'undecided',
    ]);
    expect(refusalOf(() => issuer.receipt(['1']))?.code).toBe('RECEIPT_KEY_ABSENT');

    const tree = new ResultTree(outcome);
    const index = 1 + outcome.list.undecidedIds.findIndex(({ name }) => name === madeUp[0]!.id);
    const proof = [...new MerkleTree(tree.listHashes).proof(index), ...tree.pathAboveList];
    const place = { size: tree.size, index, proof: proof.map((hash) => toHex(hash)) };
    const { gap, leaves, ...rest } = receiptOf(1);
    const shown = [leaves[0]!, { entry: toHex(tree.entry(index)), ...place }];
    const forged = { ...rest, key: ['0'], salt: toHex(tree.salt(index)), leaves: shown };
    expect(verdictOn(forged)).toBe('RECEIPT_NOT_PROVEN');
    expect(verdictOn({ ...forged, gap, leaves: [...shown, leaves[2]] })).toBe('RECEIPT_NOT_PROVEN');
  });
});

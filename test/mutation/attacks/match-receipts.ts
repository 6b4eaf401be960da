// Attacks on the reader of a receipt for a match.

import { unlessRefused } from '../../../src/crypto/encoding/error.js';
import type { CoSignedPair } from '../../../src/matching/core/pair/result.js';
import { checkMatchReceipt } from '../../../src/matching/core/receipt.js';
import { consortiumOf, genesis, pairsUnder, receiptOf, suite } from '../../matching/core/receipt-fixture.js';
import type { Attacks } from './attack.js';

export async function matchReceiptAttacks(): Promise<Attacks> {
  const { withEast } = await pairsUnder(genesis);
  const { signatures, outcome } = withEast;
  const manifests = [genesis.manifest, consortiumOf({ west: 4, east: 2 }).manifest];
  const check = (change: Partial<CoSignedPair>) =>
    checkMatchReceipt(manifests, receiptOf({ ...withEast, ...change }, 0), suite);
  const forge = (change: Partial<CoSignedPair>) =>
    unlessRefused(() => check(change)) ? ['receipt: a forged one is valid'] : [];
  return {
    'one bank cannot sign a receipt for both': () =>
      forge({ signatures: { ...signatures, first: signatures.second } }),
    'a signed result proves no other rows': () =>
      forge({ outcome: { ...outcome, rows: { ...outcome.rows, first: outcome.rows.first.toReversed() } } }),
    'a retired key does not pass for a current one': () =>
      check({}).retiredKeys.includes('west') ? [] : ['receipt: a retired key is not named'],
  };
}

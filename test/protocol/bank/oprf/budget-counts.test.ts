import { expect, it } from 'vitest';
import type { Manifest } from '../../../../src/consortium/manifest/manifest.js';
import { bucketCapacity } from '../../../../src/consortium/manifest/oprf-terms.js';
import { BudgetCounts } from '../../../../src/protocol/bank/oprf/budget-counts.js';

/** Returns the buckets under a manifest of one bank with this allowance. All such manifests have the same OPRF key. */
function countsWith(allowance: number, stored: Uint8Array | null): BudgetCounts {
  const oprf = { version: 1, allowances: [allowance], commitments: [new Uint8Array(32)] };
  const manifest = { consortiumId: new Uint8Array(32), banks: [{ id: 'north' }], oprf };
  return new BudgetCounts({ manifest: manifest as unknown as Manifest, now: 0 }, stored);
}

it('a lowered allowance shrinks a full bucket at once, and a raised one does not fill it', () => {
  const lowered = countsWith(2000, countsWith(100_000, null).encode());
  expect(lowered.accounts[0]!.tokens).toBe(bucketCapacity(2000));

  const raised = countsWith(100_000, lowered.encode());
  expect(raised.accounts[0]!.tokens).toBe(bucketCapacity(2000));
});

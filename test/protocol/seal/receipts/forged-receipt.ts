import type { Result } from '../../../../src/data/outcome/result.js';
import { resultRoot } from '../../../../src/data/outcome/result-tree.js';
import { signRoot } from '../../../../src/protocol/seal/receipts/cose.js';
import { ReceiptIssuer } from '../../../../src/protocol/seal/receipts/issuer.js';
import type { ReceiptDocument } from '../../../../src/protocol/seal/receipts/receipt.js';
import type { Seal } from '../../../../src/protocol/seal/seal.js';
import type { Fixture } from '../../fixtures/network.js';

/** Returns a receipt for the key 0 of a result that nobody has sealed, signed by the first `keys` banks only. */
export function forgedReceipt(
  { manifest, secrets, suite }: Pick<Fixture, 'manifest' | 'secrets' | 'suite'>,
  { base, list }: Result,
  keys: number,
): ReceiptDocument {
  const seal = { root: resultRoot({ base, list }), header: { epoch: 0 } } as Seal;
  const signatures = secrets.map((own, bank) => signRoot(manifest, seal, bank, own, suite));
  // The issuer refuses too few signatures, so the others are taken out afterwards.
  const receipt = new ReceiptIssuer({ manifest, seal, base, list }, signatures, suite).receipt(['0']);
  const leaves = receipt.leaves.map((leaf) => ({ ...leaf, receipts: leaf.receipts.slice(0, keys) }));
  return { ...receipt, leaves };
}

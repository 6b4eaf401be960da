import { loadSuite } from '../../consortium/manifest/load-suite.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { keyTexts } from '../../data/schema/row.js';
import { sealedOutcome } from '../finalize/sealed-outcome.js';
import type { RootSignature } from '../seal/receipts/cose.js';
import { ReceiptIssuer } from '../seal/receipts/issuer.js';
import type { ReceiptDocument } from '../seal/receipts/receipt.js';
import type { SealedOutput } from '../wire/effects.js';

/**
 * Returns a function that issues receipts for one sealed epoch of a {@link Bank}. A receipt proves what the result
 * says about one key, and shows no other row. Anybody with the manifest checks it with `verifyReceipt` of
 * `concordat/verify`. Issuing needs no secret key, and no other bank learns of it.
 *
 * A receipt reads only a few rows, whatever the size of the table. The returned function takes an object with the
 * key fields. For a key that is not in the result it throws `RECEIPT_KEY_ABSENT` unless `absence` is set, because a
 * proof of absence lets its reader test guesses of up to six neighbouring keys.
 *
 * @param sealed the `sealed` output of this bank
 * @param signatures the results of {@link signRoot} at a quorum of banks or more. Invalid ones are ignored.
 * @throws `RECEIPT_NOT_SIGNED` for too few valid signatures; the errors of {@link sealedTable}
 * @category Receipts and evidence
 * @experimental
 */
export async function createReceiptIssuer(
  manifest: Manifest,
  sealed: SealedOutput,
  signatures: readonly RootSignature[],
): Promise<(key: object, options?: { readonly absence?: boolean }) => ReceiptDocument> {
  const { schema } = manifest;
  const { base, list } = sealedOutcome(sealed);
  const issuer = new ReceiptIssuer(
    { manifest, seal: sealed.seal, base, list },
    signatures,
    await loadSuite(),
  );
  return (key, options) => issuer.receipt(keyTexts(schema, key), options);
}

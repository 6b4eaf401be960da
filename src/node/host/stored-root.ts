import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { signRoot } from '../../protocol/seal/receipts/cose.js';
import { sealAtHead } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Node } from './node.js';
import { signerError } from './signer.js';

/**
 * `signRoot` for the seal that a node has in its own store: whoever asks names the epoch, and no root.
 * @returns 64 bytes
 * @throws `SIGNER_REFUSED` without that seal, or for a bank that was no executor; `LogError`
 */
export async function signStoredRoot(
  node: Pick<Node, 'history'>,
  {
    manifest,
    index,
    secrets,
    suite,
  }: { manifest: Manifest; index: number; secrets: BankSecrets; suite: Suite },
  epoch: number,
): Promise<Uint8Array> {
  const seal = sealAtHead(await node.history(epoch), epoch, manifest.size);
  const signed = seal && signRoot(manifest, seal, index, secrets, suite);
  if (signed) return signed.signature;
  throw signerError(
    { code: 'SIGNER_REFUSED', what: 'root' },
    `this bank has no seal of epoch ${epoch} of which it is an executor`,
  );
}

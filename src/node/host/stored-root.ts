import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { signRoot } from '../../protocol/seal/receipts/cose.js';
import { sealAtHead } from '../../protocol/seal/sealed-epoch.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Node } from './node.js';
import { nodeError } from './node-error.js';

/**
 * Signs the result root of a seal in the node's own store. The caller names only the epoch, so it cannot
 * obtain a signature on a root of its choice.
 * @returns the 64-byte signature
 * @throws `NODE_ROOT_NOT_SIGNED` if the seal is missing or the bank was not one of its executors; `LogError`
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
  throw nodeError(
    { code: 'NODE_ROOT_NOT_SIGNED', epoch },
    `this bank has no seal of epoch ${epoch}, or was not one of its executors`,
  );
}

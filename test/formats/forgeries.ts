// Signed misbehaviour of one bank, from which the tests and the recorded formats get their evidence.

import { dkgOf } from '../../src/consortium/setup/manifest-proposal.js';
import type { Suite } from '../../src/consortium/signing/suite.js';
import { fromHex, toHex } from '../../src/crypto/encoding/bytes.js';
import { readSetupFile } from '../../src/node/setup/bank-files.js';

const SIGNATURE_LENGTH = 64;
const SHARE_LENGTH = 32;

/** Alters the share of `recipient` in a hexadecimal dealing for four banks. The signature then no longer fits. */
export function alterShare(dealing: string, recipient: number): string {
  const bytes = fromHex(dealing);
  // The signed body ends with one share for each bank, in the manifest's order.
  bytes[bytes.length - SIGNATURE_LENGTH - (4 - recipient) * SHARE_LENGTH]! ^= 1;
  return toHex(bytes);
}

/** Signs a hexadecimal dealing again, for the setup that `proposalFile` proposes. */
export function signDealing(
  dealing: string,
  proposalFile: string,
  dealer: { readonly index: number; readonly identity: Parameters<Suite['identity']['sign']>[0] },
  suite: Suite,
): string {
  const body = fromHex(dealing).subarray(0, -SIGNATURE_LENGTH);
  const generation = dkgOf(readSetupFile(proposalFile, 'proposal').proposal)!;
  return (
    toHex(body) + toHex(suite.identity.sign(dealer.identity, generation.dealingDigest(dealer.index, body)))
  );
}

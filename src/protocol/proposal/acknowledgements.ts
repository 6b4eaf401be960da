import { encode } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Manifest } from '../config/manifest.js';
import type { Slot } from '../signing/slot.js';
import { type Statement, statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import { type DraftHeader, draftDigest } from './draft.js';
import { areHoldings, type Holding, holdingsCodec } from './value.js';

/**
 * The signed list of slices that an input holds under a draft that it has not attested, or need not attest.
 * It is not a vote, and counts only towards the agreed slices. A bank therefore signs one for each slot
 * regardless of its votes and timeouts.
 */
export interface Acknowledgement {
  /** The index of the bank. */
  readonly bank: number;
  /** The slices that the bank holds, by ascending dealer. */
  readonly holdings: readonly Holding[];
  /** The Ed25519 signature over `acknowledgementStatement`, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Returns the statement of an acknowledgement. `slot` is the draft's slot, and `draft` is its digest. */
export function acknowledgementStatement(acknowledgement: {
  readonly epoch: number;
  readonly slot: Slot;
  readonly draft: Uint8Array;
  readonly holdings: readonly Holding[];
}): Statement {
  const { epoch, slot, draft, holdings } = acknowledgement;
  const body = hash('statement', draft, encode(holdingsCodec, holdings));
  return { type: 'acknowledgement', epoch, slot, body };
}

/**
 * Verifies that an input of the draft signed this acknowledgement, and that it lists only slices of inputs.
 */
export function verifyAcknowledgement(
  manifest: Manifest,
  suite: Suite,
  header: DraftHeader,
  { bank, holdings, signature }: Acknowledgement,
): boolean {
  if (!header.inputs.includes(bank) || !areHoldings(holdings, header.inputs)) return false;
  const { epoch, slot } = header;
  const statement = acknowledgementStatement({ epoch, slot, draft: draftDigest(header), holdings });
  const digest = statementDigest(manifest.consortiumId, statement);
  return suite.identity.verify(manifest.banks[bank]!.identity, digest, signature);
}

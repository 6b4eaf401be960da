/**
 * Evidence against a dealer whose dispersal is invalid. The fault is in the signed header, in one receiver's
 * signed share of the statistics, or in the dispersed payload.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Statement } from '../../../consortium/signing/statement.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import type { Slice } from '../../../crypto/slices/dispersal.js';
import { validSlices } from '../../../crypto/slices/open.js';
import {
  type AcceptedSlices,
  acceptSlices,
  dispersalShape,
  isHeaderFault,
  isOverlong,
  isShareOf,
  openSlices,
} from '../slices/slice-check.js';
import {
  type ClaimedVersions,
  claimsDigest,
  envelopeStatement,
  slicesRoot,
  slicesStatement,
} from '../slices/slice-header.js';
import type {
  BadShares,
  BadSlices,
  Delivery,
  FalseAttestation,
  SignedSlices,
  SliceEvidence,
} from './format.js';
import { verifySignedStatement } from './signed-statement.js';

/**
 * Builds the evidence for a header that `acceptSlices` rejected or, if `delivery` is given, for a wrong
 * share.
 */
export function badShares(slices: SignedSlices, delivery: Delivery | null = null): BadShares {
  return { kind: 'bad-shares', accused: slices.header.dealer, slices, delivery };
}

/**
 * Builds the evidence for a dispersal that `openSlices` found invalid, from k of its slices.
 *
 * @param signature the dealer's signature over the accepted header
 * @param claims the claims whose digest is in the header
 * @returns null if the payload is valid, or if the slices do not suffice to prove a fault
 */
export function badSlices(
  accepted: AcceptedSlices,
  signature: Uint8Array,
  claims: ClaimedVersions,
  slices: readonly Slice[],
): BadSlices | FalseAttestation | null {
  const opened = provingSlices(accepted, slices);
  const kind = faultOf(accepted, claims, opened);
  if (kind !== 'bad-slices' && kind !== 'false-attestation') return null;
  const { header } = accepted;
  return { kind, accused: header.dealer, slices: { header, signature }, claims, opened };
}

/** Picks up to k distinct slices of the dispersal, and sorts them by index. */
function provingSlices({ manifest, dispersal }: AcceptedSlices, slices: readonly Slice[]): Slice[] {
  if (!dispersal) return [];
  return validSlices(dispersal, slices)
    .sort((a, b) => a.index - b.index)
    .slice(0, dispersalShape(manifest).k);
}

function faultOf(
  accepted: AcceptedSlices,
  claims: ClaimedVersions,
  slices: readonly Slice[],
): 'bad-slices' | 'false-attestation' | 'incomplete' | 'opened' {
  const { verdict } = openSlices(accepted, slices, claims);
  if (verdict === 'opened' || verdict === 'incomplete') return verdict;
  return verdict === 'contradicts-claims' ? 'false-attestation' : 'bad-slices';
}

/**
 * The reasons to refuse a proof against a dealer:
 * - `not-its-own`: the header is of another bank than the accused.
 * - `signature`: the accused did not sign the header or the share.
 * - `header-refused`: the header itself is invalid, which calls for `bad-shares` without a delivery.
 * - `other-claims`: the claims are not those of the header.
 * - `wrong-count`: there are not exactly k slices.
 * - `incomplete`: some slices are not of this dispersal.
 * - `no-fault`: nothing is wrong, the fault is of another kind, or a list is longer than this consortium can
 *   need.
 */
export type SliceRefusal =
  'not-its-own' | 'signature' | 'header-refused' | 'other-claims' | 'wrong-count' | 'incomplete' | 'no-fault';

/**
 * Returns the reason to refuse a proof against a dealer, or null if the proof holds. Never throws on decoded
 * input.
 *
 * An honest bank cannot be accused. It computes the claims, the commitment and the dispersal in a header from
 * the same records. Its header is therefore accepted, and any slices under its fragment root open to what it
 * claims. It signs only correct shares of its statistics.
 */
export function sliceRefusal(manifest: Manifest, suite: Suite, evidence: SliceEvidence): SliceRefusal | null {
  const { accused, slices } = evidence;
  const { header } = slices;
  if (header.dealer !== accused) return 'not-its-own';
  const signed = (statement: Statement, signature: Uint8Array): boolean =>
    verifySignedStatement(manifest, suite, accused, { statement, signature });
  if (!signed(slicesStatement(header), slices.signature)) return 'signature';
  const delivery = evidence.kind === 'bad-shares' ? evidence.delivery : null;
  if (isOverlong(manifest, header, { share: delivery?.share ?? null })) return 'no-fault';
  if (evidence.kind !== 'bad-shares') return openedRefusal(manifest, suite, evidence);

  if (delivery) {
    const { receiver, share, signature } = delivery;
    const statement = envelopeStatement({ ...header, root: slicesRoot(header) }, receiver, share);
    if (!signed(statement, signature)) return 'signature';
  }
  const accepted = acceptSlices(manifest, suite, header);
  if (isHeaderFault(accepted)) return delivery ? 'header-refused' : null;
  if (!delivery) return 'no-fault';
  return isShareOf(accepted, delivery.receiver, delivery.share) ? 'no-fault' : null;
}

function openedRefusal(
  manifest: Manifest,
  suite: Suite,
  { kind, slices: { header }, claims, opened }: BadSlices | FalseAttestation,
): SliceRefusal | null {
  if (!equalBytes(claimsDigest(claims), header.claimsDigest)) return 'other-claims';
  if (opened.length !== dispersalShape(manifest).k) return 'wrong-count';
  const accepted = acceptSlices(manifest, suite, header);
  if (isHeaderFault(accepted)) return 'header-refused';
  const fault = faultOf(accepted, claims, opened);
  if (fault === 'incomplete') return 'incomplete';
  return fault === kind ? null : 'no-fault';
}

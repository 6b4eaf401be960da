/** Pure functions that build and validate the contents of view-change and new-view messages (§4.4). */

import { encode } from '../../../crypto/encoding/encoding.js';
import {
  type ClaimProofs,
  claimsCodec,
  newViewCodec,
  type PbftNewView,
  type SignedClaims,
  type SignedNewView,
  type ViewChangeClaims,
} from './messages.js';
import { digestOf, type PbftCertificate, type PbftCommittee, type PbftStatement } from './statements.js';

/** The payload for an index that no replica has prepared. It executes nothing. */
export const NULL_REQUEST = new Uint8Array(0);

/** The entries that a view must order before any new ones: the paper's set O. */
export interface NewViewPlan {
  /** The last index that the primary may not choose freely. */
  readonly end: number;
  /** The required digest for each index after the view's checkpoint, up to `end`. */
  readonly digests: ReadonlyMap<number, Uint8Array>;
}

/** Derives a view's plan from its new-view certificates. Pass null for view 0. */
export function planOf(proofs: ClaimProofs | null, base = 0): NewViewPlan {
  const start = proofs?.checkpoint?.index ?? base;
  const prepared = proofs?.prepared ?? [];
  const end = prepared.at(-1)?.index ?? start;
  const nothing = digestOf(NULL_REQUEST);
  const digests = new Map<number, Uint8Array>();
  for (let index = start + 1; index <= end; index++) digests.set(index, nothing);
  for (const { index, digest } of prepared) digests.set(index, digest);
  return { end, digests };
}

/** Returns the claims that these certificates prove. */
export const claimsOf = ({ checkpoint, prepared }: ClaimProofs): ViewChangeClaims => ({
  stable: checkpoint?.index ?? 0,
  prepared: prepared.map(({ index, view }) => ({ index, view })),
});

/** Builds the statement that a replica signs when it moves to `view`. */
export const viewChangeStatement = (view: number, claims: ViewChangeClaims): PbftStatement => ({
  kind: 'view-change',
  view,
  index: 0,
  digest: digestOf(encode(claimsCodec, claims)),
});

/** Builds the statement that a primary signs to start its view. */
export const newViewStatement = (newView: PbftNewView): PbftStatement => ({
  kind: 'new-view',
  view: newView.view,
  index: 0,
  digest: digestOf(encode(newViewCodec, newView)),
});

/** Returns whether the claims ascend, lie between their watermarks, and are from views before `view`. */
function areInOrder(claims: ViewChangeClaims, view: number, window: number, base: number): boolean {
  const { prepared } = claims;
  const stable = Math.max(claims.stable, base);
  return prepared.every(
    (claim, i) =>
      claim.index > (prepared[i - 1]?.index ?? stable) && claim.index <= stable + window && claim.view < view,
  );
}

/** Returns whether the claims are well formed and their replica signed them for this view. */
export function verifyClaims(
  claims: SignedClaims,
  view: number,
  committee: PbftCommittee,
  window: number,
): boolean {
  const { replica, signature } = claims;
  return (
    areInOrder(claims, view, window, committee.base) &&
    committee.isSigned({ ...viewChangeStatement(view, claims), replica, signature })
  );
}

/** Returns the certificate of the highest view for each index after `start`, by ascending index. */
export function highestCertificates(
  certificates: readonly PbftCertificate[],
  start: number,
): PbftCertificate[] {
  const highest = new Map<number, PbftCertificate>();
  for (const each of certificates)
    if (each.index > start && each.view > (highest.get(each.index)?.view ?? -1))
      highest.set(each.index, each);
  return [...highest.values()].sort((a, b) => a.index - b.index);
}

/**
 * Validates a new-view message, with the cheap checks first. Returns a refusal code, or null. It is valid if
 * a quorum has moved to its view, and each of their claims is covered by its checkpoint or by a certificate
 * of at least the claimed view.
 */
export function checkNewView(
  newView: SignedNewView,
  committee: PbftCommittee,
  window: number,
): string | null {
  const { view, viewChanges, checkpoint, prepared, signature } = newView;
  const start = checkpoint?.index ?? 0;
  if (!committee.isQuorum(viewChanges)) return 'no-quorum';
  if (!areInOrder(claimsOf(newView), view, window, committee.base)) return 'out-of-order';
  if (viewChanges.some(({ stable }) => stable > start)) return 'checkpoint-left-out';
  const views = new Map(prepared.map((each) => [each.index, each.view]));
  for (const claim of viewChanges.flatMap((claims) => claims.prepared))
    if (claim.index > start && claim.view > (views.get(claim.index) ?? -1)) return 'prepared-left-out';
  if (!committee.isSigned({ ...newViewStatement(newView), replica: committee.primary(view), signature }))
    return 'not-signed';
  if (!viewChanges.every((claims) => verifyClaims(claims, view, committee, window))) return 'false-report';
  if (checkpoint && !committee.verifyCertificate(checkpoint, 'checkpoint')) return 'false-checkpoint';
  return prepared.every((each) => committee.verifyCertificate(each, 'prepare')) ? null : 'false-certificate';
}

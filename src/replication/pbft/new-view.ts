import { encode } from '../../crypto/encoding/encoding.js';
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

/** What fills an index that nobody has prepared: it executes nothing. */
export const NULL_REQUEST = new Uint8Array(0);

/** What a view has to order before anything new: the paper's set O. */
export interface NewViewPlan {
  /** The last index that the primary is not free to fill. */
  readonly end: number;
  /** For each index after the view's checkpoint, up to `end`. */
  readonly digests: ReadonlyMap<number, Uint8Array>;
}

/** The plan of a view that began with this backing; null for view 0. */
export function planOf(proofs: ClaimProofs | null): NewViewPlan {
  const start = proofs?.checkpoint?.index ?? 0;
  const prepared = proofs?.prepared ?? [];
  const end = prepared.at(-1)?.index ?? start;
  const nothing = digestOf(NULL_REQUEST);
  const digests = new Map<number, Uint8Array>();
  for (let index = start + 1; index <= end; index++) digests.set(index, nothing);
  for (const { index, digest } of prepared) digests.set(index, digest);
  return { end, digests };
}

/** What a replica with these certificates claims. */
export const claimsOf = ({ checkpoint, prepared }: ClaimProofs): ViewChangeClaims => ({
  stable: checkpoint?.index ?? 0,
  prepared: prepared.map(({ index, view }) => ({ index, view })),
});

/** What a replica signs when it leaves for `view`. */
export const viewChangeStatement = (view: number, claims: ViewChangeClaims): PbftStatement => ({
  kind: 'view-change',
  view,
  index: 0,
  digest: digestOf(encode(claimsCodec, claims)),
});

/** What a primary signs to begin its view. */
export const newViewStatement = (newView: PbftNewView): PbftStatement => ({
  kind: 'new-view',
  view: newView.view,
  index: 0,
  digest: digestOf(encode(newViewCodec, newView)),
});

/** Whether claims rise, lie between their watermarks, and are of views before `view`. */
export const areInOrder = ({ stable, prepared }: ViewChangeClaims, view: number, window: number): boolean =>
  prepared.every(
    (claim, i) =>
      claim.index > (prepared[i - 1]?.index ?? stable) && claim.index <= stable + window && claim.view < view,
  );

/** Whether a report is in order, and its replica signed it for this view. */
export function verifyClaims(
  report: SignedClaims,
  view: number,
  committee: PbftCommittee,
  window: number,
): boolean {
  const { replica, signature } = report;
  return (
    areInOrder(report, view, window) &&
    committee.isSigned({ ...viewChangeStatement(view, report), replica, signature })
  );
}

/** For each index after `start`, in rising order, the certificate of the highest view. */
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
 * Why a new view must not be entered, null when it may: a quorum has left for it, and whatever one of them claims is behind its
 * checkpoint or met by a certificate of at least that view. Cheap checks come first.
 */
export function checkNewView(
  newView: SignedNewView,
  committee: PbftCommittee,
  window: number,
): string | null {
  const { view, viewChanges, checkpoint, prepared, signature } = newView;
  const start = checkpoint?.index ?? 0;
  if (!committee.isQuorum(viewChanges)) return 'no-quorum';
  if (!areInOrder(claimsOf(newView), view, window)) return 'out-of-order';
  if (viewChanges.some(({ stable }) => stable > start)) return 'checkpoint-left-out';
  const views = new Map(prepared.map((each) => [each.index, each.view]));
  for (const claim of viewChanges.flatMap((report) => report.prepared))
    if (claim.index > start && claim.view > (views.get(claim.index) ?? -1)) return 'prepared-left-out';
  if (!committee.isSigned({ ...newViewStatement(newView), replica: committee.primary(view), signature }))
    return 'not-signed';
  if (!viewChanges.every((report) => verifyClaims(report, view, committee, window))) return 'false-report';
  if (checkpoint && !committee.verifyCertificate(checkpoint, 'checkpoint')) return 'false-checkpoint';
  return prepared.every((each) => committee.verifyCertificate(each, 'prepare')) ? null : 'false-certificate';
}

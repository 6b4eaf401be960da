/** Pure functions that build and validate the contents of view-change and new-view messages (§4.4). */

import { encode } from '../../../../crypto/encoding/encoding.js';
import {
  newViewCodec,
  type PbftNewView,
  type SignedNewView,
  type SignedSummary,
  type SummaryProofs,
  summaryCodec,
  type VerifiedNewView,
  type ViewChangeSummary,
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
export function planOf(proofs: SummaryProofs | null, base = 0): NewViewPlan {
  const start = proofs?.checkpoint?.index ?? base;
  const prepared = proofs?.prepared ?? [];
  const end = prepared.at(-1)?.index ?? start;
  const nothing = digestOf(NULL_REQUEST);
  const digests = new Map<number, Uint8Array>();
  for (let index = start + 1; index <= end; index++) digests.set(index, nothing);
  for (const { index, digest } of prepared) digests.set(index, digest);
  return { end, digests };
}

/** Returns the summary that these certificates prove. */
export const summaryOf = ({ checkpoint, prepared }: SummaryProofs): ViewChangeSummary => ({
  stable: checkpoint?.index ?? 0,
  prepared: prepared.map(({ index, view }) => ({ index, view })),
});

/** Builds the statement that a replica signs when it moves to `view`. */
export const viewChangeStatement = (view: number, summary: ViewChangeSummary): PbftStatement => ({
  kind: 'view-change',
  view,
  index: 0,
  digest: digestOf(encode(summaryCodec, summary)),
});

/** Builds the statement that a primary signs to start its view. */
export const newViewStatement = (newView: PbftNewView): PbftStatement => ({
  kind: 'new-view',
  view: newView.view,
  index: 0,
  digest: digestOf(encode(newViewCodec, newView)),
});

/**
 * Returns whether the summary's entries ascend, lie between its watermarks, and are from views before `view`.
 */
function areInOrder(summary: ViewChangeSummary, view: number, window: number, base: number): boolean {
  const { prepared } = summary;
  const stable = Math.max(summary.stable, base);
  return prepared.every(
    (entry, i) =>
      entry.index > (prepared[i - 1]?.index ?? stable) && entry.index <= stable + window && entry.view < view,
  );
}

/** Returns whether the summary is well formed and its replica signed it for this view. */
export function verifySummary(
  summary: SignedSummary,
  view: number,
  committee: PbftCommittee,
  window: number,
): boolean {
  const { replica, signature } = summary;
  return (
    areInOrder(summary, view, window, committee.base) &&
    committee.isSigned({ ...viewChangeStatement(view, summary), replica, signature })
  );
}

/** Returns the certificate of the highest view for each index after `start`, by ascending index. */
export function highestCertificates<C extends PbftCertificate>(
  certificates: readonly C[],
  start: number,
): C[] {
  const highest = new Map<number, C>();
  for (const each of certificates) {
    if (each.index > start && each.view > (highest.get(each.index)?.view ?? -1)) {
      highest.set(each.index, each);
    }
  }
  return [...highest.values()].sort((a, b) => a.index - b.index);
}

/**
 * Validates a new-view message, with the cheap checks first. Returns it, or a refusal code. It is valid if
 * a quorum has moved to its view, and each of their entries is covered by its checkpoint or by a certificate
 * of at least the claimed view.
 */
export function checkNewView(
  newView: SignedNewView,
  committee: PbftCommittee,
  window: number,
): VerifiedNewView | string {
  const { view, viewChanges, checkpoint, prepared, signature } = newView;
  const start = checkpoint?.index ?? 0;
  if (!committee.isQuorum(viewChanges)) return 'no-quorum';
  if (!areInOrder(summaryOf(newView), view, window, committee.base)) return 'out-of-order';
  if (viewChanges.some(({ stable }) => stable > start)) return 'checkpoint-left-out';
  const views = new Map(prepared.map((each) => [each.index, each.view]));
  for (const entry of viewChanges.flatMap((summary) => summary.prepared)) {
    if (entry.index > start && entry.view > (views.get(entry.index) ?? -1)) return 'prepared-left-out';
  }
  if (!committee.isSigned({ ...newViewStatement(newView), replica: committee.primary(view), signature })) {
    return 'not-signed';
  }
  if (!viewChanges.every((summary) => verifySummary(summary, view, committee, window))) return 'false-report';
  if (checkpoint && !committee.verifyCertificate(checkpoint, 'checkpoint')) return 'false-checkpoint';
  if (!prepared.every((each) => committee.verifyCertificate(each, 'prepare'))) return 'false-certificate';
  return { ...newView, checkpoint, prepared };
}

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { statisticsWidth } from '../../../consortium/manifest/payload-size.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import type { SharingCommitments } from '../../../crypto/sharing/verifiable-sharing.js';
import type { Dispersal, DispersalShape, Slice } from '../../../crypto/slices/dispersal.js';
import { checkSlice, open } from '../../../crypto/slices/open.js';
import { unlessRefused } from '../../../errors/error.js';
import {
  type AvidFragment,
  type ClaimedVersions,
  claimsCount,
  dispersalContext,
  NO_CLAIMS,
  type SlicesHeader,
  type SlicesId,
  slicesRoot,
} from './slice-header.js';
import { checkPayload, type OpenedPayload, type PayloadFault, payloadLimit } from './slice-payload.js';

/**
 * A slices header whose shape and curve points have been checked. It is needed to check envelopes (each
 * receiver's slice and share) and to open slices.
 */
export interface AcceptedSlices extends SlicesId {
  readonly manifest: Manifest;
  readonly header: SlicesHeader;
  readonly dispersal: Dispersal | null;
  /**
   * The VSS commitments against which shares of the statistics are checked. Null unless statistics are
   * secret-shared.
   */
  readonly statistics: SharingCommitments | null;
  /**
   * The digest of the dealer's commitments to the rows whose version the conflict table shows, if the
   * manifest requires proofs.
   */
  readonly namedRows?: Uint8Array;
}

/**
 * The reasons to reject a slices header. An honest bank never signs such a header.
 * - `dispersal-missing`, `dispersal-needless`: a payload must be dispersed exactly when versions are opened.
 * - `dispersal-invalid`: the dispersal has the wrong shape, or is too long for its claims.
 * - `statistics-missing`, `statistics-needless`: statistics must be shared exactly if totals use secret
 *   sharing.
 * - `statistics-invalid`: the VSS commitments are not those of a sharing of degree f.
 * - `other-statistics`: the shared values are not those that the dealer committed to.
 */
export type HeaderFault =
  | 'dispersal-missing'
  | 'dispersal-needless'
  | 'dispersal-invalid'
  | 'statistics-missing'
  | 'statistics-needless'
  | 'statistics-invalid'
  | 'other-statistics';

/** Returns whether {@link acceptSlices} has rejected the header. */
export const isHeaderFault = (result: AcceptedSlices | HeaderFault): result is HeaderFault =>
  typeof result === 'string';

/**
 * Returns the parameters of a dispersal: any k = q − f of the n slices rebuild the payload, and f + 1 shares
 * give its key.
 */
export const dispersalShape = ({ size, quorum, faults }: Manifest): DispersalShape => ({
  n: size,
  k: quorum - faults,
  f: faults,
});

/**
 * Checks a slices header against the manifest.
 *
 * The caller must have verified the signature, and that the header's position follows from the draft at hand.
 *
 * @returns the accepted header, or a fault. In that case the signed header proves the dealer faulty.
 */
export function acceptSlices(
  manifest: Manifest,
  suite: Suite,
  header: SlicesHeader,
): AcceptedSlices | HeaderFault {
  const shares = manifest.totalsRoute === 'sharing';
  const opens = !equalBytes(header.claimsDigest, NO_CLAIMS);
  if (opens !== (header.dispersal !== null)) return opens ? 'dispersal-missing' : 'dispersal-needless';
  if (header.statistics && !shares) return 'statistics-needless';
  if (!header.statistics && shares) return 'statistics-missing';

  const { epoch, slot, dispersal } = header;
  const namedRows = manifest.proofs && header.statistics?.at(-1);
  const statistics = namedRows ? header.statistics!.slice(0, -1) : header.statistics;
  const context = dispersalContext(manifest, header);
  const limit = payloadLimit(manifest, claimsCount(header.claimsDigest));
  const acceptedDispersal =
    dispersal &&
    unlessRefused(() => suite.dispersal.dealing(dispersal, context, dispersalShape(manifest), limit));
  if (dispersal && !acceptedDispersal) return 'dispersal-invalid';
  const width = statisticsWidth(manifest.schema);
  const acceptedStatistics =
    statistics && unlessRefused(() => suite.dispersal.statistics(manifest.faults + 1, width, statistics));
  if (statistics && !acceptedStatistics) return 'statistics-invalid';
  if (acceptedStatistics && !equalBytes(acceptedStatistics.commitment, header.commitment)) {
    return 'other-statistics';
  }
  return {
    manifest,
    header,
    epoch,
    slot,
    root: slicesRoot(header),
    dispersal: acceptedDispersal,
    statistics: acceptedStatistics,
    ...(namedRows && { namedRows }),
  };
}

/**
 * Returns whether a header or a share of the statistics has longer lists than this consortium can need. Such
 * messages are dropped and are not evidence, because their sender could make the evidence arbitrarily large
 * and have every bank forward it.
 * @internal
 */
export function isOverlong(
  { faults, schema, proofs }: Pick<Manifest, 'faults' | 'schema' | 'proofs'>,
  { statistics }: Pick<SlicesHeader, 'statistics'>,
  { share }: Pick<AvidFragment, 'share'>,
): boolean {
  const points = (statistics?.length ?? 0) - (proofs ? 1 : 0);
  return points > faults + 1 || (share?.length ?? 0) > statisticsWidth(schema) + 1;
}

/** Whether this is the receiver's slice, or null where no payload was dispersed. Never throws. */
export const isSliceOf = ({ dispersal }: AcceptedSlices, receiver: number, slice: Slice | null): boolean =>
  dispersal ? slice?.index === receiver && checkSlice(dispersal, slice) === 'valid' : slice === null;

/** Whether this is the receiver's share, or null where no statistics were shared. Never throws. */
export const isShareOf = (
  { statistics }: AcceptedSlices,
  receiver: number,
  ys: AvidFragment['share'],
): boolean => (statistics && ys ? statistics.verify({ x: receiver + 1, ys }) : !statistics && !ys);

/**
 * The result of {@link openSlices}. Every verdict is final except `incomplete`, which says nothing about the
 * dealer.
 */
export type SlicesOpening =
  OpenedPayload | { readonly verdict: 'incomplete' | 'not-codeword' | 'not-decryptable' | PayloadFault };

/**
 * Reconstructs and checks a dealer's payload. Slices that do not belong to the dispersal are ignored. If no
 * payload was dispersed, the result is empty and needs no slices.
 *
 * All honest banks reach the same verdict, whichever slices they have: the fragment root fixes the payload,
 * and {@link checkPayload} depends only on the payload and on what the dealer signed.
 *
 * @param claims the claims whose digest is in the header; the caller has checked that
 */
export function openSlices(
  { manifest, dispersal }: AcceptedSlices,
  slices: readonly Slice[],
  claims: ClaimedVersions,
): SlicesOpening {
  if (!dispersal) return { verdict: 'opened', entries: [] };
  const opening = open(dispersal, slices);
  return opening.verdict === 'opened' ? checkPayload(manifest, claims, opening.payload) : opening;
}

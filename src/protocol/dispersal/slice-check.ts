import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { SharingCommitments } from '../../crypto/sharing/verifiable-sharing.js';
import type { Dealing, DealingShape, Slice } from '../../crypto/slices/dealing.js';
import { checkSliceDigest, open } from '../../crypto/slices/slices.js';
import type { Manifest } from '../config/manifest.js';
import { statisticsWidth } from '../config/payload-size.js';
import type { SignedCommitment } from '../proposal/commitment.js';
import type { Suite } from '../signing/suite.js';
import {
  type AvidFragmentDigest,
  type Claims,
  claimsCount,
  dispersalContext,
  NO_CLAIMS,
  type SlicesHeader,
  type SlicesId,
  slicesRoot,
} from './slice-header.js';
import { checkPayload, type OpenedPayload, type PayloadFault, payloadLimit } from './slice-payload.js';

/** A header whose shape and points were checked: envelopes are checked and slices opened with it. */
export interface AcceptedSlices extends SlicesId {
  readonly manifest: Manifest;
  readonly header: SlicesHeader;
  /** The dealer's, of the header's epoch. */
  readonly commitment: SignedCommitment;
  readonly dispersal: Dealing | null;
  /** In mode `aggregate`, what statistics shares are checked and added up with. */
  readonly statistics: SharingCommitments | null;
  /** Where proofs are required, the digest of the dealer's commitments to the rows that the table names. */
  readonly namedRows?: Uint8Array;
}

/**
 * Why a header is not accepted. No bank that follows the protocol signs such a header beside such a Commitment:
 * - `dispersal-missing`, `dispersal-needless`: a dispersal is there exactly when versions or, in mode `open`, statistics are
 *   opened;
 * - `dispersal-invalid`: of another shape, longer than its claims can be, or with commitments that are no sharing of the right degree;
 * - `statistics-missing`, `statistics-needless`: they are shared in mode `aggregate` and in no other;
 * - `statistics-invalid`: commitments that are no sharing of the right degree;
 * - `other-statistics`: a sharing of something else than the Commitment commits to.
 */
export type HeaderFault =
  | 'dispersal-missing'
  | 'dispersal-needless'
  | 'dispersal-invalid'
  | 'statistics-missing'
  | 'statistics-needless'
  | 'statistics-invalid'
  | 'other-statistics';

/** Among whom slices are dealt: any q − f of the n fragments rebuild, f + 1 shares give the key. */
export const dispersalShape = ({ size, quorum, faults }: Manifest): DealingShape => ({
  n: size,
  k: quorum - faults,
  f: faults,
});

/**
 * Checks a header against what its receivers know without it.
 *
 * The caller has checked both signatures, that header and Commitment are of one bank and epoch, and that draft and claims
 * are those of the draft at hand.
 *
 * @returns the faults in a word: with the header, both signatures and the Commitment it proves the dealer faulty
 */
export function acceptSlices(
  manifest: Manifest,
  suite: Suite,
  header: SlicesHeader,
  commitment: SignedCommitment,
): AcceptedSlices | HeaderFault {
  const mode = manifest.statistics;
  const opens = mode === 'open' || !equalBytes(header.claims, NO_CLAIMS);
  if (opens !== (header.dispersal !== null)) return opens ? 'dispersal-missing' : 'dispersal-needless';
  if (header.statistics && mode !== 'aggregate') return 'statistics-needless';
  if (!header.statistics && mode === 'aggregate') return 'statistics-missing';

  const { epoch, slot, dispersal } = header;
  const namedRows = manifest.proofs && header.statistics?.at(-1);
  const statistics = namedRows ? header.statistics!.slice(0, -1) : header.statistics;
  const context = dispersalContext(manifest, header, commitment.dataRoot);
  const limit = payloadLimit(manifest, claimsCount(header.claims));
  const acceptedDispersal =
    dispersal &&
    undefinedOnError(() => suite.dispersal.dealing(dispersal, context, dispersalShape(manifest), limit));
  if (acceptedDispersal === undefined) return 'dispersal-invalid';
  const width = statisticsWidth(manifest.schema);
  const acceptedStatistics =
    statistics && undefinedOnError(() => suite.dispersal.statistics(manifest.faults + 1, width, statistics));
  if (acceptedStatistics === undefined) return 'statistics-invalid';
  if (acceptedStatistics && !equalBytes(acceptedStatistics.commitment, commitment.statistics))
    return 'other-statistics';
  return {
    manifest,
    header,
    epoch,
    slot,
    root: slicesRoot(header),
    commitment,
    dispersal: acceptedDispersal,
    statistics: acceptedStatistics,
    ...(namedRows && { namedRows }),
  };
}

/** What `decode` returns, undefined when it throws a typed error. */
function undefinedOnError<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (isConcordatError(error)) return undefined;
    throw error;
  }
}

/**
 * Whether a header or a share of the statistics has longer lists than any among these banks. Such ones are dropped and prove
 * nothing: a proof that shows them would weigh what its maker likes, and go from bank to bank.
 */
export function isOverlong(
  { faults, schema, proofs }: Pick<Manifest, 'faults' | 'schema' | 'proofs'>,
  { dispersal, statistics }: Pick<SlicesHeader, 'dispersal' | 'statistics'>,
  { share }: Pick<AvidFragmentDigest, 'share'>,
): boolean {
  const points = Math.max(
    dispersal?.keyCommitments.length ?? 0,
    (statistics?.length ?? 0) - (proofs ? 1 : 0),
  );
  return points > faults + 1 || (share?.length ?? 0) > statisticsWidth(schema) + 1;
}

/** What {@link checkEnvelope} finds. The last two, in an envelope that its dealer signed, prove the dealer faulty. */
export type EnvelopeVerdict = 'valid' | 'wrong-slice' | 'wrong-share';

/**
 * Checks what an envelope holds for `receiver`: its slice where there is a dispersal and its share where statistics are
 * shared, and nothing else. What a bank must find `valid` before it says that it holds a dealer's slices. Never throws.
 */
export function checkEnvelope(
  { dispersal, statistics }: AcceptedSlices,
  receiver: number,
  { slice, share }: AvidFragmentDigest,
): EnvelopeVerdict {
  const sliceHolds =
    dispersal && slice
      ? slice.index === receiver && checkSliceDigest(dispersal, slice) === 'valid'
      : dispersal === null && slice === null;
  if (!sliceHolds) return 'wrong-slice';
  const shareHolds =
    statistics && share
      ? statistics.verify({ x: receiver + 1, ys: share })
      : statistics === null && share === null;
  return shareHolds ? 'valid' : 'wrong-share';
}

/** What a dealer's slices open to. All but `incomplete`, which says nothing of the dealer, are final. */
export type SlicesOpening =
  | OpenedPayload
  | { readonly verdict: 'incomplete' | 'not-codeword' | 'not-decryptable' | PayloadFault };

/**
 * Opens a dealer's slices: any slices, of anybody; those that are not of this dispersal are passed over. Where nothing is
 * dealt, nothing is opened, without any slices.
 *
 * All honest banks get one verdict, whichever slices they have (see `open` in crypto/slices.ts): a payload is fixed by the
 * fragment root, and {@link checkPayload} is a function of it and of what the dealer signed.
 *
 * @param claims those whose digest is in the header, which the caller has checked
 */
export function openSlices(
  { manifest, commitment, dispersal }: AcceptedSlices,
  slices: readonly Slice[],
  claims: Claims,
): SlicesOpening {
  if (!dispersal) return { verdict: 'opened', entries: [], statistics: null };
  const opening = open(dispersal, slices);
  return opening.verdict === 'opened' ? checkPayload(manifest, commitment, claims, opening.payload) : opening;
}

import { compareBytes, equalBytes } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import {
  checkOverrideSet,
  isCertified,
  mayApply,
  type OverrideSet,
  type OverrideSetId,
  overrideSetId,
  overrideSetVersionCodec,
} from '../config/register.js';
import type { Suite } from '../signing/suite.js';
import type { Commitment, SignedCommitment } from './commitment.js';
import type { DraftProposal } from './draft.js';

interface ChainPosition {
  readonly manifest: Manifest;
  readonly suite: Suite;
  readonly chain: ChainState;
}

/** What a bank brings to an epoch: the edition that its Commitment names, and the register behind that. */
export type OverrideOffer = Pick<SignedCommitment, 'overrides' | 'overrideSet'>;

/** Later editions first; of rivals, the lesser digest. */
const precedence = (a: OverrideSetId, b: OverrideSetId): number =>
  b.number - a.number || compareBytes(a.digest, b.digest);

const latest = <T extends OverrideOffer>(all: readonly T[]): T | undefined =>
  all.filter(({ overrides }) => overrides).sort((a, b) => precedence(a.overrides!, b.overrides!))[0];

/** Whether the edition that a Commitment names, if any, comes with it, is signed, and may hold in this epoch. */
export function isValidOffer(
  { manifest, suite, chain }: ChainPosition,
  { overrides, overrideSet: register }: OverrideOffer,
): boolean {
  if (!overrides || !register) return !overrides && !register;
  if (precedence(overrides, overrideSetId(manifest.consortiumId, register.version)) !== 0) return false;
  if (!mayApply(manifest, chain, register.version)) return false;
  if (!isCertified(manifest, suite, register.version)) return false;
  return unlessRefused(() => checkOverrideSet(manifest, register)) !== null;
}

/**
 * What this bank brings, of the registers that it knows.
 * @param signed its Commitment of this epoch from before a restart: what has come since waits for the next epoch
 */
export function selectOverrideOffer(
  place: ChainPosition,
  known: readonly OverrideSet[],
  signed: Commitment | undefined,
): OverrideOffer {
  const offers = known.map((register) => ({
    overrideSet: register,
    overrides: overrideSetId(place.manifest.consortiumId, register.version),
  }));
  const isFree = (mark: OverrideSetId) =>
    !signed || (signed.overrides && precedence(signed.overrides, mark) === 0);
  return latest(offers.filter((each) => isFree(each.overrides) && isValidOffer(place, each))) ?? {};
}

/** Commitments as a draft lists them: the register travels once, with the first that names the foremost edition. */
export function withOneOverrideSet(commitments: readonly SignedCommitment[]): SignedCommitment[] {
  const carrier = latest(commitments);
  return commitments.map((commitment) => {
    const { overrideSet: register, ...bare } = commitment;
    return register && commitment !== carrier ? bare : commitment;
  });
}

/** The register that holds under a draft. */
export const overrideSetIn = ({ commitments }: Pick<DraftProposal, 'commitments'>): OverrideSet | undefined =>
  latest(commitments)?.overrideSet;

/** Whether a draft has the foremost edition that any of its inputs names, and no other: the leader has no say in it. */
export function hasRightOverrides(place: ChainPosition, { header, commitments }: DraftProposal): boolean {
  const carrier = latest(commitments);
  if (commitments.some((each) => each.overrideSet && each !== carrier)) return false;
  if (!carrier || !header.overrides) return !carrier && !header.overrides;
  return (
    isValidOffer(place, carrier) &&
    equalBytes(
      encode(overrideSetVersionCodec, carrier.overrideSet!.version),
      encode(overrideSetVersionCodec, header.overrides),
    )
  );
}

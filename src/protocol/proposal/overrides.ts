import { compareBytes, equalBytes } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import {
  checkContents,
  type EditionMark,
  editionCodec,
  editionMark,
  isCertified,
  mayHold,
  type Register,
} from '../config/register.js';
import type { Suite } from '../signing/suite.js';
import type { Commitment, SignedCommitment } from './commitment.js';
import type { Draft } from './draft.js';

interface Place {
  readonly manifest: Manifest;
  readonly suite: Suite;
  readonly chain: ChainState;
}

/** What a bank brings to an epoch: the edition that its Commitment names, and the register behind that. */
export type Brought = Pick<SignedCommitment, 'overrides' | 'register'>;

/** Later editions first; of rivals, the lesser digest. */
const precedence = (a: EditionMark, b: EditionMark): number =>
  b.number - a.number || compareBytes(a.digest, b.digest);

const foremost = <T extends Brought>(all: readonly T[]): T | undefined =>
  all.filter(({ overrides }) => overrides).sort((a, b) => precedence(a.overrides!, b.overrides!))[0];

/** Whether the edition that a Commitment names, if any, comes with it, is signed, and may hold in this epoch. */
export function isBacked({ manifest, suite, chain }: Place, { overrides, register }: Brought): boolean {
  if (!overrides || !register) return !overrides && !register;
  if (precedence(overrides, editionMark(manifest.consortiumId, register.edition)) !== 0) return false;
  if (!mayHold(manifest, chain, register.edition)) return false;
  if (!isCertified(manifest, suite, register.edition)) return false;
  return unlessRefused(() => checkContents(manifest, register)) !== null;
}

/**
 * What this bank brings, of the registers that it knows.
 * @param signed its Commitment of this epoch from before a restart: what has come since waits for the next epoch
 */
export function toBring(place: Place, known: readonly Register[], signed: Commitment | undefined): Brought {
  const offers = known.map((register) => ({
    register,
    overrides: editionMark(place.manifest.consortiumId, register.edition),
  }));
  const isFree = (mark: EditionMark) =>
    !signed || (signed.overrides && precedence(signed.overrides, mark) === 0);
  return foremost(offers.filter((each) => isFree(each.overrides) && isBacked(place, each))) ?? {};
}

/** Commitments as a draft lists them: the register travels once, with the first that names the foremost edition. */
export function withOneRegister(commitments: readonly SignedCommitment[]): SignedCommitment[] {
  const carrier = foremost(commitments);
  return commitments.map((commitment) => {
    const { register, ...bare } = commitment;
    return register && commitment !== carrier ? bare : commitment;
  });
}

/** The register that holds under a draft. */
export const registerIn = ({ commitments }: Pick<Draft, 'commitments'>): Register | undefined =>
  foremost(commitments)?.register;

/** Whether a draft has the foremost edition that any of its inputs names, and no other: the leader has no say in it. */
export function hasRightOverrides(place: Place, { header, commitments }: Draft): boolean {
  const carrier = foremost(commitments);
  if (commitments.some((each) => each.register && each !== carrier)) return false;
  if (!carrier || !header.overrides) return !carrier && !header.overrides;
  return (
    isBacked(place, carrier) &&
    equalBytes(encode(editionCodec, carrier.register!.edition), encode(editionCodec, header.overrides))
  );
}

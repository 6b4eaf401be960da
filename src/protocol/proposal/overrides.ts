/**
 * Chooses the override set of an epoch. Each bank offers the latest valid version that it knows with its
 * commitment, and a draft must use the latest that any of its inputs offers.
 */

import { compareBytes, equalBytes } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import type { ChainContext } from '../config/chain.js';
import {
  checkOverrideSet,
  isCertified,
  mayApply,
  type OverrideSet,
  type OverrideSetId,
  overrideSetId,
  overrideSetVersionCodec,
} from '../config/override-set.js';
import { runOfStatement } from '../signing/run.js';
import type { LogEntry } from '../wire/write-ahead-log.js';
import { commitmentCodec, type SignedCommitment } from './commitment.js';
import type { DraftProposal } from './draft.js';

/**
 * The override set that a bank offers, with the id that its commitment names. Both are absent if it offers
 * none.
 */
export type OverrideOffer = Pick<SignedCommitment, 'overrides' | 'overrideSet'>;

/** Orders later versions first, and competing versions of the same number by digest. */
const precedence = (a: OverrideSetId, b: OverrideSetId): number =>
  b.number - a.number || compareBytes(a.digest, b.digest);

const latest = <T extends OverrideOffer>(all: readonly T[]): T | undefined =>
  all.filter(({ overrides }) => overrides).sort((a, b) => precedence(a.overrides!, b.overrides!))[0];

/**
 * Whether a commitment offers either no override set, or one that is attached, has enough signatures and may
 * apply in this epoch.
 */
export function isValidOffer(
  { manifest, suite, chain }: ChainContext,
  { overrides, overrideSet }: OverrideOffer,
): boolean {
  if (!overrides || !overrideSet) return !overrides && !overrideSet;
  if (precedence(overrides, overrideSetId(manifest.consortiumId, overrideSet.version)) !== 0) return false;
  if (!mayApply(manifest, chain, overrideSet.version)) return false;
  if (!isCertified(manifest, suite, overrideSet.version)) return false;
  return unlessRefused(() => checkOverrideSet(manifest, overrideSet)) !== null;
}

/**
 * Selects the override set that this bank offers, from those that its host has and the one agreed last.
 * @param log the write-ahead log as of the last restart. If the bank signed this run's commitment before,
 * it makes the same offer again, and versions that arrived since wait for the next run or epoch.
 */
export function selectOverrides(
  place: ChainContext & { readonly lastAgreed?: { readonly draft: DraftProposal } | undefined },
  offered: readonly OverrideSet[],
  log: readonly LogEntry[],
  run: number,
): OverrideOffer {
  const last = place.lastAgreed && overrideSetIn(place.lastAgreed.draft);
  const known = last ? [last, ...offered] : offered;
  if (known.length === 0) return {};
  const statement = log
    .flatMap((entry) => (entry.type === 'signed' ? [entry.statement] : []))
    .filter((each) => runOfStatement(each) === run)
    .find(({ type, epoch }) => type === 'commitment' && epoch === place.chain.epoch);
  const signed = statement && decode(commitmentCodec, statement.body);
  const offers = known.map((overrideSet) => ({
    overrideSet,
    overrides: overrideSetId(place.manifest.consortiumId, overrideSet.version),
  }));
  const isFree = (mark: OverrideSetId) =>
    !signed || (signed.overrides && precedence(signed.overrides, mark) === 0);
  return latest(offers.filter((each) => isFree(each.overrides) && isValidOffer(place, each))) ?? {};
}

/**
 * Strips the override set from all commitments but the first that names the latest version, so a draft
 * carries it once.
 */
export function withOneOverrideSet(commitments: readonly SignedCommitment[]): SignedCommitment[] {
  const carrier = latest(commitments);
  return commitments.map((commitment) => {
    const { overrideSet, ...bare } = commitment;
    return overrideSet && commitment !== carrier ? bare : commitment;
  });
}

/** Returns the override set that applies under a draft. */
export const overrideSetIn = ({ commitments }: Pick<DraftProposal, 'commitments'>): OverrideSet | undefined =>
  latest(commitments)?.overrideSet;

/**
 * Whether a draft uses exactly the latest version of the override set that any of its inputs offers. The
 * leader has no choice in this.
 */
export function hasRightOverrides(place: ChainContext, { header, commitments }: DraftProposal): boolean {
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

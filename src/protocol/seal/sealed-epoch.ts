import { equalBytes } from '../../crypto/encoding/bytes.js';
import { type Codec, decode, struct } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { type ChainState, nextChain } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import { overrideSetId } from '../config/register.js';
import { leaderOutputOf } from '../proposal/opening.js';
import type { Suite } from '../signing/suite.js';
import { checkSeal, type Seal, sealCodec } from './seal.js';

/** Why a sealed epoch was not taken as the next one of a chain. A seal that does not hold throws `SealError`. */
export type SealedEpochError = {
  readonly code: 'SEALED_EPOCH_INVALID';
  /** The epoch that was to be added. */
  readonly epoch: number;
  /** What does not follow from the chain before. */
  readonly reason: 'epoch' | 'parent' | 'schedule' | 'opening';
};

/**
 * A sealed epoch with all that the chain goes on with: whoever has the chain up to an epoch computes the chain after it
 * from this alone, and need not believe whom it has it from.
 */
export interface SealedEpoch {
  /** The epoch's seal. */
  readonly seal: Seal;
}

/** Strict encoding of a sealed epoch in a consortium of `banks` banks. */
export function sealedEpochCodec(banks: number): Codec<SealedEpoch> {
  return struct<SealedEpoch>({ seal: sealCodec(banks) });
}

/** What the place of an epoch in the chain is checked with. */
export interface ChainContext {
  /** The manifest in force. */
  readonly manifest: Manifest;
  /** The cryptography to check with. */
  readonly suite: Suite;
  /** The chain before that epoch. */
  readonly chain: ChainState;
}

/** What in a seal says that it is of another place than this chain's next; null when nothing does. The rest is unchecked. */
export function chainMismatch(chain: ChainState, { header }: Seal): 'epoch' | 'parent' | 'schedule' | null {
  if (header.epoch !== chain.epoch) return 'epoch';
  if (!equalBytes(header.parent, chain.parent)) return 'parent';
  const { schedule } = header;
  if (schedule.length !== chain.schedule.length || schedule.some((bank, i) => bank !== chain.schedule[i]))
    return 'schedule';
  return null;
}

/**
 * The chain after a sealed epoch, from what a quorum agreed on.
 * @param leaderOutput VRF output (64 bytes) of the Open that the agreed draft was made under
 */
export function chainAfter(chain: ChainState, { seal }: SealedEpoch, leaderOutput: Uint8Array): ChainState {
  const { view } = seal.header.slot;
  const { inputs } = seal.header;
  const overrides = seal.header.overrides && overrideSetId(seal.consortiumId, seal.header.overrides);
  const sealed = { overrides, value: seal.commit.value, resultRoot: seal.root, unopened: seal.unopened };
  return nextChain(chain, { ...sealed, leaderOutput, view, inputs });
}

/**
 * Checks a sealed epoch that anybody may have sent, and returns the chain after it.
 *
 * Guarantees: a quorum decided and 2f + 1 executors sealed exactly this epoch of exactly this chain, so that every honest
 * bank that seals it goes on with the chain that is returned. Costs the pairings of two aggregate signatures, those of
 * the evidence in the seal, and a VRF verification.
 *
 * @throws {@link SealedEpochError}, or `SealError`
 */
export function extendChain(context: ChainContext, sealed: SealedEpoch): ChainState {
  const { manifest, suite, chain } = context;
  const { seal } = sealed;
  const refuse = (reason: SealedEpochError['reason']): never => {
    throw new ConcordatError<SealedEpochError>(
      { code: 'SEALED_EPOCH_INVALID', epoch: chain.epoch, reason },
      `epoch ${chain.epoch} was not taken over: its ${reason} does not fit`,
    );
  };
  const mismatch = chainMismatch(chain, seal);
  if (mismatch) refuse(mismatch);
  checkSeal(manifest, seal, suite);
  const { header } = seal;
  const output = leaderOutputOf(context, header.slot.view, header.vrfProof);
  return output ? chainAfter(chain, sealed, output) : refuse('opening');
}

/**
 * The seal with which a page of a bank's own history begins, if it is that of this epoch; else null. It is not verified again.
 * @throws `EncodingError`
 */
export function sealAtHead(page: readonly Uint8Array[] | null, epoch: number, banks: number): Seal | null {
  const seal = page?.[0] && decode(sealedEpochCodec(banks), page[0]).seal;
  return seal?.header.epoch === epoch ? seal : null;
}

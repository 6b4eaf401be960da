import { type Codec, list, struct, u16 } from '../../crypto/encoding/encoding.js';
import { MAX_BANKS, type Manifest } from './manifest.js';

/**
 * Whether an epoch adds up column statistics under masks, and whose. Masks are cheap and bear no fault: one bank that is missing
 * costs the epoch its totals. Verifiable sharing bears f and is dear. So masks follow epochs in which all went well, and each
 * loss is followed by sharing, for twice as long as the one before.
 */
export interface Masking {
  /** The inputs of the epoch before, ascending, if its totals were over all of them; else none. */
  readonly banks: readonly number[];
  /** Epochs that still share, this one included, because totals were lost. */
  readonly pause: number;
  /** 16 for each epoch that lost its totals, less one for each masked one that had them; 160 at most. */
  readonly strikes: number;
}

/** What became of an epoch's totals: shared or masked and over `all` inputs, over `fewer` or none; or masked and `lost`. */
export type TotalsCame = 'all' | 'fewer' | 'lost';

/** Of the first epoch under a manifest. */
export const NO_MASKING: Masking = { banks: [], pause: 0, strikes: 0 };

/** Masked epochs that make up for one lost: so liars cost one epoch in 17 its totals at most, in the long run. */
const STRIKES_OF_A_LOSS = 16;
const MOST_STRIKES = 10 * STRIKES_OF_A_LOSS;

export const maskingCodec: Codec<Masking> = struct<Masking>({
  banks: list(u16, MAX_BANKS, 'masking banks') as Codec<readonly number[]>,
  pause: u16,
  strikes: u16,
});

/** Of the epoch after one with these inputs. */
export function nextMasking(before: Masking, inputs: readonly number[], totals: TotalsCame): Masking {
  if (totals === 'lost') {
    const pause = 2 ** Math.ceil(before.strikes / STRIKES_OF_A_LOSS);
    return { banks: [], pause, strikes: Math.min(before.strikes + STRIKES_OF_A_LOSS, MOST_STRIKES) };
  }
  const wasMasked = before.pause === 0 && before.banks.length > 0;
  return {
    banks: totals === 'all' ? inputs : [],
    pause: Math.max(0, before.pause - 1),
    strikes: Math.max(0, before.strikes - (wasMasked ? 1 : 0)),
  };
}

/** Whether an epoch may be one of masks, for all that anybody can tell without the chain. */
export const mayMask = (manifest: Pick<Manifest, 'statistics' | 'parameters'>, epoch: number): boolean =>
  manifest.statistics === 'aggregate' && manifest.parameters.totals === 'masked' && epoch > 0;

/** The banks whose statistics an epoch adds up under masks, ascending; none where it shares them, or has no totals. */
export function maskersOf(
  manifest: Pick<Manifest, 'statistics' | 'parameters'>,
  { epoch, masking }: { readonly epoch: number; readonly masking: Masking },
): readonly number[] {
  return mayMask(manifest, epoch) && masking.pause === 0 ? masking.banks : [];
}

import { uint64 } from '../../crypto/encoding/bytes.js';
import { type Codec, struct, u16 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Manifest } from './manifest.js';

/**
 * Whether an epoch may add up column statistics under masks. Masks are cheap and bear no fault: one input that falls silent costs
 * the epoch its totals. Verifiable sharing bears f and is dear. So each loss is followed by sharing, for twice as long as the one before.
 */
export interface Masking {
  /** Epochs that still share, this one included, because totals were lost. */
  readonly pause: number;
  /** 16 for each loss that a leader told, less one for each other epoch of masks; 160 at most. */
  readonly strikes: number;
}

/** The values of {@link Summing}. */
export const SUMMINGS = ['dealt', 'masked', 'masked-last'] as const;
/**
 * What a draft says of statistics: that they are `dealt`, if there are any, since masks are not due; that they are `masked`; or
 * that they are masked and the next epoch shares (`masked-last`), since its leader got no totals from the masks of the epoch before.
 */
export type Summing = (typeof SUMMINGS)[number];

/** Of the first epoch under a manifest. */
export const NO_MASKING: Masking = { pause: 0, strikes: 0 };

/** Epochs of masks that make up for one loss. */
const STRIKES_OF_A_LOSS = 16;
const MOST_STRIKES = 10 * STRIKES_OF_A_LOSS;

export const maskingCodec: Codec<Masking> = struct<Masking>({ pause: u16, strikes: u16 });

/** Of the epoch after one whose agreed draft said this. */
export function nextMasking({ pause, strikes }: Masking, summing: Summing): Masking {
  if (summing === 'masked') return { pause, strikes: Math.max(0, strikes - 1) };
  if (summing === 'dealt') return { pause: Math.max(0, pause - 1), strikes };
  return {
    pause: 2 ** Math.ceil(strikes / STRIKES_OF_A_LOSS),
    strikes: Math.min(strikes + STRIKES_OF_A_LOSS, MOST_STRIKES),
  };
}

/** Whether an epoch may be one of masks, for all that anybody can tell without the chain. */
export const mayMask = (manifest: Pick<Manifest, 'statistics' | 'parameters'>, epoch: number): boolean =>
  manifest.statistics === 'aggregate' && manifest.parameters.totals === 'masked' && epoch > 0;

/** Whether the drafts of an epoch say `masked` or `masked-last`; else they say `dealt`. */
export const areMasksDue = (
  manifest: Pick<Manifest, 'statistics' | 'parameters'>,
  { epoch, masking }: { readonly epoch: number; readonly masking: Masking },
): boolean => mayMask(manifest, epoch) && masking.pause === 0;

/**
 * What a Commitment has in place of its statistics commitment where masks are due, 32 bytes. A leader that saw the others' points
 * could take them from its own, and open the sum of all to whatever it likes.
 */
export const statisticsTag = (bank: number, point: Uint8Array): Uint8Array =>
  hash('totals-mask', uint64(bank), point);

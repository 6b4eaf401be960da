// The totals are apart from `outcome.ts`, so that reading a seal does not load the rules that compute an
// outcome.

import { type Codec, struct, u53 } from '../../../crypto/encoding/encoding.js';
import type { AbsencePolicy } from '../../../data/schema/schema.js';

/**
 * The number of keys in each class, over the union of all inputs.
 *
 * @category Seals
 * @stable
 */
export interface Totals {
  /** Keys of which all inputs hold the same version. */
  readonly unanimous: number;
  /** Keys on which one version, or absence, has enough support to settle them. */
  readonly settled: number;
  /**
   * Keys that more than f banks hold and that are not settled, and keys closed by the holder threshold or the
   * rate limit.
   */
  readonly disputed: number;
  /** Keys that at most f banks hold. */
  readonly unvouched: number;
  /** Disputed keys of which at least one field remains unresolved. */
  readonly unresolved: number;
}

/**
 * Counts the keys that a result leaves open. If absence is a vote, an unvouched key is not among them: at most
 * f of at least 2f + 1 inputs hold it, so the others have voted it out.
 */
export const countOpenKeys = ({ unresolved, unvouched }: Totals, absence: AbsencePolicy): number =>
  unresolved + (absence === 'vote' ? 0 : unvouched);

/** The strict codec for totals, which are signed together with the result root. */
export const totalsCodec: Codec<Totals> = struct<Totals>({
  unanimous: u53,
  settled: u53,
  disputed: u53,
  unvouched: u53,
  unresolved: u53,
});

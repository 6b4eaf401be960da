import type { GroupPoint } from '../groups/babyjubjub.js';
import { generators } from './pedersen.js';

/**
 * The generators for committing to a vector, one per scalar. Get them from {@link feldman} or
 * {@link pedersen}.
 */
export type Basis = readonly GroupPoint[];

/**
 * Returns the basis for Feldman commitments (Feldman 1987) to `count` scalars, without a blinding. Use it
 * only for unguessable secrets such as keys: anyone can confirm a guess, and s·G hides s only while discrete
 * logarithms are hard (about 2^125 operations here, and not against a quantum computer). With one scalar it
 * is perfectly binding; with several it binds as {@link pedersen} does.
 */
export const feldman = (count = 1): Basis => generators(count).values;

/**
 * Returns the basis for Pedersen commitments (Pedersen 1991) to `count` scalars followed by a blinding, as in
 * `pedersen.commit`. With a uniform blinding they are perfectly hiding, so they suit guessable values such as
 * amounts and statistics. They are computationally binding: a discrete logarithm between the generators would
 * allow any opening.
 */
export function pedersen(count: number): Basis {
  const { blinding, values } = generators(count);
  return [...values, blinding];
}

import type { GroupPoint } from '../groups/babyjubjub.js';
import { secretSum } from '../groups/secret-sum.js';
import { generators } from './pedersen.js';

/** The generators that a vector of scalars is committed with, one for each. From {@link feldman} or {@link pedersen}. */
export type Basis = readonly GroupPoint[];

/**
 * Feldman 1987: `count` scalars, committed without a blinding. For secrets nobody can guess, as keys are: the
 * commitment s·G hides s only as far as discrete logarithms are hard (about 2^125 operations here, and not against a
 * quantum computer), and anyone confirms a guess. With one scalar it binds whatever the dealer's computing power: there
 * is only one s. With several it binds as {@link pedersen} does.
 */
export const feldman = (count = 1): Basis => generators(count).values;

/**
 * Pedersen 1991: `count` scalars and, last, a blinding. The commitments are those of `pedersen.commit`, and hide the
 * scalars perfectly when the blinding is uniform, however few values they can have: for amounts and statistics. Binding
 * is computational: who finds discrete logarithms between the generators opens to anything.
 */
export function pedersen(count: number): Basis {
  const { blinding, values } = generators(count);
  return [...values, blinding];
}

/**
 * Σ scalars[i]·basis[i], the scalars in range and as many as there are generators.
 *
 * The scalars may be secret: see {@link secretSum}.
 */
export const combination = (basis: Basis, scalars: readonly bigint[]): GroupPoint =>
  secretSum(basis, scalars);

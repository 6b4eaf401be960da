import { grainGenConstants, poseidon as permutationOf } from '@noble/curves/abstract/poseidon.js';
import { bn254_Fr } from '@noble/curves/bn254.js';
import { throwProofError } from './error.js';

/** The order r of the groups of bn254, a 254-bit prime. Circuits compute modulo r. */
export const FIELD: bigint = bn254_Fr.ORDER;

/** Whether `value` is a bigint in [0, {@link FIELD}). Accepts any value. */
export const isElement = (value: unknown): value is bigint =>
  typeof value === 'bigint' && value >= 0n && value < FIELD;

const SHAPE = { Fp: bn254_Fr, t: 3, roundsFull: 8, roundsPartial: 57, sboxPower: 5 };

/** Generates Poseidon's round constants and MDS matrix with the paper's Grain generator. */
export const poseidonConstants = (): { roundConstants: bigint[][]; mds: bigint[][] } =>
  grainGenConstants(SHAPE);

let permute: ((state: bigint[]) => bigint[]) | undefined;

/**
 * Hashes two field elements with Poseidon (Grassi et al., USENIX Security 2021; `x5_254_3`). As in circomlib,
 * the result is the first element of the permutation of (0, left, right). Not constant-time.
 * @throws {@link ProofError} `PROOF_NOT_IN_FIELD`. Inputs are not reduced, since that would create
 * collisions.
 */
export function poseidon(left: bigint, right: bigint): bigint {
  if (!isElement(left) || !isElement(right)) {
    throwProofError({ code: 'PROOF_NOT_IN_FIELD', argument: isElement(left) ? 'right' : 'left' });
  }
  permute ??= permutationOf({ ...SHAPE, ...poseidonConstants() });
  return permute([0n, left, right])[0]!;
}

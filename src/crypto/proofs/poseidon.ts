import { grainGenConstants, poseidon as permutationOf } from '@noble/curves/abstract/poseidon.js';
import { bn254_Fr } from '@noble/curves/bn254.js';
import { proofError } from './proof-error.js';

/** r, the order of the groups of bn254, a prime of 254 bits: circuits compute modulo it. */
export const FIELD: bigint = bn254_Fr.ORDER;

/** Whether `value` is a bigint from 0 below {@link FIELD}. Anything at all may be asked. */
export const isElement = (value: unknown): value is bigint =>
  typeof value === 'bigint' && value >= 0n && value < FIELD;

const SHAPE = { Fp: bn254_Fr, t: 3, roundsFull: 8, roundsPartial: 57, sboxPower: 5 };

/** Round constants and matrix, drawn by the paper's Grain generator. */
export const poseidonConstants = (): { roundConstants: bigint[][]; mds: bigint[][] } =>
  grainGenConstants(SHAPE);

let permute: ((state: bigint[]) => bigint[]) | undefined;

/**
 * Poseidon of two elements (Grassi et al., USENIX Security 2021; `x5_254_3`): the first element of the permutation of
 * (0, left, right), as circomlib has it. Not constant-time.
 * @throws {@link ProofError} `PROOF_NOT_IN_FIELD`: reducing would give two inputs one hash.
 */
export function poseidon(left: bigint, right: bigint): bigint {
  if (!isElement(left) || !isElement(right))
    proofError({ code: 'PROOF_NOT_IN_FIELD', argument: isElement(left) ? 'right' : 'left' });
  permute ??= permutationOf({ ...SHAPE, ...poseidonConstants() });
  return permute([0n, left, right])[0]!;
}

import { ConcordatError, messageOf } from '../../errors/error.js';

/** The errors of preparing a proof or decoding a key. They never contain a row's values, which are secret. */
export type ProofError =
  /** The argument is not a bigint in [0, field order). */
  | { readonly code: 'PROOF_NOT_IN_FIELD'; readonly argument: string }
  /** The bn254 point named `what` is invalid. */
  | {
      readonly code: 'PROOF_POINT_INVALID';
      readonly what: string;
      readonly reason: 'not canonical' | 'not on the curve' | 'not in the subgroup' | 'infinity';
    }
  /** The verification key is malformed, or would accept any public input. */
  | { readonly code: 'PROOF_KEY_INVALID'; readonly reason: 'wrong length' | 'gamma equals delta' }
  /** The bounds of `column` are not signed integers of 64 bits with min ≤ max. */
  | { readonly code: 'PROOF_BOUNDS_INVALID'; readonly column: number }
  /** The value is out of bounds, or absent from a mandatory column. */
  | { readonly code: 'PROOF_VALUE_REFUSED'; readonly row: number; readonly column: number }
  /** The witness at `chunk` does not satisfy the circuit. */
  | { readonly code: 'PROOF_WITNESS_FALSE'; readonly chunk: number };

/** Throws a {@link ProofError}. */
export function throwProofError(detail: ProofError): never {
  throw new ConcordatError<ProofError>(detail, messageOf(detail));
}

import { ConcordatError, messageOf } from '../encoding/error.js';

/** Why something cannot be proven, or is no key. Values are secret and never named. */
export type ProofError =
  /** `argument` is no bigint from 0 below the order of the field; it is never reduced. */
  | { readonly code: 'PROOF_NOT_IN_FIELD'; readonly argument: string }
  /** The point `what` of bn254 is refused. */
  | {
      readonly code: 'PROOF_POINT_INVALID';
      readonly what: string;
      readonly reason: 'not canonical' | 'not on the curve' | 'not in the subgroup' | 'infinity';
    }
  /** Bytes that are no verification key, or one under which anybody proves anything. */
  | { readonly code: 'PROOF_KEY_INVALID'; readonly reason: 'wrong length' | 'gamma equals delta' }
  /** The bounds of `column` are not signed integers of 64 bits with min ≤ max. */
  | { readonly code: 'PROOF_BOUNDS_INVALID'; readonly column: number }
  /** The value is out of bounds, or absent from a mandatory column. */
  | { readonly code: 'PROOF_VALUE_REFUSED'; readonly row: number; readonly column: number }
  /** The witness at `chunk` does not satisfy the circuit. */
  | { readonly code: 'PROOF_WITNESS_FALSE'; readonly chunk: number };

/** Throws a {@link ProofError}. */
export function proofError(detail: ProofError): never {
  throw new ConcordatError<ProofError>(detail, messageOf(detail));
}

import { slotCodec } from '../../consortium/signing/slot.js';
import { bytes, type Decoded, fixed, struct, varint } from '../../crypto/encoding/encoding.js';
import type { ChunkWitness } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';

/**
 * A dealer's proof that its statistics are those of the common records plus its records in the conflict
 * table.
 */
export type ProofMessage = Decoded<typeof proofMessageCodec>;

export const proofMessageCodec = struct({
  /** The epoch of the draft. */
  epoch: varint,
  /** The slot of the draft. */
  slot: slotCodec,
  /** The digest of the draft, 32 bytes. An equivocating leader may have sent the dealer a different one. */
  draftDigest: fixed(32, 'draft'),
  /** An encoded `StatisticsProof`. It is decoded only once the draft gives a bound on its length. */
  proof: bytes(1 << 23, 'proof'),
  /**
   * The dealer's signature over each claim (one Groth16 proof with its public signals), 64 bytes each,
   * concatenated.
   */
  signatures: bytes(1 << 19, 'signatures'),
});

/**
 * A request to the host to make or verify proofs, which takes too long for `Bank.step`. The host answers with
 * an input that has the same `job`, unless `view` has ended.
 */
export type ProofRequest =
  /**
   * Asks for one Groth16 proof for each witness. The witnesses are secret, and must go only to the prover.
   */
  | {
      readonly type: 'prove';
      readonly epoch: number;
      readonly view: number;
      readonly job: string;
      /** @internal */
      readonly witnesses: readonly ChunkWitness[];
    }
  /** Asks to verify one dealer's claims under the manifest's verification key, as `findFalseClaim` does. */
  | {
      readonly type: 'verify';
      readonly epoch: number;
      readonly view: number;
      readonly job: string;
      /** @internal */
      readonly claims: readonly Claim[];
    };

/** The host's answer to a `ProofRequest`. An answer that is no longer awaited is ignored. */
export type ProofAnswer =
  /**
   * One proof for each witness. The host must verify them first: the bank signs them, and a false one is
   * evidence against it.
   */
  | { readonly type: 'proved'; readonly job: string; readonly proofs: readonly Uint8Array[] }
  /** The index of a false claim, or null if all claims hold. */
  | { readonly type: 'verified'; readonly job: string; readonly falseClaim: number | null };

/** The outcome of one input's proof. It is the same at every bank that has the result. */
export interface ProofStatus {
  /** The bank index of the input. */
  readonly bank: number;
  /**
   * The outcome. Totals exist only if every summed input is `proven`.
   * - `proven`: a quorum verified its proof, and its row commitments match the records in the conflict table.
   * - `unproven`: no quorum held its slices with a valid proof in time, so it is not summed.
   * - `false-rows`: a row commitment turned out to be false when the records were opened.
   * - `unopened-rows`: a version that it claims was not opened, so its row commitments cannot be checked.
   * - `not-asked`: some input has more than `maxRows` rows, or a sealed record that cannot be proven, so no
   *   bank proves.
   */
  readonly state: 'proven' | 'unproven' | 'false-rows' | 'unopened-rows' | 'not-asked';
  /** The number of rows of the conflict table in which the input holds a record. */
  readonly rows: number;
  /**
   * The number of those rows whose version the table hides. For these rows, the proof shows only that the
   * values are within the schema's bounds.
   */
  readonly unchecked: number;
}

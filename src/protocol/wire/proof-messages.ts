import { bytes, type Codec, fixed, struct, varint } from '../../crypto/encoding/encoding.js';
import type { ChunkWitness } from '../../crypto/proofs/chunk.js';
import type { Claim } from '../../crypto/proofs/groth16.js';
import { type Slot, slotCodec } from '../signing/slot.js';

/** A dealer's proof that its statistics are those of the records under U and of its rows of the table. */
export interface ProofMessage {
  /** The epoch of the draft. */
  readonly epoch: number;
  /** The slot of the draft. */
  readonly slot: Slot;
  /** Its digest, 32 bytes: a leader may have shown the dealer another. */
  readonly draft: Uint8Array;
  /** A `StatisticsProof`, encoded. It is read only when the draft says how long it may be. */
  readonly proof: Uint8Array;
  /** The dealer's over the claim of each chunk, 64 bytes each, joined. */
  readonly signatures: Uint8Array;
}

/** The wire form of {@link ProofMessage}. */
export const proofMessageCodec: Codec<ProofMessage> = struct<ProofMessage>({
  epoch: varint,
  slot: slotCodec,
  draft: fixed(32, 'draft'),
  proof: bytes(1 << 23, 'proof'),
  signatures: bytes(1 << 19, 'signatures'),
});

/** Work on proofs that takes too long for a step. The host owes a {@link ProofAnswer} with the same `job`, unless `view` is over. */
export type ProofRequest =
  /** Prove these chunks. The witnesses are secret: they go to the prover and nowhere else. */
  | {
      readonly type: 'prove';
      readonly epoch: number;
      readonly view: number;
      readonly job: string;
      readonly witnesses: readonly ChunkWitness[];
    }
  /** Verify the claims of one dealer under the manifest's key, as `findFalseClaim` does. */
  | {
      readonly type: 'verify';
      readonly epoch: number;
      readonly view: number;
      readonly job: string;
      readonly claims: readonly Claim[];
    };

/** What a host answers to a {@link ProofRequest}. An answer that nothing waits for is ignored. */
export type ProofAnswer =
  /** One proof for each witness, verified by the host: the bank signs them, and a false one would prove it faulty. */
  | { readonly type: 'proved'; readonly job: string; readonly proofs: readonly Uint8Array[] }
  /** The place of a claim that does not hold; null when all do. */
  | { readonly type: 'verified'; readonly job: string; readonly falseClaim: number | null };

/** What became of one input's proof: the same at every bank that has the result. */
export interface ProofStatus {
  /** Index of the input. */
  readonly bank: number;
  /**
   * - `proven`: a quorum verified its proof, and its row commitments are those of the records that the table names;
   * - `unproven`: no quorum held its slices with a true proof in time, and it is not summed;
   * - `false-rows`: a row commitment turned out false when the records were opened;
   * - `unopened-rows`: a version that it claims was not opened, so its row commitments cannot be checked;
   * - `not-asked`: some input has more than `maxRows` rows, and nobody proves.
   *
   * There are totals only if all that are summed are `proven`.
   */
  readonly state: 'proven' | 'unproven' | 'false-rows' | 'unopened-rows' | 'not-asked';
  /** Rows of the table in which it holds a record. */
  readonly rows: number;
  /** Those whose version the table does not name: they are proven to be within the schema's bounds, and no more. */
  readonly unchecked: number;
}

// Zero-knowledge proofs that a Pedersen commitment hides the statistics of
// committed rows. The composition is our own. Rows are split into chunks with one Groth16 proof each
// (chunk.ts, groth16.ts), and a Schnorr proof links the chunks' commitments to the bank's
// (equal-openings.ts). circuits/README.md has the exact statement.
export {
  admits,
  type ChunkRow,
  type ChunkStatement,
  type ChunkWitness,
  type ColumnRules,
  type Prover,
  publicSignals,
  satisfies,
} from './chunk.js';
export { CIRCUIT_DIGEST } from './circuit-constants.js';
export { developmentKey, isDevelopmentKey, simulateProofs, trapdoorProof } from './development-key.js';
export type { ProofError } from './error.js';
export { type Claim, MAX_KEY_LENGTH, PROOF_LENGTH, VerificationKey, type Verifier } from './groth16.js';
export { CHUNK_ROWS, CHUNK_SIGNALS, chunkCount, MAX_VALUE, MIN_VALUE } from './limits.js';
export { FIELD, poseidon } from './poseidon.js';
export {
  type CommittedRows,
  claimsOf,
  linksTo,
  type PreparedProof,
  type ProofRow,
  type ProofSubject,
  prepareStatistics,
  rowCommitment,
  type StatisticsProof,
  statisticsProofCodec,
} from './statistics-proof.js';

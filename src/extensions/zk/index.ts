/**
 * The Groth16 prover, which a bank needs if its manifest requires proofs of statistics. It needs Node.js and
 * the optional packages `snarkjs` and `circom2`, which run in child processes. Verifying needs none of these.
 * The command `concordat ceremony` generates the proving key.
 *
 * @module concordat/zk
 *
 * @categoryDescription Proving
 * Load a proving key, and give the prover to a simulation.
 */

export type { ChunkWitness, Prover } from '../../crypto/proofs/chunk.js';
export { openProver, type ProverOptions } from './prover/prover.js';

// The Groth16 prover, which a bank needs if its manifest requires proofs of statistics. It needs Node.js and the
// optional packages `snarkjs` and `circom2`, which run in child processes. Verifying needs none of these. The
// command `concordat ceremony` generates the proving key.
export { openProver, type SnarkProver } from './prover/prover.js';

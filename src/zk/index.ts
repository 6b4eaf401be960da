/**
 * The Groth16 prover for proofs of statistics, and the trusted-setup ceremony that generates its keys. Both
 * need Node and the optional packages `snarkjs` and `circom2`, which run in child processes. Verification
 * needs none of these: see `proofs` in `concordat/crypto`.
 *
 * @packageDocumentation
 */

export {
  type CeremonyBank,
  type CeremonyPhase,
  type CeremonyStatus,
  type CeremonyTerms,
  type Contributor,
  contribute,
  finishPhase,
  startCeremony,
  verifyCeremony,
} from './ceremony/ceremony.js';
export type { CeremonyOptions } from './ceremony/options.js';
export type { CeremonyError } from './ceremony/transcript.js';
export { openProver, type ProverOptions, type SnarkProver } from './prover/prover.js';
export type { ZkError } from './tools/zk-error.js';

/**
 * Making proofs of statistics, and the ceremony that makes their keys. It needs Node and the optional packages `snarkjs` and
 * `circom2`, which it runs in processes of their own. Verifying needs none of this: see `proofs` in `concordat/crypto`.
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
export type { CeremonyOptions } from './ceremony/ceremony-options.js';
export type { CeremonyError } from './ceremony/transcript.js';
export { openProver, type ProverOptions, type SnarkProver } from './prover/prover.js';
export type { ZkError } from './tools/zk-error.js';

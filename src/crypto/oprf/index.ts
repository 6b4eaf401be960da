// The `oprf` namespace of `concordat/crypto`: the verifiable OPRF of RFC 9497 (ristretto255-SHA512),
// evaluated under a Shamir-shared key. voprf.ts and dleq.ts follow the RFC, except that proof nonces are
// derived. threshold.ts departs from it: blinding is additive, and a check element of our own construction
// verifies a whole batch at once.

export { blindEvaluate, type Evaluation, verifyEvaluation } from './dleq.js';
export { publicShare } from './interpolation.js';
export { type OprfError, ORDER, type Ristretto } from './ristretto.js';
export { loadRistretto } from './ristretto-load.js';
export {
  blind,
  type CombinedEvaluations,
  combine,
  type OprfBatch,
  type ShareEvaluation,
} from './threshold.js';
export { finalize, oprfElementOf, oprfOutputOf } from './voprf.js';

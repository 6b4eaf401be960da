export { publicShare } from './interpolation.js';
export { blindEvaluate, type Evaluation, verifyEvaluation } from './proof.js';
export { type OprfError, ORDER, type Ristretto } from './ristretto.js';
export { loadRistretto } from './ristretto-load.js';
export { type Batch, blind, type Combination, combine, type ShareEvaluation } from './threshold.js';
export { finalize, tagOf, witnessOf } from './voprf.js';

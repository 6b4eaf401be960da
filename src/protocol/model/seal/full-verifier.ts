// The checks of reconfigurations, which verifier.ts imports on demand. A bundler keeps every export of a
// module that is imported dynamically, so this one has only what `verifySeal` can need.

export { defaultSuite } from '../../../consortium/signing/suite.js';
export { DoubtGuard } from './doubt-guard.js';
export { configurationInForce } from './reconfiguration-document.js';

// The checks of reconfigurations, which verifier.ts imports on demand. A bundler keeps every export of a
// module that is imported dynamically, so this one has only what `verifySeal` can need.

export { mayBeForged } from '../../../consortium/reconfiguration/retired-keys.js';
export { defaultSuite } from '../../../consortium/signing/suite.js';
export { configurationInForce } from './reconfiguration-document.js';

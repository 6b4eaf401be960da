// The `shamir` namespace of `concordat/crypto`: shamir.ts without the helpers that verifiable sharing
// imports.
export {
  combine,
  MAX_SHARES,
  type ShamirError,
  type Share,
  type SharingOptions,
  split,
} from './shamir.js';

import type { Derivation } from './types.js';

/** The values that a bank derives from its secrets. */
export const DERIVATIONS: readonly Derivation[] = [
  { value: 'Epoch secret', key: 'vault key', context: 'consortium, bank, epoch, run, root of the records' },
  { value: 'Blinding factor of the statistics', key: 'epoch secret', context: 'statistics mode' },
  {
    value: 'Entropy of a dispersal',
    key: 'epoch secret',
    context: 'consortium, epoch, slot, dealer, draft, claims, Pedersen commitment',
  },
  {
    value: 'Shared scalar of a dispersal',
    key: 'entropy of the dispersal',
    context: 'context, shape, payload',
  },
  {
    value: 'Cipher key and other coefficients of a dispersal',
    key: 'its shared scalar',
    context: 'context, shape, length',
  },
  {
    value: 'Polynomials of the statistics',
    key: 'entropy of the dispersal',
    context: 'statistics commitment, coefficient',
  },
  {
    value: 'Salt of a row commitment, if the table shows its digest',
    key: 'none: holders of the record know it',
    context: 'sketch key, draft, record digest',
  },
  {
    value: 'Salt of any other row commitment',
    key: 'epoch secret',
    context: 'sketch key, draft, record digest',
  },
  {
    value: 'Blinding factors and nonces of a proof of statistics',
    key: 'epoch secret',
    context: 'consortium, draft, dealer, bounds, all row commitments',
  },
  { value: 'VRF proofs of a new-view message', key: 'VRF key', context: 'consortium, seed, view' },
  {
    value: 'Sketch key and salts of a view',
    key: 'none: all banks know them',
    context: 'the second VRF proof of the view',
  },
  {
    value: 'Salts of a resolution',
    key: 'secret of the sealed list',
    context: 'purpose and, for its list, the function’s answer',
  },
  {
    value: 'Share of the genesis seed',
    key: 'vault key',
    context: "a nonce and the bank's name, but not the consortium: never use one public-key file for two",
  },
  {
    value: 'Blinds and weights of an OPRF batch',
    key: 'vault key',
    context: 'public OPRF key, all inputs, whether a transcript is wanted',
  },
  {
    value: 'Nonce of a DLEQ proof of evaluation',
    key: 'OPRF key share',
    context: 'all elements of the batch',
  },
  {
    value: 'One-time encryption key and part of a new OPRF key',
    key: 'a random one-time secret',
    context: 'for the encryption key, the current manifest',
  },
  {
    value: 'Polynomial and ephemeral key of a DKG dealing',
    key: 'the same one-time secret',
    context: 'the whole plan, dealer, coefficient',
  },
  { value: 'Key of a share file', key: 'vault key', context: 'a random salt' },
  { value: 'Keys of a bank, including the vault key', key: 'mnemonic', context: 'derivation path' },
  { value: 'Key of a keystore', key: 'password', context: 'a random salt, cost' },
];

// The `keys` namespace of `concordat/crypto`. A bank's secret keys all derive from one BIP-39 mnemonic, by
// EIP-2333 and SLIP-0010 (keys.ts), and the mnemonic is stored in an EIP-2335 keystore (keystore.ts).
export type { Erasable } from '../encoding/bytes.js';
export { createBankKeystore, openBankKeystore, openBankKeystoreWith } from './bank-keystore.js';
export * from './keys.js';
export {
  DEFAULT_KEYSTORE_COST,
  decryptKeystore,
  decryptKeystoreWith,
  encryptKeystore,
  type KeyDerivation,
  type KeyDerivationRequest,
  type Keystore,
  type KeystoreError,
  type KeystoreOptions,
  MAX_KEYSTORE_COST,
  MAX_OPENING_COST,
  MIN_KEYSTORE_COST,
  type OpenedKeystore,
  type OpeningLimits,
} from './keystore.js';

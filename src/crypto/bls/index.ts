// The `bls` namespace of `concordat/crypto`: BLS signatures in the proof-of-possession scheme of
// draft-irtf-cfrg-bls-signature-05. bls.ts defines the backend interface, noble.ts and blst.ts implement it,
// and certificates, batches and namespaces build on it.

export { findInvalid, type SignedMessage } from './batch.js';
export { type Bls, type BlsError, ProvenKey } from './bls.js';
export { type BlstModule, blstBls, type SerializablePoint } from './blst.js';
export {
  type Certificate,
  certificateCodec,
  MAX_MEMBERS,
  SignatureCollector,
  verifyCertificate,
} from './certificate.js';
export { loadBls } from './load.js';
export { hashToG2, inNamespace, type NamespaceError } from './namespace.js';
export { nobleBls } from './noble.js';

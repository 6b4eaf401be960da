// The `bls` namespace of `concordat/crypto`: BLS signatures in the proof-of-possession scheme of
// draft-irtf-cfrg-bls-signature-05. bls.ts defines the backend interface, noble.ts and blst.ts implement it,
// and certificates, batches and namespaces build on it.
export { type Bls, type BlsError, ProvenKey } from './bls.js';
export { findInvalid, type SignedMessage } from './bls-batch.js';
export { type BlstModule, blstBls, type SerializablePoint } from './bls-blst.js';
export {
  type Certificate,
  certificateCodec,
  MAX_MEMBERS,
  SignatureCollector,
  verifyCertificate,
} from './bls-certificate.js';
export { loadBls } from './bls-load.js';
export { hashToG2, inNamespace, type NamespaceError } from './bls-namespace.js';
export { nobleBls } from './bls-noble.js';

/**
 * The protocol without IO, for a program that hosts a {@link Bank} itself or checks evidence. It also runs in a
 * browser. To create a consortium, or to run a bank in a Node.js service, use `concordat/node` instead.
 *
 * This entry point is experimental, apart from the types that it shares with `concordat` and `concordat/sim`.
 *
 * @module concordat/protocol
 *
 * @categoryDescription Hosting a bank
 * Drive the state machine of one bank with your own disk, links and timers.
 *
 * @categoryDescription Manifests and seals
 * Read and write the signed configuration of a consortium and the signed results of its epochs.
 *
 * @categoryDescription Replacing a manifest
 * Certify the successor of a manifest, and follow a consortium through its successors.
 *
 * @categoryDescription Receipts and evidence
 * Prove one row of a sealed result, or the fault of a bank, to an outsider.
 */

export type { OutgoingMessage, StepEffects, TimerRequest } from '../consortium/machine/effects.js';
export { type ChainState, decodeChain, encodeChain } from '../consortium/manifest/chain.js';
export { type ManifestDocument, manifestDocument } from '../consortium/manifest/documents.js';
export { loadSuite } from '../consortium/manifest/load-suite.js';
export { type BankEntry, Manifest } from '../consortium/manifest/manifest.js';
export type { Profile, ProtocolParameters, StatisticsMode } from '../consortium/manifest/parameters.js';
export type { ProofTermsSummary } from '../consortium/manifest/proof-terms.js';
export {
  assembleReconfiguration,
  type Reconfiguration,
  type ReconfigurationSignature,
} from '../consortium/reconfiguration/reconfiguration.js';
export type { IdentityScheme, Suite } from '../consortium/signing/suite.js';
export type { BaseStore, BaseSummary } from '../data/base/base.js';
export { type Outcome, reconcileOutcome } from '../data/outcome/outcome.js';
export type { ReconcileRequest } from '../data/outcome/request.js';
export { Bank, type BankCoreOptions } from './bank.js';
export type { Evidence } from './evidence/format.js';
export { sealedTable } from './finalize/sealed-outcome.js';
export { ConfigurationHistory } from './seal/configuration-history.js';
export { type SealDocument, sealDocument } from './seal/documents.js';
export type { ReceiptClaim, ReceiptDocument } from './seal/receipts/receipt.js';
export type { Seal } from './seal/seal.js';
export type { SealedEpoch } from './seal/sealed-epoch.js';
export { encodeSealedEpoch } from './sync/history-sync.js';
export { loadManifest } from './tasks/load-manifest.js';
export { encodeEvidence, verifyEvidence } from './tasks/verify-evidence.js';
export type { HistoryRequest, Input, Output, SealedOutput } from './wire/effects.js';
export { recoveryLog } from './wire/write-ahead-log.js';

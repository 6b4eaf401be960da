/**
 * The protocol core, without clock, network, disk or randomness: one {@link Bank} for each participant, the
 * manifest that they share, and offline verification of seals, receipts and evidence.
 *
 * In an epoch, a leader finds the differences between the banks' datasets by set reconciliation and proposes
 * them (`proposal/`), the banks disperse their disputed records (`dispersal/`), agree on the proposal
 * (`consensus/`), compute the result (`finalize/`) and sign it (`seal/`). docs/protocol.md is the
 * specification.
 *
 * @packageDocumentation
 */

export {
  POST_QUANTUM_NAMES,
  type PostQuantumName,
  type PostQuantumScheme,
} from '../crypto/keys/post-quantum.js';
export type { KeyFault } from '../crypto/keys/public-key.js';
export type { BankOptions } from './bank.js';
export { Bank } from './bank.js';
export {
  type ChainContext,
  type ChainLink,
  type ChainState,
  chainCodec,
  genesisChain,
  nextChain,
} from './config/chain.js';
export {
  type BankEntry,
  type EdwardsKeyName,
  genesisCommitment,
  Manifest,
  type ManifestBody,
  type ManifestError,
  manifestDigest,
} from './config/manifest.js';
export {
  type GenesisReveal,
  keySharingOf,
  type ManifestProposal,
  type ManifestProposalOptions,
  type ProposedBank,
  type ProposedOprfTerms,
  proposalDigest,
} from './config/manifest-proposal.js';
export {
  nextOverrideSet,
  type OverrideSet,
  type OverrideSetChange,
  type OverrideSetError,
  type OverrideSetId,
  type OverrideSetVersion,
  overrideSetCodec,
  overrideSetId,
  signOverrideSet,
} from './config/override-set.js';
export {
  DEFAULT_PARAMETERS,
  PROFILES,
  type Profile,
  type ProtocolParameters,
  STATISTICS_MODES,
  type StatisticsMode,
  type VoteRoute,
} from './config/parameters.js';
export {
  type CrossSignatureError,
  checkCrossSignatures,
  type KeyOwner,
  type PostQuantumKey,
  postQuantumKey,
} from './config/post-quantum-keys.js';
export { oprfLimitsFor, type PrivacyTerms, type ProfileError, privacyNotice } from './config/profile.js';
export {
  DEFAULT_PROOF_LIMITS,
  developmentTerms,
  PROOFS_MODES,
  type ProofsMode,
  type ProofTerms,
  type ProofTermsSummary,
  verificationKeyOf,
} from './config/proof-terms.js';
export {
  executorCount,
  expectTolerance,
  maxFaults,
  type QuorumError,
  quorum,
  sealQuorum,
} from './config/quorum.js';
export {
  assembleManifest,
  buildManifestBody,
  type ManifestSignature,
  proposeManifest,
  revealShare,
  type SetupError,
  type SetupKeys,
  setupKeys,
  signManifest,
} from './config/setup.js';
export {
  keysDocument,
  proposalDocument,
  readSetupDocument,
  revealDocument,
  SETUP_FORMATS,
  type SetupDocument,
  type SetupDocumentError,
  signatureDocument,
} from './config/setup-documents.js';
export type {
  Ballot,
  QuorumCertificate,
  SignedBallot,
  TimeoutCertificate,
  VotePhase,
} from './consensus/certificate.js';
export {
  ballotStatement,
  VOTE_PHASES,
  type Voters,
  verifyCertificate,
  verifyTimeoutCertificate,
} from './consensus/certificate.js';
export type { Timeout } from './consensus/host.js';
export type { DealerError } from './dispersal/avid-dealer.js';
export type { OwnDataError } from './dispersal/own-data.js';
export type {
  AvidFragment,
  AvidFragmentDigest,
  Claims,
  Envelope,
  EnvelopeDigest,
  SlicesHeader,
  SlicesHeaderPart,
} from './dispersal/slice-header.js';
export type { ContraryVote } from './evidence/evidence.js';
export {
  type Equivocation,
  type Evidence,
  type EvidenceError,
  evidenceCodec,
  evidenceName,
  verifyEvidence,
} from './evidence/evidence.js';
export type { BadProof, BadProofRefusal, FalseProof } from './evidence/proof-evidence.js';
export type { SignedStatement } from './evidence/signed-statement.js';
export type {
  BadShares,
  BadSlices,
  Delivery,
  FalseAttestation,
  SignedSlices,
  SliceEvidence,
  SliceRefusal,
} from './evidence/slice-evidence.js';
export type { OprfCountsSource } from './oprf/budget-counts.js';
export { OprfClient, type OprfClientOptions, type OprfClientStatus } from './oprf/client.js';
export { Dkg, type DkgResult, type DkgVerdict, isShareOf } from './oprf/dkg/dkg.js';
export { type GeneratedOprfKey, generateOprfKey, type OprfKeyOptions } from './oprf/dkg/in-process.js';
export type { DkgDealingFault, DkgError, DkgPlan } from './oprf/dkg/messages.js';
export {
  createDkgOffer,
  type DkgContribution,
  type DkgPredecessor,
  dkgPredecessorOf,
} from './oprf/dkg/offer.js';
export { newKeyReason, type Shareholders } from './oprf/dkg/resharing-rules.js';
export type { OprfEffect } from './oprf/effects.js';
export { type OprfJob, type OprfJobResult, runOprfJob } from './oprf/effects.js';
export { type OprfFault, verifyOprfEvidence } from './oprf/evidence.js';
export {
  isOprfRequest,
  MAX_OPRF_MESSAGE,
  OPRF_BATCH_SIZE,
  OPRF_REFUSALS,
  type OprfRefusalReason,
  oprfCost,
} from './oprf/messages.js';
export type { OprfParty, OprfProtocolError } from './oprf/oprf.js';
export { OprfServer, type OprfServerOptions, type OprfUsage } from './oprf/server.js';
export {
  DEFAULT_BUDGET_PERIOD,
  guessBound,
  type OprfLimits,
  type OprfTerms,
  oprfThreshold,
} from './oprf/terms.js';
export { type ProvenOprfOutput, verifyOprfTranscript } from './oprf/transcript.js';
export type { Attestations, EpochVote, NonAttester, PackedAcknowledgement } from './proposal/attestations.js';
export { type Commitment, commitmentStatement, type SignedCommitment } from './proposal/commitment.js';
export type {
  AgreedSlices,
  DraftHeader,
  DraftProposal,
  Holding,
  ProposalContents,
} from './proposal/draft.js';
export {
  assembleReconfiguration,
  ConfigurationHistory,
  checkReconfiguration,
  decodeReconfiguration,
  encodeReconfiguration,
  type Reconfiguration,
  type ReconfigurationError,
  type ReconfigurationSignature,
  reconfigurationStatement,
} from './reconfiguration/reconfiguration.js';
export {
  type CosignatureError,
  type CosignedSeal,
  checkCosignatures,
  cosignaturesDocument,
  type VerifiedCosignatures,
} from './seal/cosignatures.js';
export {
  type DocumentError,
  type ManifestDocument,
  manifestDocument,
  readManifest,
  readSeal,
  type SealDocument,
  sealDocument,
} from './seal/documents.js';
export { loadManifest } from './seal/load-manifest.js';
export {
  checkPartitions,
  type PartitionsDocument,
  type PartitionsError,
  partitionBodies,
  type VerifiedPartitions,
} from './seal/partitions.js';
export { checkReceipt, type VerifiedReceipt, verifyReceipt } from './seal/receipts/check-receipt.js';
export { type RootSignature, signRoot } from './seal/receipts/cose.js';
export { ReceiptIssuer, type SealedResult } from './seal/receipts/issuer.js';
export type { ReceiptClaim, ReceiptDocument, ReceiptError } from './seal/receipts/receipt.js';
export { checkSeal, type Seal, type SealError, sealCodec, type VerifiedSeal } from './seal/seal.js';
export {
  extendChain,
  type SealedEpoch,
  type SealedEpochError,
  sealedEpochCodec,
} from './seal/sealed-epoch.js';
export { verifySeal } from './seal/verify-seal.js';
export { loadSuite } from './signing/load-suite.js';
export type { Slot } from './signing/slot.js';
export {
  PROTOCOL_VERSION,
  STATEMENT_TYPES,
  type Statement,
  type StatementType,
} from './signing/statement.js';
export type { DispersalScheme, IdentityScheme, Suite } from './signing/suite.js';
export { defaultSuite } from './signing/suite.js';
export { findFalseClaim } from './statistics/proof-check.js';
export { checkpointsAt, MIN_KEPT_EPOCHS } from './sync/checkpoints.js';
export type { BankError } from './sync/epoch-sync.js';
export {
  encodeSealedEpoch,
  type HistorySyncError,
  historyPageOf,
  recoveryQuorum,
} from './sync/history-sync.js';
export type {
  Effects,
  HistoryRequest,
  Input,
  OutgoingMessage,
  Output,
  StepEffects,
  TimerRequest,
} from './wire/effects.js';
export { messageCodec, messageTypeOf } from './wire/message-codec.js';
export type {
  AcknowledgementMessage,
  CertificateMessage,
  CheckpointOffer,
  CommitmentMessage,
  CommonSketchMessage,
  CommonSketchRequestMessage,
  CompactSealMessage,
  DraftCopyMessage,
  DraftMessage,
  EvidenceMessage,
  FetchMessage,
  ForwardedDraft,
  ForwardMessage,
  HistoryRequestMessage,
  HistoryResponseMessage,
  InclusionRequest,
  Message,
  MessageOf,
  MessageType,
  MessageTypes,
  NewViewMessage,
  ProposalMessage,
  ProposalNotice,
  PrunedMessage,
  RecordsMessage,
  RefusalMessage,
  ReleaseMessage,
  ReleaseRequestMessage,
  ReproposalMessage,
  ResultMessage,
  SealMessage,
  SignedDispersal,
  SignedStatementMessage,
  SketchPart,
  SketchRequestMessage,
  SlicesMessage,
  TimeoutMessage,
  VoteMessage,
  WantMessage,
} from './wire/messages.js';
export type { ProofAnswer, ProofMessage, ProofRequest, ProofStatus } from './wire/proofs.js';
export { recoveryLog } from './wire/write-ahead-log.js';

/**
 * The protocol core, without clock, network, disk or randomness: one {@link Bank} for each participant, the manifest
 * they share, and offline verification of what they leave behind.
 *
 * @packageDocumentation
 */

export {
  POST_QUANTUM_NAMES,
  type PostQuantumName,
  type PostQuantumScheme,
} from '../crypto/keys/post-quantum.js';
export type { KeyFault } from '../crypto/keys/public-key.js';
export type { Timeout } from './agreement/agreement-host.js';
export type {
  Ballot,
  Certificate,
  Phase,
  SignedBallot,
  TimeoutCertificate,
} from './agreement/certificate.js';
export {
  ballotStatement,
  PHASES,
  type Voters,
  verifyCertificate,
  verifyTimeoutCertificate,
} from './agreement/certificate.js';
export { Bank } from './bank.js';
export type { BankOptions } from './bank-options.js';
export { type ChainLink, type ChainState, chainCodec, genesisChain, nextChain } from './consortium/chain.js';
export {
  type JoiningError,
  type JoiningKeys,
  joiningKeys,
  joinManifest,
  type ManifestSignature,
  openProposal,
  propose,
  revealShare,
  signManifest,
} from './consortium/joining.js';
export {
  JOINING_FORMATS,
  type JoiningDocument,
  type JoiningDocumentError,
  keysDocument,
  proposalDocument,
  readJoiningDocument,
  revealDocument,
  signatureDocument,
} from './consortium/joining-documents.js';
export {
  type BankEntry,
  type EdwardsKeyName,
  genesisCommitment,
  Manifest,
  type ManifestBody,
  type ManifestError,
  manifestDigest,
} from './consortium/manifest.js';
export {
  DEFAULT_PARAMETERS,
  type Parameters,
  PROFILES,
  type Profile,
  STATISTICS_MODES,
  type StatisticsMode,
  type VoteRoute,
} from './consortium/parameters.js';
export {
  type CrossSignatureError,
  checkCrossSignatures,
  type KeyOwner,
  type PostQuantumKey,
  postQuantumKey,
} from './consortium/post-quantum-keys.js';
export { oprfLimitsFor, type PrivacyTerms, type ProfileError, privacyNotice } from './consortium/profile.js';
export {
  DEFAULT_PROOF_LIMITS,
  developmentTerms,
  PROOFS_MODES,
  type ProofsMode,
  type ProofTerms,
  type ProofTermsSummary,
  verificationKeyOf,
} from './consortium/proof-terms.js';
export {
  keySharingOf,
  type Proposal,
  type ProposalOptions,
  type ProposedBank,
  type ProposedGuessing,
  proposalDigest,
  type Reveal,
} from './consortium/proposal.js';
export {
  executorCount,
  expectTolerance,
  maxFaults,
  type QuorumError,
  quorum,
  sealQuorum,
} from './consortium/quorum.js';
export {
  type Edition,
  type EditionMark,
  editionMark,
  nextRegister,
  type Register,
  type RegisterChange,
  type RegisterError,
  registerCodec,
  signRegister,
} from './consortium/register.js';
export { type Decision, proposeDecision } from './decisions/decision.js';
export type {
  DecisionInput,
  DecisionOptions,
  DecisionOutcome,
  DecisionOutput,
  DecisionRecord,
  DecisionResult,
} from './decisions/decision-host.js';
export {
  type DecisionDocument,
  type DecisionSummary,
  decisionDocument,
  type VerifiedDecision,
  verifyDecision,
} from './decisions/document.js';
export { DecisionManager, type FaultyVoter } from './decisions/manager.js';
export {
  type ChangedVote,
  DECISION_CHOICES,
  type DecisionChoice,
  type DecisionVote,
} from './decisions/poll.js';
export {
  byzantineRule,
  type DecisionGuarantee,
  type DecisionRule,
  quorumRule,
  raftRule,
} from './decisions/rules.js';
export {
  type Committee,
  type DecisionError,
  type DecisionSeat,
  type DecisionTerms,
  decisionSeat,
} from './decisions/terms.js';
export type { Acknowledged, Attestations, Vote } from './drafts/attestations.js';
export { type Commitment, commitmentStatement, type SignedCommitment } from './drafts/commitment.js';
export type { Contents, Draft, DraftHeader } from './drafts/draft.js';
export type { SilentInput } from './drafts/silent-input.js';
export type { Agreed, Holding } from './drafts/value.js';
export type { ContraryVote } from './evidence/contrary-vote.js';
export {
  type Equivocation,
  type Evidence,
  type EvidenceError,
  evidenceCodec,
  evidenceName,
  verifyEvidence,
} from './evidence/evidence.js';
export type { FalseProof } from './evidence/false-proof.js';
export type { BadProof, BadProofRefusal } from './evidence/proof-evidence.js';
export type {
  BadShares,
  BadSlices,
  Delivery,
  FalseAttestation,
  SignedSlices,
  SliceEvidence,
  SliceRefusal,
} from './evidence/slice-evidence.js';
export type { Testimony } from './evidence/testimony.js';
export { findFalseClaim } from './proving/proof-check.js';
export { checkReceipt, type VerifiedReceipt, verifyReceipt } from './receipts/check-receipt.js';
export { type RootSignature, signRoot } from './receipts/cose.js';
export { ReceiptIssuer, type SealedResult } from './receipts/issuer.js';
export type { ReceiptClaim, ReceiptDocument, ReceiptError } from './receipts/receipt.js';
export type { BankError } from './recovery/absence.js';
export { checkpointsAt, MIN_KEPT_EPOCHS } from './recovery/checkpoints.js';
export { encodeSealedEpoch, pageOf, type RecallError, witnessesNeeded } from './recovery/recall.js';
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
export {
  checkPartitions,
  type PartitionsDocument,
  type PartitionsError,
  partitionBodies,
  type VerifiedPartitions,
} from './seal/partitions.js';
export { checkSeal, type Seal, type SealError, sealCodec, type VerifiedSeal } from './seal/seal.js';
export {
  type ChainContext,
  extendChain,
  type SealedEpoch,
  type SealedEpochError,
  sealedEpochCodec,
} from './seal/sealed-epoch.js';
export {
  assembleSuccession,
  checkSuccession,
  decodeSuccession,
  encodeSuccession,
  Lineage,
  type Succession,
  type SuccessionError,
  type SuccessionSignature,
  successionStatement,
} from './seal/succession.js';
export { verifySeal } from './seal/verify-seal.js';
export type { DealerError } from './slices/dealer.js';
export type { OwnDataError } from './slices/own-data.js';
export type {
  Claims,
  DealingPart,
  Envelope,
  EnvelopeDigest,
  Parcel,
  ParcelDigest,
  SlicesHeader,
} from './slices/slice-header.js';
export { defaultSuite } from './statements/default-suite.js';
export type { Slot } from './statements/slot.js';
export {
  PROTOCOL_VERSION,
  STATEMENT_TYPES,
  type Statement,
  type StatementType,
} from './statements/statement.js';
export type { DispersalScheme, IdentityScheme, Suite } from './statements/suite.js';
export { isShareOf, KeyGeneration, type KeySharing, type KeyVerdict } from './tag-key/generation.js';
export { type GeneratedTagKey, generateTagKey, type TagKeyOptions } from './tag-key/in-process.js';
export type { KeyDealingFault, KeyPlan, TagKeyError } from './tag-key/messages.js';
export { type KeyContribution, type KeyPredecessor, keyOffer, keyPredecessor } from './tag-key/offer.js';
export { type KeyHolders, newKeyReason } from './tag-key/rules.js';
export {
  DEFAULT_BUDGET_PERIOD,
  type GuessingLimits,
  type GuessingTerms,
  guessesBought,
  tagThreshold,
} from './tag-key/terms.js';
export { TagClient, type TagClientOptions, type TagStatus } from './tags/client.js';
export type { TagCountsSource } from './tags/counts.js';
export type { TagEffect } from './tags/effects.js';
export { type TagFault, verifyTagEvidence } from './tags/evidence.js';
export { runTagJob, type TagJob, type TagJobResult } from './tags/jobs.js';
export {
  isTagRequest,
  MAX_TAG_MESSAGE,
  TAG_BATCH,
  TAG_REFUSALS,
  type TagRefusalReason,
  tagCost,
} from './tags/messages.js';
export type { TaggingError, TagParty } from './tags/party.js';
export { type TagMeter, TagServer, type TagServerOptions } from './tags/server.js';
export { type ProvenTag, verifyTagTranscript } from './tags/transcript.js';
export type {
  CertificateMessage,
  ProposalNotice,
  TestimonyMessage,
  TimeoutMessage,
  VoteMessage,
} from './wire/agreement-messages.js';
export type {
  Effects,
  Input,
  Outgoing,
  Output,
  RecallRequest,
  StepEffects,
  TimerRequest,
} from './wire/effects.js';
export { logOfLost } from './wire/journal.js';
export { messageCodec, messageTypeOf } from './wire/message-codec.js';
export type { Message, MessageOf, MessageType, MessageTypes } from './wire/messages.js';
export type { ProofAnswer, ProofMessage, ProofRequest, ProofStanding } from './wire/proof-messages.js';
export type {
  CheckpointOffer,
  CommonMessage,
  CompareMessage,
  CosignedMessage,
  DraftCopyMessage,
  EvidenceMessage,
  FetchMessage,
  HistoryMessage,
  MissingMessage,
  PrunedMessage,
  RecallMessage,
  RecordsMessage,
  ReleaseMessage,
  ResultMessage,
  SealMessage,
  SignedDealing,
  WantMessage,
} from './wire/settling-messages.js';
export type {
  AcknowledgementMessage,
  Amendment,
  CommitMessage,
  DraftMessage,
  ForwardMessage,
  OpenedDraft,
  OpenMessage,
  ProposalMessage,
  RefusalMessage,
  RepeatMessage,
  SketchPart,
  SlicesMessage,
  SymbolsMessage,
} from './wire/view-messages.js';

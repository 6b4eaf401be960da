/**
 * State machine replication among banks. An engine (linear, PBFT or Raft) agrees on one order of payloads,
 * and the operations log on top of it batches, executes and audits operations. Decisions are one-off votes on
 * a single question, independent of any log.
 *
 * Everything except the store is a state machine without clock, network, disk or randomness of its own. See
 * docs/replication.md.
 *
 * @packageDocumentation
 */

export {
  CLASSIFICATIONS,
  type Classification,
  type Denial,
  denialOf,
  type RequiredPermissions,
  type Role,
} from '../protocol/config/roles.js';
export type { StepEffects } from '../protocol/wire/effects.js';
export type { SubmissionError, SubmissionStatus, SubmitOptions } from './client/submission.js';
export { type Decision, proposeDecision } from './decisions/decision.js';
export {
  type DecisionDocument,
  type DecisionSummary,
  decisionDocument,
  type VerifiedDecision,
  verifyDecision,
} from './decisions/document.js';
export { DecisionManager, type FaultyVoter } from './decisions/manager.js';
export {
  byzantineRule,
  type DecisionCommittee,
  type DecisionError,
  type DecisionGuarantee,
  type DecisionRule,
  type DecisionTerms,
  type DecisionVoter,
  decisionVoter,
  quorumRule,
  raftRule,
} from './decisions/terms.js';
export type {
  DecisionInput,
  DecisionOptions,
  DecisionOutcome,
  DecisionOutput,
  DecisionRecord,
  DecisionResult,
} from './decisions/types.js';
export {
  type ChangedVote,
  DECISION_CHOICES,
  type DecisionChoice,
  type DecisionVote,
} from './decisions/votes.js';
export {
  type Authenticator,
  countedAuthenticator,
  identityAuthenticator,
  SIGNATURE_LENGTH,
} from './engine/authenticator.js';
export {
  type Checkpoint,
  type Engine,
  type EngineEffects,
  type EngineError,
  type EngineFactory,
  type EngineInput,
  type EngineOptions,
  type EngineOutput,
  type EngineStatus,
  type LoggedEffects,
  MAX_MESSAGE,
  MAX_PAYLOAD,
} from './engine/engine.js';
export type { ReplicaLogError } from './host/first-start.js';
export type { LogReconfigurationError } from './host/reconfiguration.js';
export type { LinearKeys, LinearSettings } from './linear/context.js';
export { verifyLinearProof } from './linear/evidence.js';
export { type LinearOptions, linear } from './linear/linear.js';
export {
  Replica,
  type ReplicaInput,
  type ReplicaOptions,
  type ReplicaOutput,
  type ReplicaStatus,
} from './log/replica.js';
export {
  type Health,
  type HealthFactor,
  type HostMeasurements,
  healthOf,
  ReplicationMetrics,
} from './monitor/metrics.js';
export type { AdmissionOptions } from './operations/admission.js';
export {
  type AuditError,
  type AuditedOperation,
  type AuditRecord,
  auditHead,
  BATCH_STATUSES,
  decodeAudit,
  emptyAudit,
  verifyAudit,
} from './operations/audit.js';
export {
  type AuditChecks,
  type AuditDocument,
  type AuditExportError,
  checkAudit,
  exportAudit,
  type VerifiedAudit,
} from './operations/audit-export.js';
export type { LogConfiguration } from './operations/configuration.js';
export {
  CHECKPOINT_INTERVAL,
  type ExecutionError,
  Executor,
  type ExecutorOptions,
} from './operations/executor.js';
export {
  BATCH_SIZE,
  BATCH_WINDOW,
  type KeySpan,
  MAX_BATCH,
  MAX_OPERATION,
  type Operation,
  type OperationBatch,
  type OperationInput,
  type SignedBatch,
} from './operations/operation.js';
export { type ExecutionRules, MAX_RESULT, type OperationOutcome } from './operations/outcome.js';
export {
  type Change,
  failOperation,
  type OperationError,
  type ScanOptions,
  type StateAccess,
  type StateMachine,
  type StateReader,
} from './operations/state-machine.js';
export type { BatchResult, ExecutorTask, TaskAnswer } from './operations/task.js';
export type { PbftSettings } from './pbft/context.js';
export { type PbftOptions, pbft } from './pbft/pbft.js';
export { type PbftFault, verifyPbftProof } from './pbft/statements.js';
export type { RaftSettings } from './raft/raft.js';
export { raft } from './raft/raft.js';
export {
  ENGINE_NAMES,
  type EngineName,
  type ReplicaSetup,
  replicaSetup,
  type SetupOptions,
  verifyAuditDocument,
} from './setup.js';
export type { AuditAnchor, StateHeader } from './state/layout.js';
export type { StateItem } from './state/node.js';
export type { StoreError } from './state/store.js';
export { type DurableEntries, MemoryStore, type OperationStore, type ReplicaStore } from './state/store.js';

/**
 * State machine replication and signed votes among banks. This entry has the parts that run anywhere: the
 * interfaces of state machines, stores and voting rules, and offline verification. `openReplica` and
 * `openDecisions` of `concordat/node` run them.
 *
 * @module concordat/replication
 * @categoryDescription Writing a state machine
 * Say what each operation does to the state that all banks share.
 * @categoryDescription Running a replica
 * Choose an engine, submit operations, and watch a replica.
 * @categoryDescription Stores
 * Keep a replica's state and write-ahead log.
 * @categoryDescription Auditing
 * Verify an exported audit log, or evidence against a bank, with the manifest alone.
 * @categoryDescription Decisions
 * Write a voting rule, and verify the signed outcome of a vote.
 */

export type { Manifest } from '../../../consortium/manifest/manifest.js';
export type { Classification, RequiredPermissions } from '../../../consortium/manifest/roles.js';
export type { SubmissionStatus, SubmitOptions } from './client/submission.js';
export {
  type DecisionDocument,
  type DecisionSummary,
  type VerifiedDecision,
  verifyDecision,
} from './decisions/document.js';
export type { DecisionGuarantee, DecisionRule, DecisionTerms } from './decisions/terms.js';
export type {
  DecisionOutcome,
  DecisionResult,
} from './decisions/types.js';
export type { DecisionChoice, DecisionVote } from './decisions/votes.js';
export type { EngineStatus } from './engine/engine.js';
export type { ReplicaHostStatus } from './hosted/hosted-replica.js';
export type { ReplicaStatus } from './log/replica.js';
export type { AuditedOperation, AuditRecord } from './operations/audit.js';
export type { AuditDocument, VerifiedAudit } from './operations/audit-export.js';
export type { Operation, OperationInput } from './operations/operation.js';
export type { OperationOutcome } from './operations/outcome.js';
export {
  failOperation,
  type ScanOptions,
  type StateAccess,
  type StateChange,
  type StateMachine,
  type StateReader,
} from './operations/state-machine.js';
export { type EngineName, verifyAuditLog, verifyReplicaEvidence } from './setup.js';
export type { StateItem } from './state/node.js';
export { type DurableEntries, MemoryStore, type ReplicaStore } from './state/store.js';

/**
 * Runs a bank in a Node.js process: the protocol core with a write-ahead log, timers and links to the other
 * banks, and optionally a signer that keeps the keys in a separate process.
 *
 * @packageDocumentation
 */

export type { SealedOutput } from '../protocol/wire/effects.js';
export type { BankConfig } from './bank/bank-config.js';
export { openBank } from './bank/open-bank.js';
export type { BankHandle, BankOptions, BankStatus, EpochResult } from './bank/types.js';
export { StorageFault } from './datasets/page-file.js';
export {
  type DatasetStorageError,
  type ReadDatasetOptions,
  type ReadDatasetResult,
  readDataset,
} from './datasets/read-dataset.js';
export { type Clock, nodeClock } from './host/clock.js';
export { nodeKeyDerivation } from './host/key-derivation.js';
export { Node, type NodeOptions } from './host/node.js';
export type { NodeError } from './host/node-error.js';
export { RemoteSignerNode, type RemoteSignerNodeOptions } from './host/remote-signer-node.js';
export type { Signer, SignerError, SignerListener } from './host/signer.js';
export type { VoteRequest } from './host/signer-requests.js';
export type { Transport } from './host/transport.js';
export { lingerMs, type WaitEnd, type WaitOptions } from './host/wait.js';
export type {
  BreakLedger,
  LedgerAction,
  LedgerAudit,
  LedgerBreak,
  LedgerOptions,
  LedgerPerson,
  LedgerPromise,
  LedgerSide,
  OverrideEvent,
  SignFunction,
} from './ledger/contract.js';
export { openLedger } from './ledger/ledger.js';
export type {
  NodeOprf,
  OprfEvaluationResult,
  OprfEvent,
  OprfHostError,
  OprfOptions,
  OprfStatus,
  OprfWait,
} from './oprf/types.js';
export { Cosigner } from './post-quantum/cosigner.js';
export { loadPostQuantum } from './post-quantum/schemes.js';
export type { Ballot, HostedDecision } from './replication/decision-host.js';
export { localTransport } from './replication/local-transports.js';
export {
  type DecisionsHandle,
  type OpenDecisionsOptions,
  openDecisions,
} from './replication/open-decisions.js';
export {
  type OpenReplicaOptions,
  openReplica,
  type ReplicaEvent,
  type ReplicaHandle,
} from './replication/open-replica.js';
export type { BankError } from './service/bank-error.js';
export type { RecordsRequest } from './service/record-reader.js';
export { saveOprfShare } from './setup/save-oprf-share.js';
export { connectSigner } from './signer/connect.js';
export { type DecisionServiceOptions, decisionService } from './signer/decision-service.js';
export { type EpochServiceOptions, epochService } from './signer/epoch-service.js';
export { type LinkEndorsement, verifyLinkEndorsement } from './signer/link-endorsement.js';
export { LocalSigner } from './signer/local-signer.js';
export type { SignerNotice, SignerOptions } from './signer/options.js';
export { type ReplicaServiceOptions, replicaService } from './signer/replica-service.js';
export { serveSigner } from './signer/serve.js';
export type { RunningService, ServiceContext, SignerService } from './signer/service.js';
export { type FileSystem, nodeFileSystem, type OpenFile } from './storage/file-system.js';
export type { LogError } from './storage/log-error.js';
export { type DroppedTail, LogFile, type LogIdentity } from './storage/log-file.js';
export { nodeProcesses, type Processes, type ProcessIdentity } from './storage/processes.js';
export { BankStore, type LogState, type StoreOptions } from './storage/store.js';
export { type StoreReport, verifyStore } from './storage/verify-store.js';
export { transportConformance } from './transport/conformance/conformance.js';
export type { LinkLimits } from './transport/limits.js';
export type { LinkError } from './transport/link-error.js';
export { type MessagePipe, secureTransport } from './transport/pipe/secure-transport.js';
export { tlsTransport } from './transport/tls.js';
export type {
  LinkEvent,
  LinkStatus,
  Membership,
  PeerTransport,
  TcpOptions,
  TcpTransport,
  TransportFactory,
} from './transport/types.js';

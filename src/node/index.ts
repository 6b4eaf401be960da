/**
 * Runs a bank in a Node.js process. Start with {@link openBank}, which is `concordat node` as a library call.
 *
 * @categoryDescription Running a bank
 * Embed a bank in a service: give it records, and iterate over the sealed results.
 * @categoryDescription Transports
 * Connect the banks over TLS, or over any message pipe.
 * @categoryDescription Replication
 * Run the replicated log or decisions on their own, without epochs.
 * @categoryDescription Break ledger
 * Assign, resolve and audit breaks across epochs.
 * @module concordat/node
 */

export type { BankConfig } from './bank/bank-config.js';
export { openBank } from './bank/open-bank.js';
export type { PeriodResult } from './bank/period-types.js';
export type { BankHandle, BankStatus, EpochResult, OpenBankOptions } from './bank/types.js';
export type { TableChange } from './feeds/program-feed.js';
export type {
  BreakLedger,
  LedgerAction,
  LedgerAudit,
  LedgerBreak,
  LedgerOptions,
  LedgerPerson,
  LedgerPromise,
} from './ledger/contract.js';
export { openLedger } from './ledger/ledger.js';
export type { HostedDecision, VoteOptions } from './replication/decision-host.js';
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
export { openBaseStore } from './storage/base-store.js';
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

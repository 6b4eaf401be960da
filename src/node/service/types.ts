import type { Base, BaseStore } from '../../data/base/base.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { StateMachine } from '../../replication/operations/state-machine.js';
import type { Node } from '../host/node.js';
import type { NodeOptions } from '../host/node-options.js';
import type { Monitor } from '../operator/monitor.js';
import type { RecordsFunction } from '../reconciliation/record-reader.js';
import type { ResultWriter } from '../reconciliation/result-writer.js';
import type { RootSignatureCollector } from '../reconciliation/root-signature-collector.js';
import type { LogReconfiguration } from '../replication/log-reconfiguration.js';
import type { ReplicationAccess } from '../replication/replication-api.js';
import type { Membership, PeerTransport, TransportFactory } from '../transport/types.js';
import type { ConfigSource, NodeConfig } from './config.js';
import type { Keyring } from './keyring.js';
import type { NodeLog } from './logger.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';

/** The validated inputs with which a node starts. */
export interface NodeSetup {
  /** The origin of `config`, which is read again when the manifest changes. */
  readonly source: ConfigSource;
  readonly config: NodeConfig;
  readonly consortium: ConsortiumConfiguration;
  readonly suite: Suite;
  readonly keyring: Keyring;
  readonly proving: Pick<NodeOptions, 'prover'>;
  /** The program's function that returns the bank's records. It takes the place of `config.data`. */
  readonly records?: RecordsFunction | undefined;
  /** Computes a result under the program's custom rules. */
  readonly reconcile?: NodeOptions['reconcile'] | undefined;
  /** The state machine of the replicated log, if the node runs one. */
  readonly machine?: StateMachine | undefined;
  /** The caller's transport. It replaces the settings `transport`, `listen` and `peers`. */
  readonly transport?: TransportFactory | undefined;
}

/**
 * Creates this bank's links under a manifest.
 * @param peers addresses that the settings have gained since the session began
 */
export type LinksFor = (membership: Omit<Membership, 'bank'>, peers?: NodeConfig['peers']) => PeerTransport;

/** A running bank with its links. */
export interface ConnectedBank
  extends Pick<
    Node,
    'reconcile' | 'withdraw' | 'signReconfiguration' | 'catchUp' | 'history' | 'oprf' | 'close'
  > {
  /** Returns the bank's progress and the evidence that it holds. */
  status(): Pick<Node, 'epoch' | 'next' | 'abstains' | 'evidence'>;
  /** The bases that this process holds. */
  readonly bases: BaseStore;
  /** Returns the base of an epoch, or null if it is not the first unsealed one or the base is being fetched. */
  baseOf(epoch: number): Base | null;
  /** Deletes the bases that were stored before the one with this root. */
  pruneBases(before: Uint8Array): void;
  /** The collector of the signatures that receipts need. */
  readonly collector: RootSignatureCollector;
  /** The replicated log and the decisions, if `node.json` turns them on. */
  readonly replication: (ReplicationAccess & { readonly reconfiguration: LogReconfiguration | null }) | null;
  /** Closes the links under the previous manifest. */
  stopForwarding(): Promise<void>;
  /** Returns the indices of the banks whose link is up. */
  linked(): number[];
  /** Returns advice for the operator if f + 1 peers reject this bank's links, and otherwise null. */
  rejection(): string | null;
  /** Sends a start barrier status to a bank. */
  announce(to: number, status: Uint8Array): void;
}

/** The parts of the service that a session uses. They outlive the session. */
export interface SessionDependencies {
  readonly config: NodeConfig;
  readonly log: NodeLog;
  readonly monitor: Monitor;
  readonly results: ResultWriter;
  readonly schedule: Schedule;
  readonly records?: RecordsFunction | undefined;
  /** Tells the embedding program of an error that does not end the session. */
  report(error: unknown): void;
  /** Returns whether the operator has requested this epoch. */
  isRequested(epoch: number): boolean;
  /** Triggers the next tick without waiting for its interval. */
  wake(): void;
  /** Ends the session with an error. */
  fail(failure: unknown): void;
}

import type { Suite } from '../../protocol/signing/suite.js';
import type { KeylessNode } from '../host/keyless-node.js';
import type { NodeOptions } from '../host/node-options.js';
import type { Monitor } from '../operator/monitor.js';
import type { NodeConfig } from './config-schema.js';
import type { Keyring } from './keyring.js';
import type { NodeLog } from './logger.js';
import type { ConsortiumConfiguration } from './reconfiguration.js';
import type { ResultWriter } from './result-writer.js';
import type { Schedule } from './schedule.js';
import type { SealSignatureCollector } from './signature-collector.js';

/** All that a node starts with. */
export interface NodeSetup {
  readonly file: string;
  readonly config: NodeConfig;
  readonly consortium: ConsortiumConfiguration;
  readonly suite: Suite;
  readonly keyring: Keyring;
  readonly proving: Pick<NodeOptions, 'prover'>;
}

/** A bank and its links, wherever its keys are. */
export interface ConnectedBank
  extends Pick<KeylessNode, 'status' | 'reconcile' | 'succeed' | 'catchUp' | 'history' | 'tags' | 'close'> {
  /** One for each kind of signature that executors give after a seal. */
  readonly collectors: readonly SealSignatureCollector[];
  /** Ends the links under the manifest before. */
  stopForwarding(): Promise<void>;
  /** Banks to which a link is up. */
  linked(): number[];
  /** Sends to those alone: a call that waited in a queue would be stale. */
  announce(bytes: Uint8Array): void;
}

/** What outlives a term. */
export interface SessionDependencies {
  readonly config: NodeConfig;
  readonly log: NodeLog;
  readonly monitor: Monitor;
  readonly results: ResultWriter;
  readonly schedule: Schedule;
  /** Whether the operator asks for this epoch. */
  isRequested(epoch: number): boolean;
  /** Has the next turn come at once. */
  wake(): void;
  /** Ends the term. */
  fail(failure: unknown): void;
}

import type { Suite } from '../../protocol/signing/suite.js';
import type { KeylessNode } from '../host/keyless-node.js';
import type { NodeOptions } from '../host/node-options.js';
import type { Monitor } from '../operator/monitor.js';
import type { NodeConfig } from './config-schema.js';
import type { Keyring } from './keyring.js';
import type { Log } from './logger.js';
import type { Results } from './results.js';
import type { Schedule } from './schedule.js';
import type { Gathering } from './signature-collector.js';
import type { Era } from './succession.js';

/** All that a node starts with. */
export interface Setup {
  readonly file: string;
  readonly config: NodeConfig;
  readonly era: Era;
  readonly suite: Suite;
  readonly keyring: Keyring;
  readonly proving: Pick<NodeOptions, 'prover'>;
}

/** A bank and its links, wherever its keys are. */
export interface Engine
  extends Pick<KeylessNode, 'status' | 'reconcile' | 'succeed' | 'catchUp' | 'history' | 'tags' | 'close'> {
  /** One for each kind of signature that executors give after a seal. */
  readonly gatherings: readonly Gathering[];
  /** Ends the links under the manifest before. */
  endForwarding(): Promise<void>;
  /** Banks to which a link is up. */
  linked(): number[];
  /** Sends to those alone: a call that waited in a queue would be stale. */
  call(bytes: Uint8Array): void;
}

/** What outlives a term. */
export interface Surroundings {
  readonly config: NodeConfig;
  readonly log: Log;
  readonly monitor: Monitor;
  readonly results: Results;
  readonly schedule: Schedule;
  /** Whether the operator asks for this epoch. */
  asks(epoch: number): boolean;
  /** Has the next turn come at once. */
  wake(): void;
  /** Ends the term. */
  fail(failure: unknown): void;
}

import type { Base, BaseStore } from '../../data/base/base.js';
import type { Schedule } from '../../protocol/barrier/time.js';
import type { Node } from '../epochs/node.js';
import type { ServiceCalls } from '../service/job.js';
import type { ResultWriter } from './result-writer.js';
import type { RootSignatureCollector } from './root-signature-collector.js';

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
  /** Closes the links under the previous manifest. */
  stopForwarding(): Promise<void>;
  /** Returns the indices of the banks whose link is up. */
  linked(): number[];
  /** Sends a start barrier status to a bank. */
  announce(to: number, status: Uint8Array): void;
}

/** The parts of the service and of its main job that a session uses. They outlive the session. */
export interface SessionDependencies extends ServiceCalls {
  readonly results: ResultWriter;
  readonly schedule: Schedule;
}

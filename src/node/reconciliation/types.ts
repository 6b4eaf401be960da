import type { Schedule } from '../../protocol/barrier/time.js';
import type { Node } from '../epochs/node.js';
import type { ServiceCalls } from '../service/job.js';
import type { ResultWriter } from './result-writer.js';
import type { RootSignatureCollector } from './root-signature-collector.js';

/** A running bank with its links. */
export interface ConnectedBank {
  readonly node: Node;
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

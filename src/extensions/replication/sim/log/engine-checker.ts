import type { OutgoingMessage } from '../../../../consortium/machine/effects.js';
import type { Authenticator } from '../../core/engine/authenticator.js';
import { MAX_MESSAGE } from '../../core/engine/engine.js';
import type { ReplicaOutput } from '../../core/log/replica.js';
import { decodeEntry } from '../../core/operations/entry.js';
import type { ReplicaCluster } from './adversary.js';

/**
 * Checks the invariants that hold for every engine. No honest replica sends an oversized message, returns to
 * an earlier view, commits an unsigned batch or is proven faulty.
 */
export class EngineChecker {
  /** The replicas that have been proven faulty. */
  readonly proven = new Set<number>();
  /** The latest view of each honest replica. */
  protected readonly views = new Map<number, number>();
  /** The honest replicas that run on a rolled-back store without having been told. They count as faulty. */
  protected readonly excused = new Set<number>();
  #checked = 0;

  constructor(
    protected readonly cluster: ReplicaCluster,
    protected readonly keys: Pick<Authenticator, 'verify'>,
    protected readonly violations: string[],
  ) {}

  /** Checks the messages that an honest replica has sent to its peers. */
  onSent(replica: number, messages: readonly OutgoingMessage[]): void {
    for (const [i, { bytes }] of messages.entries()) {
      if (i > 0 && messages[i - 1]!.bytes === bytes) continue;
      if (bytes.length > MAX_MESSAGE + 1) {
        this.violations.push(`size: ${replica} sends ${bytes.length} bytes`);
      }
    }
  }

  /** Checks an output of an honest replica. */
  onOutput(replica: number, output: ReplicaOutput): void {
    if (output.type === 'leader') {
      if (output.view < (this.views.get(replica) ?? 0)) {
        this.violations.push(`view: ${replica} goes back to view ${output.view}`);
      }
      this.views.set(replica, output.view);
    } else if (output.type === 'proven') this.#checkAccusation(replica, output.replica, output.fault);
    else if (output.type === 'task' && output.task.type === 'execute') this.#checkEntry(replica, output.task);
  }

  #checkAccusation(replica: number, accused: number, fault: string): void {
    this.proven.add(accused);
    if (!this.excused.has(accused) && this.cluster.byzantine.every((each) => each.replica !== accused)) {
      this.violations.push(`accusation: ${replica} has a proof of ${fault} against honest ${accused}`);
    }
  }

  #checkEntry(replica: number, { index, payload }: { index: number; payload: Uint8Array }): void {
    if (index <= this.#checked) return;
    this.#checked = index;
    for (const { batch, body, signature } of decodeEntry(payload)) {
      if (!this.keys.verify(batch.bank, body, signature)) {
        this.violations.push(`validity: ${replica} commits a batch that ${batch.bank} has not signed`);
      }
    }
  }
}

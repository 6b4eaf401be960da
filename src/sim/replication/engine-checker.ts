import { quorum } from '../../protocol/config/quorum.js';
import type { Authenticator } from '../../replication/engine/authenticator.js';
import { MAX_MESSAGE } from '../../replication/engine/engine.js';
import type { ReplicaOutput } from '../../replication/log/replica.js';
import { decodeEntry } from '../../replication/operations/entry.js';
import { type CampaignEngine, engineBytes, type OutboundMessage } from './adversary.js';
import type { ReplicationScenario } from './scenario.js';

/**
 * Checks the invariants of the engine's protocol across crashes. No honest replica votes twice, returns to an
 * earlier view, commits an unsigned batch or is proven faulty, and every proof verifies with public keys
 * alone.
 */
export class EngineChecker {
  /** The replicas that have been proven faulty. */
  readonly proven = new Set<number>();
  readonly #votes = new Map<string, string>();
  readonly #views = new Map<number, number>();
  readonly #settled = new Map<number, string>();
  #checked = 0;

  constructor(
    private readonly scenario: ReplicationScenario,
    private readonly engine: CampaignEngine,
    private readonly keys: Pick<Authenticator, 'verify'>,
    private readonly violations: string[],
  ) {}

  /** Checks the messages that an honest replica has sent to its peers. */
  onSent(replica: number, messages: readonly OutboundMessage[]): void {
    for (const [i, { bytes }] of messages.entries()) {
      if (i > 0 && messages[i - 1]!.bytes === bytes) continue;
      if (bytes.length > MAX_MESSAGE + 1)
        this.violations.push(`size: ${replica} sends ${bytes.length} bytes`);
      const message = this.engine.votes && engineBytes(bytes);
      for (const { slot, value, settles } of message
        ? this.engine.votes!(message, replica, this.scenario)
        : []) {
        const key = `${replica}/${slot}`;
        if ((this.#votes.get(key) ?? value) !== value)
          this.violations.push(`double-vote: ${replica} says two things for ${slot}`);
        this.#votes.set(key, value);
        if (settles !== undefined) this.#count(slot, value, settles);
      }
    }
  }

  #count(slot: string, value: string, index: number): void {
    if (this.#settled.get(index) === value) return;
    const { replicas, byzantine } = this.scenario;
    let votes = byzantine.length;
    for (let replica = 0; replica < replicas; replica++)
      if (this.#votes.get(`${replica}/${slot}`) === value) votes++;
    if (votes < quorum(replicas, this.engine.maxByzantine(replicas))) return;
    if (this.#settled.has(index)) this.violations.push(`order: two values have the votes for entry ${index}`);
    this.#settled.set(index, value);
  }

  /** Checks an output of an honest replica. */
  onOutput(replica: number, output: ReplicaOutput): void {
    if (output.type === 'leader') {
      if (output.view < (this.#views.get(replica) ?? 0))
        this.violations.push(`view: ${replica} goes back to view ${output.view}`);
      this.#views.set(replica, output.view);
    } else if (output.type === 'proven') {
      this.proven.add(output.replica);
      if (this.scenario.byzantine.every((each) => each.replica !== output.replica))
        this.violations.push(
          `accusation: ${replica} has a proof of ${output.fault} against honest ${output.replica}`,
        );
      if (
        this.engine.convicts &&
        this.engine.convicts(output.proof, this.scenario, this.keys) !== output.replica
      )
        this.violations.push(`evidence: the proof of ${replica} against ${output.replica} does not hold`);
    } else if (
      output.type === 'task' &&
      output.task.type === 'execute' &&
      output.task.index > this.#checked
    ) {
      this.#checked = output.task.index;
      for (const { batch, body, signature } of decodeEntry(output.task.payload))
        if (!this.keys.verify(batch.bank, body, signature))
          this.violations.push(`validity: ${replica} commits a batch that ${batch.bank} has not signed`);
    }
  }
}

import type { OutgoingMessage } from '../../../src/consortium/machine/effects.js';
import { quorum } from '../../../src/consortium/manifest/quorum.js';
import type { Authenticator } from '../../../src/extensions/replication/core/engine/authenticator.js';
import type { ReplicaOutput } from '../../../src/extensions/replication/core/log/replica.js';
import { engineBytes, type ReplicaCluster } from '../../../src/extensions/replication/sim/log/adversary.js';
import { EngineChecker } from '../../../src/extensions/replication/sim/log/engine-checker.js';

/** The knowledge about an engine that {@link VoteChecker} needs. */
export interface CheckedEngine {
  /** Returns the number of Byzantine replicas that the engine tolerates among this many. */
  maxByzantine(replicas: number): number;
  /** Returns the votes to which an honest replica commits itself by sending this engine message. */
  votes?(message: Uint8Array, replica: number, cluster: ReplicaCluster): readonly CastVote[];
  /** Verifies the proof of a `proven` output with public keys alone. Returns the faulty replica, or null. */
  convicts?(proof: Uint8Array, cluster: ReplicaCluster, keys: Pick<Authenticator, 'verify'>): number | null;
}

/**
 * A vote of an honest replica. The replica must vote for only one value per slot, however often it crashes.
 */
export interface CastVote {
  /** The subject of the vote, such as `prepare/3/17`. */
  readonly slot: string;
  readonly value: string;
  /**
   * The index of the log entry that a quorum of such votes decides. It is a violation if the Byzantine
   * replicas could complete quorums for two values, whether or not anybody has collected the votes.
   */
  readonly settles?: number;
}

/**
 * Adds the invariants that need knowledge of an engine's messages. No honest replica votes twice, even across crashes, and
 * every proof verifies with public keys alone.
 */
export class VoteChecker extends EngineChecker {
  readonly #votes = new Map<string, string>();
  readonly #settled = new Map<number, string>();

  constructor(
    cluster: ReplicaCluster,
    private readonly engine: CheckedEngine,
    keys: Pick<Authenticator, 'verify'>,
    violations: string[],
  ) {
    super(cluster, keys, violations);
  }

  /** Notes that a replica has lost its store. After a declared loss it must still never contradict its votes. */
  onStoreLost(replica: number, declared: boolean): void {
    this.views.delete(replica);
    if (!declared) this.excused.add(replica);
  }

  override onSent(replica: number, messages: readonly OutgoingMessage[]): void {
    super.onSent(replica, messages);
    for (const [i, { bytes }] of messages.entries()) {
      if (i > 0 && messages[i - 1]!.bytes === bytes) continue;
      const message = this.engine.votes && engineBytes(bytes);
      if (!message || this.excused.has(replica)) continue;
      for (const { slot, value, settles } of this.engine.votes!(message, replica, this.cluster)) {
        const key = `${replica}/${slot}`;
        if ((this.#votes.get(key) ?? value) !== value)
          this.violations.push(`double-vote: ${replica} votes for two values in ${slot}`);
        this.#votes.set(key, value);
        if (settles !== undefined) this.#count(slot, value, settles);
      }
    }
  }

  #count(slot: string, value: string, index: number): void {
    if (this.#settled.get(index) === value) return;
    const { replicas, byzantine } = this.cluster;
    let votes = byzantine.length;
    for (let replica = 0; replica < replicas; replica++)
      if (this.#votes.get(`${replica}/${slot}`) === value) votes++;
    if (votes < quorum(replicas, this.engine.maxByzantine(replicas))) return;
    if (this.#settled.has(index)) this.violations.push(`order: two values have the votes for entry ${index}`);
    this.#settled.set(index, value);
  }

  override onOutput(replica: number, output: ReplicaOutput): void {
    super.onOutput(replica, output);
    if (output.type !== 'proven' || !this.engine.convicts) return;
    if (this.engine.convicts(output.proof, this.cluster, this.keys) !== output.replica)
      this.violations.push(`evidence: the proof of ${replica} against ${output.replica} is invalid`);
  }
}

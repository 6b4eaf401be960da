import { quorum } from '../../../consortium/manifest/quorum.js';
import type { Authenticator } from '../../core/engine/authenticator.js';
import { MAX_MESSAGE } from '../../core/engine/engine.js';
import type { ReplicaOutput } from '../../core/log/replica.js';
import { decodeEntry } from '../../core/operations/entry.js';
import { engineBytes, type OutboundMessage, type ReplicaCluster } from './adversary.js';

/** The knowledge about an engine that {@link EngineChecker} needs. */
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
  /** The honest replicas that run on a rolled-back store without having been told. They count as faulty. */
  readonly #excused = new Set<number>();
  #checked = 0;

  constructor(
    private readonly cluster: ReplicaCluster,
    private readonly engine: CheckedEngine,
    private readonly keys: Pick<Authenticator, 'verify'>,
    private readonly violations: string[],
  ) {}

  /** Notes that a replica has lost its store. After a declared loss it must still never contradict its votes. */
  onStoreLost(replica: number, declared: boolean): void {
    this.#views.delete(replica);
    if (!declared) this.#excused.add(replica);
  }

  /** Checks the messages that an honest replica has sent to its peers. */
  onSent(replica: number, messages: readonly OutboundMessage[]): void {
    for (const [i, { bytes }] of messages.entries()) {
      if (i > 0 && messages[i - 1]!.bytes === bytes) continue;
      if (bytes.length > MAX_MESSAGE + 1)
        this.violations.push(`size: ${replica} sends ${bytes.length} bytes`);
      const message = this.engine.votes && engineBytes(bytes);
      if (!message || this.#excused.has(replica)) continue;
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

  /** Checks an output of an honest replica. */
  onOutput(replica: number, output: ReplicaOutput): void {
    if (output.type === 'leader') {
      if (output.view < (this.#views.get(replica) ?? 0))
        this.violations.push(`view: ${replica} goes back to view ${output.view}`);
      this.#views.set(replica, output.view);
    } else if (output.type === 'proven')
      this.#checkProof(replica, output.replica, output.fault, output.proof);
    else if (output.type === 'task' && output.task.type === 'execute') this.#checkEntry(replica, output.task);
  }

  #checkProof(replica: number, accused: number, fault: string, proof: Uint8Array): void {
    this.proven.add(accused);
    if (!this.#excused.has(accused) && this.cluster.byzantine.every((each) => each.replica !== accused))
      this.violations.push(`accusation: ${replica} has a proof of ${fault} against honest ${accused}`);
    if (this.engine.convicts && this.engine.convicts(proof, this.cluster, this.keys) !== accused)
      this.violations.push(`evidence: the proof of ${replica} against ${accused} is invalid`);
  }

  #checkEntry(replica: number, { index, payload }: { index: number; payload: Uint8Array }): void {
    if (index <= this.#checked) return;
    this.#checked = index;
    for (const { batch, body, signature } of decodeEntry(payload))
      if (!this.keys.verify(batch.bank, body, signature))
        this.violations.push(`validity: ${replica} commits a batch that ${batch.bank} has not signed`);
  }
}

import type { Outbox } from '../../../../consortium/machine/effects.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { encode, u53 } from '../../../../crypto/encoding/encoding.js';
import type { Checkpoint, EngineOutput } from '../engine/engine.js';
import type { RaftCheckpoint, RaftWal } from './wal.js';

/**
 * Converts a Raft checkpoint to the form that the operations log takes. Its `proof` is just the last entry's
 * term, because Raft assumes no Byzantine replicas.
 */
const toCheckpoint = ({ last, root }: RaftCheckpoint): Checkpoint => ({
  index: last.index,
  root,
  proof: encode(u53, last.term),
});

/**
 * Delivers committed entries to the operations log, in order and once each, and tracks the checkpoints that
 * replace them.
 */
export class EntryDelivery {
  #committed: number;
  #delivered: number;
  /** The checkpoints whose state was requested. Nothing is delivered until one of them is restored. */
  #missing: RaftCheckpoint[] = [];

  /** @param applied the index of the last entry whose execution is durable */
  constructor(
    applied: number,
    private readonly wal: RaftWal,
    private readonly outbox: Outbox<EngineOutput>,
  ) {
    const installed = wal.fetching(applied);
    if (installed && applied > (wal.checkpoint?.last.index ?? 0)) {
      wal.saveCheckpoint(installed);
      outbox.output({ type: 'stable', checkpoint: toCheckpoint(installed) });
    }
    this.#committed = Math.max(applied, wal.committed, wal.checkpoint?.last.index ?? wal.base);
    this.#delivered = applied;
  }

  /** The index of the last committed entry. */
  get committed(): number {
    return this.#committed;
  }

  /**
   * Whether a state transfer is running. The replica must not lead meanwhile, because it has no state to
   * continue from.
   */
  get isBehind(): boolean {
    return this.#missing.length > 0;
  }

  /** Raises the commit index to `index`, or to the end of the log if that is lower. */
  commit(index: number): void {
    this.#committed = Math.max(this.#committed, Math.min(index, this.wal.log.last.index));
  }

  /**
   * Whether undelivered entries have been compacted away, because the state was lost or kept only in memory.
   */
  get hasLostState(): boolean {
    return this.#delivered < this.wal.log.start.index;
  }

  /**
   * Abandons the state transfer because no peer has the state. Delivery resumes if the missing entries have
   * arrived meanwhile.
   */
  abortFetch(): void {
    this.#missing = [];
  }

  deliver(): void {
    if (this.isBehind || this.hasLostState || this.#delivered === this.#committed) return;
    this.wal.setCommitted(this.#committed);
    for (const { payload } of this.wal.log.after(this.#delivered)) {
      if (this.#delivered === this.#committed) return;
      this.outbox.output({ type: 'committed', index: ++this.#delivered, payload });
    }
  }

  /** Requests the state of a checkpoint, to replace entries that are no longer available. */
  fetch(checkpoint: RaftCheckpoint, sources: readonly number[]): void {
    if (this.#missing.some(({ last }) => last.index === checkpoint.last.index)) return;
    this.#missing.push(checkpoint);
    this.wal.markFetching(checkpoint);
    this.outbox.output({ type: 'behind', checkpoint: toCheckpoint(checkpoint), sources });
  }

  /** Continues from a restored checkpoint. Returns false if it was not requested. */
  restored(checkpoint: Checkpoint): boolean {
    if (checkpoint.index === this.wal.base && this.#delivered < checkpoint.index) {
      this.#missing = [];
      this.#delivered = checkpoint.index;
      return true;
    }
    const restored = this.#missing.find(
      ({ last, root }) => last.index === checkpoint.index && equalBytes(root, checkpoint.root),
    );
    if (!restored) return false;
    this.#missing = [];
    this.wal.saveCheckpoint(restored);
    this.#delivered = restored.last.index;
    this.#committed = Math.max(this.#committed, this.#delivered);
    return true;
  }

  /**
   * Records a durable local checkpoint, and drops the oldest entries up to it until the log takes at most
   * `kept` bytes.
   */
  save(index: number, root: Uint8Array, kept: number): void {
    const term = this.wal.log.term(index);
    // The checkpoint was reported again after a restart, or a state transfer has overtaken it.
    if (term === null || index > this.#delivered || index <= (this.wal.checkpoint?.last.index ?? 0)) return;
    const checkpoint = { last: { index, term }, root };
    this.wal.saveCheckpoint(checkpoint);
    this.wal.log.compact(index, kept);
    this.outbox.output({ type: 'stable', checkpoint: toCheckpoint(checkpoint) });
  }
}

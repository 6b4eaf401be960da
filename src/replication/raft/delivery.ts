import { equalBytes } from '../../crypto/encoding/bytes.js';
import { encode, u53 } from '../../crypto/encoding/encoding.js';
import type { Outbox } from '../../protocol/wire/outbox.js';
import type { Checkpoint, EngineOutput } from '../engine/engine.js';
import type { RaftCheckpoint } from './record.js';
import type { RaftWal } from './wal.js';

/** The term of the last entry is all that a checkpoint needs for proof where nobody lies. */
const toCheckpoint = ({ last, root }: RaftCheckpoint): Checkpoint => ({
  index: last.index,
  root,
  proof: encode(u53, last.term),
});

/** Gives committed entries to the log above, in order and each once, and sees to states that come in their place. */
export class EntryDelivery {
  #committed: number;
  #delivered: number;
  /** Checkpoints whose state the log above was asked for. Until it has one of them nothing is given out. */
  #missing: RaftCheckpoint[] = [];

  /** @param applied index of the last entry whose execution is durable */
  constructor(
    applied: number,
    private readonly wal: RaftWal,
    private readonly outbox: Outbox<EngineOutput>,
  ) {
    const installed = wal.fetching(applied);
    if (installed && applied > (wal.checkpoint?.last.index ?? 0)) wal.saveCheckpoint(installed);
    this.#committed = Math.max(applied, wal.checkpoint?.last.index ?? 0);
    this.#delivered = applied;
  }

  /** Index of the last committed entry. */
  get committed(): number {
    return this.#committed;
  }

  /** Whether a state is being fetched: who waits for one must not lead, having nothing to go on from. */
  get isBehind(): boolean {
    return this.#missing.length > 0;
  }

  /** Entries up to this index are committed, as far as they are there. */
  commit(index: number): void {
    this.#committed = Math.max(this.#committed, Math.min(index, this.wal.log.last.index));
  }

  /** Whether entries are gone that were not given out: the state was lost, or was kept in memory only. */
  get hasLostState(): boolean {
    return this.#delivered < this.wal.log.start.index;
  }

  /** Nobody has a state that was asked for. Entries may have come in its place. */
  abortFetch(): void {
    this.#missing = [];
  }

  deliver(): void {
    if (this.isBehind || this.hasLostState || this.#delivered === this.#committed) return;
    for (const { payload } of this.wal.log.after(this.#delivered)) {
      if (this.#delivered === this.#committed) return;
      this.outbox.output({ type: 'committed', index: ++this.#delivered, payload });
    }
  }

  /** Asks for the state of a checkpoint, in the place of entries that nobody has any more. */
  fetch(checkpoint: RaftCheckpoint, sources: readonly number[]): void {
    if (this.#missing.some(({ last }) => last.index === checkpoint.last.index)) return;
    this.#missing.push(checkpoint);
    this.wal.markFetching(checkpoint);
    this.outbox.output({ type: 'behind', checkpoint: toCheckpoint(checkpoint), sources });
  }

  /** The state of a checkpoint is there. Whether it is one that was asked for. */
  restored(checkpoint: Checkpoint): boolean {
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

  /** This replica's own state after an entry is durable. Entries before it are kept up to so many bytes. */
  save(index: number, root: Uint8Array, kept: number): void {
    const term = this.wal.log.term(index);
    // Told again after a restart, or overtaken by a state that came from others.
    if (term === null || index > this.#delivered || index <= (this.wal.checkpoint?.last.index ?? 0)) return;
    const checkpoint = { last: { index, term }, root };
    this.wal.saveCheckpoint(checkpoint);
    this.wal.log.compact(index, kept);
    this.outbox.output({ type: 'stable', checkpoint: toCheckpoint(checkpoint) });
  }
}

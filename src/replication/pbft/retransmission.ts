import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Checkpoints } from './checkpoints.js';
import type { Context } from './context.js';
import type { Standing } from './messages.js';
import type { Ordering } from './ordering.js';
import type { ViewChange } from './view-change.js';

/** Ticks between two questions of a replica that misses nothing it knows of, each to one other. */
const POLL = 4;
/** Ticks between two questions to all, once the first have not helped. */
const REPEAT = 8;

/**
 * Recovery of lost messages by their receiver, as in §5.2 of Castro's thesis: a replica says where it stands, and others send what it
 * lacks. Payloads go only to who asks for them by digest.
 */
export class Retransmission {
  /** See `Standing.complains`. */
  complains = false;
  #ticks = 0;
  /** Ticks in a row in which this replica has waited in vain. */
  #stuck = 0;

  constructor(
    private readonly context: Context,
    private readonly ordering: Ordering,
    private readonly checkpoints: Checkpoints,
    private readonly views: ViewChange,
  ) {}

  /**
   * @param stalled whether nothing was committed since the last tick
   * @param waits whether an operation waits here
   */
  tick(stalled: boolean, waits: boolean): void {
    const { context, ordering, checkpoints } = this;
    const expects =
      waits ||
      !context.disk.active ||
      ordering.awaited !== null ||
      checkpoints.isBehind ||
      checkpoints.pending.length > 0;
    this.#stuck = (stalled && expects) || this.complains ? this.#stuck + 1 : 0;
    // At the first tick the wait may just have begun.
    if (this.#stuck % REPEAT === 2 || this.#stuck === 4) this.askAll(stalled);
    else if (++this.#ticks % POLL === 0 || this.#stuck > 1 || checkpoints.isBehind)
      this.#ask(context.anyOther(), stalled, true);
  }

  /** Tells everybody where this replica stands. Two are asked for what anybody has: the primary, and one by chance. */
  askAll(stalled: boolean): void {
    const { primary, committee } = this.context;
    const helper = this.context.anyOther();
    for (let to = 0; to < committee.replicas; to++) this.#ask(to, stalled, to === helper || to === primary);
  }

  answer(to: number, other: Standing): void {
    const { context } = this;
    const { view, newView, checkpoint } = context.disk;
    if (!context.allows(to, 'answers')) return;
    if (other.view < view || (other.view === view && !other.active)) {
      if (other.heard < view) this.views.tell(to);
      if (newView && other.helper) context.send(to, { type: 'new-view', ...newView });
    }
    if (other.helper && checkpoint && checkpoint.index > other.stable)
      context.send(to, { type: 'certificate', certificate: checkpoint });
    if (other.stalled) this.#repeat(to, other);
  }

  /** Gives a payload to who asks for it, if it is here. */
  give(to: number, index: number, digest: Uint8Array): void {
    const decided = this.checkpoints.decided(index);
    const payload =
      decided && equalBytes(decided.statement.digest, digest)
        ? decided.payload
        : this.context.disk.payload({ index, digest });
    if (payload && this.context.allows(to, 'payload-bytes', payload.length))
      this.context.send(to, { type: 'payload', index, payload });
  }

  /** Certificates as far as this replica has them and is asked to, and its own votes from there on. */
  #repeat(to: number, { committed, stable, helper }: Standing): void {
    const { context, checkpoints } = this;
    const high = stable + context.settings.window;
    let last = Math.max(committed, stable);
    for (; helper && last < high; last++) {
      const certificate = checkpoints.decided(last + 1)?.statement;
      if (!certificate) break;
      context.send(to, { type: 'certificate', certificate });
    }
    for (const vote of [...this.ordering.votesAfter(last), ...checkpoints.pending])
      if (vote.index > stable && vote.index <= high) context.send(to, { type: 'vote', vote });
  }

  #ask(to: number, stalled: boolean, helper: boolean): void {
    const { view, active, stable } = this.context.disk;
    const { complains } = this;
    const { committed } = this.ordering;
    const heard = this.views.heard(to);
    this.context.send(to, {
      type: 'status',
      view,
      active,
      complains,
      stable,
      committed,
      heard,
      stalled,
      helper,
    });
  }
}

import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { PbftCheckpoints } from './checkpoints.js';
import type { PbftContext } from './context.js';
import type { PbftStatus } from './messages.js';
import type { Ordering } from './ordering.js';
import type { ViewChanger } from './view-change.js';

/** Ticks between two questions of a replica that misses nothing it knows of, each to one other. */
const POLL_TICKS = 4;
/** Ticks between two questions to all, once the first have not helped. */
const BROADCAST_TICKS = 8;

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
    private readonly context: PbftContext,
    private readonly ordering: Ordering,
    private readonly checkpoints: PbftCheckpoints,
    private readonly views: ViewChanger,
  ) {}

  /**
   * @param stalled whether nothing was committed since the last tick
   * @param waits whether an operation waits here
   */
  tick(stalled: boolean, waits: boolean): void {
    const { context, ordering, checkpoints } = this;
    const expects =
      waits ||
      !context.wal.active ||
      ordering.awaited !== null ||
      checkpoints.isBehind ||
      checkpoints.pending.length > 0;
    this.#stuck = (stalled && expects) || this.complains ? this.#stuck + 1 : 0;
    // At the first tick the wait may just have begun.
    if (this.#stuck % BROADCAST_TICKS === 2 || this.#stuck === 4) this.broadcastStatus(stalled);
    else if (++this.#ticks % POLL_TICKS === 0 || this.#stuck > 1 || checkpoints.isBehind)
      this.#sendStatus(context.randomPeer(), stalled, true);
  }

  /** Tells everybody where this replica stands. Two are asked for what anybody has: the primary, and one by chance. */
  broadcastStatus(stalled: boolean): void {
    const { primary, committee } = this.context;
    const helper = this.context.randomPeer();
    for (let to = 0; to < committee.replicas; to++)
      this.#sendStatus(to, stalled, to === helper || to === primary);
  }

  onStatus(to: number, other: PbftStatus): void {
    const { context } = this;
    const { view, newView, checkpoint } = context.wal;
    if (!context.spendAllowance(to, 'answers')) return;
    if (other.view < view || (other.view === view && !other.active)) {
      if (other.lastViewChange < view) this.views.sendViewChange(to);
      if (newView && other.helper) context.send(to, { type: 'new-view', ...newView });
    }
    if (other.helper && checkpoint && checkpoint.index > other.stable)
      context.send(to, { type: 'certificate', certificate: checkpoint });
    if (other.stalled) this.#resend(to, other);
  }

  /** Gives a payload to who asks for it, if it is here. */
  onPayloadRequest(to: number, index: number, digest: Uint8Array): void {
    const decided = this.checkpoints.decided(index);
    const payload =
      decided && equalBytes(decided.statement.digest, digest)
        ? decided.payload
        : this.context.wal.payload({ index, digest });
    if (payload && this.context.spendAllowance(to, 'payload-bytes', payload.length))
      this.context.send(to, { type: 'payload', index, payload });
  }

  /** Certificates as far as this replica has them and is asked to, and its own votes from there on. */
  #resend(to: number, { committed, stable, helper }: PbftStatus): void {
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

  #sendStatus(to: number, stalled: boolean, helper: boolean): void {
    const { view, active, stable } = this.context.wal;
    const { complains } = this;
    const { committed } = this.ordering;
    const lastViewChange = this.views.lastViewChangeOf(to);
    this.context.send(to, {
      type: 'status',
      view,
      active,
      complains,
      stable,
      committed,
      lastViewChange,
      stalled,
      helper,
    });
  }
}

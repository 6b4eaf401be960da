import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import type { PbftCheckpoints } from './checkpoints.js';
import type { PbftContext } from './context.js';
import type { PbftMessage, PbftStatus } from './messages.js';
import type { NormalCaseOrderer } from './ordering.js';
import type { ViewChanger } from './view-change.js';

/** The ticks between status messages to one random peer, while a replica is not aware of missing anything. */
const POLL_TICKS = 4;
/** The ticks between status broadcasts, once the first ones have not helped. */
const BROADCAST_TICKS = 8;

/**
 * Receiver-driven recovery of lost messages, as in §5.2 of Castro's thesis. A replica sends its status, and
 * its peers retransmit what it lacks. Payloads are sent only on request, by digest.
 */
export class Retransmission {
  /** Whether this replica wants the next view. */
  complains = false;
  #ticks = 0;
  /** The number of consecutive ticks in which this replica waited without progress. */
  #stuck = 0;

  constructor(
    private readonly context: PbftContext,
    private readonly ordering: NormalCaseOrderer,
    private readonly checkpoints: PbftCheckpoints,
    private readonly views: ViewChanger,
  ) {}

  /**
   * Sends status messages that are due.
   * @param stalled whether nothing was committed since the last tick
   * @param waits whether an operation is pending here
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
    // The first tick does not count, because the wait may only just have begun. An abstaining replica tells
    // all peers at every tick, since any of them may be waiting for it as primary.
    if (this.#stuck % BROADCAST_TICKS === 2 || this.#stuck === 4 || context.wal.abstains) {
      this.broadcastStatus(stalled);
    } else if (++this.#ticks % POLL_TICKS === 0 || this.#stuck > 1 || checkpoints.isBehind) {
      this.#sendStatus(context.randomPeer(), stalled, true);
    }
  }

  /**
   * Sends this replica's status to all peers. Only the primary and one random peer are asked to resend
   * certificates and the new-view message, which any replica could send.
   */
  broadcastStatus(stalled: boolean): void {
    const { primary, committee } = this.context;
    const helper = this.context.randomPeer();
    for (let to = 0; to < committee.replicas; to++) {
      this.#sendStatus(to, stalled, to === helper || to === primary);
    }
  }

  onStatus(to: number, other: PbftStatus): void {
    const { context } = this;
    const { view, newView, checkpoint } = context.wal;
    if (!context.spendAllowance(to, 'answers')) return;
    if (other.view < view || (other.view === view && !other.active)) {
      if (other.lastViewChange < view) this.views.sendViewChange(to);
      if (newView && other.helper) context.resend(to, 'new-view', [{ type: 'new-view', ...newView }]);
    }
    if (other.helper && checkpoint && checkpoint.index > other.stable) {
      context.resend(to, `checkpoint/${checkpoint.index}`, [
        { type: 'certificate', certificate: checkpoint },
      ]);
    }
    if (other.stalled) this.#resend(to, other);
  }

  /** Sends a requested payload, if this replica has it and the peer's allowance permits. */
  onPayloadRequest(to: number, index: number, digest: Uint8Array): void {
    const decided = this.checkpoints.decided(index);
    const payload =
      decided && equalBytes(decided.statement.digest, digest)
        ? decided.payload
        : this.context.wal.payload({ index, digest });
    if (!payload || !this.context.spendAllowance(to, 'repeats', 1, index)) return;
    if (this.context.spendAllowance(to, 'payload-bytes', payload.length)) {
      this.context.resend(to, `payload/${index}`, [{ type: 'payload', index, payload }]);
    }
  }

  /**
   * Retransmits what a stalled peer lacks: the commit certificates that are still kept, if its status sets
   * `helper`, and then this replica's votes for later indexes.
   */
  #resend(to: number, { committed, stable, helper }: PbftStatus): void {
    const { context, checkpoints } = this;
    const high = stable + context.settings.window;
    let last = Math.max(committed, stable);
    const certificates: PbftMessage[] = [];
    for (; helper && last < high; last++) {
      const certificate = checkpoints.decided(last + 1)?.statement;
      if (!certificate) break;
      certificates.push({ type: 'certificate', certificate });
    }
    context.resend(to, `certificates/${committed}/${stable}`, certificates);
    for (const vote of [...this.ordering.votesAfter(last), ...checkpoints.pending]) {
      if (vote.index > stable && vote.index <= high) context.send(to, { type: 'vote', vote });
    }
  }

  #sendStatus(to: number, stalled: boolean, helper: boolean): void {
    const { view, active, stable, abstains } = this.context.wal;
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
      abstains,
    });
  }
}

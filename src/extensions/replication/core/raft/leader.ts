import { Allowances } from '../engine/allowances.js';
import { type EngineOptions, peersOf } from '../engine/engine.js';
import { ResendBackoff } from '../engine/resend-backoff.js';
import type { EntryDelivery } from './delivery.js';
import type { RaftEntry, RaftPosition } from './log.js';
import { MAX_ENTRIES, type RaftMessage } from './messages.js';
import { FollowerProgress } from './progress.js';
import type { RaftWal } from './wal.js';

/** The configuration of a {@link RaftLeader}. */
interface LeaderOptions extends Pick<EngineOptions, 'index' | 'replicas'> {
  /** The most unacknowledged append messages to one follower. */
  readonly inflight: number;
  /** The approximate bytes of payload in one message. */
  readonly message: number;
}

/**
 * The most times per heartbeat that a follower's rejection or heartbeat answer, of a few bytes, makes the
 * leader send entries again. A follower that needs more is probed after the next heartbeat.
 */
export const MAX_RESENDS = 16;

/** The leader's role for one term: it replicates its log to the followers and advances the commit index. */
export class RaftLeader {
  readonly #followers = new Map<number, FollowerProgress>();
  readonly #allowances = new Allowances({ resends: MAX_RESENDS });
  readonly #backoff = new ResendBackoff();

  constructor(
    private readonly options: LeaderOptions,
    private readonly wal: RaftWal,
    private readonly delivery: EntryDelivery,
    private readonly send: (to: number, message: RaftMessage) => void,
  ) {
    for (const replica of peersOf(options)) {
      this.#followers.set(replica, new FollowerProgress(wal.log.last.index, options.inflight));
    }
  }

  /** Returns the replication progress of a follower. */
  progress(replica: number): FollowerProgress {
    return this.#followers.get(replica)!;
  }

  /** Sends every follower its missing entries, or at least the commit index. */
  broadcast(): void {
    for (const replica of this.#followers.keys()) this.#send(replica, true);
  }

  heartbeat(): void {
    const { term, log } = this.wal;
    const { committed } = this.delivery;
    this.#allowances.renew();
    this.#backoff.tick();
    for (const [replica, { match: index }] of this.#followers) {
      const match = { index, term: log.term(index) ?? 0 };
      // Beyond `match` a follower may hold another leader's entries, which it must not commit.
      const commit = match.term === 0 ? 0 : Math.min(index, committed);
      this.send(replica, { type: 'heartbeat', term, commit, match });
    }
  }

  /**
   * The quorum check: returns whether a majority has responded since the last call. An isolated leader must
   * step down.
   */
  hasQuorum(): boolean {
    let active = 1;
    for (const progress of this.#followers.values()) {
      if (progress.active && !progress.abstains) active++;
      progress.active = false;
      // The snapshot message or the transfer may have failed, so the follower is probed again.
      if (progress.state === 'snapshot') progress.becomeProbe();
    }
    return active > this.options.replicas / 2;
  }

  /**
   * Commits what a majority holds, and returns whether the commit index rose. Only an entry of the current
   * term counts, because another leader could still replace an older one.
   */
  commit(): boolean {
    const { log, term } = this.wal;
    const { replicas } = this.options;
    const matches = [log.last.index, ...[...this.#followers.values()].map(({ counted }) => counted)];
    const index = matches.sort((a, b) => b - a)[Math.floor(replicas / 2)]!;
    if (index <= this.delivery.committed || log.term(index) !== term) return false;
    this.delivery.commit(index);
    return true;
  }

  /** Handles a follower's confirmation that its log matches up to `index`. */
  onAppended(from: number, index: number, abstains: boolean): void {
    const progress = this.#heardFrom(from, abstains);
    const countsMore = !abstains && index > progress.counted;
    if (countsMore) progress.counted = index;
    const hasAdvanced = progress.updateMatch(index) || countsMore;
    if (!hasAdvanced && !(progress.state === 'probe' && progress.match === index)) return;
    if (progress.state === 'replicate') progress.freeInflight(index);
    else if (progress.state === 'probe' || index >= this.wal.log.start.index) progress.becomeReplicate();
    if (this.commit()) this.broadcast();
    else if (this.delivery.committed > progress.sentCommit && progress.sentCommit < progress.next - 1) {
      this.#send(from, true);
    }
    while (this.#send(from, false));
  }

  /** Handles a follower's report that it has no matching entry at `index`. */
  onRejected(from: number, index: number, hint: RaftPosition, abstains: boolean): void {
    const progress = this.#heardFrom(from, abstains);
    const agreed = this.wal.log.lastOfTerm(hint.index, hint.term).index;
    if (this.#allowances.isExhausted(from, 'resends')) return;
    // From any other follower, the rejection of an acknowledged entry is only a delayed message.
    if (abstains && index <= progress.match) progress.restart(agreed);
    else if (!progress.onRejected(index, agreed)) return;
    this.#allowances.spend(from, 'resends');
    if (progress.state === 'replicate') progress.becomeProbe();
    this.#send(from, true);
  }

  onHeartbeatAnswer(from: number, abstains: boolean): void {
    const progress = this.#heardFrom(from, abstains);
    if (!this.#allowances.spend(from, 'resends')) return;
    progress.paused = false;
    // All earlier appends may have been lost, and an append without entries reveals that. It also makes a
    // follower that has rejoined acknowledge its entries again, so that they count.
    if (Math.min(progress.match, progress.counted) < this.wal.log.last.index || progress.state === 'probe') {
      this.#send(from, true);
    }
  }

  #heardFrom(follower: number, abstains: boolean): FollowerProgress {
    const progress = this.progress(follower);
    progress.active = true;
    progress.abstains = abstains;
    return progress;
  }

  /** Sends the latest checkpoint to a follower, which then fetches its state. */
  sendCheckpoint(to: number): void {
    const { checkpoint, term } = this.wal;
    if (checkpoint) this.send(to, { type: 'snapshot', term, ...checkpoint });
  }

  /**
   * Sends a follower its next entries. An append without entries is sent only if `always`. Returns whether
   * anything was sent.
   */
  #send(to: number, always: boolean): boolean {
    const { log, term } = this.wal;
    const { committed } = this.delivery;
    const progress = this.progress(to);
    if (progress.isPaused) return false;
    const index = progress.next - 1;
    const previousTerm = log.term(index);
    if (previousTerm === null) return this.#sendSnapshot(to, progress);
    let entries: readonly RaftEntry[] =
      progress.state === 'replicate' && progress.isFull
        ? []
        : log.after(index, this.options.message).slice(0, MAX_ENTRIES);
    if (entries.length === 0 && !always) return false;
    const size = entries.reduce((sum, { payload }) => sum + payload.length, 0);
    // An earlier probe may still be on its way, and one without entries gets an answer just as well.
    if (progress.state === 'probe' && !this.#backoff.permits(to, `probe/${index}`, size)) entries = [];
    const previous = { index, term: previousTerm };
    this.send(to, { type: 'append', term, previous, commit: committed, entries });
    progress.onSent(entries.length, committed);
    return true;
  }

  #sendSnapshot(to: number, progress: FollowerProgress): boolean {
    if (!progress.active || !this.wal.checkpoint) return false;
    this.sendCheckpoint(to);
    progress.becomeSnapshot();
    return true;
  }
}

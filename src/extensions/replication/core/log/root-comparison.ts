import { quorum } from '../../../../consortium/manifest/quorum.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { type Checkpoint, throwStateDiverged } from '../engine/engine.js';
import type { LogEffects } from './messages.js';

type Root = Pick<Checkpoint, 'index' | 'root'>;

/** The number of its own latest roots that a replica remembers, to answer peers that lag behind. */
const KEPT_ROOTS = 256;
/** The most ticks between two requests for the root of one checkpoint. */
const MAX_PAUSE_TICKS = 8;

/**
 * Detects a state machine that is not deterministic, under any engine, by comparing checkpoint roots with the
 * peers. A checkpoint is *confirmed* once a quorum is known to have the same root. A Byzantine fault-tolerant
 * engine's certificate shows that, so nothing is sent while its checkpoints become stable in time. Otherwise
 * the replica asks all peers, with growing pauses, because a slow network would otherwise get n² messages
 * each tick.
 *
 * The replica stops once so many peers have another root that no quorum can share its own. Those are always
 * more than f, so Byzantine replicas alone cannot stop it.
 */
export class RootComparison {
  /** This replica's latest roots, by ascending index. */
  readonly #own = new Map<number, Uint8Array>();
  /** Each peer's latest root for a checkpoint that this replica has not reached. */
  readonly #early = new Map<number, Root>();
  /** The result of the latest comparison with each peer. */
  readonly #compared = new Map<number, { readonly index: number; readonly isEqual: boolean }>();
  readonly #quorum: number;
  #latest = 0;
  #confirmed = 0;
  /** The index of the unconfirmed checkpoint that the peers are asked about. */
  #subject = 0;
  #hasAsked = false;
  /** The ticks until the peers are asked again, and the length of the pause after that. */
  #ticksLeft = 0;
  #pause = 1;
  /** The number of ticks for which a checkpoint has waited while none was confirmed. */
  unconfirmedTicks = 0;

  constructor(
    private readonly index: number,
    private readonly replicas: number,
    private readonly maxByzantine: number,
    private readonly effects: Pick<LogEffects, 'send' | 'suspected'>,
  ) {
    this.#quorum = quorum(replicas, maxByzantine);
  }

  /** The index of the latest confirmed checkpoint, or 0. */
  get confirmed(): number {
    return this.#confirmed;
  }

  /** Records a checkpoint that this replica has made or fetched. */
  onCheckpoint({ index, root }: Root): void {
    this.#own.set(index, root);
    if (this.#own.size > KEPT_ROOTS) this.#own.delete(this.#own.keys().next().value!);
    this.#latest = index;
    for (const [peer, early] of this.#early) {
      if (early.index > index) continue;
      this.#early.delete(peer);
      this.#compare(peer, early);
    }
  }

  /** Records a stable checkpoint. Only an engine that tolerates Byzantine replicas has compared its root. */
  onStable(index: number): void {
    if (this.maxByzantine > 0) this.#confirm(index);
  }

  /** Handles a peer's root, and answers with this replica's own if the peer asks for it. */
  onRoot(from: number, { index, root, asks }: Root & { readonly asks: boolean }): void {
    const own = this.#own.get(index);
    if (own && asks) this.effects.send(from, { type: 'root', index, root: own, asks: false });
    if (index > this.#latest) this.#early.set(from, { index, root });
    else this.#compare(from, { index, root });
  }

  /**
   * Asks the peers about a checkpoint that has been unconfirmed for a whole tick.
   * @throws `EngineError` `STATE_DIVERGED`
   */
  tick(): void {
    const agreeing = this.#peers(true, this.#subject);
    if (agreeing.length + 1 >= this.#quorum) this.#confirm(this.#subject);
    if (this.#latest <= this.#confirmed) return;
    this.unconfirmedTicks++;
    const root = this.#subject > this.#confirmed && this.#own.get(this.#subject);
    if (!root) {
      this.#subject = this.#latest;
      this.#hasAsked = false;
      this.#ticksLeft = 0;
      this.#pause = 1;
      return;
    }
    // The replica sends its own root before it stops, because the peers may need it to reach their verdicts.
    const differing = this.#peers(false, this.#confirmed + 1);
    if (this.#hasAsked && differing.length > this.replicas - this.#quorum) {
      throwStateDiverged(Math.max(...differing.map((peer) => this.#compared.get(peer)!.index)), differing);
    }
    if (--this.#ticksLeft > 0) return;
    this.#pause = Math.min(2 * this.#pause, MAX_PAUSE_TICKS);
    this.#ticksLeft = this.#pause;
    this.#hasAsked = true;
    for (let to = 0; to < this.replicas; to++) {
      if (to !== this.index) this.effects.send(to, { type: 'root', index: this.#subject, root, asks: true });
    }
  }

  #compare(peer: number, { index, root }: Root): void {
    const own = this.#own.get(index);
    const before = this.#compared.get(peer);
    if (!own || (before && before.index >= index)) return;
    const isEqual = equalBytes(own, root);
    this.#compared.set(peer, { index, isEqual });
    if (!isEqual) this.effects.suspected(peer, 'other-state');
  }

  /**
   * Returns the peers whose latest comparison had this result, and was of checkpoint `from` or a later one.
   */
  #peers(isEqual: boolean, from: number): number[] {
    return [...this.#compared]
      .filter(([, result]) => result.isEqual === isEqual && result.index >= from)
      .map(([peer]) => peer)
      .sort((a, b) => a - b);
  }

  #confirm(index: number): void {
    if (index <= this.#confirmed) return;
    this.#confirmed = index;
    this.unconfirmedTicks = 0;
  }
}

/**
 * Decides whether a replica may vote from the store on which it is opened. An empty store belongs either to a
 * new replica or to one that lost its disk, and only the first may vote at once. The operator can say which
 * it is. Otherwise the replica asks its peers whether they know it, much as a new etcd member asks whether it
 * has been bootstrapped before. "Limits" in docs/explanation/replication-security.md states when the answers
 * mislead.
 */

import { ConcordatError } from '../../../../errors/error.js';
import { MAX_PAYLOAD, peersOf } from '../engine/engine.js';

/** The reason why a replica must not vote from its store. */
export type ReplicaLogError =
  /** The option `log` has this value, which is unknown or does not fit the store. */
  | { readonly code: 'REPLICA_LOG_UNEXPECTED'; readonly log: string }
  /** The replica has signed or acknowledged something that its log does not show. */
  | { readonly code: 'REPLICA_ROLLED_BACK'; readonly evidence: string };

/** Returns the error with which a replica stops when its engine reports `rolled-back`. */
export const rolledBack = (evidence: string): ConcordatError<ReplicaLogError> =>
  new ConcordatError(
    { code: 'REPLICA_ROLLED_BACK', evidence },
    [
      `${evidence}: the store was restored from a backup or replaced, or a second replica runs with the same keys.`,
      "Make sure that only one runs, and restart it with log: 'lost'",
    ].join(' '),
  );

/**
 * Checks the option `log` against the store.
 * @throws `REPLICA_LOG_UNEXPECTED`
 */
export function expectLog(log: string | undefined, isEmpty: boolean, hasQuorumOfPeers: boolean): void {
  const refuse = (reason: string): never => {
    throw new ConcordatError<ReplicaLogError>(
      { code: 'REPLICA_LOG_UNEXPECTED', log: String(log) },
      `log is ${JSON.stringify(log)}, but ${reason}`,
    );
  };
  if (log === 'new' && !isEmpty) refuse("the store has a log already: open it with log: 'existing'");
  if (log === 'existing' && isEmpty) {
    refuse("the store is empty: check its location, or pass log: 'lost' if this replica has run before");
  }
  if (log === 'lost' && !hasQuorumOfPeers) {
    refuse('the other replicas alone are no quorum, so this one could never rejoin');
  }
}

/** The first byte of this module's frames. The second is one of {@link KINDS}. */
const FRAME = 3;
const KINDS = {
  /** The sender has an empty store and has not started. It therefore knows nobody. */
  ask: 0,
  /** Answers `ask` while the sender is asking too. */
  waiting: 1,
  /** The sender has started, and has no sign that the receiver ever did. */
  unknown: 2,
  /** The sender has started, and the receiver has or may have. */
  known: 3,
};

export const FIRST_START_TIMER = 'first-start/ask';
const ASK_MS = 500;
/** The bytes of one peer's messages that are held until the start. The engines recover any further ones. */
const MAX_HELD = MAX_PAYLOAD;

/** The actions that {@link FirstStart} asks of its replica. */
interface FirstStartEffects {
  send(to: number, bytes: Uint8Array): void;
  timer(id: string, after: number | null): void;
  /** Returns whether this replica has committed an entry under the manifest in force. */
  hasCommitted(): boolean;
  /** Starts the replica, which has been asking. */
  start(log: 'new' | 'lost'): void;
}

/** Asks the peers whether this replica has run before, and answers that question for them. */
export class FirstStart {
  /** Each peer's answer to whether it knows this replica. Null once this replica has started. */
  #answers: Map<number, boolean> | null;
  /** The peers that were seen running since this replica was opened. */
  readonly #seen = new Set<number>();
  /** Whether {@link #seen} is complete, because this replica has found itself new and has not restarted. */
  #hasSeenAll = false;
  readonly #heldBytes = new Map<number, number>();

  constructor(
    private readonly replica: { readonly index: number; readonly replicas: number; readonly quorum: number },
    mustAsk: boolean,
    private readonly effects: FirstStartEffects,
  ) {
    this.#answers = mustAsk ? new Map() : null;
  }

  /** Whether the replica must wait for answers before it starts. */
  get isAsking(): boolean {
    return this.#answers !== null;
  }

  /** Asks all peers, and again after each interval until enough have answered. */
  ask(): void {
    if (!this.isAsking) return;
    this.#broadcast(KINDS.ask);
    this.effects.timer(FIRST_START_TIMER, ASK_MS);
    this.#decide();
  }

  /** Handles a frame from a peer. Returns false if the replica must handle it, now or after its start. */
  intercept(from: number, frame: Uint8Array): boolean {
    const kind = frame[0] === FRAME ? frame[1] : undefined;
    if (kind !== KINDS.ask && kind !== KINDS.waiting) this.#seen.add(from);
    if (kind === undefined) return this.isAsking && !this.#mayHold(from, frame);
    if (kind === KINDS.ask) this.effects.send(from, Uint8Array.of(FRAME, this.#answerTo(from)));
    // A peer that knows this replica keeps knowing it, so a later answer to the contrary is a delayed one.
    this.#answers?.set(from, kind === KINDS.known || this.#answers.get(from) === true);
    this.#decide();
    return true;
  }

  #answerTo(peer: number): number {
    if (this.isAsking) return KINDS.waiting;
    const isKnown = this.#seen.has(peer) || (!this.#hasSeenAll && this.effects.hasCommitted());
    return isKnown ? KINDS.known : KINDS.unknown;
  }

  #decide(): void {
    if (!this.#answers) return;
    const { replicas, quorum } = this.replica;
    const known = [...this.#answers.values()].filter((knows) => knows).length;
    // As many peers as two quorums share include an honest one.
    const hasHonestWitness = known >= 2 * quorum - replicas;
    // More peers than a quorum leaves out include one too, and the rest can then never make this replica new.
    const isNewRuledOut = quorum < replicas && known > replicas - quorum;
    const isLost = hasHonestWitness || isNewRuledOut;
    if (!isLost && 1 + this.#answers.size - known < quorum) return;
    this.#answers = null;
    this.#hasSeenAll = !isLost;
    this.effects.timer(FIRST_START_TIMER, null);
    // Raft's followers never hear from each other, so this may be the only sign that a peer gets.
    if (!isLost) this.#broadcast(KINDS.unknown);
    this.effects.start(isLost ? 'lost' : 'new');
  }

  #mayHold(from: number, { length }: Uint8Array): boolean {
    const held = (this.#heldBytes.get(from) ?? 0) + Math.max(length, 1024);
    this.#heldBytes.set(from, held);
    return held <= MAX_HELD;
  }

  #broadcast(kind: number): void {
    for (const to of peersOf(this.replica)) this.effects.send(to, Uint8Array.of(FRAME, kind));
  }
}

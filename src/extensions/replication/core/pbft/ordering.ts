import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import { getOrInsert } from '../../../../data/maps.js';
import type { PbftContext } from './context.js';
import { type NewViewPlan, NULL_REQUEST, planOf } from './new-view.js';
import {
  digestOf,
  isSame,
  type PbftCertificate,
  type PbftVote,
  type VerifiedPbftCertificate,
  type VerifiedPbftVote,
} from './statements.js';

/** The volatile state of one index. */
interface IndexVotes {
  readonly prepare: Map<number, VerifiedPbftVote>;
  readonly commit: Map<number, VerifiedPbftVote>;
  /** The commit certificate, which may arrive before the payload. */
  decision: VerifiedPbftCertificate | null;
  /** Whether the payload was requested since the last tick. */
  asked: boolean;
  /** The last view whose primary proposed an inadmissible payload for this index, or −1. */
  rejectedView: number;
  /**
   * The primary's payload, if this replica may not vote for it. Keeping it saves a request after the
   * decision.
   */
  offered: DigestedPayload | null;
}

/** A received payload with its digest. */
export interface DigestedPayload {
  readonly digest: Uint8Array;
  readonly payload: Uint8Array;
}

/**
 * Normal-case operation (§4.2): pre-prepare, prepare and commit, concurrently for all indexes between the
 * watermarks.
 */
export class NormalCaseOrderer {
  /** The index of the last payload that was delivered to the operations log or is included in its state. */
  committed: number;
  /** The highest index for which this replica has signed a prepare in the current view. */
  #last = 0;
  #plan: NewViewPlan;
  readonly #tallies = new Map<number, IndexVotes>();
  readonly #nullRequest: DigestedPayload = { digest: digestOf(NULL_REQUEST), payload: NULL_REQUEST };

  constructor(
    private readonly context: PbftContext,
    applied: number,
  ) {
    const { wal, committee } = context;
    this.committed = applied;
    this.#plan = planOf(wal.newView, committee.base);
    for (const [index, { accepted, decided }] of wal.slots) {
      const tally = this.#tally(index);
      tally.decision = decided?.statement ?? null;
      if (accepted?.statement.view !== wal.view) continue;
      tally.prepare.set(committee.self, accepted.statement);
      this.#last = Math.max(this.#last, index);
    }
  }

  /** The highest index that is already taken. A new proposal gets the next one. */
  get last(): number {
    return Math.max(this.#last, this.#plan.end, this.committed, this.context.wal.stable);
  }

  /** Whether this replica may propose now. */
  get accepts(): boolean {
    const { context, last } = this;
    return (
      context.wal.active &&
      context.wal.mayVote &&
      context.isPrimary &&
      context.inWindow(last + 1) &&
      last - this.committed < context.settings.inflight
    );
  }

  /** The phase or payload that the next index waits for, or null if nothing is in progress. */
  get awaited(): 'prePrepare' | 'prepare' | 'commit' | 'payload' | null {
    const { slots, view } = this.context.wal;
    const next = this.committed + 1;
    if (this.#tallies.get(next)?.decision) return 'payload';
    if (slots.get(next)?.prepared?.statement.view === view) return 'commit';
    if (slots.get(next)?.accepted?.statement.view === view) return 'prepare';
    if (this.#tallies.get(next)?.offered) return 'prepare';
    return this.last >= next ? 'prePrepare' : null;
  }

  /** Returns this replica's votes for the indexes after `index`. */
  votesAfter(index: number): PbftVote[] {
    const { self: own } = this.context.committee;
    return [...this.#tallies]
      .flatMap(([at, { prepare, commit }]) => (at > index ? [prepare.get(own), commit.get(own)] : []))
      .filter((vote) => vote !== undefined);
  }

  propose(payload: Uint8Array): void {
    if (!this.accepts) return;
    const vote = this.#accept(this.last + 1, digestOf(payload), payload);
    this.context.broadcast({ type: 'pre-prepare', vote, payload });
    this.advance(vote.index);
  }

  /**
   * Handles a prepare or commit of any view. A prepare may be early, and commits decide an index whatever
   * view this replica is in.
   */
  onVote(from: number, vote: PbftVote, received?: DigestedPayload): void {
    const { context } = this;
    if (vote.index <= context.wal.stable) return;
    if (!context.expect(context.inWindow(vote.index), from, 'above-watermark')) return;
    const tally = this.#tally(vote.index);
    const isCommit = vote.kind === 'commit';
    // A vote for a statement that already has its quorum is not worth verifying.
    const reached = isCommit ? tally.decision : context.wal.slots.get(vote.index)?.prepared?.statement;
    if (reached && isSame(reached, vote)) return;
    if (context.collectVote(isCommit ? tally.commit : tally.prepare, from, vote)) {
      if (isCommit) tally.decision ??= context.committee.certify(vote, tally.commit);
      else this.#exposeEquivocation(tally, vote);
    } else if (!received) return;
    this.advance(vote.index, received, from);
  }

  /** Verifies and applies a commit certificate from a peer. */
  onCommitCertificate(from: number, certificate: PbftCertificate): void {
    const { context } = this;
    if (!context.inWindow(certificate.index)) return;
    const tally = this.#tally(certificate.index);
    if (tally.decision) return;
    const isValid = context.committee.verifyCertificate(certificate, 'commit');
    context.expect(isValid, from, 'false-certificate');
    if (!isValid) return;
    if ((context.wal.slots.get(certificate.index)?.prepared?.statement.view ?? -1) < certificate.view) {
      context.reportForgotten(certificate.signers, `the certificate of entry ${certificate.index}`);
    }
    tally.decision = certificate;
    tally.asked = false;
    this.advance(certificate.index, undefined, from);
  }

  /**
   * Starts ordering in a new view. `fetched` looks up the payloads that its primary fetched during the view
   * change.
   */
  enterView(fetched: (digest: Uint8Array) => DigestedPayload | undefined): void {
    this.#plan = planOf(this.context.wal.newView, this.context.committee.base);
    this.#last = 0;
    for (const tally of this.#tallies.values()) {
      tally.asked = false;
      tally.offered = null;
    }
    for (const [index, digest] of this.#plan.digests) this.advance(index, fetched(digest));
    this.resume();
  }

  /** Makes the progress that needs no message, after a start or when the watermarks have moved. */
  resume(): void {
    const { stable } = this.context.wal;
    for (const index of this.#tallies.keys()) if (index <= stable) this.#tallies.delete(index);
    for (let index = stable + 1; index <= this.#plan.end && this.context.inWindow(index); index++) {
      this.#tally(index);
    }
    for (const index of this.#tallies.keys()) this.advance(index);
  }

  /** Repeats the requests for payloads that have not arrived. */
  tick(): void {
    for (const [index, tally] of this.#tallies) {
      if (!tally.asked) continue;
      tally.asked = false;
      this.advance(index);
    }
  }

  /**
   * Advances an index as far as possible and delivers what is committed. `source` is a peer that probably has
   * the committed payload.
   */
  advance(index: number, received: DigestedPayload = this.#nullRequest, source?: number): void {
    const { context } = this;
    const { wal } = context;
    if (!context.inWindow(index)) return;
    const tally = this.#tally(index);
    if (!wal.mayVote) {
      const proposal = tally.prepare.get(context.primary);
      if (proposal && equalBytes(proposal.digest, received.digest)) tally.offered = received;
    } else if (wal.active) {
      this.#prepare(index, tally, received);
      this.#commit(index, tally);
    }
    if (tally.decision && !wal.slots.get(index)?.decided) {
      const payload = this.#payload(index, tally.decision.digest, received);
      if (payload) wal.write({ type: 'decided', statement: tally.decision, payload });
      else this.#requestPayload(source ?? context.randomPeer(), index, tally.decision.digest);
    }
    for (;;) {
      const decided = wal.slots.get(this.committed + 1)?.decided;
      if (!decided) return;
      context.outbox.output({ type: 'committed', index: ++this.committed, payload: decided.payload });
    }
  }

  /**
   * Signs a prepare for an index, at most once per view and only if the payload is here. It is for the digest
   * that the new-view message requires, or else for the primary's proposal.
   */
  #prepare(index: number, tally: IndexVotes, received: DigestedPayload): void {
    const { wal, primary, options, outbox } = this.context;
    if (wal.slots.get(index)?.accepted?.statement.view === wal.view || tally.rejectedView === wal.view) {
      return;
    }
    const proposal = tally.prepare.get(primary);
    const isFree = index > this.#plan.end;
    const digest = isFree ? proposal?.view === wal.view && proposal.digest : this.#plan.digests.get(index);
    if (!digest) return;
    const payload = this.#payload(index, digest, received);
    if (!payload) {
      if (!tally.decision) this.#requestPayload(primary, index, digest);
    } else if (isFree && payload.length > 0 && !options.accept(payload)) {
      tally.rejectedView = wal.view;
      outbox.output({ type: 'suspected', replica: primary, reason: 'inadmissible' });
    } else this.context.broadcast({ type: 'vote', vote: this.#accept(index, digest, payload) });
  }

  #accept(index: number, digest: Uint8Array, payload: Uint8Array): PbftVote {
    const { wal, committee, outbox } = this.context;
    const vote = committee.sign({ kind: 'prepare', view: wal.view, index, digest });
    wal.write({ type: 'accepted', statement: vote, payload });
    this.#tally(index).prepare.set(committee.self, vote);
    this.#last = Math.max(this.#last, index);
    if (index > this.committed) outbox.output({ type: 'phase', index, phase: 'pre-prepared' });
    return vote;
  }

  /**
   * Commits once a quorum has prepared the same digest as this replica. The certificate is made durable
   * first, because every later view change must show it.
   */
  #commit(index: number, tally: IndexVotes): void {
    const { wal, committee, outbox } = this.context;
    const { accepted, prepared } = wal.slots.get(index) ?? {};
    if (accepted?.statement.view !== wal.view || tally.commit.get(committee.self)?.view === wal.view) return;
    if (prepared?.statement.view !== wal.view) {
      const certificate = committee.certify(accepted.statement, tally.prepare);
      if (!certificate) return;
      wal.write({ type: 'prepared', statement: certificate, payload: accepted.payload });
      if (index > this.committed) outbox.output({ type: 'phase', index, phase: 'prepared' });
    }
    const vote = committee.sign({ ...accepted.statement, kind: 'commit' });
    tally.commit.set(committee.self, vote);
    tally.decision ??= committee.certify(vote, tally.commit);
    this.context.broadcast({ type: 'vote', vote });
  }

  /**
   * Sends the primary's prepare to a backup that prepared something else. If that backup is honest, it then
   * has a proof of equivocation.
   */
  #exposeEquivocation(tally: IndexVotes, vote: PbftVote): void {
    const proposal = tally.prepare.get(this.context.committee.primary(vote.view));
    if (proposal?.view === vote.view && !isSame(proposal, vote)) {
      this.context.send(vote.replica, { type: 'vote', vote: proposal });
    }
  }

  #payload(index: number, digest: Uint8Array, received: DigestedPayload): Uint8Array | undefined {
    for (const known of [received, this.#tally(index).offered]) {
      if (known && equalBytes(known.digest, digest)) return known.payload;
    }
    return equalBytes(this.#nullRequest.digest, digest)
      ? NULL_REQUEST
      : this.context.wal.payload({ index, digest });
  }

  #requestPayload(source: number, index: number, digest: Uint8Array): void {
    const tally = this.#tally(index);
    if (!tally.asked) this.context.send(source, { type: 'want', index, digest });
    tally.asked = true;
  }

  #tally(index: number): IndexVotes {
    return getOrInsert(this.#tallies, index, () => ({
      prepare: new Map(),
      commit: new Map(),
      decision: null,
      asked: false,
      rejectedView: -1,
      offered: null,
    }));
  }
}

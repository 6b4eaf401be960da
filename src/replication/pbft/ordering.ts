import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Context } from './context.js';
import { NULL_REQUEST, type Plan, planOf } from './new-view.js';
import { type Certificate, digestOf, isSame, type Vote } from './statements.js';

/** What is known of one index and need not outlast a crash. */
interface Tally {
  readonly prepare: Map<number, Vote>;
  readonly commit: Map<number, Vote>;
  /** The commits of a quorum, perhaps before the payload is here. */
  decision: Certificate | null;
  /** Whether a payload was asked for since the last tick. */
  asked: boolean;
  /** The last view whose primary proposed here what nobody may; −1 for none. */
  spoiled: number;
}

/** A payload that has just come, with its digest. */
export interface Offer {
  readonly digest: Uint8Array;
  readonly payload: Uint8Array;
}

/** The normal case (§4.2): pre-prepare, prepare and commit, for every index between the watermarks at once. */
export class Ordering {
  /** Index of the last payload that the log above was given, or has in its state. */
  committed: number;
  /** The highest index that this view has given out, as far as this replica knows. */
  #last = 0;
  #plan: Plan;
  readonly #tallies = new Map<number, Tally>();
  readonly #nothing: Offer = { digest: digestOf(NULL_REQUEST), payload: NULL_REQUEST };

  constructor(
    private readonly context: Context,
    applied: number,
  ) {
    const { disk, committee } = context;
    this.committed = applied;
    this.#plan = planOf(disk.newView);
    for (const [index, { accepted, decided }] of disk.slots) {
      const tally = this.#tally(index);
      tally.decision = decided?.statement ?? null;
      if (accepted?.statement.view !== disk.view) continue;
      tally.prepare.set(committee.own, accepted.statement);
      this.#last = Math.max(this.#last, index);
    }
  }

  /** The last index that is taken. */
  get last(): number {
    return Math.max(this.#last, this.#plan.end, this.committed, this.context.disk.stable);
  }

  /** Whether this replica may propose now. */
  get accepts(): boolean {
    const { context, last } = this;
    return (
      context.disk.active &&
      context.isPrimary &&
      context.inWindow(last + 1) &&
      last - this.committed < context.settings.inflight
    );
  }

  /** What the next index waits for; null when nothing is under way. */
  get awaited(): 'prePrepare' | 'prepare' | 'commit' | 'payload' | null {
    const { slots, view } = this.context.disk;
    const next = this.committed + 1;
    if (this.#tallies.get(next)?.decision) return 'payload';
    if (slots.get(next)?.prepared?.statement.view === view) return 'commit';
    if (slots.get(next)?.accepted?.statement.view === view) return 'prepare';
    return this.last >= next ? 'prePrepare' : null;
  }

  /** This replica's own votes for the indexes after `index`. */
  votesAfter(index: number): Vote[] {
    const { own } = this.context.committee;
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

  /** A prepare or a commit, of any view: it may be early, and commits settle an index whatever view this replica is in. */
  vote(from: number, vote: Vote, offer?: Offer): void {
    const { context } = this;
    if (vote.index <= context.disk.stable) return;
    if (!context.expect(context.inWindow(vote.index), from, 'above-watermark')) return;
    const tally = this.#tally(vote.index);
    const isCommit = vote.kind === 'commit';
    // One more for what has its quorum is not worth a verification.
    const reached = isCommit ? tally.decision : context.disk.slots.get(vote.index)?.prepared?.statement;
    if (reached && isSame(reached, vote)) return;
    if (context.collect(isCommit ? tally.commit : tally.prepare, from, vote)) {
      if (isCommit) tally.decision ??= context.committee.certify(vote, tally.commit);
      else this.#compare(tally, vote);
    } else if (!offer) return;
    this.advance(vote.index, offer, from);
  }

  /** The commits of a quorum, from who has them. */
  decision(from: number, certificate: Certificate): void {
    const { context } = this;
    if (!context.inWindow(certificate.index)) return;
    const tally = this.#tally(certificate.index);
    if (
      tally.decision ||
      !context.expect(context.committee.holds(certificate, 'commit'), from, 'false-certificate')
    )
      return;
    tally.decision = certificate;
    tally.asked = false;
    this.advance(certificate.index, undefined, from);
  }

  /** A view has begun. `gathered` gives the payloads that its primary has fetched. */
  begin(gathered: (digest: Uint8Array) => Offer | undefined): void {
    this.#plan = planOf(this.context.disk.newView);
    this.#last = 0;
    for (const tally of this.#tallies.values()) tally.asked = false;
    for (const [index, digest] of this.#plan.digests) this.advance(index, gathered(digest));
    this.resume();
  }

  /** Does all that has become possible without a message: after a start, or when the watermarks have moved. */
  resume(): void {
    const { stable } = this.context.disk;
    for (const index of this.#tallies.keys()) if (index <= stable) this.#tallies.delete(index);
    for (let index = stable + 1; index <= this.#plan.end && this.context.inWindow(index); index++)
      this.#tally(index);
    for (const index of this.#tallies.keys()) this.advance(index);
  }

  /** Asks again for payloads that have not come. */
  tick(): void {
    for (const [index, tally] of this.#tallies) {
      if (!tally.asked) continue;
      tally.asked = false;
      this.advance(index);
    }
  }

  /** Takes an index as far as it can go. `source` is likely to have a payload that is committed. */
  advance(index: number, offer: Offer = this.#nothing, source?: number): void {
    const { context } = this;
    const { disk } = context;
    if (!context.inWindow(index)) return;
    const tally = this.#tally(index);
    if (disk.active) {
      this.#prepare(index, tally, offer);
      this.#commit(index, tally);
    }
    if (tally.decision && !disk.slots.get(index)?.decided) {
      const payload = this.#payload(index, tally.decision.digest, offer);
      if (payload) disk.write({ type: 'decided', statement: tally.decision, payload });
      else this.#ask(source ?? context.anyOther(), index, tally.decision.digest);
    }
    for (;;) {
      const decided = disk.slots.get(this.committed + 1)?.decided;
      if (!decided) return;
      context.outbox.output({ type: 'committed', index: ++this.committed, payload: decided.payload });
    }
  }

  /** Once a view, for what the plan says, or after the plan for what the primary does; and never without the payload. */
  #prepare(index: number, tally: Tally, offer: Offer): void {
    const { disk, primary, options, outbox } = this.context;
    if (disk.slots.get(index)?.accepted?.statement.view === disk.view || tally.spoiled === disk.view) return;
    const proposal = tally.prepare.get(primary);
    const isFree = index > this.#plan.end;
    const digest = isFree ? proposal?.view === disk.view && proposal.digest : this.#plan.digests.get(index);
    if (!digest) return;
    const payload = this.#payload(index, digest, offer);
    if (!payload) {
      if (!tally.decision) this.#ask(primary, index, digest);
    } else if (isFree && payload.length > 0 && !options.accept(payload)) {
      tally.spoiled = disk.view;
      outbox.output({ type: 'suspected', replica: primary, reason: 'inadmissible' });
    } else this.context.broadcast({ type: 'vote', vote: this.#accept(index, digest, payload) });
  }

  #accept(index: number, digest: Uint8Array, payload: Uint8Array): Vote {
    const { disk, committee, outbox } = this.context;
    const vote = committee.sign({ kind: 'prepare', view: disk.view, index, digest });
    disk.write({ type: 'accepted', statement: vote, payload });
    this.#tally(index).prepare.set(committee.own, vote);
    this.#last = Math.max(this.#last, index);
    if (index > this.committed) outbox.output({ type: 'phase', index, phase: 'pre-prepared' });
    return vote;
  }

  /** When a quorum has prepared what this replica has. The certificate is durable first: every later view change shows it. */
  #commit(index: number, tally: Tally): void {
    const { disk, committee, outbox } = this.context;
    const { accepted, prepared } = disk.slots.get(index) ?? {};
    if (accepted?.statement.view !== disk.view || tally.commit.get(committee.own)?.view === disk.view) return;
    if (prepared?.statement.view !== disk.view) {
      const certificate = committee.certify(accepted.statement, tally.prepare);
      if (!certificate) return;
      disk.write({ type: 'prepared', statement: certificate, payload: accepted.payload });
      if (index > this.committed) outbox.output({ type: 'phase', index, phase: 'prepared' });
    }
    const vote = committee.sign({ ...accepted.statement, kind: 'commit' });
    tally.commit.set(committee.own, vote);
    tally.decision ??= committee.certify(vote, tally.commit);
    this.context.broadcast({ type: 'vote', vote });
  }

  /** Shows a backup that prepares something else what the primary has signed here: if it is honest, it then has a proof. */
  #compare(tally: Tally, vote: Vote): void {
    const proposal = tally.prepare.get(this.context.committee.primary(vote.view));
    if (proposal?.view === vote.view && !isSame(proposal, vote))
      this.context.send(vote.replica, { type: 'vote', vote: proposal });
  }

  #payload(index: number, digest: Uint8Array, offer: Offer): Uint8Array | undefined {
    if (equalBytes(offer.digest, digest)) return offer.payload;
    return equalBytes(this.#nothing.digest, digest)
      ? NULL_REQUEST
      : this.context.disk.payload({ index, digest });
  }

  #ask(source: number, index: number, digest: Uint8Array): void {
    const tally = this.#tally(index);
    if (!tally.asked) this.context.send(source, { type: 'want', index, digest });
    tally.asked = true;
  }

  #tally(index: number): Tally {
    if (!this.#tallies.has(index))
      this.#tallies.set(index, {
        prepare: new Map(),
        commit: new Map(),
        decision: null,
        asked: false,
        spoiled: -1,
      });
    return this.#tallies.get(index)!;
  }
}

import { toHex } from '../../../../crypto/encoding/bytes.js';
import type { PbftCheckpoints } from './checkpoints.js';
import type { PbftContext } from './context.js';
import type {
  PbftMessage,
  SignedNewView,
  SignedSummary,
  SummaryProofs,
  VerifiedNewView,
} from './messages.js';
import {
  checkNewView,
  highestCertificates,
  newViewStatement,
  summaryOf,
  verifySummary,
  viewChangeStatement,
} from './new-view.js';
import type { DigestedPayload, NormalCaseOrderer } from './ordering.js';
import { isSame, type PbftCertificate, type VerifiedPbftCertificate } from './statements.js';

type ViewChangeMessage = Extract<PbftMessage, { readonly type: 'view-change' }>;

/** A view-change message that the primary of its view has verified. */
interface VerifiedViewChange {
  readonly view: number;
  readonly summary: SignedSummary;
  readonly prepared: ReadonlyMap<number, VerifiedPbftCertificate>;
}

/**
 * View changes (§4.4): leaving a view, building the new-view message as the next primary, and entering the
 * new view.
 */
export class ViewChanger {
  /** The highest view for which each replica has sent a view change. */
  readonly #left: number[];
  /** The view that each replica wants, according to its latest status. */
  readonly #wishes: number[];
  /** Each replica's latest view change, for a view that this replica is to lead. */
  readonly #viewChanges = new Map<number, VerifiedViewChange>();
  /**
   * The payloads that prepare certificates name and that this replica fetched as the next primary, by
   * hexadecimal digest.
   */
  readonly #fetched = new Map<string, DigestedPayload>();
  /** The digests that were requested since the last tick. */
  readonly #requested = new Set<string>();
  #own: (ViewChangeMessage & { readonly proofs: SummaryProofs }) | null = null;

  constructor(
    private readonly context: PbftContext,
    private readonly ordering: NormalCaseOrderer,
    private readonly checkpoints: PbftCheckpoints,
  ) {
    this.#left = new Array(context.committee.replicas).fill(0);
    this.#wishes = [...this.#left];
  }

  /**
   * Whether a quorum has reached or passed the current view. Only then is its primary expected to start it.
   */
  get isDue(): boolean {
    return this.#left.filter((view) => view >= this.context.wal.view).length >= this.context.committee.quorum;
  }

  /** Returns the view of the last view change from a replica, or 0. */
  lastViewChangeOf(replica: number): number {
    return this.#left[replica]!;
  }

  /**
   * Reports the view to the host. If the view has not started, also signs and sends this replica's view
   * change.
   */
  announce(): void {
    const { wal, committee, outbox, primary } = this.context;
    const { view, checkpoint, active } = wal;
    outbox.output({ type: 'leader', view, leader: active ? primary : null });
    if (active || wal.abstains) return;
    const certificates = [...wal.slots.values()].flatMap(({ prepared }) => prepared?.statement ?? []);
    const proofs = { checkpoint, prepared: highestCertificates(certificates, wal.stable) };
    const { signature } = committee.sign(viewChangeStatement(view, summaryOf(proofs)));
    this.#own = { type: 'view-change', view, signature, proofs };
    for (let to = 0; to < committee.replicas; to++) this.sendViewChange(to);
    this.onViewChange(committee.self, this.#own);
  }

  /** Sends this replica's view change to a peer, if it is still waiting for the view. */
  sendViewChange(to: number): void {
    if (!this.#own) return;
    const message = to === this.context.primary ? this.#own : { ...this.#own, proofs: null };
    this.context.resend(to, 'view-change', [message]);
  }

  /** Records that a replica, possibly this one, is in this view or wants to be. */
  onWish(replica: number, view: number): void {
    this.#wishes[replica] = view;
    if (view > this.context.wal.view) this.#joinViewChange();
  }

  onViewChange(from: number, message: ViewChangeMessage): void {
    const { committee } = this.context;
    const { view } = message;
    if (view <= this.#left[from]! || !this.#isAhead(view)) return;
    if (committee.primary(view) === committee.self && !this.#verifyAndStore(from, message)) return;
    this.#left[from] = view;
    this.#joinViewChange();
    this.#tryNewView();
  }

  /** Validates a new-view message, which any replica may have relayed, and enters its view. */
  onNewView(from: number, message: SignedNewView): void {
    const { context } = this;
    if (!this.#isAhead(message.view) || !context.spendAllowance(from, 'new-views')) return;
    const newView = checkNewView(message, context.committee, context.settings.window);
    if (typeof newView === 'string') {
      context.expect(false, from, `new-view-${newView}`);
      return;
    }
    if (newView.view > Math.max(context.wal.view, context.wal.firstView ?? 0)) {
      context.reportForgotten(newView.viewChanges, `the start of view ${newView.view}`);
    }
    this.#enter(newView);
  }

  /** Keeps a payload that was requested for the new view. */
  onPayload(received: DigestedPayload): void {
    const name = toHex(received.digest);
    if (!this.#requested.delete(name)) return;
    this.#fetched.set(name, received);
    this.#tryNewView();
  }

  tick(): void {
    this.#requested.clear();
    this.#tryNewView();
  }

  #isAhead(view: number): boolean {
    const { wal } = this.context;
    return view > wal.view || (view === wal.view && !wal.active);
  }

  /**
   * Moves to the highest view that f + 1 replicas want, since one of them is honest. An abstaining replica
   * has no view change to offer, and waits for the new-view message.
   */
  #joinViewChange(): void {
    const { wal, committee } = this.context;
    if (wal.abstains) return;
    const wanted = this.#left.map((view, replica) => Math.max(view, this.#wishes[replica]!));
    const view = wanted.sort((a, b) => b - a)[committee.faults]!;
    if (view <= wal.view || !Number.isSafeInteger(view)) return;
    wal.write({ type: 'left', view });
    this.#reset();
    this.announce();
  }

  #verifyAndStore(from: number, { view, signature, proofs }: ViewChangeMessage): boolean {
    const { context } = this;
    const { committee, settings } = context;
    if (!proofs) return context.expect(false, from, 'false-report');
    if (from !== committee.self && !context.spendAllowance(from, 'view-changes')) return false;
    const summary = { ...summaryOf(proofs), replica: from, signature };
    if (!context.expect(verifySummary(summary, view, committee, settings.window), from, 'false-report')) {
      return false;
    }
    if (proofs.checkpoint && !this.checkpoints.onCertificate(from, proofs.checkpoint)) return false;
    const prepared = new Map<number, VerifiedPbftCertificate>();
    for (const shown of proofs.prepared) {
      const certificate = this.#verified(shown);
      if (!certificate) return context.expect(false, from, 'false-certificate');
      prepared.set(certificate.index, certificate);
    }
    this.#viewChanges.set(from, { view, summary, prepared });
    return true;
  }

  /**
   * Returns a valid certificate for the same statement, or null. Most replicas show the same statements, so
   * each is verified only once.
   */
  #verified(shown: PbftCertificate): VerifiedPbftCertificate | null {
    const { wal, committee } = this.context;
    const others = [...this.#viewChanges.values()].map(({ prepared }) => prepared.get(shown.index));
    const known = [wal.slots.get(shown.index)?.prepared?.statement, ...others].find(
      (each) => each && isSame(each, shown),
    );
    return known ?? (committee.verifyCertificate(shown, 'prepare') ? shown : null);
  }

  /**
   * As the new primary, starts the view once it has a quorum of view changes and every payload that they
   * name. Others are left out, because a Byzantine replica may show a certificate whose payload nobody has.
   */
  #tryNewView(): void {
    const { wal, committee, isPrimary } = this.context;
    if (wal.active || !isPrimary || !wal.mayVote) return;
    const all = [...this.#viewChanges.values()].filter(({ view }) => view === wal.view);
    if (all.length < committee.quorum) return;
    const checkpoint = this.checkpoints.highest;
    const start = checkpoint?.index ?? 0;
    // A payload is requested from the first replica that shows it, so the order must vary.
    const first = Math.floor(this.context.options.random() * all.length);
    const complete = [...all.slice(first), ...all.slice(0, first)].filter((each) =>
      this.#fetchPayloads(each, start),
    );
    if (complete.length < committee.quorum) return;
    const viewChanges = committee.firstQuorum(complete.map(({ summary }) => summary));
    const prepared = highestCertificates(
      complete.flatMap((each) => [...each.prepared.values()]),
      start,
    );
    const body = { view: wal.view, viewChanges, checkpoint, prepared };
    // The primary can neither keep nor vote for indexes beyond its watermarks, so it waits for them to move.
    if ((prepared.at(-1)?.index ?? 0) > wal.stable + this.context.settings.window) return;
    const newView = { ...body, signature: committee.sign(newViewStatement(body)).signature };
    this.context.broadcast({ type: 'new-view', ...newView });
    this.#enter(newView);
  }

  /**
   * Requests the missing payloads after `start` that a view change names. Returns whether none is missing.
   */
  #fetchPayloads({ summary, prepared }: VerifiedViewChange, start: number): boolean {
    let isComplete = true;
    for (const { index, digest } of prepared.values()) {
      if (index <= start || this.context.wal.payload({ index, digest })) continue;
      const name = toHex(digest);
      if (this.#fetched.has(name)) continue;
      if (!this.#requested.has(name)) this.context.send(summary.replica, { type: 'want', index, digest });
      this.#requested.add(name);
      isComplete = false;
    }
    return isComplete;
  }

  #enter(newView: VerifiedNewView): void {
    this.context.wal.write({ type: 'entered', newView });
    this.announce();
    this.ordering.enterView((digest) => this.#fetched.get(toHex(digest)));
    if (newView.checkpoint) this.checkpoints.onCertified(newView.checkpoint);
    this.#reset();
  }

  #reset(): void {
    this.#own = null;
    this.#fetched.clear();
    this.#requested.clear();
    for (const [replica, { view }] of this.#viewChanges) {
      if (!this.#isAhead(view)) this.#viewChanges.delete(replica);
    }
  }
}

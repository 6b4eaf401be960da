import { toHex } from '../../crypto/encoding/bytes.js';
import type { PbftCheckpoints } from './checkpoints.js';
import type { PbftContext } from './context.js';
import type { ClaimProofs, PbftMessage, SignedClaims, SignedNewView } from './messages.js';
import {
  checkNewView,
  claimsOf,
  highestCertificates,
  newViewStatement,
  verifyClaims,
  viewChangeStatement,
} from './new-view.js';
import type { DigestedPayload, Ordering } from './ordering.js';
import { isSame, type PbftCertificate } from './statements.js';

type ViewChangeMessage = Extract<PbftMessage, { readonly type: 'view-change' }>;

/** A view change that was checked by the primary of its view. */
interface VerifiedViewChange {
  readonly view: number;
  readonly claims: SignedClaims;
  readonly prepared: ReadonlyMap<number, PbftCertificate>;
}

/** View changes (§4.4): leaving a view, making the next as its primary, and entering it. */
export class ViewChanger {
  /** By replica: the highest view that it has left for. */
  readonly #left: number[];
  /** By replica: the view that it would like, by its last status. */
  readonly #wishes: number[];
  /** The last of each replica, for a view that this one is to lead. */
  readonly #viewChanges = new Map<number, VerifiedViewChange>();
  /** Payloads of their certificates, by digest in hexadecimal, while this replica waits to lead. */
  readonly #fetched = new Map<string, DigestedPayload>();
  /** Digests that were asked for since the last tick. */
  readonly #requested = new Set<string>();
  #own: (ViewChangeMessage & { readonly proofs: ClaimProofs }) | null = null;

  constructor(
    private readonly context: PbftContext,
    private readonly ordering: Ordering,
    private readonly checkpoints: PbftCheckpoints,
  ) {
    this.#left = new Array(context.committee.replicas).fill(0);
    this.#wishes = [...this.#left];
  }

  /** Whether a quorum has come to this view, or gone beyond: only then is its primary expected to begin it. */
  get isDue(): boolean {
    return this.#left.filter((view) => view >= this.context.wal.view).length >= this.context.committee.quorum;
  }

  /** See `Standing.heard`. */
  lastViewChangeOf(replica: number): number {
    return this.#left[replica]!;
  }

  /** Tells the host where this replica is; and all others, if it waits for a view. */
  announce(): void {
    const { wal, committee, outbox, primary } = this.context;
    const { view, checkpoint, active } = wal;
    outbox.output({ type: 'leader', view, leader: active ? primary : null });
    if (active) return;
    const certificates = [...wal.slots.values()].flatMap(({ prepared }) => prepared?.statement ?? []);
    const proofs = { checkpoint, prepared: highestCertificates(certificates, wal.stable) };
    const { signature } = committee.sign(viewChangeStatement(view, claimsOf(proofs)));
    this.#own = { type: 'view-change', view, signature, proofs };
    for (let to = 0; to < committee.replicas; to++) this.sendViewChange(to);
    this.onViewChange(committee.self, this.#own);
  }

  /** Sends a replica this one's view change, while it waits for the view. */
  sendViewChange(to: number): void {
    if (this.#own)
      this.context.send(to, to === this.context.primary ? this.#own : { ...this.#own, proofs: null });
  }

  /** A replica, perhaps this one, is in this view or would like to be. */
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

  /** A new view, from its primary or from anybody. */
  onNewView(from: number, newView: SignedNewView): void {
    const { context } = this;
    if (!this.#isAhead(newView.view) || !context.spendAllowance(from, 'new-views')) return;
    const flaw = checkNewView(newView, context.committee, context.settings.window);
    if (context.expect(flaw === null, from, `new-view-${flaw}`)) this.#enter(newView);
  }

  /** A payload has come. */
  onPayload(offer: DigestedPayload): void {
    const name = toHex(offer.digest);
    if (!this.#requested.delete(name)) return;
    this.#fetched.set(name, offer);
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

  /** Leaves for the highest view that f + 1 replicas want: one of them is honest. */
  #joinViewChange(): void {
    const { wal, committee } = this.context;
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
    const report = { ...claimsOf(proofs), replica: from, signature };
    if (!context.expect(verifyClaims(report, view, committee, settings.window), from, 'false-report'))
      return false;
    if (proofs.checkpoint && !this.checkpoints.onCertificate(from, proofs.checkpoint)) return false;
    const prepared = new Map<number, PbftCertificate>();
    for (const shown of proofs.prepared) {
      const certificate = this.#verified(shown);
      if (!certificate) return context.expect(false, from, 'false-certificate');
      prepared.set(certificate.index, certificate);
    }
    this.#viewChanges.set(from, { view, claims: report, prepared });
    return true;
  }

  /** A certificate that holds and says the same as this one: most replicas show the same statements, which are verified once. */
  #verified(shown: PbftCertificate): PbftCertificate | null {
    const { wal, committee } = this.context;
    const others = [...this.#viewChanges.values()].map(({ prepared }) => prepared.get(shown.index));
    const known = [wal.slots.get(shown.index)?.prepared?.statement, ...others].find(
      (each) => each && isSame(each, shown),
    );
    return known ?? (committee.verifyCertificate(shown, 'prepare') ? shown : null);
  }

  /** Begins the view with a quorum of view changes whose payloads are all here: a liar may show a certificate for one that nobody has. */
  #tryNewView(): void {
    const { wal, committee, isPrimary } = this.context;
    if (wal.active || !isPrimary) return;
    const all = [...this.#viewChanges.values()].filter(({ view }) => view === wal.view);
    if (all.length < committee.quorum) return;
    const checkpoint = this.checkpoints.highest;
    const start = checkpoint?.index ?? 0;
    // A payload is asked of the first who shows it, and that must not always be the same.
    const first = Math.floor(this.context.options.random() * all.length);
    const complete = [...all.slice(first), ...all.slice(0, first)].filter((each) =>
      this.#fetchPayloads(each, start),
    );
    if (complete.length < committee.quorum) return;
    const viewChanges = committee.firstQuorum(complete.map(({ claims: report }) => report));
    const prepared = highestCertificates(
      complete.flatMap((each) => [...each.prepared.values()]),
      start,
    );
    const body = { view: wal.view, viewChanges, checkpoint, prepared };
    // It could neither keep nor vote for what is beyond its own watermarks: they move first.
    if ((prepared.at(-1)?.index ?? 0) > wal.stable + this.context.settings.window) return;
    const newView = { ...body, signature: committee.sign(newViewStatement(body)).signature };
    this.context.broadcast({ type: 'new-view', ...newView });
    this.#enter(newView);
  }

  /** Asks for the payloads after `start` that a view change names and that are not here. Returns whether all are. */
  #fetchPayloads({ claims: report, prepared }: VerifiedViewChange, start: number): boolean {
    let isComplete = true;
    for (const { index, digest } of prepared.values()) {
      if (index <= start || this.context.wal.payload({ index, digest })) continue;
      const name = toHex(digest);
      if (this.#fetched.has(name)) continue;
      if (!this.#requested.has(name)) this.context.send(report.replica, { type: 'want', index, digest });
      this.#requested.add(name);
      isComplete = false;
    }
    return isComplete;
  }

  #enter(newView: SignedNewView): void {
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
    for (const [replica, { view }] of this.#viewChanges)
      if (!this.#isAhead(view)) this.#viewChanges.delete(replica);
  }
}

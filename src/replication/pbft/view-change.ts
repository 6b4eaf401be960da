import { toHex } from '../../crypto/encoding/bytes.js';
import type { Checkpoints } from './checkpoints.js';
import type { Context } from './context.js';
import type { Backing, PbftMessage, Report, SignedNewView } from './messages.js';
import { claimsOf, flawOf, highestOf, isReport, newViewStatement, viewChangeStatement } from './new-view.js';
import type { Offer, Ordering } from './ordering.js';
import { type Certificate, isSame } from './statements.js';

type ViewChangeMessage = Extract<PbftMessage, { readonly type: 'view-change' }>;

/** A view change that was checked by the primary of its view. */
interface Submission {
  readonly view: number;
  readonly report: Report;
  readonly prepared: ReadonlyMap<number, Certificate>;
}

/** View changes (§4.4): leaving a view, making the next as its primary, and entering it. */
export class ViewChange {
  /** By replica: the highest view that it has left for. */
  readonly #left: number[];
  /** By replica: the view that it would like, by its last status. */
  readonly #wishes: number[];
  /** The last of each replica, for a view that this one is to lead. */
  readonly #submissions = new Map<number, Submission>();
  /** Payloads of their certificates, by digest in hexadecimal, while this replica waits to lead. */
  readonly #gathered = new Map<string, Offer>();
  /** Digests that were asked for since the last tick. */
  readonly #asked = new Set<string>();
  #own: (ViewChangeMessage & { readonly backing: Backing }) | null = null;

  constructor(
    private readonly context: Context,
    private readonly ordering: Ordering,
    private readonly checkpoints: Checkpoints,
  ) {
    this.#left = new Array(context.committee.replicas).fill(0);
    this.#wishes = [...this.#left];
  }

  /** Whether a quorum has come to this view, or gone beyond: only then is its primary expected to begin it. */
  get isDue(): boolean {
    return (
      this.#left.filter((view) => view >= this.context.disk.view).length >= this.context.committee.quorum
    );
  }

  /** See `Standing.heard`. */
  heard(replica: number): number {
    return this.#left[replica]!;
  }

  /** Tells the host where this replica is; and all others, if it waits for a view. */
  announce(): void {
    const { disk, committee, outbox, primary } = this.context;
    const { view, checkpoint, active } = disk;
    outbox.output({ type: 'leader', view, leader: active ? primary : null });
    if (active) return;
    const certificates = [...disk.slots.values()].flatMap(({ prepared }) => prepared?.statement ?? []);
    const backing = { checkpoint, prepared: highestOf(certificates, disk.stable) };
    const { signature } = committee.sign(viewChangeStatement(view, claimsOf(backing)));
    this.#own = { type: 'view-change', view, signature, backing };
    for (let to = 0; to < committee.replicas; to++) this.tell(to);
    this.take(committee.own, this.#own);
  }

  /** Sends a replica this one's view change, while it waits for the view. */
  tell(to: number): void {
    if (this.#own)
      this.context.send(to, to === this.context.primary ? this.#own : { ...this.#own, backing: null });
  }

  /** A replica, perhaps this one, is in this view or would like to be. */
  wish(replica: number, view: number): void {
    this.#wishes[replica] = view;
    if (view > this.context.disk.view) this.#follow();
  }

  take(from: number, message: ViewChangeMessage): void {
    const { committee } = this.context;
    const { view } = message;
    if (view <= this.#left[from]! || !this.#isAhead(view)) return;
    if (committee.primary(view) === committee.own && !this.#submit(from, message)) return;
    this.#left[from] = view;
    this.#follow();
    this.#lead();
  }

  /** A new view, from its primary or from anybody. */
  newView(from: number, newView: SignedNewView): void {
    const { context } = this;
    if (!this.#isAhead(newView.view) || !context.allows(from, 'new-views')) return;
    const flaw = flawOf(newView, context.committee, context.settings.window);
    if (context.expect(flaw === null, from, `new-view-${flaw}`)) this.#enter(newView);
  }

  /** A payload has come. */
  offered(offer: Offer): void {
    const name = toHex(offer.digest);
    if (!this.#asked.delete(name)) return;
    this.#gathered.set(name, offer);
    this.#lead();
  }

  tick(): void {
    this.#asked.clear();
    this.#lead();
  }

  #isAhead(view: number): boolean {
    const { disk } = this.context;
    return view > disk.view || (view === disk.view && !disk.active);
  }

  /** Leaves for the highest view that f + 1 replicas want: one of them is honest. */
  #follow(): void {
    const { disk, committee } = this.context;
    const wanted = this.#left.map((view, replica) => Math.max(view, this.#wishes[replica]!));
    const view = wanted.sort((a, b) => b - a)[committee.liars]!;
    if (view <= disk.view || !Number.isSafeInteger(view)) return;
    disk.write({ type: 'left', view });
    this.#forget();
    this.announce();
  }

  #submit(from: number, { view, signature, backing }: ViewChangeMessage): boolean {
    const { context } = this;
    const { committee, settings } = context;
    if (!backing) return context.expect(false, from, 'false-report');
    if (from !== committee.own && !context.allows(from, 'view-changes')) return false;
    const report = { ...claimsOf(backing), replica: from, signature };
    if (!context.expect(isReport(report, view, committee, settings.window), from, 'false-report'))
      return false;
    if (backing.checkpoint && !this.checkpoints.shown(from, backing.checkpoint)) return false;
    const prepared = new Map<number, Certificate>();
    for (const shown of backing.prepared) {
      const certificate = this.#verified(shown);
      if (!certificate) return context.expect(false, from, 'false-certificate');
      prepared.set(certificate.index, certificate);
    }
    this.#submissions.set(from, { view, report, prepared });
    return true;
  }

  /** A certificate that holds and says the same as this one: most replicas show the same statements, which are verified once. */
  #verified(shown: Certificate): Certificate | null {
    const { disk, committee } = this.context;
    const others = [...this.#submissions.values()].map(({ prepared }) => prepared.get(shown.index));
    const known = [disk.slots.get(shown.index)?.prepared?.statement, ...others].find(
      (each) => each && isSame(each, shown),
    );
    return known ?? (committee.holds(shown, 'prepare') ? shown : null);
  }

  /** Begins the view with a quorum of view changes whose payloads are all here: a liar may show a certificate for one that nobody has. */
  #lead(): void {
    const { disk, committee, isPrimary } = this.context;
    if (disk.active || !isPrimary) return;
    const all = [...this.#submissions.values()].filter(({ view }) => view === disk.view);
    if (all.length < committee.quorum) return;
    const checkpoint = this.checkpoints.highest;
    const start = checkpoint?.index ?? 0;
    // A payload is asked of the first who shows it, and that must not always be the same.
    const first = Math.floor(this.context.options.random() * all.length);
    const whole = [...all.slice(first), ...all.slice(0, first)].filter((each) => this.#gather(each, start));
    if (whole.length < committee.quorum) return;
    const reports = committee.firstQuorum(whole.map(({ report }) => report));
    const prepared = highestOf(
      whole.flatMap((each) => [...each.prepared.values()]),
      start,
    );
    const body = { view: disk.view, reports, checkpoint, prepared };
    // It could neither keep nor vote for what is beyond its own watermarks: they move first.
    if ((prepared.at(-1)?.index ?? 0) > disk.stable + this.context.settings.window) return;
    const newView = { ...body, signature: committee.sign(newViewStatement(body)).signature };
    this.context.broadcast({ type: 'new-view', ...newView });
    this.#enter(newView);
  }

  /** Asks for the payloads after `start` that a view change names and that are not here. Returns whether all are. */
  #gather({ report, prepared }: Submission, start: number): boolean {
    let isWhole = true;
    for (const { index, digest } of prepared.values()) {
      if (index <= start || this.context.disk.payload({ index, digest })) continue;
      const name = toHex(digest);
      if (this.#gathered.has(name)) continue;
      if (!this.#asked.has(name)) this.context.send(report.replica, { type: 'want', index, digest });
      this.#asked.add(name);
      isWhole = false;
    }
    return isWhole;
  }

  #enter(newView: SignedNewView): void {
    this.context.disk.write({ type: 'entered', newView });
    this.announce();
    this.ordering.begin((digest) => this.#gathered.get(toHex(digest)));
    if (newView.checkpoint) this.checkpoints.learn(newView.checkpoint);
    this.#forget();
  }

  #forget(): void {
    this.#own = null;
    this.#gathered.clear();
    this.#asked.clear();
    for (const [replica, { view }] of this.#submissions)
      if (!this.#isAhead(view)) this.#submissions.delete(replica);
  }
}

import type { Message } from '../../protocol/wire/messages.js';
import type { Alarm, CheckerFacts } from './facts.js';

/**
 * Watches how long an epoch takes when Δ holds. Written from the documented bounds, without the protocol's own functions.
 *
 * A view lasts 28Δ at most and a change of view 2Δ; each liar leads one view at most before an honest bank does, and that one
 * needs 30Δ at most, whatever the liars do. After that a bank may lack its draft (11Δ), the records under U (12Δ for each of
 * f + 1 inputs), settled records (3Δ for each of f + 1 holders) and the seal (4Δ for each of f + 1 collectors), and some more.
 * Where proofs are required, a view in which a draft was sent may take `provingTime` longer, once. Nothing else may.
 */
export class TimingChecker {
  readonly #began: number;
  /** By bank and view: when an honest bank entered it, until it gives up on it; and whether anybody sent it an Open. */
  readonly #entered = new Map<string, number>();
  readonly #opened = new Set<string>();
  /** The views in which anybody sent a draft. */
  readonly #drafted = new Set<number>();

  /**
   * The epoch begins now.
   * @param outliers how many honest banks differ too much to lead: each may cost a view, as a liar does
   */
  constructor(
    private readonly facts: CheckerFacts,
    private readonly alarm: Alarm,
    private readonly outliers = 0,
  ) {
    this.#began = facts.clock?.now() ?? 0;
  }

  /** An honest bank entered a view. */
  onView(bank: number, view: number): void {
    this.#entered.set(`${bank}/${view}`, this.facts.clock?.now() ?? 0);
  }

  /** A message of any bank, as it is sent. An honest one gives up on a view after 28Δ, and after 3Δ where there is no Open. */
  onMessage(from: number, to: number, message: Message): void {
    const open = message.type === 'new-view' ? message : message.type === 'forward' ? message.newView : null;
    if (open) for (const bank of [from, to]) this.#opened.add(`${bank}/${open.view}`);
    if (message.type === 'draft') this.#drafted.add(message.draft.header.slot.view);
    if (message.type === 'forward') this.#drafted.add(message.newView.view);
    if (message.type !== 'timeout') return;
    const { view } = message;
    const since = this.#entered.get(`${from}/${view}`);
    if (since === undefined) return;
    this.#entered.delete(`${from}/${view}`);
    const deltas = this.#opened.has(`${from}/${view}`) ? 28 + this.#provingAllowance(view) : 3;
    const bound = deltas * 2 ** Math.max(0, view - this.facts.faults);
    this.#expect(from, `gave up on view ${view}`, bound, since);
  }

  /** An honest bank saw the inputs agreed. */
  onAgreed(bank: number): void {
    this.#expect(bank, 'agreed', this.#consensusBound());
  }

  /** An honest bank ended the epoch. */
  onSealed(bank: number): void {
    this.#expect(bank, 'sealed', this.#consensusBound() + this.#finalizationBound());
  }

  /** In Δ. */
  #consensusBound(): number {
    const { ids, honest, faults } = this.facts;
    let bound = 0;
    // Views 0 to f are equally long, and then each is twice as long as the one before.
    for (let view = 0; view <= ids.length - honest.length + this.outliers; view++)
      bound += (30 + this.#provingAllowance(view)) * 2 ** Math.max(0, view - faults);
    return bound;
  }

  /** The time that a view may spend on proofs, in Δ. */
  #provingAllowance(view: number): number {
    const { clock } = this.facts;
    return clock?.provingMs && this.#drafted.has(view) ? clock.provingMs / clock.deltaMs : 0;
  }

  /** In Δ. */
  #finalizationBound(): number {
    return 11 + (12 + 3 + 4) * (this.facts.faults + 1) + 20;
  }

  #expect(bank: number, what: string, bound: number, since = this.#began): void {
    const { clock, timely, ids } = this.facts;
    // A congested uplink breaks Δ on a network that would keep it.
    if (!clock || !timely || clock.slowestMs() >= clock.deltaMs) return;
    const took = Math.floor(clock.now() - since) / clock.deltaMs;
    if (took > bound)
      this.alarm('termination', `${ids[bank]} ${what} after ${took.toFixed(1)} Δ, where ${bound} suffice`);
  }
}

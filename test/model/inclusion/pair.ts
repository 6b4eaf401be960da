import type { Beginning, Rules } from './rules.js';

/**
 * The kind of a draft: a partial draft that omits b, a draft that includes b by request, or one in which b is
 * an input that must attest.
 */
export type DraftKind = 'without b' | 'with b' | 'of b';
const KINDS: readonly DraftKind[] = ['without b', 'with b', 'of b'];

/** A message in flight between the two honest banks, with the number of ticks that it may still take. */
interface Message {
  readonly to: 'h' | 'b';
  readonly what: 'notice' | 'forward request' | 'draft' | 'inclusion request' | 'acknowledgement';
  readonly slot: number;
  readonly left: number;
}

/**
 * The state of two honest banks: h, which votes, and b, which must not be omitted. A timer of −1 is not
 * running.
 */
export interface PairState {
  /** The ticks since the first of the two began, capped where they stop mattering, or −1 before that. */
  readonly since: number;
  /** The leader's draft in each slot, once either bank has been shown it. */
  readonly drafts: readonly (DraftKind | null)[];
  readonly mail: readonly Message[];
  readonly h: {
    readonly begun: boolean;
    /** Marks the slots whose draft h has accepted. */
    readonly accepted: readonly boolean[];
    /** The ticks until h attests the partial draft of its highest slot, unless b requests inclusion. */
    readonly attestIn: number;
    /** Set once b's inclusion request for that draft has arrived. */
    readonly hasRequest: boolean;
    /** Set once h has forwarded that draft at b's request. */
    readonly hasForwarded: boolean;
    /** The ticks until h stops waiting for b's acknowledgement, by slot. */
    readonly waits: readonly number[];
    readonly acknowledged: readonly boolean[];
  };
  readonly b: {
    readonly begun: boolean;
    readonly gaveUp: boolean;
    readonly accepted: readonly boolean[];
    /** The most ticks until b acknowledges, by slot. */
    readonly waits: readonly number[];
    readonly acknowledged: readonly boolean[];
    /**
     * Marks the slots in which h asked for b's list of slices. A draft that includes b by request is
     * acknowledged without being asked.
     */
    readonly asked: readonly boolean[];
    /** The slot of the draft from h that is buffered until b begins. */
    readonly early: number;
    /** The slot of the notice from h that is buffered until b begins. */
    readonly earlyNotice: number;
  };
}

/** The bounds on slots and time. */
export interface PairBounds {
  readonly slots: number;
  /** The length of Δ in ticks. A message takes strictly less than Δ, so at most one tick fewer. */
  readonly delta: number;
}

export interface Transition {
  readonly action: string;
  readonly next: PairState;
  /** The violation that this transition causes, or null. */
  readonly violation: string | null;
}

/**
 * The model of inclusion: two honest banks in one view, with delays below Δ. All other banks are Byzantine.
 * They lead, see every message, and sign and time whatever they like, so a property that holds here holds in
 * a consortium of any size.
 *
 * It is a violation if h attests a draft that omits b, or treats b as non-attesting from then on, or votes
 * for agreed slices that may ignore b's list.
 */
export class PairWorld {
  readonly initial: PairState;

  constructor(
    private readonly rules: Rules,
    private readonly beginning: Beginning,
    private readonly bounds: PairBounds,
  ) {
    const each = <T>(value: T): T[] => Array.from({ length: bounds.slots }, () => value);
    this.initial = {
      since: -1,
      drafts: each(null),
      mail: [],
      h: {
        begun: false,
        accepted: each(false),
        attestIn: -1,
        hasRequest: false,
        hasForwarded: false,
        waits: each(-1),
        acknowledged: each(false),
      },
      b: {
        begun: false,
        gaveUp: false,
        accepted: each(false),
        waits: each(-1),
        acknowledged: each(false),
        asked: each(false),
        early: -1,
        earlyNotice: -1,
      },
    };
  }

  /** Returns all transitions that are possible in a state. */
  transitions(pair: PairState): Transition[] {
    return [
      ...this.#beginnings(pair),
      ...this.#draftsShown(pair),
      ...this.#omissions(pair),
      ...this.#stepsOfB(pair),
      ...this.#deliveries(pair),
      ...this.#tick(pair),
    ];
  }

  #beginnings(pair: PairState): Transition[] {
    return (['h', 'b'] as const)
      .filter((bank) => !pair[bank].begun)
      .map((bank) => transition(`${bank} enters the view`, this.#begin(pair, bank)));
  }

  /** The leader, or another Byzantine bank, shows the draft of a slot to h or b. */
  #draftsShown(pair: PairState): Transition[] {
    return pair.drafts.flatMap((kind, slot) =>
      KINDS.flatMap((each) => {
        // A draft can include b by request only after b has made a request, for any draft.
        const possible = kind === null ? each !== 'with b' || this.#hasRequested(pair) : kind === each;
        if (!possible) return [];
        const proposed = { ...pair, drafts: replaced(pair.drafts, slot, each) };
        return (['h', 'b'] as const)
          .filter(
            (bank) => (pair[bank].begun || this.beginning === 'brought in') && !pair[bank].accepted[slot],
          )
          .map((bank) => {
            const next = bank === 'h' ? this.#acceptAtH(proposed, slot) : this.#acceptAtB(proposed, slot);
            return transition(`the leader shows ${bank} draft ${slot}, ${each}`, next);
          });
      }),
    );
  }

  /**
   * The leader proposes attestations to h that lack b's, although b had to attest the draft. Or a Byzantine
   * bank asks b for its list.
   */
  #omissions(pair: PairState): Transition[] {
    const { h, b } = pair;
    return pair.drafts.flatMap((kind, slot) => {
      if (kind !== 'of b') return [];
      const transitions: Transition[] = [];
      const isOpen = !this.rules.onlyLastDraft || h.accepted.lastIndexOf(true) === slot;
      if (h.accepted[slot] && isOpen && !h.acknowledged[slot] && h.waits[slot]! < 0)
        transitions.push(
          checkedTransition(
            `the leader shows h attestations of draft ${slot}, without b's list`,
            this.#askForList(pair, slot),
          ),
        );
      if (b.accepted[slot] && !b.acknowledged[slot] && b.waits[slot]! < 0)
        transitions.push(
          transition(
            `a Byzantine bank asks b for its list under draft ${slot}`,
            this.#collectSlices(pair, slot),
          ),
        );
      return transitions;
    });
  }

  /** Bank h forwards the draft to b and waits for an acknowledgement. */
  #askForList(pair: PairState, slot: number): PairState {
    const wait = this.rules.asks ? this.rules.waitForAcknowledgement * this.bounds.delta : 0;
    const waiting = { ...pair, h: { ...pair.h, waits: replaced(pair.h.waits, slot, wait) } };
    return this.rules.asks ? this.#send(waiting, 'b', 'draft', slot) : waiting;
  }

  /** Bank b starts to collect the slices that it will acknowledge. */
  #collectSlices(pair: PairState, slot: number): PairState {
    const waits = replaced(pair.b.waits, slot, this.rules.waitForSlices * this.bounds.delta);
    return { ...pair, b: { ...pair.b, waits } };
  }

  #hasRequested({ drafts, b }: PairState): boolean {
    return drafts.some((kind, slot) => kind === 'without b' && b.accepted[slot]);
  }

  #stepsOfB(pair: PairState): Transition[] {
    const transitions: Transition[] = [];
    if (pair.b.begun && !pair.b.gaveUp)
      transitions.push(transition('b gives up the view', { ...pair, b: { ...pair.b, gaveUp: true } }));
    for (const [slot, left] of pair.b.waits.entries())
      if (left >= 0)
        transitions.push(
          transition(`b has the slices of draft ${slot}, or waits no more`, this.#acknowledge(pair, slot)),
        );
    return transitions;
  }

  #deliveries(pair: PairState): Transition[] {
    return pair.mail.map((mail, i) => {
      const rest = { ...pair, mail: pair.mail.toSpliced(i, 1) };
      const action = `${mail.to} gets ${mail.what} ${mail.slot} of ${mail.to === 'h' ? 'b' : 'h'}`;
      if (mail.what === 'notice') return transition(action, this.#receiveNotice(rest, mail.slot));
      return transition(
        action,
        mail.to === 'h' ? this.#receiveAtH(rest, mail) : this.#receiveAtB(rest, mail.slot),
      );
    });
  }

  /** Advances time by one tick, unless something is due first. */
  #tick(pair: PairState): Transition[] {
    const due = pair.mail.some(({ left }) => left === 0) || pair.b.waits.includes(0);
    const apart = this.rules.beginWithin * this.bounds.delta;
    const late =
      this.beginning === 'by itself' && pair.since === apart - 1 && !(pair.h.begun && pair.b.begun);
    if (due || late || pair.since < 0) return [];
    const less = (left: number): number => (left > 0 ? left - 1 : left);
    const next: PairState = {
      ...pair,
      since: Math.min(pair.since + 1, apart),
      mail: pair.mail.map((mail) => ({ ...mail, left: mail.left - 1 })),
      h: { ...pair.h, attestIn: less(pair.h.attestIn), waits: pair.h.waits.map(less) },
      b: { ...pair.b, waits: pair.b.waits.map(less) },
    };
    return [checkedTransition('a tick passes', next)];
  }

  #begin(pair: PairState, bank: 'h' | 'b'): PairState {
    const since = Math.max(pair.since, 0);
    if (bank === 'h') return { ...pair, since, h: { ...pair.h, begun: true } };
    const begun = { ...pair, since, b: { ...pair.b, begun: true, early: -1, earlyNotice: -1 } };
    const notified = pair.b.earlyNotice < 0 ? begun : this.#receiveNotice(begun, pair.b.earlyNotice);
    return pair.b.early < 0 ? notified : this.#receiveAtB(notified, pair.b.early);
  }

  #acceptAtH(before: PairState, slot: number): PairState {
    const pair = before.h.begun ? before : this.#begin(before, 'h');
    const { h, drafts } = pair;
    const highest = h.accepted.lastIndexOf(true) < slot;
    const without = drafts[slot] === 'without b';
    const includes = drafts[slot] === 'with b';
    // A proposal that lacks an input's list gets no vote once a later draft is accepted.
    const waits = h.waits.map((left, i) =>
      this.rules.onlyLastDraft && highest && drafts[i] === 'of b' ? -1 : left,
    );
    const accepted: PairState['h'] = {
      ...h,
      accepted: replaced(h.accepted, slot, true),
      waits,
      ...(highest
        ? {
            hasRequest: false,
            hasForwarded: false,
            attestIn: without ? this.rules.waitForRequest * this.bounds.delta : -1,
          }
        : {}),
      ...(includes && !h.acknowledged[slot]
        ? { waits: replaced(waits, slot, this.rules.waitForAcknowledgement * this.bounds.delta) }
        : {}),
    };
    const forwards = this.rules.forwards && (without || includes);
    const what = without ? 'notice' : 'draft';
    return forwards ? this.#send({ ...pair, h: accepted }, 'b', what, slot) : { ...pair, h: accepted };
  }

  #acceptAtB(before: PairState, slot: number): PairState {
    const pair = before.b.begun ? before : this.#begin(before, 'b');
    if (pair.b.accepted[slot]) return pair;
    const mayAnswer = this.#mayAnswer(pair, slot);
    const accepted: PairState = {
      ...pair,
      b: { ...pair.b, accepted: replaced(pair.b.accepted, slot, true) },
    };
    if (pair.drafts[slot] === 'of b') return accepted;
    if (pair.drafts[slot] === 'with b') return mayAnswer ? this.#collectSlices(accepted, slot) : accepted;
    if (this.rules.sendsRequest === 'to the forwarder' || !mayAnswer) return accepted;
    return this.#send(accepted, 'h', 'inclusion request', slot);
  }

  /** Bank b learns from h that a draft omits it. A notice proves nothing, so it brings no bank into a view. */
  #receiveNotice(pair: PairState, slot: number): PairState {
    const { b } = pair;
    if (!b.begun && this.beginning === 'by itself')
      return {
        ...pair,
        b: { ...b, earlyNotice: buffered(this.rules.keepsEarlyNotice, b.earlyNotice, slot) },
      };
    if (b.accepted.lastIndexOf(true) === slot) return this.#receiveAtB(pair, slot);
    return b.begun || this.rules.asksBeforeView ? this.#send(pair, 'h', 'forward request', slot) : pair;
  }

  /** Bank h forwards its last draft at b's request, and extends its wait. */
  #forwardOnRequest(pair: PairState, slot: number): PairState {
    const { h } = pair;
    if (h.hasForwarded) return pair;
    const attestIn = h.attestIn < 0 ? -1 : h.attestIn + this.rules.extraWait * this.bounds.delta;
    return this.#send({ ...pair, h: { ...h, hasForwarded: true, attestIn } }, 'b', 'draft', slot);
  }

  /** Bank b receives a draft that h forwarded. */
  #receiveAtB(pair: PairState, slot: number): PairState {
    const { rules } = this;
    if (!pair.b.begun && this.beginning === 'by itself')
      return { ...pair, b: { ...pair.b, early: buffered(rules.keepsEarly, pair.b.early, slot) } };
    const known = pair.b.accepted[slot]!;
    const accepted = this.#acceptAtB(pair, slot);
    if (!this.#mayAnswer(pair, slot)) return accepted;
    if (pair.drafts[slot] === 'without b')
      return rules.sendsRequest === 'to the forwarder'
        ? this.#send(accepted, 'h', 'inclusion request', slot)
        : accepted;
    if (known && pair.b.acknowledged[slot])
      return rules.acknowledgesAgain ? this.#send(accepted, 'h', 'acknowledgement', slot) : accepted;
    const asked = { ...accepted, b: { ...accepted.b, asked: replaced(accepted.b.asked, slot, true) } };
    return accepted.b.waits[slot]! < 0 ? this.#collectSlices(asked, slot) : asked;
  }

  #mayAnswer({ b }: PairState, slot: number): boolean {
    return this.rules.answers === 'always' || !(b.gaveUp || b.accepted.lastIndexOf(true) > slot);
  }

  #acknowledge(pair: PairState, slot: number): PairState {
    const b = {
      ...pair.b,
      waits: replaced(pair.b.waits, slot, -1),
      acknowledged: replaced(pair.b.acknowledged, slot, true),
    };
    const sends = this.#mayAnswer(pair, slot) && (pair.drafts[slot] === 'with b' || b.asked[slot]);
    return sends ? this.#send({ ...pair, b }, 'h', 'acknowledgement', slot) : { ...pair, b };
  }

  /** Bank h receives a message from b. The message is lost if h has not entered the view. */
  #receiveAtH(pair: PairState, { what, slot }: Message): PairState {
    const { h } = pair;
    if (!h.begun) return pair;
    if (what === 'acknowledgement')
      return {
        ...pair,
        h: { ...h, acknowledged: replaced(h.acknowledged, slot, true), waits: replaced(h.waits, slot, -1) },
      };
    if (h.accepted.lastIndexOf(true) !== slot) return pair;
    if (what === 'forward request') return this.#forwardOnRequest(pair, slot);
    const refused = this.rules.refuses ? -1 : h.attestIn;
    return { ...pair, h: { ...h, hasRequest: true, attestIn: refused } };
  }

  #send(pair: PairState, to: 'h' | 'b', what: Message['what'], slot: number): PairState {
    const mail = { to, what, slot, left: this.bounds.delta - 1 };
    const twice = pair.mail.some(
      (each) => each.to === to && each.what === what && each.slot === slot && each.left === mail.left,
    );
    return twice ? pair : { ...pair, mail: [...pair.mail, mail] };
  }
}

const transition = (action: string, next: PairState): Transition => ({ action, next, violation: null });

/** Returns a transition, marked as a violation if one of h's waits has run out. */
function checkedTransition(action: string, next: PairState): Transition {
  const { h } = next;
  if (h.attestIn === 0)
    return { action, next, violation: `h attests draft ${h.accepted.lastIndexOf(true)}, which leaves b out` };
  const slot = h.waits.indexOf(0);
  if (slot >= 0)
    return { action, next, violation: `h votes for attestations of draft ${slot} without b's list` };
  return { action, next, violation: null };
}

/** Returns the slot that a buffer holds after a message for another slot has arrived. */
function buffered(keeps: Rules['keepsEarly'], held: number, arrived: number): number {
  if (keeps === 'none') return -1;
  return keeps === 'the last' ? arrived : Math.max(held, arrived);
}

function replaced<T>(list: readonly T[], place: number, value: T): T[] {
  const copy = list.slice();
  copy[place] = value;
  return copy;
}

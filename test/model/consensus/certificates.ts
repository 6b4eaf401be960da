import type { BankState } from './bank-machine.js';
import { type Space, VALUES } from './bounds.js';
import type { Removal } from './removals.js';

/** A summary of the slots in which nobody signs any more, with all that later steps depend on. */
export interface Past {
  /** The values and slots that have a prepare certificate, as a mask of {@link Space.bit}. */
  readonly prepared: number;
  /** The values and slots that have a commit certificate. */
  readonly decided: number;
  /** The values that a timeout certificate of the previous view can name. */
  readonly justification: { readonly view: number; readonly values: readonly (number | null)[] } | null;
}

export const EMPTY_PAST: Past = { prepared: 0, decided: 0, justification: null };

/**
 * The certificates that can be formed from everything signed so far. This is the model's whole network:
 * Byzantine banks have signed everything, and any message may reach any bank at any time, or never. The
 * leader is not modelled, because a Byzantine leader may propose anything to anyone.
 */
export class Certificates {
  /** The values and slots that have a prepare certificate, as a mask of {@link Space.bit}. */
  readonly prepared: number;
  /** The values and slots that have a commit certificate. */
  readonly decided: number;

  constructor(
    private readonly space: Space,
    private readonly banks: readonly BankState[],
    private readonly removal: Removal | null = null,
    private readonly contents = false,
    private readonly past: Past = EMPTY_PAST,
  ) {
    const { quorum, bounds } = space;
    const needed = quorum - bounds.faults - (removal?.smallerQuorums ? 1 : 0);
    const masks = (of: 'prepared' | 'committed'): number[] => banks.map((bank) => bank[of]);
    this.prepared = past.prepared | inAtLeast(masks('prepared'), needed);
    this.decided = past.decided | inAtLeast(masks('committed'), needed);
  }

  /** The mask of the values and slots for which a bank may be shown a prepare certificate. */
  get certified(): number {
    return this.removal?.uncertified ? -1 : this.prepared;
  }

  /** A key that is equal for two states in which banks can be shown the same things. */
  get name(): string {
    const justification = Array.from({ length: this.space.bounds.views }, (_, view) =>
      JSON.stringify(this.timeoutValues(view)),
    );
    const attested = this.banks.map((bank) => bank.prepared).join();
    return `${this.prepared}/${justification.join('/')}${this.contents ? attested : ''}`;
  }

  /** The values that have a commit certificate. */
  get decisions(): number[] {
    return valuesIn(this.decided, 0, this.space.bits(this.space.bounds.views + 1));
  }

  /** The values that have a prepare certificate. */
  get preparedValues(): number[] {
    return valuesIn(this.prepared, 0, this.space.bits(this.space.bounds.views + 1));
  }

  /**
   * Returns whether a bank can be shown that all inputs of a draft, at least a quorum, attested this value in
   * this view.
   */
  attestedBy(value: number, view: number): boolean {
    if (this.removal?.fewInputs) return true;
    const { quorum, bounds } = this.space;
    const width = bounds.slots * VALUES.length;
    const inView = this.banks.map((bank) => (bank.prepared >>> (view * width)) & ((1 << width) - 1));
    const attesters = inView.filter((mask) => valuesIn(mask, 0, width).includes(value));
    return attesters.length >= quorum - bounds.faults;
  }

  /**
   * Returns the values that a timeout certificate of this view can name, with null for "no value". The list
   * is empty until a quorum has timed out. Byzantine signers may report any certificate that exists, so the
   * adversary has the widest choice with the fewest honest signers and the lowest reports.
   */
  timeoutValues(view: number): readonly (number | null)[] {
    const { space, past } = this;
    if (past.justification?.view === view) return past.justification.values;
    const needed = space.quorum - space.bounds.faults - (this.removal?.smallerQuorums ? 1 : 0);
    // Consensus refuses a timeout that reports a certificate of a later view.
    const highest = (view + 1) * space.bounds.slots - 1;
    const reported = this.banks
      .map((bank) => bank.timeouts[view])
      .filter((high) => high !== undefined && high <= highest) as number[];
    if (reported.length < needed) return [];
    const least = this.removal?.anyReport ? -1 : reported.sort((a, b) => a - b)[needed - 1]!;
    const timeoutValues = new Set<number | null>(least < 0 ? [null] : this.#valuesAt(least));
    for (let order = least + 1; order <= highest; order++)
      for (const value of this.#valuesAt(order)) timeoutValues.add(value);
    return [...timeoutValues].sort();
  }

  #valuesAt(order: number): number[] {
    return valuesIn(this.prepared, order * VALUES.length, (order + 1) * VALUES.length);
  }
}

/** Returns the bits that are set in at least `needed` of the masks. */
function inAtLeast(masks: readonly number[], needed: number): number {
  const all = masks.reduce((union, mask) => union | mask, 0);
  let found = 0;
  for (let rest = all; rest !== 0; rest &= rest - 1) {
    const bit = rest & -rest;
    let count = 0;
    for (const mask of masks) if (mask & bit) count++;
    if (count >= needed) found |= bit;
  }
  return found;
}

/** Returns the values that have a bit set in the mask, at a position in [from, to). */
function valuesIn(mask: number, from: number, to: number): number[] {
  const values = new Set<number>();
  for (let place = from; place < to; place++) if (mask & (1 << place)) values.add(place % VALUES.length);
  return [...values];
}

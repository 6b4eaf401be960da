import { quorum } from '../../../src/consortium/manifest/quorum.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';

/** The size of the model that is explored. */
export interface Bounds {
  /** The number of banks, n. */
  readonly banks: number;
  /** The number of Byzantine banks, f. */
  readonly faults: number;
  readonly views: number;
  /** The number of slots in each view. */
  readonly slots: number;
}

/** The names of the values that leaders propose. A value is an index into this string. */
export const VALUES = 'AB';

/**
 * Numbers the slots and values within some bounds, so that a set of votes fits a mask with one bit for each
 * value in each slot.
 */
export class Space {
  readonly quorum: number;
  readonly honest: number;

  constructor(readonly bounds: Bounds) {
    this.quorum = quorum(bounds.banks, bounds.faults);
    this.honest = bounds.banks - bounds.faults;
    // The liveness check needs one more view than is explored, for its honest leader.
    if (this.bits(bounds.views + 1) > 30) throw new RangeError('more slots than a mask has bits');
  }

  /** Returns the number of bits that the first `views` views take in a mask. */
  bits(views: number): number {
    return views * this.bounds.slots * VALUES.length;
  }

  /** Returns the position of a slot among all slots. */
  order(slot: Slot): number {
    return slot.view * this.bounds.slots + slot.index;
  }

  slot(order: number): Slot {
    return { view: Math.floor(order / this.bounds.slots), index: order % this.bounds.slots };
  }

  bit(slot: Slot, value: number): number {
    return 1 << (this.order(slot) * VALUES.length + value);
  }

  /** All slots within the bounds, in ascending order. */
  get slots(): Slot[] {
    return Array.from({ length: this.bounds.views * this.bounds.slots }, (_, order) => this.slot(order));
  }
}

export const nameOfSlot = ({ view, index }: Slot): string => `${view}.${index}`;

import { type Codec, restricted, struct, u16, u32, varint } from '../../crypto/encoding/encoding.js';

/** The position of one proposal in an epoch. Slots are totally ordered: by view, then by index. */
export interface Slot {
  /** The view, from 0. */
  readonly view: number;
  /** The position within the view, from 0. */
  readonly index: number;
}

export const slotCodec: Codec<Slot> = struct<Slot>({ view: u32, index: u16 });

const varintUpTo = (limit: number, what: string): Codec<number> =>
  restricted(varint, what, (value) => value <= limit);

/** A shorter encoding of slots, usually two bytes, for messages that every bank receives in every epoch. */
export const shortSlotCodec: Codec<Slot> = struct<Slot>({
  view: varintUpTo(2 ** 32 - 1, 'view'),
  index: varintUpTo(2 ** 16 - 1, 'index'),
});

/** Returns a map key that is unique for each slot of an epoch. */
export const slotKey = ({ view, index }: Slot): string => `${view}.${index}`;

/**
 * Returns a negative number if `a` comes before `b`, zero if they are equal, and a positive number otherwise.
 */
export function compareSlots(a: Slot, b: Slot): number {
  return a.view - b.view || a.index - b.index;
}

/**
 * The last slot index in which a leader may propose a new draft. A view has at most two drafts: the second
 * adds the banks that the first wrongly left out.
 */
export const LAST_DRAFT_INDEX = 1;

/**
 * Returns the last slot index of a view. There are slots for two drafts, for one proposal of the agreed
 * slices, and for one more such proposal for each Byzantine bank that acknowledges its slices late.
 */
export function lastSlotIndex(faults: number): number {
  return LAST_DRAFT_INDEX + 1 + faults;
}

import { type Codec, struct, u16, u32, varint } from '../../crypto/encoding/encoding.js';
import { encodingError } from '../../crypto/encoding/encoding-io.js';

/** A round of agreement: the `index`-th of a view. Slots of an epoch are totally ordered, by view, then by index. */
export interface Slot {
  /** The view, from 0. */
  readonly view: number;
  /** The place in the view, from 0. */
  readonly index: number;
}

export const slotCodec: Codec<Slot> = struct<Slot>({ view: u32, index: u16 });

const varintUpTo = (limit: number, what: string): Codec<number> => {
  const checked = (got: number): number =>
    got > limit ? encodingError({ code: 'ENCODING_OUT_OF_RANGE', what }) : got;
  return {
    write: (writer, value) => varint.write(writer, checked(value)),
    read: (reader) => checked(varint.read(reader)),
  };
};

/** The same slots in two bytes as a rule, for what every bank is sent in every epoch. */
export const shortSlotCodec: Codec<Slot> = struct<Slot>({
  view: varintUpTo(2 ** 32 - 1, 'view'),
  index: varintUpTo(2 ** 16 - 1, 'index'),
});

/** Names a slot in a map: no two slots of an epoch have one name. */
export const slotKey = ({ view, index }: Slot): string => `${view}.${index}`;

/** Negative when `a` comes before `b`, zero when they are the same slot. */
export function compareSlots(a: Slot, b: Slot): number {
  return a.view - b.view || a.index - b.index;
}

/** The last slot index for fresh drafts: the first one, and one with whoever that leaves out wrongly. */
export const LAST_DRAFT_INDEX = 1;

/** The last slot index of a view: two drafts, W, and W once more for each liar that shows late which slices it holds. */
export function lastSlotIndex(faults: number): number {
  return LAST_DRAFT_INDEX + 1 + faults;
}

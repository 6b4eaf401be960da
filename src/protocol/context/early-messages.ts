import { type ChainState, leaderOf } from '../consortium/chain.js';
import type { Seal } from '../seal/seal.js';
import { compareSlots, LAST_DRAFT_INDEX, type Slot } from '../statements/slot.js';
import { type EpochMessage, epochOf, type MessageType, viewOf } from '../wire/messages.js';

/** Messages that are kept when they come before their time. All others are answers to something, or sent again. */
const KEPT_EARLY: ReadonlySet<MessageType> = new Set([
  'open',
  'symbols',
  'draft',
  'slices',
  'proof',
  'forward',
  'amendment',
  'proposal',
  'repeat',
  'vote',
  'certificate',
  'timeout',
  'result',
  'seal',
]);

/** Messages that a leader's Open must come before. */
const NEEDS_OPEN: ReadonlySet<MessageType> = new Set([
  'symbols',
  'draft',
  'slices',
  'proof',
  'amendment',
  'proposal',
  'repeat',
]);

/** Proposals may have megabytes, and are made by leaders only. */
const LEADERS_ONLY: ReadonlySet<MessageType> = new Set(['draft', 'proposal', 'repeat']);

/**
 * What an epoch still answers when it is over: those who are behind, and votes that prove somebody faulty. Anything else
 * could only set or cancel timers of the epoch after it.
 */
export const SERVED_AFTERWARDS: ReadonlySet<MessageType> = new Set([
  'notice',
  'testimony',
  'vote',
  'timeout',
  'want',
  'fetch',
  'missing',
  'compare',
  'result',
]);

/** How far a bank has come in the epoch under way. */
export interface Progress {
  readonly view: number;
  /** Whether the Open of the view came. */
  readonly opened: boolean;
  readonly seal: Seal | null;
}

/** A message as it came. */
export interface Letter {
  readonly from: number;
  readonly encoded: Uint8Array;
}

/** Where a message belongs: all that is known of one that waits. */
interface Place {
  readonly type: MessageType;
  readonly epoch: number;
  readonly view: number | null;
  /** Of a forward the slot of its draft. */
  readonly slot: Slot | null;
}

/**
 * Bytes of one sender that are kept before they can be checked, at most, in all stores of a bank together, besides a leader's
 * proposals: its slices under one draft have half as many. Slices that are dropped are asked for.
 */
export const MAX_EARLY_BYTES = 1 << 25;
/** Bytes of a leader's proposals that are kept, at most: its longest draft has 96 MiB, and hardly any other has one. */
const MAX_PROPOSAL_BYTES = 1 << 27;

/**
 * One message of each sender and type that came before its time, of slices one for each slot of a view, of votes one for each
 * phase: a bounded store, whoever floods it, and of a bounded size. A bank deals for every draft that has it, and does not deal twice.
 *
 * Kept are the bytes: what is read from them may take ten times as many in memory, where it is a list of many small things.
 */
export class EarlyMessages {
  readonly #kept = new Map<string, Letter & { readonly place: Place }>();

  /** @param keptElsewhere bytes of a bank that other stores keep before they can be checked */
  constructor(private readonly keptElsewhere: (sender: number) => number = () => 0) {}

  /**
   * Keeps a message that {@link isEarly}, if anything waits for it later.
   * @param message what is in the letter
   */
  keep({ from, encoded }: Letter, message: EpochMessage, chain: ChainState, epoch: Progress | null): void {
    const place = placeOf(message);
    const slot = message.type === 'slices' || message.type === 'proof' ? message.slot.index : 0;
    if (slot > LAST_DRAFT_INDEX) return;
    const name = `${from}/${message.type}/${message.type === 'vote' ? message.phase : slot}`;
    const replaced = this.#kept.get(name);
    if (!isKept(from, place, chain, epoch) || isOutdone(place, replaced?.place)) return;
    const room = LEADERS_ONLY.has(message.type)
      ? MAX_PROPOSAL_BYTES - this.#bytesOf(from, true)
      : this.roomFor(from);
    if (encoded.length > room + (replaced?.encoded.length ?? 0)) return;
    // A copy: the host may use its buffer again, and a view would keep all of it.
    this.#kept.set(name, { from, encoded: new Uint8Array(encoded), place });
  }

  /** How many bytes more may be kept of what a bank sends before it can be checked, here or elsewhere. */
  roomFor(sender: number): number {
    return MAX_EARLY_BYTES - this.#bytesOf(sender, false) - this.keptElsewhere(sender);
  }

  /** Bytes that are kept here of what a bank sent, besides its proposals as a leader. */
  bytesOf(sender: number): number {
    return this.#bytesOf(sender, false);
  }

  #bytesOf(sender: number, proposals: boolean): number {
    let total = 0;
    for (const { from, place, encoded } of this.#kept.values())
      if (from === sender && LEADERS_ONLY.has(place.type) === proposals) total += encoded.length;
    return total;
  }

  /** The next one whose time has come; it is kept no longer. */
  take(chain: ChainState, epoch: Progress | null): Letter | undefined {
    for (const [name, { from, encoded, place }] of this.#kept) {
      if (isBefore(place, chain, epoch)) continue;
      this.#kept.delete(name);
      return { from, encoded };
    }
    return undefined;
  }
}

/** Whether a message is for an epoch, view or moment that this bank has not reached. */
export function isEarly(message: EpochMessage, chain: ChainState, current: Progress | null): boolean {
  return isBefore(placeOf(message), chain, current);
}

function placeOf(message: EpochMessage): Place {
  const slot = message.type === 'forward' ? message.draft.draft.header.slot : null;
  return { type: message.type, epoch: epochOf(message), view: viewOf(message), slot };
}

function isBefore({ type, epoch, view }: Place, chain: ChainState, current: Progress | null): boolean {
  if (epoch > chain.epoch || !current) return true;
  if (view === null || epoch < chain.epoch || current.seal) return false;
  if (view > current.view) return true;
  return view === current.view && NEEDS_OPEN.has(type) && !current.opened;
}

/** A proposal may have megabytes: it is kept only from those who lead this view or the next, and have one to make. */
function isKept(
  from: number,
  { type, epoch, view }: Place,
  chain: ChainState,
  current: Progress | null,
): boolean {
  if (epoch > chain.epoch + 1 || !KEPT_EARLY.has(type)) return false;
  if (!LEADERS_ONLY.has(type)) return true;
  return epoch === chain.epoch && view! <= (current?.view ?? -1) + 1 && from === leaderOf(chain, view!);
}

/** Whether an earlier forward of the same sender is of a higher slot: it waits for an answer to that one only. */
function isOutdone({ slot, epoch }: Place, earlier: Place | undefined): boolean {
  if (!slot || !earlier?.slot) return false;
  return epoch < earlier.epoch || (epoch === earlier.epoch && compareSlots(slot, earlier.slot) < 0);
}
